/** What a host has of a companion, and the single changes of its unit and its user. companions/ puts them together. */
import { restartCompanion } from '../commands/companion.ts'
import { removeFile } from '../commands/files.ts'
import type { Companion } from '../commands/host-layout.ts'
import { removeUnit } from '../commands/removal.ts'
import { UNIT_FOLDER, isRunning, stopUnit, type UnitState } from '../commands/units.ts'
import type { Node } from '../hosts/node.ts'
import type { Pending } from '../plan/difference.ts'
import type { Host } from '../ssh/host.ts'
import type { UsersDifference } from '../users/differences.ts'
import { readIfThere, type ReadFile } from './files.ts'
import type { PlannedHost } from './services.ts'
import { unitState } from './unit-states.ts'
import { send } from './users.ts'
import type { ClusterFile } from '../cluster-file/cluster-file.ts'
import type { FoundCertificates } from '../commands/certificates.ts'
import { ownTrust } from './client-certificates.ts'

export const PUBLIC = { owner: 'root:root', mode: '0644' } as const

type FileName = 'desired' | 'settings' | 'secrets'

export interface FoundCompanion extends Readonly<Record<FileName | 'unit', ReadFile | undefined>> {
  readonly state: UnitState
  readonly certificate?: FoundCertificates | undefined
  /** What is wrong with its folder. */
  readonly folder?: readonly Pending[]
}

export interface CompanionHost<Found = FoundCompanion> extends PlannedHost {
  readonly releaseId: string
  /** The cluster's authorities, as PEM. */
  readonly trust: string
  readonly found: Found
}

export interface NodeChange {
  readonly node: number
  readonly pending: Pending
}

export interface CompanionsLook {
  /** In the order in which they must be made. */
  readonly changes: readonly NodeChange[]
  readonly remarks: readonly string[]
  /** The changes that weaken security, in words. */
  readonly weakened: readonly string[]
}

export const NOTHING_DUE: CompanionsLook = { changes: [], remarks: [], weakened: [] }

export async function readCompanion(
  node: Node,
  name: string,
  files: Readonly<Record<FileName, string>>,
): Promise<FoundCompanion> {
  const paths = [files.desired, files.settings, files.secrets, `${UNIT_FOLDER}/${name}`]
  const [state, desired, settings, secrets, unit] = await Promise.all([
    unitState(node, name),
    ...paths.map((path) => readIfThere(node.host, path)),
  ])
  return { desired, settings, secrets, unit, state }
}

/** Whether another program has a unit of that name. */
export function isForeign({ user }: Companion, { unit, state }: FoundCompanion): boolean {
  return unit === undefined ? state.enabled && state.isAbsent !== true : !unit.text.includes(user)
}

/** The copy that most hosts have. A host may have been away at the last `apply`. */
export function commonest<T>(copies: readonly T[]): T | undefined {
  const alike = [...Map.groupBy(copies, (copy) => JSON.stringify(copy)).values()]
  return alike.toSorted((a, b) => b.length - a.length)[0]?.[0]
}

/** The authorities of the operator's own certificate for clients, as PEM. Null stands for the system's authorities. */
export async function desiredTrust(
  { tls }: ClusterFile,
  isSecure: boolean,
): Promise<{ trust?: string | null }> {
  return isSecure && tls !== undefined ? { trust: (await ownTrust(tls)) ?? null } : {}
}

export function on({ inventory }: Node, due: readonly Pending[]): NodeChange[] {
  return due.map((pending) => ({ node: inventory.id, pending }))
}

export function userChanges(
  hosts: readonly PlannedHost[],
  differences: readonly UsersDifference[],
): NodeChange[] {
  return differences.map(({ request, ...found }) => ({
    node: hosts[0]!.inventory.id,
    pending: { ...found, carryOut: async () => void (await send(hosts, request)) },
  }))
}

/** Empty if the service runs with this digest, and none of its `files` changes. */
export function restartIfDue(
  host: Host,
  companion: Companion,
  state: UnitState,
  digest: string,
  files: readonly Pending[],
): Pending[] {
  const runs = isRunning(state)
  if (runs && state.digest === digest && state.enabled && !state.needsReload && files.length === 0) return []
  return [
    {
      kind: 'unit',
      name: companion.unit,
      before: runs ? 'running' : state.active,
      after: runs ? 'restarted' : 'running',
      done: `${runs ? 'restarted' : 'started'} ${companion.unit}`,
      carryOut: async () => void (await host.run(restartCompanion(companion))),
    },
  ]
}

export function unitRemoval(host: Host, { unit, settings }: Companion, found: FoundCompanion): Pending[] {
  if (found.unit === undefined && found.settings === undefined) return []
  return [
    {
      kind: 'unit',
      name: unit,
      before: found.state.active,
      after: null,
      done: `removed ${unit}`,
      async carryOut() {
        if (found.unit !== undefined) await host.run(stopUnit(unit))
        await host.run(removeUnit(unit, `${UNIT_FOLDER}/${unit}`))
        await host.run(removeFile(settings))
      },
    },
  ]
}

/** For a file that has secrets, or that follows from another one. A plan then shows `what` instead of its lines. */
export function withoutText({ diff, ...pending }: Pending, what: string): Pending {
  if (diff === undefined) return pending
  return { ...pending, before: pending.before === null ? null : 'different content', after: what }
}

export function jsonText(value: object): string {
  return `${JSON.stringify(value, undefined, 2)}\n`
}

/** Undefined if the file is missing or damaged. */
export function jsonIn<T>(file: Pick<ReadFile, 'text'> | undefined): Partial<T> | undefined {
  try {
    return (JSON.parse(file?.text ?? '') as Partial<T> | null) ?? undefined
  } catch {
    return undefined
  }
}
