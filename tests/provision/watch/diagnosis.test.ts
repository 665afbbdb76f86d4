import type { RemovedRecords } from '../../../common/runtime/symptoms.ts'
import { WARNING_KINDS } from '../../../common/runtime/connector-metrics.ts'
import {
  decodeBroker,
  encodeBroker,
  encodePartitionState,
  encodeTopic,
} from '../../../broker/metadata/keys.ts'
import { encodeConfigs } from '../../../broker/metadata/json-values.ts'
import type { ClusterFacts, HostFacts, SecurityFacts } from '../../../provision/watch/facts.ts'
import type { ConsoleHealth } from '../../../diagnosis/console-problems.ts'
import { isHealthy, type Finding } from '../../../diagnosis/finding.ts'
import { diagnose } from '../../../provision/watch/diagnosis.ts'
import { STALLED } from '../../../broker/stalls/stalls.ts'
import { PROBLEM_KINDS, rowOf, type ProblemKind } from '../../../diagnosis/known-problems.ts'
import { LOG_PATTERNS } from '../../../provision/watch/log-patterns.ts'
import { parseLastWords, parseLine } from '../../../provision/commands/log-line.ts'
import {
  BROKER_UNIT,
  CERTIFICATE_FILES,
  CLIENT_CERTIFICATE_FILES,
  QUORUM_UNIT,
  type Unit,
} from '../../../provision/commands/host-layout.ts'
import {
  GIB,
  NOW_MS,
  facts,
  host,
  node,
  seenFrom,
  unit,
  viewOf,
  viewWithout,
} from '../../support/cluster-facts.ts'
import { mirrorStatus } from '../../support/mirror-status.ts'
import { encodedBroker } from '../../support/fake-brokers.ts'
import { rebalanceThrottle } from '../../../provision/membership/throttle.ts'
import { kafkaDirectoryText } from '../../../broker/storage/directories/kafka-directories.ts'
import { isHostFinding } from '../../../diagnosis/host-report.ts'
import { hostReportOf } from '../../../provision/watch/host-check.ts'

const STALL = JSON.stringify({ brokerId: 2, directory: '/logs', msg: STALLED })
const BUCKET = { behindSeconds: 300, intervalSeconds: 240, storedBytes: 0, missedRecords: 0, failure: null }
const DAY_MS = 86_400_000
const disk = host().vitals.logs
const SYSTEM = { disk, hasLogrotate: true, rebootReason: undefined }

function members(
  change: (member: NonNullable<ClusterFacts['view']>['members'][number]) => object,
): ClusterFacts['view'] {
  const view = viewOf()
  return {
    ...view,
    members: view.members.map((member) => (member.node === 2 ? { ...member, ...change(member) } : member)),
  }
}

function status(fields: object): ClusterFacts['view'] {
  return members(({ status }) => ({ status: { ...status!, ...fields } }))
}

/** Returns a cluster in which this is the last log line of node 2's service. */
function said(unit: Unit, text: string, minutesAgo = 5): ClusterFacts {
  return facts(host({ lastWords: [{ unit, timeMs: NOW_MS - minutesAgo * 60_000, text }] }))
}

/** Returns a cluster in which node 2's service has ended, with this as its last log line. */
function ended(name: Unit, text: string): ClusterFacts {
  const [startedMs, endedMs] = [NOW_MS - 60_000, NOW_MS - 58_000]
  const state = unit({ active: 'failed', sub: 'failed', result: 'exit-code', startedMs, endedMs })
  return facts(host({ lastWords: [{ unit: name, timeMs: endedMs, text }] }, { [name]: state }))
}

/** Gives the other nodes an older release. */
function releasesDiffer({ nodes, ...others }: ClusterFacts): ClusterFacts {
  const older = nodes.map((one) =>
    one.id === 2 ? one : node(one.id, host({ vitals: { ...host().vitals, release: 'older' } })),
  )
  return { ...others, nodes: older }
}

/** Returns a secure cluster in which node 2 has these facts. */
function secure(
  second: Partial<SecurityFacts>,
  fields: Partial<HostFacts> = {},
  view = viewOf(),
): ClusterFacts {
  const security = { ...host().security, mode: 'required' } as const
  const hosts = [
    host({ security }),
    host({ ...fields, security: { ...security, ...second } }),
    host({ security }),
  ]
  return facts(undefined, { view, nodes: hosts.map((one, index) => node(index + 1, one)) })
}

/** Returns a secure cluster in which broker 2 has logged this. */
function logged(line: object, minutesAgo = 1): ClusterFacts {
  const timeMs = NOW_MS - minutesAgo * 60_000
  return secure({
    words: [{ unit: BROKER_UNIT, timeMs, text: JSON.stringify({ ...line, time: new Date(timeMs) }) }],
  })
}

const REFUSED = {
  error: 'GROUP_AUTHORIZATION_FAILED',
  api: 'FindCoordinator',
  user: 'shop',
  address: '10.0.4.7',
  right: { operation: 'read', type: 'Group', name: 'a' },
  sinceMs: 0,
  attemptsMs: [0],
  quietMs: 0,
  mayBeOver: false,
}
const OVER_RECORDS = {
  unit: BROKER_UNIT,
  point: '/home/kafka/logs',
  isMounted: true,
  onVolume: 'none',
  below: 'some',
} as const
const OPENED = { '/config/brokers/2': encodeConfigs(new Map([['security.optional.listeners', 'CLIENTS']])) }
const LISTENING = {
  '/brokers/ids/3': encodeBroker({
    ...decodeBroker(encodedBroker()),
    endpoints: [{ listener: 'BROKERS', host: '10.0.1.13', port: 9091, securityProtocol: 'SSL' }],
  }),
}

