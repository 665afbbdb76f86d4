import { isHealthy } from '../../../diagnosis/finding.ts'
import {
  diagnoseLocal,
  type LocalFacts,
  type LocalNodeFacts,
} from '../../../provision/watch/local-diagnosis.ts'
import { finding } from '../../support/alerting-consoles.ts'
import { GIB, NOW_MS, viewOf } from '../../support/cluster-facts.ts'

const DAY_MS = 86_400_000

function node(
  id: number,
  state: LocalNodeFacts['state'] = 'running',
  isListed = state === 'running',
): LocalNodeFacts {
  return {
    node: { id, address: '127.0.0.1' },
    brokers: [{ id, isListed, silence: null }],
    state,
    certificateEndMs: undefined,
  }
}

function found(fields: Partial<LocalFacts>): ReturnType<typeof diagnoseLocal> {
  return diagnoseLocal({
    folder: '/shop/.brokerkit/local',
    nowMs: NOW_MS,
    nodes: [node(1), node(2), node(3)],
    unanswered: undefined,
    unreadable: undefined,
    image: undefined,
    minInsyncReplicas: 2,
    space: { totalBytes: 100 * GIB, usableBytes: 50 * GIB },
    lackOfRoom: undefined,
    isOpened: false,
    missingKeys: [],
    ...fields,
  })
}

const START = 'npm run provision -- start'

test.each<[string, Partial<LocalFacts>, object[]]>([
  ['nothing', {}, []],
  [
    'a killed broker',
    { nodes: [node(1), node(2, 'failed'), node(3)] },
    [{ problem: 'node 2 is gone: its broker has ended', command: START }],
  ],
  [
    'a broker that is not registered',
    { nodes: [node(1), node(2, 'running', false), node(3)] },
    [{ node: 2, command: 'tail -n 50 /shop/.brokerkit/local/broker2/broker.log' }],
  ],
  [
    'a stopped cluster',
    { nodes: [1, 2, 3].map((id) => node(id, 'stopped')) },
    [{ problem: 'no broker serves', cause: 'the cluster was stopped.', command: START }],
  ],
  [
    'brokers that hang',
    { nodes: [1, 2, 3].map((id) => node(id, 'running', false)), unanswered: 'timeout' },
    [{ problem: 'no broker answers: timeout' }],
  ],
  [
    'a replica that an unclean election has passed over',
    { image: viewOf({ partitions: [{ leader: 1, isr: [1, 2], passedOver: [3] }] }).image },
    [
      { kind: 'partitions-under-replicated' },
      {
        kind: 'unclean-election',
        severity: 'warning',
        problem: expect.stringContaining('orders-0 (broker 3 may have them)'),
      },
    ],
  ],
  [
    'a replica that is behind',
    { image: viewOf({ partitions: [{ leader: 1, isr: [1, 2] }] }).image },
    [{ kind: 'partitions-under-replicated', command: expect.not.stringContaining('-- logs') }],
  ],
  ['a full disk', { lackOfRoom: 'too little room' }, [{ kind: 'disk-below-reserve', severity: 'critical' }]],
  [
    'damaged metadata',
    { unreadable: 'metadata.db cannot be read' },
    [{ severity: 'critical', command: expect.stringContaining('restore the file') }],
  ],
])('%s', (_what, fields, findings) => {
  expect(found(fields)).toMatchObject(findings)
})

test('a disk that is nearly full and a certificate that soon expires leave the cluster healthy', () => {
  const nodes = [{ ...node(1), certificateEndMs: NOW_MS + 3 * DAY_MS }]
  const findings = found({ nodes, space: { totalBytes: 100 * GIB, usableBytes: 10 * GIB } })
  expect([findings.map(({ kind }) => kind), isHealthy(findings)]).toEqual([
    ['disk-nearly-full', 'certificate-expires'],
    true,
  ])
})

test('commands name a folder that is not the usual one', () => {
  const missingKeys = [{ node: 3, master: 'main', topics: ['orders'], reason: 'gone' }]
  const findings = found({
    folder: '/my cluster',
    nodes: [node(1), node(2, 'stopped'), node(3)],
    missingKeys,
  })
  expect(findings.map(({ command }) => command)).toEqual([
    "npm run provision -- --folder '/my cluster' start",
    "npm run provision -- --folder '/my cluster' master-key main",
  ])
})

test.each([
  [30_000, 'group-still', false],
  [300_000, 'check-failed', true],
])("the console's report of %i ms ago gives %s", (agoMs, kind, healthy) => {
  const report = { atMs: NOW_MS - agoMs, findings: [finding('group-still'), finding('group-late')] }
  const findings = found({ console: { silentNodes: [], channels: [], report } })
  expect([findings.map((one) => one.kind), isHealthy(findings)]).toEqual([[kind], healthy])
})

test('a check that throws hides no other finding', () => {
  expect(found({ space: null as never, isOpened: true })).toMatchObject([
    { kind: 'security-not-enforced' },
    { kind: 'check-failed', problem: expect.stringContaining('the check of the disk has failed: TypeError') },
  ])
})
