/**
 * The public facts of a secrets file: who can open it, and which secrets it has. They are in the file's header, so reading
 * them needs no key. The cluster's folder keeps the label that it has seen last.
 */
import { fingerprintOf, kindOf } from './kinds.ts'
import type { Secrets, Version } from './merge.ts'

export const PERSON_NAME = /^\w[\w.@+-]{0,63}$/

/** A person or a job. */
export interface Person {
  readonly name: string
  readonly publicKey: string
}

export interface Team {
  readonly people: readonly Person[]
  /** These keys never get in again, also not by a merge with an older file. */
  readonly removed: readonly Person[]
}

export interface Label extends Team {
  readonly secrets: Readonly<Record<string, Version & { readonly fingerprint?: string | undefined }>>
}

export function labelText({ people, removed }: Team, secrets: Secrets): string {
  const versions = [...secrets].map(([name, { text, digest, earlier }]) => [
    name,
    { digest, earlier, fingerprint: fingerprintOf(name, text) },
  ])
  return JSON.stringify({ format: 1, people, removed, secrets: Object.fromEntries(versions) })
}

/** Undefined if the text is damaged, or from a release that knows other secrets. */
export function parseLabel(text: string | undefined): Label | undefined {
  const isPerson = ({ name, publicKey }: Person): boolean =>
    PERSON_NAME.test(name) && /^age1[a-z\d]+$/.test(publicKey)
  try {
    const label = JSON.parse(text ?? '') as Label & { readonly format: number }
    const isRight =
      label.format === 1 &&
      [...label.people, ...label.removed].every(isPerson) &&
      Object.entries(label.secrets).every(
        ([name, { digest, earlier }]) =>
          kindOf(name) !== undefined && [digest, ...earlier].every((one) => /^[\da-f]{16}$/.test(one)),
      )
    return isRight ? label : undefined
  } catch {
    return undefined
  }
}

/** A removal on any side counts. */
export function joinedTeam(teams: readonly Team[]): Team {
  const once = (people: readonly Person[]): Person[] => [
    ...new Map(people.map((person) => [person.publicKey, person])).values(),
  ]
  const removed = once(teams.flatMap((team) => team.removed))
  const people = once(teams.flatMap((team) => team.people))
  return { people: people.filter(({ publicKey }) => !hasKey(removed, publicKey)), removed }
}

export function hasKey(people: readonly Person[], publicKey: string): boolean {
  return people.some((person) => person.publicKey === publicKey)
}

export function namesOf(people: readonly Person[]): string {
  return people.map(({ name }) => name).join(', ')
}