const TOGETHER = {
  '/brokers/topics/orders': encodeTopic({ id: 'bxG99n83Suy3ANMlsalfZA', assignment: [[1, 2, 1002]] }),
}

/** Returns a cluster in which node 2 has these further facts. */
function also({ nodes, ...others }: ClusterFacts, fields: Partial<HostFacts>): ClusterFacts {
  return { ...others, nodes: nodes.with(1, node(2, { ...nodes[1]!.host!, ...fields })) }
}

/** Returns a cluster in which this machine reaches broker 1, but not broker 2 at this address. */
function unreachedAt(address: string, here: 'refused' | 'unknown name'): ClusterFacts {
  const port = { listener: 'CLIENTS', port: 9092, fromNodes: new Map() }
  const { nodes, ...others } = facts()
  return {
    ...others,
    nodes: nodes.map((one) => ({ ...one, advertised: [one.address, 'kafka-2'] })),
    clientPorts: [
      { ...port, broker: 1, host: '10.0.1.11', here: 'open' },
      { ...port, broker: 2, host: address, here },
    ],
  }
}

/** Returns a cluster in which the console of node 2 says this, and that of node 3 is down. */
function consoles(health: ConsoleHealth): ClusterFacts {
  const all = [
    { down: undefined, health: undefined },
    { down: undefined, health },
    { down: 'is stopped', health },
  ]
  return facts(undefined, { nodes: all.map((console, index) => node(index + 1, host({ console }))) })
}

const PROPERTIES = '/home/kafka/kafka/config/server.properties'
const UNREADABLE = { access: { unreadable: [PROPERTIES], readOnly: [] } }
const NO_BACKUP = { newestMs: undefined, isWritable: false, lastLine: 'EACCES', service: unit() }
const THROTTLED = {
  '/config/brokers/2': encodeConfigs(new Map([['follower.replication.throttled.rate', '1024']])),
  '/config/topics/orders': encodeConfigs(new Map([['follower.replication.throttled.replicas', '*']])),
}
const KILLED_RUN = {
  number: 4,
  when: '2026-11-21T08:14:00.000Z',
  who: 'ann',
  verb: 'apply',
  outcome: 'begun',
  changes: [],
  releases: [],
} as const
const REBALANCING = new Map(
  Object.entries(
    rebalanceThrottle({ topics: new Map(), brokerConfigs: new Map() }, [], { sending: 5, receiving: 5 })!
      .brokers as Record<string, string>,
  ),
)
const throttled = (isr: readonly number[]): ClusterFacts =>
  facts(undefined, { view: viewOf({ partitions: [{ leader: 1, isr }], entries: THROTTLED }) })

const withoutNode2 = { view: viewWithout(2) }

test('a changed host key is reported with the command that accepts it, on one line', () => {
  const found = facts('unreachable')
  const unreachable =
    'node 2: 10.0.1.12 offered the key ssh-ed25519 SHA256:x, which is not the one known for it.\n  Put it there:\n  sed -i.old s/a/b/ cluster.yaml'
  const trouble = { code: 'host-key', line: '', command: 'sed -i.old s/a/b/ cluster.yaml' } as const
  const nodes = found.nodes.map((one) => (one.id === 2 ? { ...one, unreachable, trouble } : one))
  const [finding] = diagnose({ ...found, nodes })
  expect(finding).toMatchObject({
    kind: 'ssh-fails',
    severity: 'warning',
    problem: unreachable.split('\n')[0],
  })
  expect(finding!.command).toMatch(/; if they match, run here: sed -i\.old s\/a\/b\/ cluster\.yaml$/)
})

test('a healthy cluster has no findings', () => {
  expect(diagnose(facts())).toEqual([])
})

function withSymptoms(errors: readonly string[], liveBytes = 0, ratio = 0.5, more = {}): ClusterFacts {
  const state = [{ kind: 'groups', entries: 9, bytes: 0, ratio }] as const
  const throttle = {
    key: 'producer_byte_rate',
    limit: 1024,
    entity: [['user', 'shop']],
    pauseMs: 10,
    pausesCanary: false,
  } as const
  const refusals = errors.map((error) => ({
    error,
    address: '10.0.4.7',
    sinceMs: 0,
    mayBeOver: false,
    throttle,
  }))
  const kept = { partitions: 0, connections: 0 }
  return facts(
    host({
      symptoms: [
        {
          broker: 2,
          uptimeMs: 0,
          refusals,
          heap: { liveBytes, limitBytes: 100 },
          kept,
          state,
          errors: [],
          ...more,
        },
      ],
    }),
  )
}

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

function withTopic(name: string, replicas: number[]): ClusterFacts {
  const entries = {
    [`/brokers/topics/${name}`]: encodeTopic({ id: 'axG99n83Suy3ANMlsalfZA', assignment: [replicas] }),
    [`/brokers/topics/${name}/partitions/0/state`]: encodePartitionState(
      { leader: 1, leaderEpoch: 0, isr: replicas },
      1,
    ),
    [`/config/topics/${name}`]: encodeConfigs(new Map([['cleanup.policy', 'delete']])),
  }
  return { ...facts(), view: viewOf({ entries }) }
}

