/**
 * The secrets of a companion: the key that its nodes share, and the parts that its description names.
 *
 * The hosts decide, so a checkout that lacks a secret, or has an older one, changes nothing. Each secret has the time at which it was
 * set, because a host may have been away then. The cluster's folder has a copy for hosts that are new.
 */
import { createHmac, randomBytes } from 'node:crypto'

import { putIntoFolder, readFolder } from './folder.ts'
import { SECRET_KINDS, type SecretPart } from '../cluster-file/companions/list.ts'

/** By name: `KEY`, or the name of a secret in the cluster's folder. */
export type KeptSecrets = ReadonlyMap<string, { readonly text: string; readonly setMs: number }>

const KEY = 'key'

export function secretName(part: SecretPart, name: string): string {
  return `${SECRET_KINDS[part]}s/${encodeURIComponent(name)}.secret`
}

export function newKey(setMs: number): KeptSecrets {
  return new Map([[KEY, { text: randomBytes(32).toString('hex'), setMs }]])
}

/** The password of the service's Kafka user, or of its REST API. It follows from the key, so the two are kept and replaced together. */
export function passwordOf(secrets: KeptSecrets, use: 'kafka' | 'rest' = 'kafka'): string {
  return createHmac('sha256', secrets.get(KEY)!.text).update(`${use} password`).digest('hex')
}

/** Takes the newest text of each secret, or the first among equals. */
export function newestOf(copies: readonly KeptSecrets[]): KeptSecrets {
  const all = copies.flatMap((copy) => [...copy]).toSorted(([, a], [, b]) => b.setMs - a.setMs)
  return new Map(all.toReversed())
}

/** The secrets that all hosts must have. `files` are the texts of theirs. A key is made if none has one. */
export function agreedSecrets(
  files: readonly (string | undefined)[],
  wanted: KeptSecrets,
  nowMs: number,
): KeptSecrets {
  const known = newestOf([...files.map((text) => parseSecrets(text ?? '')), wanted])
  return known.has(KEY) ? known : newestOf([known, newKey(nowMs)])
}

/** The secrets of one part, by the names that the operator has given them. */
export function textsOf(secrets: KeptSecrets, part: SecretPart): Record<string, string> {
  return Object.fromEntries(
    sorted(secrets).flatMap(([name, { text }]) => {
      const [, folder, own] = /^(.+)\/(.+)\.secret$/.exec(name) ?? []
      return folder === `${SECRET_KINDS[part]}s` ? [[decodeURIComponent(own!), text]] : []
    }),
  )
}

/** The text of a host's file. The console reads it as its `ConsoleSecrets`, with `kafka` as its login. */
export function secretsText(
  secrets: KeptSecrets,
  parts: readonly SecretPart[],
  kafka?: Readonly<Record<string, string>>,
): string {
  const file = {
    key: secrets.get(KEY)!.text,
    kafka,
    ...Object.fromEntries(parts.map((part) => [part, textsOf(secrets, part)])),
    setAt: Object.fromEntries(sorted(secrets).map(([name, { setMs }]) => [name, setMs])),
  }
  return `${JSON.stringify(file, undefined, 2)}\n`
}

function sorted<T>(secrets: ReadonlyMap<string, T>): [string, T][] {
  return [...secrets].toSorted(([a], [b]) => (a < b ? -1 : 1))
}

/** A file that is missing or damaged has no secrets. */
export function parseSecrets(text: string): KeptSecrets {
  try {
    const file = JSON.parse(text) as Partial<Record<SecretPart | 'setAt', Record<string, unknown>>> & {
      key?: unknown
    }
    const named = (Object.keys(SECRET_KINDS) as SecretPart[]).flatMap((part) =>
      Object.entries(file[part] ?? {}).map(([name, value]) => [secretName(part, name), value] as const),
    )
    return new Map(
      [[KEY, file.key] as const, ...named].flatMap(([name, value]) =>
        typeof value === 'string' && value !== ''
          ? [[name, { text: value, setMs: Number(file.setAt?.[name]) || 0 }]]
          : [],
      ),
    )
  } catch {
    return new Map()
  }
}

/** They are older than any secret on a host. Throws ProvisionError. */
export async function secretsInFolder(folder: string, names: readonly string[]): Promise<KeptSecrets> {
  if (names.length === 0) return new Map()
  const found = [...(await readFolder(folder)).secrets].filter(([name]) => names.includes(name))
  return new Map(found.map(([name, { text }]) => [name, { text: text.trim(), setMs: 0 }]))
}

export function keepInFolder(folder: string, name: string, text: string): Promise<void> {
  return putIntoFolder(folder, name, `${text}\n`)
}

/** When the newest secret in a host's file was set. */
export function lastSetMs(text: string): number {
  return Math.max(0, ...[...parseSecrets(text).values()].map(({ setMs }) => setMs))
}
