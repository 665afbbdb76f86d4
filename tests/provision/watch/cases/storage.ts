/** Faults of disks and backups. */
import type { RemovedRecords } from '../../../../common/runtime/symptoms.ts'
import type { ClusterFacts } from '../../../../provision/watch/facts.ts'
import { STALLED } from '../../../../broker/stalls/stalls.ts'
import { BROKER_UNIT, QUORUM_UNIT } from '../../../../provision/commands/host-layout.ts'
import { GIB, NOW_MS, facts, host, unit, viewWithout } from '../../../support/cluster-facts.ts'
import { disk, SYSTEM, said, ended, withSymptoms, type Case } from './clusters.ts'

const STALL = JSON.stringify({ brokerId: 2, directory: '/logs', msg: STALLED })
const BUCKET = { behindSeconds: 300, intervalSeconds: 240, storedBytes: 0, missedRecords: 0, failure: null }
const NO_BACKUP = { newestMs: undefined, isWritable: false, lastLine: 'EACCES', service: unit() }

function withDamage(holders: number[]): ClusterFacts {
  const place = { topic: 'orders', partition: 0, directory: '/logs', file: '/logs/orders-0/0.log' }
  const unrepaired = [
    { ...place, replicas: 3, offset: 5, endOffset: 7, problem: 'a wrong checksum', holders },
  ]
  const healthy = withSymptoms([]).nodes.flatMap((node) => node.host?.symptoms ?? [])
  return facts(host({ symptoms: healthy.map((one) => ({ ...one, damage: { repairs: [], unrepaired } })) }))
}

function withRemoved(more: Pick<RemovedRecords, 'state' | 'consumers'>): ClusterFacts {
  const range = { topic: '__consumer_offsets', partition: 0, offset: 5, endOffset: 7, isCompacted: true }
  const healthy = withSymptoms([]).nodes.flatMap((node) => node.host?.symptoms ?? [])
  return facts(
    host({ symptoms: healthy.map((one) => ({ ...one, removed: [{ ...range, brokers: [3], ...more }] })) }),
  )
}

function withUnsureRecords(): ClusterFacts {
  const setAside = { endOffset: 7, files: [], isUnsure: true }
  const reverted = [{ topic: 'orders', partition: 0, offset: 5, isCompacted: false, setAside }]
  const healthy = withSymptoms([]).nodes.flatMap((node) => node.host?.symptoms ?? [])
  return facts(host({ symptoms: healthy.map((one) => ({ ...one, reverted })) }))
}