test("the canary's topic gives no finding", () => {
  expect(diagnose(withTopic('brokerkit-probe-canary', [1]))).toEqual([])
})

const withMirror = (...given: Parameters<typeof mirrorStatus>): ClusterFacts =>
  facts(host({ companions: [{ name: 'mirror', isReady: true, mirror: mirrorStatus(...given) }] }))

const cases: readonly (readonly [ProblemKind, ClusterFacts, Partial<Finding>])[] = [
  ['clients-refused', withSymptoms(['LOGIN_FAILED']), { node: null, severity: 'warning' }],
  ['clients-throttled', withSymptoms(['THROTTLED']), { severity: 'notice' }],
  ['state-nearly-full', withSymptoms([], 1, 0.8), { about: 'groups', severity: 'warning' }],
  ['state-nearly-full', withSymptoms([], 1, 1), { severity: 'critical' }],
  ['mirror-stopped', withMirror({}, {}), { node: null, cause: 'It fails.' }],
  ['mirror-behind', withMirror({ lagMs: 600_000 }), { problem: 'the mirror is 10 min behind in orders' }],
  ['mirror-late-writes', withMirror({}, { kind: 'late-writes' }), { severity: 'critical' }],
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
  ['heap-fills', withSymptoms([], 90), { node: 2, severity: 'critical' }],
  ['state-topic-deletes', withTopic('__consumer_offsets', [1, 2, 3]), { severity: 'warning' }],
  [
    'no-spare-replica',
    withTopic('clicks', [1, 2]),
    { problem: '1 partition without a spare replica: clicks-0 (2 replicas, 2 needed)' },
  ],
  ['single-replica', withTopic('clicks', [1]), { problem: '1 topic with only one replica: clicks' }],
  ['worker-down', facts(host({ worker: { connectors: undefined } })), { node: 2, severity: 'warning' }],
  [
    'connector-failed',
    facts(
      host({
        worker: { connectors: [{ name: 'shop', state: 'FAILED', node: 1, error: 'no login', tasks: [] }] },
      }),
    ),
    { node: null, problem: 'the connector shop fails: no login' },
  ],
  ...WARNING_KINDS.map(
    (kind) =>
      [
        `connector-${kind}`,
        facts(
          host({
            worker: {
              connectors: [
                {
                  name: 'shop',
                  state: 'RUNNING',
                  node: 1,
                  error: null,
                  tasks: [],
                  warnings: [{ kind, text: 'look' }],
                },
              ],
            },
          }),
        ),
        { node: null, problem: 'the connector shop warns: look' },
      ] as const,
  ),
  [
    'console-down',
    facts(host({ console: { down: 'is stopped', health: undefined } })),
    { node: 2, severity: 'notice', problem: 'the console on node 2 is stopped' },
  ],
  [
    'console-cut-off',
    consoles({ silentNodes: [1, 3], channels: [] }),
    { node: 2, severity: 'notice', problem: 'the console on node 2 gets no answer from node 1' },
  ],
  [
    'channel-broken',
    consoles({
      silentNodes: [],
      channels: [
        { name: 'ops', error: 'HTTP 500' },
        { name: 'night', error: null },
      ],
    }),
    {
      node: 2,
      severity: 'notice',
      problem: 'the console on node 2 cannot send to the channel ops: HTTP 500',
    },
  ],
  [
    'host-unreachable',
    facts('unreachable', withoutNode2),
    {
      node: 2,
      severity: 'critical',
      problem: expect.stringContaining('did not answer') as string,
      command: expect.stringContaining('replace-node --node 2') as string,
    },
  ],
  ['ssh-fails', facts('unreachable'), { node: 2, severity: 'warning' }],
  [
    'ssh-fails',
    facts(undefined, {
      nodes: facts().nodes.with(1, {
        ...node(2, undefined),
        trouble: { code: 'sudo', line: 'ann ALL=(ALL) NOPASSWD:ALL', file: '/etc/sudoers.d/90-ann' },
      }),
    }),
    {
      command: "as root at the machine's console: echo 'ann ALL=(ALL) NOPASSWD:ALL' > /etc/sudoers.d/90-ann",
    },
  ],
  ['client-port-blocked', unreachedAt('10.0.1.12', 'refused'), { node: 2, severity: 'critical' }],
  [
    'wrong-advertised-address',
    unreachedAt('10.0.1.99', 'refused'),
    { command: 'npm run provision -- apply' },
  ],
  [
    'wrong-advertised-address',
    unreachedAt('kafka-2', 'unknown name'),
    { command: expect.stringMatching(/^add kafka-2 to DNS/) as string },
  ],
  [
    'quorum-port-blocked',
    facts(host({ unreachedMembers: [11, 13].map((end) => ({ address: `10.0.1.${end}`, port: 2380 })) })),
    {
      node: 2,
      problem: 'node 2 cannot connect to port 2380 of node 1; node 2 cannot connect to port 2380 of node 3',
    },
  ],
  [
    'disk-read-only',
    facts(host({ access: { unreadable: [], readOnly: ['/home/kafka/logs'] } })),
    { command: expect.stringContaining('mount -o remount,rw /home/kafka/logs ') as string },
  ],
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
    'certificate-missing',
    facts(host({ access: { unreadable: [], missing: [CERTIFICATE_FILES.trust], readOnly: [] } })),
    { severity: 'warning', command: 'npm run provision -- rotate-certs --repair' },
  ],
  [
    'certificate-missing',
    ended(BROKER_UNIT, `broker cannot start: ${CERTIFICATE_FILES[BROKER_UNIT]} cannot be read: ENOENT`),
    { severity: 'critical', command: expect.stringMatching(/--repair && .* start --node 2$/) as string },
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
    'rack-holds-quorum',
    { ...facts(), nodes: facts().nodes.map((node) => ({ ...node, rack: node.id === 2 ? 'b' : 'a' })) },
    { problem: '2 of 3 nodes are in the rack or zone a: nodes 1, 3' },
  ],
  [
    'stray-logs',
    facts(host({ strays: ['a.b-1-0.9f-stray', 'a.b-1-1.9f-stray', 'brokerkit-probe-1f-0.7c-stray'] })),
    { severity: 'notice', problem: 'node 2 keeps unused logs of 1 topic: a.b-1' },
  ],
  ['logrotate-missing', facts(host({ system: { ...SYSTEM, hasLogrotate: false } })), { node: 2 }],
  [
    'reboot-due',
    facts(host({ system: { ...SYSTEM, rebootReason: '/run/reboot-required exists' } })),
    { severity: 'notice', node: null, problem: 'a reboot is due on node 2' },
  ],
  [
    'release-old',
    facts(host({ version: '0.6.0', releasedOn: '2026-05-25' })),
    { severity: 'notice', problem: 'release 3f2a91c8d0e1 (version 0.6.0) is 180 days old' },
  ],
  [
    'release-too-old',
    facts(host({ version: '0.5.0' })),
    { severity: 'notice', command: expect.stringMatching(/upgrade --accept-unavailable.*commit 73a5058a/) },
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
  [
    'quorum-port-blocked',
    facts(host({ unreachedMembers: [{ address: '10.0.1.13', port: 2380, isSilent: true }] })),
    { problem: 'node 2 cannot connect to port 2380 of node 3' },
  ],
  [
    'service-down',
    facts(host({ companions: [{ name: 'schemas', isReady: false, isMissing: true }] })),
    {
      severity: 'warning',
      problem: expect.stringMatching(/^cluster.yaml asks for .* not installed on node 2$/),
    },
  ],
  [
    'timer-stopped',
    facts(host({ timers: { 'log-rotation.timer': unit({ active: 'inactive' }), 'other.timer': unit() } })),
    { command: 'ssh ubuntu@10.0.1.12 -- sudo systemctl enable --now log-rotation.timer' },
  ],
  [
    'throttle-left',
    throttled([1, 2, 3]),
    {
      severity: 'notice',
      command: expect.stringContaining(
        'name 2 --delete-config follower.replication.throttled.rate',
      ) as string,
    },
  ],
  [
    'throttle-left',
    facts(undefined, {
      view: viewOf({ entries: { '/config/brokers/<default>': encodeConfigs(REBALANCING) } }),
    }),
    { severity: 'notice', command: 'npm run provision -- rebalance' },
  ],
  [
    'throttle-left',
    facts(undefined, {
      view: viewOf({
        partitions: [{ leader: 1, isr: [1, 2, 3] }],
        entries: {
          ...THROTTLED,
          '/config/brokers/<default>': encodeConfigs(new Map([['brokerkit.throttle.abc', '']])),
        },
      }),
    }),
    { command: expect.stringContaining('click Remove the throttle') as string },
  ],
  ['throttle-left', throttled([1, 3]), { severity: 'warning' }],
  [
    'security-not-enforced',
    facts(undefined, { wantedSecurity: 'required' }),
    {
      severity: 'critical',
      problem: 'cluster.yaml says security: required, but it is none on nodes 1, 2 and 3',
      command: 'npm run provision -- secure && npm run provision -- secure --require',
    },
  ],
  [
    'security-not-enforced',
    facts(undefined, { wantedSecurity: 'optional' }),
    { severity: 'critical', command: 'npm run provision -- secure' },
  ],
  [
    'security-not-enforced',
    { ...secure({}, {}, viewOf({ entries: OPENED })), wantedSecurity: 'required' },
    { severity: 'critical', command: 'npm run provision -- secure --require' },
  ],
  ['node-cut-off', facts(undefined, withoutNode2), { node: 2, severity: 'critical' }],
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
  [
    'clock-apart',
    facts(host({ clock: { clockOffsetMs: 9_000, clockErrorMs: 1 } })),
    { node: null, severity: 'warning' },
  ],
  [
    'certificate-expires',
    facts(host({ certificates: [{ use: 'the broker', path: '/x.pem', expiresMs: NOW_MS + 10 * DAY_MS }] })),
    { severity: 'warning', problem: 'the certificate of the broker on node 2 (/x.pem) expires in 10 days' },
  ],
  [
    'authority-expires',
    facts(
      host({
        certificates: [
          {
            use: 'the CA',
            path: CERTIFICATE_FILES.trust,
            expiresMs: NOW_MS + 10 * DAY_MS,
            isAuthority: true,
          },
        ],
      }),
    ),
    { severity: 'warning', command: 'npm run provision -- rotate-certs --new-ca' },
  ],
  [
    'certificate-expired',
    facts(host({ certificates: [{ use: 'the broker', path: '/x.pem', expiresMs: NOW_MS - 1 }] })),
    { severity: 'critical' },
  ],
  ['quorum-without-majority', facts(undefined, { view: undefined }), { node: null, severity: 'critical' }],
  ['quorum-without-majority', facts(undefined, { view: { ...viewOf(), image: undefined } }), { node: null }],
  [
    'quorum-full',
    facts(undefined, { view: status({ errors: ['memberID:1 alarm:NOSPACE'] }) }),
    { node: null, severity: 'critical' },
  ],
  [
    'quorum-corrupt',
    facts(undefined, { view: status({ errors: ['memberID:1 alarm:CORRUPT'] }) }),
    { severity: 'critical' },
  ],
  [
    'quorum-down',
    facts(host({}, { [QUORUM_UNIT]: unit({ active: 'failed', result: 'exit-code' }) })),
    { node: 2, problem: "the quorum's member on node 2 does not run: quorum.service is failed (exit-code)" },
  ],
  [
    'quorum-member-unwell',
    facts(undefined, { view: members(() => ({ healthy: false, detail: 'ECONNRESET' })) }),
    { node: 2, problem: "the quorum's member on node 2 is not healthy: ECONNRESET" },
  ],
  [
    'quorum-nearly-full',
    facts(undefined, { view: status({ dbBytes: 1.7 * GIB }) }),
    { node: 2, problem: "the quorum's database on node 2 takes 85 % of its quota" },
  ],
  ['quorum-versions', facts(undefined, { view: status({ version: '3.5.1' }) }), { node: null }],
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
    'releases-mixed',
    facts(host({ vitals: { ...host().vitals, release: 'other' } })),
    { problem: 'the nodes use different releases: 3f2a91c8d0e1 on node 1, 3; other on node 2' },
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
    'set-brokers-unfinished',
    facts(host({ processes: 2 })),
    { problem: 'the nodes run different numbers of brokers: 1 on nodes 1 and 3; 2 on node 2' },
  ],
  [
    'replicas-on-one-node',
    facts(undefined, { view: viewOf({ partitions: [{ leader: 1, isr: [1, 2, 1002] }], entries: TOGETHER }) }),
    { problem: '1 partition with two replicas on one node: orders-0 (brokers 2 and 1002 of node 2)' },
  ],
  ['no-controller', facts(undefined, { view: viewOf({ controller: 9 }) }), { node: null }],
  [
    'partitions-offline',
    facts(undefined, { view: viewOf({ partitions: [{ leader: -1, isr: [2] }] }) }),
    { problem: '1 partition without a leader: orders-0 (replicas 1, 2, 3; in sync 2)' },
  ],
  [
    'partitions-under-min-isr',
    facts(undefined, { view: viewOf({ partitions: [{ leader: 1, isr: [1] }] }) }),
    { severity: 'critical' },
  ],
  [
    'partitions-under-replicated',
    facts(undefined, { view: viewOf({ partitions: [{ leader: 1, isr: [1, 3] }] }) }),
    { severity: 'warning' },
  ],
  [
    'kafka-is-root',
    facts(host({ vitals: { ...host().vitals, kafkaIsRoot: true } })),
    {
      node: null,
      severity: 'notice',
      problem: 'the user kafka can become root without a password on node 2',
    },
  ],
  [
    'open-to-internet',
    facts(undefined, { nodes: [{ ...node(1, host()), internet: ['8.8.8.8'] }] }),
    { node: null, severity: 'notice', problem: expect.stringContaining('8.8.8.8') as string },
  ],
  [
    'authority-change-unfinished',
    facts(
      host({
        certificates: [1, 2].map(() => ({
          use: 'the CA',
          path: CERTIFICATE_FILES.trust,
          expiresMs: Infinity,
        })),
      }),
    ),
    { severity: 'notice', problem: 'an old and a new CA are trusted on node 2' },
  ],
  [
    'run-unfinished',
    facts(host({ record: { cluster: 'trial', values: {}, kits: {}, runs: [KILLED_RUN] } })),
    {
      severity: 'notice',
      problem: 'the last change is not complete: run 4: apply by ann at 2026-11-21 08:14 UTC (not finished)',
    },
  ],
  [
    'drift',
    facts(undefined, { drift: 2 }),
    { severity: 'notice', problem: 'apply would make 2 changes', command: 'npm run provision -- plan' },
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
  [
    'certificate-expired',
    ended(QUORUM_UNIT, '{"level":"fatal","error":"tls: x509: certificate has expired or is not yet valid"}'),
    {},
  ],
  [
    'clock-jumped',
    said(BROKER_UNIT, '{"msg":"the clock has jumped ahead, or the machine was off: records …"}'),
    { severity: 'notice' },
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
    'quorum-reset',
    facts(undefined, { view: viewOf({ clusterId: null }) }),
    { command: 'npm run provision -- recover-quorum' },
  ],
  [
    'quorum-reset',
    ended(BROKER_UNIT, 'broker cannot start: the quorum that this broker reached knows no cluster'),
    {},
  ],
  [
    'quorum-data-lost',
    facts(host({ memberLoss: 'they are gone' }), withoutNode2),
    { command: 'npm run provision -- replace-node --node 2' },
  ],
  [
    'quorum-went-back',
    said(BROKER_UNIT, '{"msg":"the metadata quorum went back to an earlier state"}'),
    { severity: 'notice' },
  ],
  [
    'quorum-mixed',
    {
      ...said(QUORUM_UNIT, '{"msg":"request sent was ignored due to cluster ID mismatch"}'),
      ...withoutNode2,
    },
    {},
  ],
  ['quorum-full', ended(BROKER_UNIT, 'broker cannot start: the metadata quorum is full (NOSPACE)'), {}],
  ['quorum-corrupt', ended(QUORUM_UNIT, '{"level":"fatal","error":"walpb: crc mismatch"}'), {}],
  [
    'quorum-corrupt',
    ended(BROKER_UNIT, 'broker cannot start: 10.0.1.11:2379: etcdserver: corrupt cluster'),
    {},
  ],
  ['quorum-slow', said(QUORUM_UNIT, '{"msg":"slow fdatasync","took":"1.2s"}'), {}],
  [
    'quorum-slow',
    said(BROKER_UNIT, '{"msg":"the metadata quorum took long to answer: its disks or its network are slow"}'),
    {},
  ],
  [
    'unclean-election',
    said(BROKER_UNIT, '{"msg":"elected leaders that were not in sync, records may be lost"}'),
    {},
  ],
  [
    'brokers-port-blocked',
    secure({ unreached: ['10.0.1.11', '10.0.1.13'] }, {}, viewOf({ entries: LISTENING })),
    { problem: 'node 2 cannot connect to port 9091 of node 3' },
  ],
  [
    'security-not-enforced',
    secure({}, {}, viewOf({ entries: OPENED })),
    { severity: 'warning', problem: 'security should be required, but is optional on node 2' },
  ],
  [
    'security-unfinished',
    facts(host({ security: { ...host().security, mode: 'optional' } })),
    { severity: 'notice', problem: 'security should be optional, but is none on nodes 1 and 3' },
  ],
  [
    'keystore-unreadable',
    ended(BROKER_UNIT, 'broker cannot start: ssl.keystore.location=/a.jks cannot be used: permission denied'),
    { severity: 'critical' },
  ],
  [
    'topic-key-missing',
    facts(host({ keyFiles: new Map() }), {
      view: viewOf({
        partitions: [{ leader: 1, isr: [1, 2, 3] }],
        entries: { '/config/topics/orders': encodeConfigs(new Map([['encryption.key', 'pii']])) },
      }),
    }),
    {
      severity: 'critical',
      problem: 'node 2 cannot use the master key pii of the topic orders: the file pii.key does not exist',
      command: 'npm run provision -- master-key pii',
    },
  ],
  [
    'certificate-other-address',
    logged({
      part: 'tls',
      listener: 'A',
      address: 'b',
      msg: 'the certificate does not name the advertised address; …',
    }),
    { problem: 'the certificate of listener A on node 2 is not for b' },
  ],
  [
    'oauth-keys-unreachable',
    said(BROKER_UNIT, '{"msg":"cannot fetch the keys at sasl.oauthbearer.jwks.endpoint.url"}'),
    {},
  ],
  [
    'client-tls-fails',
    logged({ msg: 'TLS handshake failed', problem: 'timeout', reason: '…' }),
    { severity: 'notice' },
  ],
  [
    'client-login-fails',
    logged({ msg: 'login failed', reason: 'the token expired at 12:00 (claim exp)' }),
    { command: expect.stringContaining('a new token') },
  ],
  [
    'client-login-fails',
    logged({ msg: 'login failed', reason: 'no ACL names User:sso:ann or a team.' }),
    { cause: expect.stringContaining('the token is valid') },
  ],
  [
    'volume-locked',
    facts(
      host({ locked: 'key' }, { [BROKER_UNIT]: unit({ active: 'inactive', sub: 'dead', isRefused: true }) }),
    ),
    { severity: 'critical', command: expect.stringContaining('recovery-keys') },
  ],
  [
    'client-refused',
    withSymptoms([], 0, 0, { recent: [REFUSED] }),
    { command: expect.stringContaining('access shop read Group:a') },
  ],
]

