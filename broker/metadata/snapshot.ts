/**
 * The file format for a cluster's metadata, with all that is needed to rebuild its quorum. Brokers keep such a file
 * beside their logs (kept-metadata.ts), and backups have the same format. It is text with two lines:
 *
 *   {"format":"brokerkit metadata","version":1,"sha256":"…"}    of the second line, without its line break
 *   {"clusterId":"…","takenAt":"2026-11-22T…Z","revision":12,"by":"broker 1","entries":[["/brokers/topics/t","…"],…]}
 *
 * Registrations and the controller are left out, because they only last as long as a process. ACLs and users' SCRAM
 * credentials are included, or a restore would lock all clients out. So only its owner may read a snapshot.
 */
import { createHash } from 'node:crypto'
import { setImmediate as nextTurn } from 'node:timers/promises'

import { meaningOf } from './keys.ts'

const FORMAT = 'brokerkit metadata'
const VERSION = 1

export type KeyValue = readonly [key: string, value: string]

export interface MetadataSnapshot {
  readonly clusterId: string
  /** ISO 8601, by the clock of the machine that took it. */
  readonly takenAt: string
  /** Revision of the quorum. A higher one is later, unless the quorum was rebuilt in between. */
  readonly revision: number
  /** Who took the snapshot, for people to read. */
  readonly by: string
  readonly entries: readonly KeyValue[]
  /** The settings in effect of the broker that took it, without secrets. Only a snapshot in a bucket may have them. */
  readonly brokerSettings?: Readonly<Record<string, string>>
  /** Settings files of the node that took it, by path. For people to read. */
  readonly files?: Readonly<Record<string, string>>
}

/** The file is not a snapshot, or is incomplete. The message gives the reason, but not the file's name. */
export class BadSnapshotError extends Error {
  override readonly name = 'BadSnapshotError'
}

/** Whether a snapshot includes this key. */
export function isLasting(key: string): boolean {
  const kind = meaningOf(key)?.kind
  return kind !== undefined && kind !== 'broker' && kind !== 'controller'
}

/** About the size of one part of an encoded snapshot. */
const PART_CHARS = 128 * 1024

export function encodeSnapshot(snapshot: MetadataSnapshot): string {
  const body = JSON.stringify(snapshot)
  return `${headOf(sha256Of(body))}${body}\n`
}

/** Resolves to the file's content in parts. Each part is encoded in its own turn of the event loop. */
export async function encodeSnapshotInTurns(snapshot: MetadataSnapshot): Promise<Buffer[]> {
  const hash = createHash('sha256')
  const parts: Buffer[] = []
  for (const text of bodyParts(snapshot)) {
    const part = Buffer.from(text)
    hash.update(part)
    parts.push(part)
    await nextTurn()
  }
  return [Buffer.from(headOf(hash.digest('hex'))), ...parts, Buffer.from('\n')]
}

function headOf(sha256: string): string {
  return `${JSON.stringify({ format: FORMAT, version: VERSION, sha256 })}\n`
}

function* bodyParts({ entries, ...others }: MetadataSnapshot): Generator<string> {
  let part = `${JSON.stringify(others).slice(0, -1)},"entries":[`
  for (const [index, entry] of entries.entries()) {
    part += `${index > 0 ? ',' : ''}${JSON.stringify(entry)}`
    if (part.length < PART_CHARS) continue
    yield part
    part = ''
  }
  yield `${part}]}`
}

/** Throws BadSnapshotError. */
export function decodeSnapshot(text: string): MetadataSnapshot {
  const [head = '', body = ''] = text.split('\n', 2)
  const { format, version, sha256 } = parse(head, 'its first line')
  if (format !== FORMAT)
    throw new BadSnapshotError('it is not a metadata snapshot: its first line is not a snapshot header')
  if (version !== VERSION)
    throw new BadSnapshotError(`it has version ${String(version)}; the only supported version is ${VERSION}`)
  if (sha256 !== sha256Of(body))
    throw new BadSnapshotError('it is damaged: its content does not have the SHA-256 in its first line')
  return parse(body, 'its second line') as unknown as MetadataSnapshot
}

function parse(line: string, what: string): Readonly<Record<string, unknown>> {
  try {
    const value: unknown = JSON.parse(line)
    if (typeof value === 'object' && value !== null) return value as Readonly<Record<string, unknown>>
  } catch {
    // The error below reports it.
  }
  throw new BadSnapshotError(line === '' ? 'it is empty, or cut off' : `${what} is not a JSON object`)
}

function sha256Of(text: string): string {
  return createHash('sha256').update(text).digest('hex')
}
