/** The server.properties of a broker for tests. */
import path from 'node:path'

import type { Plan, Properties } from '../messages.ts'

const DEFAULTS = {
  'group.initial.rebalance.delay.ms': '0',
  'group.min.session.timeout.ms': '100',
  'group.consumer.assignment.interval.ms': '0',
  'group.consumer.heartbeat.interval.ms': '500',
  'group.consumer.min.heartbeat.interval.ms': '100',
  'group.consumer.min.session.timeout.ms': '1000',
  'group.share.heartbeat.interval.ms': '500',
  'group.share.min.heartbeat.interval.ms': '100',
  'group.share.min.session.timeout.ms': '1000',
  'group.share.min.record.lock.duration.ms': '1000',
  'offsets.topic.num.partitions': '1',
  'transaction.state.log.num.partitions': '1',
  'transaction.abort.timed.out.transaction.cleanup.interval.ms': '500',
  'quorum.session.timeout.ms': '3000',
  'replica.fetch.backoff.ms': '100',
  // The data ends with the test, so no write needs to wait for the disk.
  'log.flush.interval.messages': '9223372036854775807',
  'disk.reserve.percent': '0',
  'disk.reserve.min.bytes': '0',
}
const REPLICAS = [
  'default.replication.factor',
  'offsets.topic.replication.factor',
  'transaction.state.log.replication.factor',
]
const IN_SYNC = ['min.insync.replicas', 'transaction.state.log.min.isr']

/** The keys that a test cannot set, and why. */
const FIXED: readonly (readonly [RegExp, string])[] = [
  [/^(node\.id|broker\.id|broker\.processes)$/, 'each broker is one process, and the ids are 1, 2, 3, …'],
  [/^(log\.dirs?|quorum\.connect)$/, 'all data is in a temporary folder. TMPDIR says where.'],
  [
    /^((advertised\.)?(listeners|port|host\.name)|listener\.security\.protocol\.map)$/,
    'a broker has one PLAINTEXT listener on 127.0.0.1. startBroker({ port }) chooses its port.',
  ],
]

export function settingsOf(plan: Plan, id: number, address: string, folder: string): Properties {
  check(plan)
  const replicas = Math.min(plan.brokers, 3)
  return {
    ...DEFAULTS,
    ...Object.fromEntries(REPLICAS.map((key) => [key, String(replicas)])),
    ...Object.fromEntries(IN_SYNC.map((key) => [key, '1'])),
    ...plan.settings,
    'node.id': String(id),
    listeners: `PLAINTEXT://${address}`,
    'log.dirs': path.join(folder, `broker-${id}`),
    'quorum.connect': `embedded:${path.join(folder, 'metadata.db')}`,
  }
}

function check({ settings, brokers }: Plan): void {
  for (const [key, value] of Object.entries(settings)) {
    const [, why] = FIXED.find(([keys]) => keys.test(key)) ?? []
    if (why !== undefined) throw new Error(`settings: ${key} cannot be set, because ${why}`)
    if ([...REPLICAS, ...IN_SYNC].includes(key) && Number(value) > brokers)
      throw new Error(`settings: ${key}=${value}: must be at most ${brokers}, the number of brokers.`)
  }
}