test.each([
  [CERTIFICATE_FILES[BROKER_UNIT], /rotate-certs$/],
  [CERTIFICATE_FILES.trust, /rotate-certs --new-ca --clients-ready$/],
  [CLIENT_CERTIFICATE_FILES.usersTrust, /rotate-certs --new-users-ca$/],
  [CLIENT_CERTIFICATE_FILES.forClients, /under tls, then .* apply$/],
])('an expired %s is named first, with its own command', (path, command) => {
  const certificates = [{ use: 'it', path, expiresMs: NOW_MS, isAuthority: path.includes('ca.pem') }]
  const [first] = diagnose(secure({}, { certificates }, viewWithout(2)))
  expect(first).toMatchObject({ kind: 'certificate-expired', command: expect.stringMatching(command) })
})

test.each(['some', 'unknown'] as const)(
  'a mount with %s records below it is no fault of ownership',
  (below) => {
    const denied = also(ended(BROKER_UNIT, 'EACCES'), { ownMounts: [{ ...OVER_RECORDS, below }] })
    expect(diagnose(denied).map(({ kind }) => kind)).toEqual(['data-hidden'])
  },
)

test('a stopped member is not to be started while a volume hides its data', () => {
  const ownMounts = [{ ...OVER_RECORDS, unit: QUORUM_UNIT, point: '/home/kafka/quorum' }] as const
  const stopped = host({ ownMounts }, { [QUORUM_UNIT]: unit({ active: 'inactive', sub: 'dead' }) })
  expect(diagnose(facts(stopped)).map(({ kind }) => kind)).toEqual(['data-hidden'])
})

