/** Faults of the other services, clients and upkeep. */
import { WARNING_KINDS } from '../../../../common/runtime/connector-metrics.ts'
import type { ClusterFacts } from '../../../../provision/watch/facts.ts'
import type { ConsoleHealth } from '../../../../diagnosis/console-problems.ts'
import { facts, host, node, unit } from '../../../support/cluster-facts.ts'
import { mirrorStatus } from '../../../support/mirror-status.ts'
import { SYSTEM, logged, withSymptoms, type Case } from './clusters.ts'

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

/** Returns a cluster in which the console of node 2 says this, and that of node 3 is down. */
function consoles(health: ConsoleHealth): ClusterFacts {
  const all = [
    { down: undefined, health: undefined },
    { down: undefined, health },
    { down: 'is stopped', health },
  ]
  return facts(undefined, { nodes: all.map((console, index) => node(index + 1, host({ console }))) })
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
const withMirror = (...given: Parameters<typeof mirrorStatus>): ClusterFacts =>
  facts(host({ companions: [{ name: 'mirror', isReady: true, mirror: mirrorStatus(...given) }] }))

export const SERVICES_CASES: readonly Case[] = [
  ['clients-refused', withSymptoms(['LOGIN_FAILED']), { node: null, severity: 'warning' }],
  ['clients-throttled', withSymptoms(['THROTTLED']), { severity: 'notice' }],
  ['state-nearly-full', withSymptoms([], 1, 0.8), { about: 'groups', severity: 'warning' }],
  ['state-nearly-full', withSymptoms([], 1, 1), { severity: 'critical' }],
  ['mirror-stopped', withMirror({}, {}), { node: null, cause: 'It fails.' }],
  ['mirror-behind', withMirror({ lagMs: 600_000 }), { problem: 'the mirror is 10 min behind in orders' }],
  ['mirror-late-writes', withMirror({}, { kind: 'late-writes' }), { severity: 'critical' }],
  ['heap-fills', withSymptoms([], 90), { node: 2, severity: 'critical' }],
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
    'releases-mixed',
    facts(host({ vitals: { ...host().vitals, release: 'other' } })),
    { problem: 'the nodes use different releases: 3f2a91c8d0e1 on node 1, 3; other on node 2' },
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
    'client-refused',
    withSymptoms([], 0, 0, { recent: [REFUSED] }),
    { command: expect.stringContaining('access shop read Group:a') },
  ],
]