export const STORAGE_CASES: readonly Case[] = [
  ['records-damaged', withDamage([]), { node: null, severity: 'critical' }],
  ['records-damaged', withDamage([1]), { node: 2, severity: 'warning' }],
  [
    'records-lost',
    withRemoved({ state: 'lost' }),
    { severity: 'critical', why: expect.stringContaining('State may be missing') },
  ],
  ['records-set-aside', withUnsureRecords(), { severity: 'warning', node: null }],
  ['replica-incomplete', withRemoved({ state: 'copying' }), { severity: 'warning' }],
  ['replica-incomplete', withRemoved({ state: 'no-space', consumers: 'wait' }), { severity: 'critical' }],
  [
    'disk-read-only',
    facts(host({ access: { unreadable: [], readOnly: ['/home/kafka/logs'] } })),
    { command: expect.stringContaining('mount -o remount,rw /home/kafka/logs ') as string },
  ],
  [
    'backup-failed',
    facts(host({ backups: { ...NO_BACKUP, service: unit({ active: 'failed', endedMs: NOW_MS }) } })),
    { command: expect.stringContaining('chown -hR kafka:kafka /home/kafka/backups') as string },
  ],
  [
    'backup-old',
    facts(host({ backups: NO_BACKUP, timers: { 'quorum-backup.timer': unit({ activeSinceMs: 0 }) } })),
    { severity: 'warning' },
  ],
  [
    'bucket-failing',
    facts(host({ bucket: { ...BUCKET, failure: { reason: 'it is away', seconds: 9 } } })),
    { node: null, cause: 'it is away.' },
  ],
  [
    'bucket-behind',
    facts(host({ bucket: { ...BUCKET, behindSeconds: 301 } })),
    { node: null, problem: 'the backup in the bucket is 5 min behind on node 2' },
  ],
  [
    'bucket-lost',
    facts(host({ bucket: { ...BUCKET, lostRead: 'clicks-0: an object is missing' } })),
    { node: null, severity: 'critical', cause: 'clicks-0: an object is missing.' },
  ],
  [
    'bucket-set-aside',
    facts(host({ bucket: { ...BUCKET, setAside: 'clicks-0' } })),
    { node: null, command: 'npm run provision -- restore --list' },
  ],
  [
    'bucket-missed',
    facts(host({ bucket: { ...BUCKET, missedRecords: 3 } })),
    { node: null, severity: 'notice' },
  ],
  [
    'stray-logs',
    facts(host({ strays: ['a.b-1-0.9f-stray', 'a.b-1-1.9f-stray', 'brokerkit-probe-1f-0.7c-stray'] })),
    { severity: 'notice', problem: 'node 2 keeps unused logs of 1 topic: a.b-1' },
  ],
  [
    'disk-nearly-full',
    facts(host({ system: { ...SYSTEM, disk: { ...disk, freeBytes: GIB } } })),
    { severity: 'critical', problem: 'the system disk on node 2 is 95 % full' },
  ],
  [
    'inodes-nearly-used',
    facts(host({ system: { ...SYSTEM, disk: { ...disk, freeInodes: 0 } } })),
    { problem: '100 % of the inodes of the system disk on node 2 are used' },
  ],
  ['disk-below-reserve', facts(host({ reserveBytes: 81 * GIB })), { node: 2, severity: 'warning' }],
  [
    'disk-fills',
    facts(host({ forecast: { growsBytesPerDay: 5 * GIB, daysUntilReserve: 6 } })),
    {
      severity: 'warning',
      problem: expect.stringContaining('in 6 days: its data grows by 5.0 GiB') as string,
    },
  ],
  [
    'disk-fills',
    facts(host({ forecast: { growsBytesPerDay: 50 * GIB, daysUntilReserve: 1 } })),
    { severity: 'critical' },
  ],
  [
    'disk-nearly-full',
    facts(host({ vitals: { ...host().vitals, logs: { ...disk, usedBytes: 900 * GIB } } })),
    { severity: 'warning', problem: 'the log disk on node 2 is 92 % full' },
  ],
  [
    'disk-nearly-full',
    facts(host({ vitals: { ...host().vitals, quorum: { ...disk, usedBytes: 9_000 * GIB } } })),
    { severity: 'critical', problem: 'the quorum disk on node 2 is 99 % full' },
  ],
  [
    'inodes-nearly-used',
    facts(host({ vitals: { ...host().vitals, logs: { ...disk, usedInodes: 900 } } })),
    { problem: expect.stringContaining('90 % of the inodes') as string },
  ],
  ['disk-full', ended(QUORUM_UNIT, '{"level":"fatal","error":"write: no space left on device"}'), {}],
  [
    'disk-below-reserve',
    ended(BROKER_UNIT, 'broker failed: free space is below the reserve: others lead what they can'),
    {},
  ],
  [
    'disk-failing',
    said(BROKER_UNIT, '{"err":{"message":"EIO: i/o error, fdatasync"},"msg":"log directory taken offline"}'),
    {},
  ],
  ['disk-stalled', said(BROKER_UNIT, STALL), { severity: 'notice' }],
  [
    'disk-stalled',
    { ...said(BROKER_UNIT, STALL), view: viewWithout(2) },
    { severity: 'warning', problem: 'the log disk /logs on node 2 has stalled' },
  ],
  [
    'disk-damages',
    said(
      BROKER_UNIT,
      '{"msg":"mended a damaged batch with what another broker has: the disk may be failing"}',
    ),
    {},
  ],
]