test.each([
  [[CERTIFICATE_FILES[QUORUM_UNIT], CERTIFICATE_FILES[BROKER_UNIT]], /rotate-certs$/],
  [Object.values(CERTIFICATE_FILES), /rotate-certs --new-ca --clients-ready$/],
])('the expired %j are one finding, and no client is blamed for its handshake', (paths, command) => {
  const certificates = paths.map((path) => ({ use: 'it', path, expiresMs: NOW_MS }))
  const { symptoms } = withSymptoms(['TLS_ABANDONED', 'TLS_FAILED', 'LOGIN_FAILED']).nodes[1]!.host!
  const failed = logged({ msg: 'TLS handshake failed', problem: 'expired', reason: 'expired' })
  const [first, ...others] = diagnose(also(failed, { certificates, symptoms: symptoms! }))
  expect(first!.problem.match(/\/\S+\.pem/g)).toEqual(paths)
  expect(first!.command).toMatch(command)
  expect(others.map(({ about }) => about)).toEqual(['LOGIN_FAILED'])
})

test('old mistakes of clients are forgotten, and a client id cannot fake a problem', () => {
  expect(diagnose(logged({ msg: 'login failed', reason: 'wrong password' }, 16))).toEqual([])
  expect(diagnose(said(BROKER_UNIT, '{"clientId":"EIO: ","msg":"connection closed"}'))).toEqual([])
})

