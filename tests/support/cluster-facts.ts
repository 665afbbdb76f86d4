/** Facts of a healthy cluster of three nodes. Each test makes one of them wrong. */
import {
  encodeClusterId,
  encodeController,
  encodePartitionState,
  encodeTopic,
  type PartitionState,
} from '../../broker/metadata/keys.ts'
import { parseView, type ClusterView } from '../../provision/cluster/cluster-view.ts'
import type { QuorumView } from '../../provision/on-host/quorum-view.ts'
import type { UnitState } from '../../provision/commands/units.ts'
import { BROKER_UNIT, QUORUM_UNIT, type Unit } from '../../provision/commands/host-layout.ts'
import type { ClusterFacts, HostFacts, NodeFacts } from '../../provision/watch/facts.ts'
import { encodedBroker } from './fake-brokers.ts'

export const NOW_MS = Date.parse('2026-11-21T12:00:00Z')
export const GIB = 2 ** 30
export const CLUSTER_ID = 'S655TMcnTLS_fixbGP-bEg'

export const NODES = [1, 2, 3].map((id) => ({ id, address: `10.0.1.1${id}` }))

export interface ClusterState {
  readonly brokers?: readonly number[]
  /** The ids of the brokers that are short of disk space. */
  readonly short?: readonly number[]
  /** The partitions of the topic "orders", whose replicas are 1, 2, 3. */
  readonly partitions?: readonly Pick<PartitionState, 'leader' | 'isr' | 'passedOver'>[]
  /** More keys of the tree, or other values. */
  readonly entries?: Readonly<Record<string, string>>
  readonly controller?: number
  /** null: the metadata has no cluster id. */
  readonly clusterId?: string | null
}

/** What healthy quorum members report. The second member leads. */
export const MEMBERS: QuorumView['members'] = NODES.map(({ id, address }) => ({
  url: `http://${address}:2379`,
  healthy: true,
  detail: '',
  status: {
    memberId: String(id),
    leaderId: '2',
    version: '3.6.16',
    dbBytes: 1_200_000,
    dbInUseBytes: 800_000,
    quotaBytes: 2 * GIB,
    errors: [],
  },
}))

/** The view of a quorum with this metadata. */
export function viewOf(
  {
    brokers = [1, 2, 3],
    short = [],
    partitions = [],
    controller = 1,
    entries: others = {},
    clusterId = CLUSTER_ID,
  }: ClusterState = {},
  asked = MEMBERS,
): ClusterView {
  const values: [string, string][] = [
    ...(clusterId === null ? [] : [['/cluster/id', encodeClusterId(clusterId)] as [string, string]]),
    ['/controller', encodeController(controller, 0)],
    ...brokers.map((id): [string, string] => [`/brokers/ids/${id}`, encodedBroker(short.includes(id))]),
    [
      '/brokers/topics/orders',
      encodeTopic({ id: 'bxG99n83Suy3ANMlsalfZA', assignment: partitions.map(() => [1, 2, 3]) }),
    ],
    ...partitions.map((state, index): [string, string] => [
      `/brokers/topics/orders/partitions/${index}/state`,
      encodePartitionState({ ...state, leaderEpoch: 0 }, 1),
    ]),
  ]
  const entries = [...new Map([...values, ...Object.entries(others)])].map(([key, value], i) => ({
    key,
    value,
    createRevision: i + 1,
    modRevision: i + 1,
  }))
  return parseView({ members: asked, tree: { revision: 100, entries } }, NODES)
}

/**
 * The view of the other nodes while this node is away. Its member does not answer, its broker is gone, and
 * another member leads.
 */
export function viewWithout(id: number, state: ClusterState = {}): ClusterView {
  const others = NODES.map((other) => other.id).filter((other) => other !== id)
  const asked = MEMBERS.map(({ status, ...member }, index) =>
    NODES[index]!.id === id
      ? { ...member, healthy: false, detail: 'no answer within 2000 ms' }
      : { ...member, status: { ...status!, leaderId: String(others[0]) } },
  )
  return viewOf({ brokers: others, controller: others[0]!, ...state }, asked)
}

export function unit(fields: Partial<UnitState> = {}): UnitState {
  return {
    seenMs: NOW_MS,
    startedMs: NOW_MS - 86_400_000,
    active: 'active',
    sub: 'running',
    enabled: true,
    mainPid: 1,
    restarts: 0,
    invocation: 'a',
    result: 'success',
    isRefused: false,
    needsReload: false,
    dropIns: [],
    digest: undefined,
    startedWith: new Map(),
    ...fields,
  }
}

export function host(
  fields: Partial<HostFacts> = {},
  units: Partial<Record<Unit, UnitState>> = {},
): HostFacts {
  const disk = { usedBytes: 20 * GIB, freeBytes: 80 * GIB, usedInodes: 1, freeInodes: 99 }
  return {
    units: { [QUORUM_UNIT]: unit(), [BROKER_UNIT]: unit(), ...units },
    processes: 1,
    blockedPorts: [],
    vitals: { release: '3f2a91c8d0e1', logs: disk, quorum: disk, kafkaIsRoot: false },
    clock: { clockOffsetMs: 2, clockErrorMs: 1 },
    reserveBytes: 5 * GIB,
    forecast: { growsBytesPerDay: GIB, daysUntilReserve: 75 },
    certificates: [],
    lastWords: [],
    security: { mode: 'none', unsecured: [], unreached: [], words: [] },
    memberLoss: undefined,
    logCluster: CLUSTER_ID,
    logBytes: 15 * GIB,
    ...fields,
  }
}

export function node(id: number, found: HostFacts | undefined): NodeFacts {
  const place = {
    id,
    name: `trial-${id}`,
    address: `10.0.1.1${id}`,
    ssh: `ssh ubuntu@10.0.1.1${id}`,
    internet: [],
  }
  const reason = `node ${id} (trial-${id}): ubuntu@10.0.1.1${id}:22 did not answer in time`
  return {
    ...place,
    host: found,
    unreachable: found === undefined ? reason : undefined,
    trouble: found ? undefined : { code: 'no-answer' },
  }
}

/** Facts of three nodes. All are healthy, unless the second one is given. */
export function facts(
  second: HostFacts | 'unreachable' = host(),
  fields: Partial<ClusterFacts> = {},
): ClusterFacts {
  return {
    cluster: 'trial',
    nowMs: NOW_MS,
    nodes: [node(1, host()), node(2, second === 'unreachable' ? undefined : second), node(3, host())],
    view: viewOf(),
    minInsyncReplicas: 2,
    drift: null,
    ...fields,
  }
}

/** What the timer of one host knows: its own facts, and the view of the quorum. */
export function seenFrom(id: number, { cluster, nowMs, nodes, view }: ClusterFacts): ClusterFacts {
  const own = nodes.map((one) => (one.id === id ? one : { ...one, host: undefined, unreachable: undefined }))
  return { cluster, nowMs, nodes: own, view, minInsyncReplicas: 1, drift: null }
}
