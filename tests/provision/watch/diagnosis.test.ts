/** What `doctor` finds on hosts. cases/ has a cluster for each kind of finding. */
import type { ClusterFacts } from '../../../provision/watch/facts.ts'
import { isHealthy, type Finding } from '../../../diagnosis/finding.ts'
import { diagnose } from '../../../provision/watch/diagnosis.ts'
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
  NOW_MS,
  facts,
  host,
  node,
  seenFrom,
  unit,
  viewOf,
  viewWithout,
} from '../../support/cluster-facts.ts'
import { kafkaDirectoryText } from '../../../broker/storage/directories/kafka-directories.ts'
import { isHostFinding } from '../../../diagnosis/host-report.ts'
import { hostReportOf } from '../../../provision/watch/host-check.ts'
import {
  said,
  ended,
  secure,
  logged,
  OVER_RECORDS,
  also,
  withoutNode2,
  withSymptoms,
  withTopic,
} from './cases/clusters.ts'
import { REPLICATION_CASES } from './cases/replication.ts'
import { SECURITY_CASES } from './cases/security.ts'
import { SERVICES_CASES } from './cases/services.ts'
import { STORAGE_CASES } from './cases/storage.ts'
import { UNITS_CASES } from './cases/units.ts'

const cases = [...REPLICATION_CASES, ...SECURITY_CASES, ...SERVICES_CASES, ...STORAGE_CASES, ...UNITS_CASES]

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

test("the canary's topic gives no finding", () => {
  expect(diagnose(withTopic('brokerkit-probe-canary', [1]))).toEqual([])
})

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
  // The other members may be hidden too, so the advice starts no single node.
  expect(diagnose(facts(stopped))).toMatchObject([
    { kind: 'data-hidden', command: expect.stringContaining('&& npm run provision -- start. ') },
  ])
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