test.each(cases)('%s is found, with its cause and remedy (%#)', (kind, found, expected) => {
  const findings = diagnose(found).filter((finding) => finding.kind === kind)
  expect(findings).toEqual([expect.objectContaining(expected)])
  const { cause, why, command } = findings[0]!
  for (const text of [cause, why, command]) expect(text).toMatch(/\S{4}/)
})

test('every kind of problem and every log pattern has a case', () => {
  // tests/console/watch/ has the cases of the kinds that only the console reports.
  const ofConsole = [
    'no-broker-answers',
    'node-gone',
    'broker-silent',
    'leaders-changed',
    ...PROBLEM_KINDS.filter((kind) => rowOf(kind).foundBy === 'console'),
    'channel-failing',
    // `doctor` reports it only for a service without findings of its own (tests/hosts/toy-service.test.ts).
    'service-down',
    // See tests/provision/local/registry-local.test.ts.
    'schemas-unreadable',
  ]
  expect(new Set([...cases.map(([kind]) => kind), ...ofConsole])).toEqual(new Set(PROBLEM_KINDS))
  const lines = cases.flatMap(([, { nodes }]) => nodes.flatMap((node) => node.host?.lastWords ?? []))
  for (const { pattern } of LOG_PATTERNS) expect(lines.some(({ text }) => pattern.test(text))).toBe(true)
})

