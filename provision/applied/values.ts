/** Turns cluster.yaml into a flat list of what it wants of the hosts, so that two versions can be compared key by key. */
import type { ClusterFile } from '../cluster-file/cluster-file.ts'
import { COMPANIONS } from '../cluster-file/companions/list.ts'
import { groupSettingsOf } from '../cluster-file/queues.ts'

/** The keys are paths such as `broker.settings.log.retention.hours`, `nodes.2.rack` and `users.shop`. */
export type Values = Readonly<Record<string, string>>

export interface ValueChange {
  readonly key: string
  /** Null if the key was not set. Missing in the first record of a cluster, which does not know what was before. */
  readonly before?: string | null
  readonly after: string | null
}

/** Leaves out what differs from one control machine to the next, and `aws`, which Terraform compares. */
export function valuesOf(file: ClusterFile): Values {
  const { release, security, listeners, oauth, topics, kafkaUser, broker, quorum, ui } = file
  const nodes = file.nodes.map(({ id, sshAddress: _ssh, hostKeys: _keys, ...node }) => [id, node] as const)
  const wanted = {
    release,
    security,
    nodes: Object.fromEntries(nodes),
    listeners,
    oauth,
    tls: file.tls && 'your own certificate',
    users: byName(file.users),
    teams: byName(file.teams),
    proxy: file.proxy,
    topics,
    queues: Object.fromEntries(
      Object.entries(file.queues ?? {}).map(([name, queue]) => [name, groupSettingsOf(name, queue)]),
    ),
    ...Object.fromEntries(Object.entries(file).filter(([key]) => COMPANIONS.some(({ keys }) => key in keys))),
    ui: ui && { ...ui, tls: ui.tls && 'your own certificate' },
    bucket: file.bucket && {
      url: file.bucket.url ?? 'made by the stack',
      region: file.bucket.region,
      interval: file.bucket.interval,
    },
    connect: file.connect && { ...file.connect, plugins: file.connect.plugins && 'your own plugins' },
    kafkaUser,
    broker,
    quorum: {
      memoryMiB: quorum.memoryMiB,
      etcd: quorum.etcd && 'version' in quorum.etcd ? quorum.etcd.version : null,
    },
  }
  return Object.fromEntries(Object.entries(wanted).flatMap(([key, value]) => leavesOf(key, value)))
}

/** What `apply` changes if the hosts have `applied`. It leaves some things as they are if the file does not name them. */
export function changesByApply(applied: Values, wanted: Values): ValueChange[] {
  return changesBetween(applied, wanted).filter(
    ({ key, after }) =>
      after !== null ||
      !/^(release|security|users|topics|queues|kafkaUser)\b|^nodes\.\d+\.encrypt$/.test(key),
  )
}

export function changesBetween(before: Values, after: Values): ValueChange[] {
  return Object.keys({ ...before, ...after })
    .map((key) => ({ key, before: before[key] ?? null, after: after[key] ?? null }))
    .filter((change) => change.before !== change.after)
}

export function withChanges(values: Values, changes: readonly ValueChange[]): Values {
  const changed = { ...values, ...Object.fromEntries(changes.map(({ key, after }) => [key, after])) }
  return Object.fromEntries(
    Object.entries(changed).filter((pair): pair is [string, string] => pair[1] !== null),
  )
}

export function valueText(value: string | null | undefined): string {
  return value ?? '(not set)'
}

/** Each entry is one value. */
function byName(entries: Readonly<Record<string, object>> = {}): Values {
  return Object.fromEntries(
    Object.entries(entries).map(([name, entry]) => [
      name,
      JSON.stringify(entry, Object.keys(entry).toSorted()),
    ]),
  )
}

function leavesOf(key: string, value: unknown): [string, string][] {
  if (value === undefined || value === null) return []
  if (typeof value === 'string') return [[key, value]]
  if (typeof value !== 'object' || Array.isArray(value)) return [[key, JSON.stringify(value)]]
  return Object.entries(value).flatMap(([name, inner]) => leavesOf(`${key}.${name}`, inner))
}
