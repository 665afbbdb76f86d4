/** Decides how versions of another registry come in with their ids and numbers. It parses no schema. All is pure. */
import { type Config, type Entry, schemaEntry, usedIdEntry, type Version } from './records.ts'
import { Refusal } from './refusal.ts'
import { clashOf } from './registration.ts'
import { State } from './state.ts'
import type { Decision } from './store.ts'

/** A part of an import. `schemas import` sends all parts as a trial first. */
export interface Parcel {
  readonly versions: readonly Version[]
  readonly configs: readonly (Config & { readonly subject: string | null })[]
  /** The highest id of the whole import. New schemas get higher ids from the first part on. */
  readonly highestId: number
}

export interface Adopted {
  readonly added: number
  readonly present: number
  readonly clashes: readonly string[]
  /** What is here already and differs from the source, in words. */
  readonly differences: readonly string[]
  /** The cluster may have given these ids before it lost its schemas. A trial may miss them. */
  readonly reusedIds: readonly number[]
}

/** What is here already stays as it is. A clash in a real run refuses the whole part. */
export function adopt(state: State, parcel: Parcel, isTrial: boolean): Decision<Adopted> {
  const earlier = new State()
  const clashes = parcel.versions.flatMap((version) => {
    const clash = clashOf(state, version) ?? clashOf(earlier, version)
    earlier.take(earlier.recordsOf([schemaEntry(version)])[0]!, 0)
    return clash ?? []
  })
  const fresh = parcel.versions.filter(
    ({ subject, version }) => state.version(subject, version) === undefined,
  )
  const present = parcel.versions.length - fresh.length
  const answer = {
    added: fresh.length,
    present,
    clashes,
    differences: differencesOf(state, parcel),
    reusedIds: lostIdsAmong(fresh, state),
  }
  if (isTrial) return { answer }
  if (clashes.length > 0) throw new Refusal('notPermitted', clashes[0]!)
  const entries: Entry[] = [
    ...(parcel.highestId > state.highestId ? [usedIdEntry({ id: parcel.highestId })] : []),
    ...fresh.map(schemaEntry),
    ...parcel.configs
      .filter(({ subject }) => !state.configs.has(subject))
      .map(({ subject, ...value }) => ({ keytype: 'CONFIG', subject, value }) as const),
  ]
  return { answer, entries }
}

/** Ids begin at 1. So if the first ids are used up and unknown, a former topic has had them. */
function lostIdsAmong(versions: readonly Version[], state: State): number[] {
  const lastLost = Math.min(state.highestId, state.lowestKnownId - 1)
  return versions.map(({ id }) => id).filter((id) => id <= lastLost)
}

function differencesOf(state: State, { versions, configs }: Parcel): string[] {
  const ofVersions = versions
    .filter(({ subject, version, deleted }) => deleted && state.version(subject, version)?.deleted === false)
    .map(
      ({ subject, version }) =>
        `Version ${version} of ${subject} is deleted only in the source. To follow it: DELETE /subjects/${encodeURIComponent(subject)}/versions/${version}`,
    )
  const ofConfigs = configs.flatMap(({ subject, ...theirs }) => {
    const ours = state.configs.get(subject)
    const path = subject === null ? '/config' : `/config/${encodeURIComponent(subject)}`
    return Object.entries(theirs)
      .filter(([field, value]) => ours !== undefined && ours[field as keyof Config] !== value)
      .map(
        ([field, value]) =>
          `${field} of ${subject ?? 'all subjects'} is ${value} only in the source. To follow it: PUT ${path}`,
      )
  })
  return [...ofVersions, ...ofConfigs]
}