describe('every warning of doctor can become an alert', () => {
  const WITHOUT_ALERT = { 'ssh-fails': "only the operator's machine can try its own SSH" }
  /** The console reports the same incident under another kind. */
  const REPORTED_AS: Partial<Record<string, ProblemKind>> = {
    'host-unreachable': 'node-gone',
    'broker-down': 'node-gone',
    'broker-not-registered': 'node-gone',
    'release-missing': 'node-gone',
    'release-broken': 'node-gone',
    'volume-locked': 'node-gone',
    'brokers-port-blocked': 'partitions-under-replicated',
    'client-port-blocked': 'broker-silent',
    'wrong-advertised-address': 'broker-silent',
  }
  const reportsOf = (found: ClusterFacts): Finding[] =>
    found.nodes.flatMap((one) => (one.host ? hostReportOf(seenFrom(one.id, found), []).findings : []))

  test('the timer of a host finds it, or the console does', () => {
    const warnings = cases.flatMap(([, found]) => diagnose(found)).filter((one) => !isHealthy([one]))
    const ofTimers = new Set(cases.flatMap(([, found]) => reportsOf(found)).map(({ kind }) => kind))
    // tests/console/ has the cases of these. The last one gets the rule `other`.
    const ofConsole = new Set<string>([
      ...PROBLEM_KINDS.filter((kind) => rowOf(kind).alert),
      'replicas-on-one-node',
    ])
    const lost = warnings.filter(({ kind, ...one }) =>
      isHostFinding({ kind, ...one }) ? !ofTimers.has(kind) : !ofConsole.has(REPORTED_AS[kind] ?? kind),
    )
    expect([...new Set(lost.map(({ kind }) => kind))]).toEqual(Object.keys(WITHOUT_ALERT))
  })

  test('a timer finds nothing that doctor does not, although it sees only one host', () => {
    const invented = [
      facts(),
      facts(host({ logCluster: 'another' })),
      ...cases.map(([, found]) => found),
    ].flatMap((found) =>
      reportsOf(found).filter(
        ({ kind }) => kind !== 'check-failed' && !diagnose(found).some((one) => one.kind === kind),
      ),
    )
    expect(invented).toEqual([])
  })

  test.each([0, 170])('a quoted log line loses its secrets, also if it is cut (%i)', (length) => {
    const found = seenFrom(
      2,
      said(BROKER_UNIT, `EMFILE ${'x'.repeat(length)} hunter${'2'.repeat(40)} https://a:hunter3@b`),
    )
    const { findings } = hostReportOf(found, [`hunter${'2'.repeat(40)}`])
    expect(findings).toHaveLength(1)
    expect(JSON.stringify(findings)).not.toContain('hunter')
  })

  test.each(['{"topic":"EMFILE","msg":"created"}', '{"msg":"Vault answers 403: permission denied"}'])(
    '%s is no problem of the host',
    (line) => {
      expect(reportsOf(said(BROKER_UNIT, line))).toEqual([])
    },
  )
})

