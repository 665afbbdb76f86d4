/** Snapshots of a cluster that does not exist, for the tests of the console's views and history. */
import type { Changing } from '../../console/parts.ts'
import type {
  GroupSnapshot,
  PartitionSnapshot,
  ClusterSnapshot,
  TopicSnapshot,
} from '../../console/snapshot/snapshot.ts'

export class Changeable<T> implements Changing<T> {
  current: T
  readonly listeners = new Set<(value: T) => void>()

  constructor(value: T) {
    this.current = value
  }

  set(value: T): void {
    this.current = value
    for (const listener of this.listeners) listener(value)
  }

  subscribe(listener: (value: T) => void): () => void {
    this.listeners.add(listener)
    return () => void this.listeners.delete(listener)
  }
}

export function madeTopic(name: string, ...partitions: Partial<PartitionSnapshot>[]): TopicSnapshot {
  const usual = {
    leader: 1,
    leaderEpoch: 0,
    replicas: [1],
    inSync: [1],
    move: null,
    start: 0,
    end: 100,
    recordsRate: 10,
    bytesRate: 50,
    bytes: [1000],
    error: null,
  }
  return {
    name,
    isInternal: name.startsWith('__'),
    minInsyncReplicas: 2,
    cleanup: 'delete',
    partitions: partitions.map((given) => ({ ...usual, ...given })),
  }
}

/** Each entry is a topic with the lags of its partitions. A record of lag is two seconds. */
export function madeGroup(id: string, ...topics: [topic: string, ...lags: number[]][]): GroupSnapshot {
  const offsets = topics.flatMap(([topic, ...lags]) =>
    lags.map((lag, partition) => ({
      topic,
      partition,
      committed: 100 - lag,
      lag,
      lagSeconds: 2 * lag,
      stillSinceMs: null,
      member: 'm',
      error: null,
    })),
  )
  const lags = offsets.map(({ lag }) => lag)
  const members = [{ id: 'm', instanceId: null, clientId: 'app', host: '/10.0.0.9' }]
  return {
    id,
    state: 'Stable',
    protocol: 'classic',
    coordinator: 1,
    members,
    offsets,
    lag: lags.reduce((sum, lag) => sum + lag, 0),
    lagSeconds: 2 * Math.max(0, ...lags),
    lagRate: 1,
    error: null,
  }
}

export function madeSnapshot(
  topics: readonly TopicSnapshot[],
  groups: readonly GroupSnapshot[] = [],
): ClusterSnapshot {
  const disks = [{ path: '/logs', totalBytes: 9000, freeBytes: 6000, logBytes: 2000, error: null }]
  return {
    revision: 1,
    clusterId: 'made',
    seenMs: 0,
    unreachable: null,
    isComplete: true,
    controller: 1,
    nodes: [
      {
        id: 1,
        address: '10.0.0.1',
        rack: null,
        brokers: [{ id: 1, port: 9092, isListed: true, silence: null }],
        disks,
      },
    ],
    topics: new Map(topics.map((topic) => [topic.name, topic])),
    groups: new Map(groups.map((group) => [group.id, group])),
    quorum: {
      leader: 1,
      voters: [
        { id: 1, isAway: false },
        { id: 2, isAway: true },
      ],
    },
    limits: [],
  }
}
