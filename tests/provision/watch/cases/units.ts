/** Faults of units and their files. */
import type { ClusterFacts } from '../../../../provision/watch/facts.ts'
import { BROKER_UNIT, QUORUM_UNIT } from '../../../../provision/commands/host-layout.ts'
import { facts, host, node, unit, viewOf } from '../../../support/cluster-facts.ts'
import { kafkaDirectoryText } from '../../../../broker/storage/directories/kafka-directories.ts'
import { said, ended, OVER_RECORDS, also, type Case } from './clusters.ts'

/** Gives the other nodes an older release. */
function releasesDiffer({ nodes, ...others }: ClusterFacts): ClusterFacts {
  const older = nodes.map((one) =>
    one.id === 2 ? one : node(one.id, host({ vitals: { ...host().vitals, release: 'older' } })),
  )
  return { ...others, nodes: older }
}

const PROPERTIES = '/home/kafka/kafka/config/server.properties'
const UNREADABLE = { access: { unreadable: [PROPERTIES], readOnly: [] } }

export const UNITS_CASES: readonly Case[] = [
  [
    'file-unreadable',
    facts(host(UNREADABLE)),
    { severity: 'warning', command: expect.stringMatching(/chmod \S+ \S+server.properties'$/) as string },
  ],
  [
    'file-unreadable',
    also(ended(BROKER_UNIT, `sha256sum: ${PROPERTIES}: Permission denied`), UNREADABLE),
    { severity: 'critical', command: expect.stringMatching(/chmod .* start --node 2$/) as string },
  ],
  [
    'settings-damaged',
    ended(QUORUM_UNIT, '{"level":"warn","msg":"failed to verify flags","error":"yaml: line 2"}'),
    { severity: 'warning', command: 'npm run provision -- apply' },
  ],
  [
    'port-taken',
    ended(BROKER_UNIT, 'broker cannot start: cannot listen on OUTSIDE://10.0.1.12:10094: taken (EADDRINUSE)'),
    { command: expect.stringContaining('( sport = :10094 )') as string },
  ],
  ['settings-damaged', ended(BROKER_UNIT, `sha256sum: ${PROPERTIES}: No such file or directory`), {}],
  [
    'release-damaged',
    also(ended(BROKER_UNIT, 'broker cannot start: ENOENT'), { altered: ['broker/server.ts'] }),
    { cause: expect.stringContaining('broker/server.ts') as string },
  ],
  [
    'unit-overridden',
    facts(
      host({}, { [BROKER_UNIT]: unit({ active: 'failed', result: 'exit-code', dropIns: ['/a b.conf'] }) }),
    ),
    { command: expect.stringContaining(String.raw`sudo mv '\''/a b.conf'\'' `) as string },
  ],
  [
    'volume-not-mounted',
    facts(host({}, { [BROKER_UNIT]: unit({ active: 'inactive', isRefused: true }) })),
    { severity: 'critical', problem: expect.stringContaining('/home/kafka/logs') as string },
  ],
  [
    'broker-down',
    facts(host({}, { [BROKER_UNIT]: unit({ active: 'inactive' }) })),
    {
      severity: 'critical',
      problem: 'broker 2 is stopped',
      command: 'npm run provision -- start --node 2',
    },
  ],
  [
    'out-of-memory',
    facts(host({}, { [BROKER_UNIT]: unit({ active: 'failed', result: 'oom-kill' }) })),
    { severity: 'critical' },
  ],
  [
    'mount-not-at-boot',
    facts(host({ mounts: [{ folder: '/home/kafka/logs', isMounted: true }] })),
    { severity: 'warning', problem: expect.stringContaining('/etc/fstab has no line') as string },
  ],
  [
    'mount-over-data',
    facts(host({ ownMounts: [{ ...OVER_RECORDS, isMounted: false }] })),
    { severity: 'warning', command: expect.stringContaining('/etc/fstab') },
  ],
  ['data-hidden', facts(host({ ownMounts: [OVER_RECORDS] })), { command: expect.stringContaining('umount') }],
  ['unit-disabled', facts(host({}, { [BROKER_UNIT]: unit({ enabled: false }) })), { severity: 'warning' }],
  [
    'unit-restarted',
    facts(host({}, { [BROKER_UNIT]: unit({ restarts: 3 }) })),
    { severity: 'notice', problem: 'systemd has restarted broker.service on node 2, 3 times' },
  ],
  [
    'release-missing',
    facts(host({ vitals: { ...host().vitals, release: undefined } })),
    { severity: 'critical' },
  ],
  [
    'broker-not-registered',
    facts(undefined, { view: viewOf({ brokers: [1, 3] }) }),
    { node: 2, severity: 'critical' },
  ],
  [
    'broker-not-registered',
    facts(host({}, { [BROKER_UNIT]: unit({ active: 'activating', sub: 'start' }) })),
    { node: 2, problem: 'broker 2 is starting or recovering its logs' },
  ],
  ['broker-hung', ended(BROKER_UNIT, 'broker.service: Watchdog timeout (limit 30s)!'), { node: 2 }],
  ['extra-broker-missing', facts(host({ processes: 2 })), { node: 2, severity: 'critical' }],
  [
    'extra-broker-restarted',
    {
      ...said(BROKER_UNIT, '{"extraBrokerId":1002,"msg":"extra broker ended; starting it again"}'),
      view: viewOf({ brokers: [1, 2, 3, 1002] }),
    },
    { node: 2 },
  ],
  [
    'extra-broker-beyond',
    facts(undefined, { view: viewOf({ brokers: [1, 2, 3, 1002] }) }),
    {
      problem: 'node 2 runs broker 1002 beyond broker.processes=1',
      command: 'npm run provision -- set-brokers 1',
    },
  ],
  [
    'out-of-memory',
    ended(BROKER_UNIT, 'broker.service: A process of this unit has been killed by the OOM killer.'),
    { node: 2 },
  ],
  [
    'heap-exhausted',
    ended(BROKER_UNIT, 'FATAL ERROR: Reached heap limit Allocation failed - JavaScript heap out of memory'),
    {},
  ],
  [
    'files-exhausted',
    said(BROKER_UNIT, '{"level":"error","err":{"code":"EMFILE"},"msg":"accepting failed"}'),
    {},
  ],
  ['port-taken', ended(BROKER_UNIT, 'broker cannot start: listeners: the port is taken (EADDRINUSE)'), {}],
  [
    'address-missing',
    ended(
      QUORUM_UNIT,
      '{"level":"fatal","error":"listen tcp 10.0.1.12:2380: bind: cannot assign requested address"}',
    ),
    {},
  ],
  [
    'wrong-setting',
    ended(
      BROKER_UNIT,
      'broker cannot start: /home/kafka/kafka/config/server.properties:5: log.segment.bytes=many: must be a whole number',
    ),
    {},
  ],
  [
    'release-broken',
    releasesDiffer(ended(BROKER_UNIT, 'SyntaxError: Unexpected token')),
    { command: 'npm run provision -- rollback' },
  ],
  ['kafka-directory', ended(BROKER_UNIT, `broker cannot start: ${kafkaDirectoryText('/logs')}`), {}],
  [
    'wrong-meta-properties',
    ended(BROKER_UNIT, 'broker cannot start: cluster.id differs; npm run provision -- recover-meta --node 2'),
    { command: 'npm run provision -- recover-meta --node 2' },
  ],
  [
    'permission-denied',
    ended(QUORUM_UNIT, '{"level":"fatal","error":"open /home/kafka/quorum/member/wal: permission denied"}'),
    {},
  ],
  [
    'volume-locked',
    facts(
      host({ locked: 'key' }, { [BROKER_UNIT]: unit({ active: 'inactive', sub: 'dead', isRefused: true }) }),
    ),
    { severity: 'critical', command: expect.stringContaining('recovery-keys') },
  ],
]