test('causes come before their consequences, with one finding for each kind and node', () => {
  const lastWords = ['first', 'second'].map((file) => ({
    unit: BROKER_UNIT as Unit,
    timeMs: NOW_MS,
    text: `{"msg":"EIO: i/o error, write '${file}'"}`,
  }))
  const quorum = { [QUORUM_UNIT]: unit({ restarts: 1, enabled: false }) }
  const view = viewOf({ partitions: [{ leader: -1, isr: [2] }] })
  const found = diagnose(facts(host({ lastWords }, quorum), { view }))
  expect(found.map(({ kind }) => kind)).toEqual([
    'disk-failing',
    'partitions-offline',
    'unit-disabled',
    'unit-restarted',
  ])
  expect(found[0]!.problem).toContain("'second'")
})

test("log lines from before the service's start, or from long ago, are ignored", () => {
  expect(diagnose(said(BROKER_UNIT, 'EMFILE', 120))).toEqual([])
  const { lastWords } = said(BROKER_UNIT, 'EMFILE').nodes[1]!.host!
  const startedMs = NOW_MS - 60_000
  expect(diagnose(facts(host({ lastWords }, { [BROKER_UNIT]: unit({ startedMs }) })))).toEqual([])
})

test('a JSON log line is reported by its message and its error', () => {
  const line =
    '{"level":"error","err":{"type":"Error","message":"EMFILE: too many"},"msg":"accepting failed"}'
  expect(diagnose(said(BROKER_UNIT, line))[0]!.problem).toBe(
    'broker.service on node 2 says: accepting failed: EMFILE: too many',
  )
})

test('a setting that the broker only ignores, as after a rollback, is no problem', () => {
  const warning = 'server.properties:7: logger.level is unknown'
  const line = JSON.stringify({ level: 'warn', warning, msg: 'setting ignored' })
  expect(diagnose(said(BROKER_UNIT, line))).toEqual([])
  expect(diagnose(said(BROKER_UNIT, warning))).toMatchObject([{ kind: 'wrong-setting' }])
})

test('a taken port that cost a broker only its metrics is a notice', () => {
  const line =
    'the broker goes on without this metrics listener: cannot listen on 10.0.1.12:9404 (EADDRINUSE)'
  expect(diagnose(said(BROKER_UNIT, line))).toMatchObject([{ kind: 'port-taken', severity: 'notice' }])
})

test('a cluster with nothing but notices is healthy', () => {
  const known = diagnose(facts(host({}, { [BROKER_UNIT]: unit({ restarts: 1 }) })))
  expect([known.length, isHealthy(known)]).toEqual([1, true])
  expect(isHealthy(diagnose(facts('unreachable', withoutNode2)))).toBe(false)
})

test('a log line without a time gets the time of the line before it', () => {
  const lines = parseLastWords(
    BROKER_UNIT,
    '1700000000.5 h systemd[1]: Started\n--\nhalf a line\n{"time":"2026-11-21T12:00:00.000Z","msg":"a"}\n    at stack\n',
  )
  expect(lines.map(({ timeMs }) => timeMs)).toEqual([1_700_000_000_500, undefined, NOW_MS, NOW_MS])
  expect(parseLine('{"level":"warn","ts":"2026-11-21T20:00:00.000+0800","caller":"x","msg":"m"}')).toEqual({
    timeMs: NOW_MS,
    level: 'warn',
    message: 'm',
    fields: { caller: 'x' },
  })
})

test("a line of a worker's log has its time and its level", () => {
  expect(parseLine('[2026-01-02 03:04:05,678] WARN [shop] slow')).toMatchObject({
    timeMs: Date.parse('2026-01-02T03:04:05.678Z'),
    level: 'warn',
    message: '[shop] slow',
  })
})

test("Apache Kafka's directories on all nodes are no reason to rebuild the quorum", () => {
  const refused = ended(BROKER_UNIT, `broker cannot start: ${kafkaDirectoryText('/logs')}`)
  const nodes = refused.nodes.map(({ id }) => node(id, refused.nodes[1]!.host))
  const findings = diagnose({ ...refused, nodes, view: viewOf({ clusterId: null }) })
  expect(findings[0]!.kind).toBe('kafka-directory')
  expect(JSON.stringify(findings)).not.toContain('recover-')
})
