import { refuseWeakening, riskLine, risksOf, wholeFile } from '../../../provision/apply/risks.ts'
import { lookAtCluster } from '../../../provision/apply/look.ts'
import type { ClusterFile } from '../../../provision/cluster-file/cluster-file.ts'
import type { SecuritySettings } from '../../../provision/plan/security.ts'
import {
  CLUSTER_FILE,
  provisioned,
  ProvisioningTrial,
  type Wanted,
} from '../../support/provisioning-trial.ts'
import { scheduleOf } from '../../../provision/apply/schedule.ts'
import { withTopicsFirst } from '../../../provision/apply/topics-first.ts'
import { weakenings } from '../../../provision/plan/weakening.ts'

async function marks(
  trial: ProvisioningTrial,
  wanted: Wanted,
  keys: Partial<ClusterFile> = {},
): Promise<string[]> {
  const [hosts, file] = [trial.hosts(wanted), { ...CLUSTER_FILE, ...keys }]
  return risksOf(hosts, await lookAtCluster(hosts, file, { report: () => {} }), file).map(riskLine)
}

async function withTopics(wanted: Wanted = {}): Promise<ProvisioningTrial> {
  const trial = await provisioned(wanted)
  for (const name of ['orders', 'clicks']) trial.fate.topics.set(name, [[1, 2, 3]])
  return trial
}

test('a shorter retention is marked with its topics, by whichever key it comes', async () => {
  const trial = await withTopics()
  const shorter = [
    'DELETES RECORDS: retention.ms: 259200000 (3 days) → 3600000 (1 h), for topics clicks, orders',
  ]
  expect(await marks(trial, { retentionHours: '1' })).toEqual(shorter)
  expect(await marks(trial, { retentionHours: '720', settings: { 'log.retention.minutes': '60' } })).toEqual(
    shorter,
  )
  expect(await marks(trial, { settings: { 'log.retention.bytes': '5000' } })).toEqual([
    'DELETES RECORDS: retention.bytes: no limit → 5000, for topics clicks, orders',
  ])
})

test('the end of durable acknowledgements is marked', async () => {
  const trial = await withTopics()
  expect(await marks(trial, { settings: { 'log.flush.interval.messages': '9223372036854775807' } })).toEqual([
    'MAY LOSE RECORDS: flush.messages: 1 → no limit, for topics clicks, orders',
  ])
})

test('no change, a longer retention and a new cluster have no marks', async () => {
  const trial = await withTopics()
  for (const retentionHours of ['72', '720', '-1']) expect(await marks(trial, { retentionHours })).toEqual([])
  expect(await marks(new ProvisioningTrial(), { retentionHours: '1' })).toEqual([])
})

test('a value that was set while brokers ran is marked only if apply takes it away', async () => {
  const trial = await withTopics({ settings: { 'log.retention.bytes': '5000' } })
  trial.fate.overrides.set('log.retention.bytes', '-1').set('log.retention.ms', '-1')
  expect(await marks(trial, { retentionHours: '1', settings: { 'log.retention.bytes': '5000' } })).toEqual([
    'DELETES RECORDS: retention.bytes: no limit → 5000, for topics clicks, orders',
  ])
})

test("a topic's own settings are marked, but not a retention that compaction ignores", async () => {
  const settings = { 'cleanup.policy': 'compact', 'retention.ms': 1, 'unclean.leader.election.enable': true }
  const topics = { orders: { settings }, fresh: { settings } }
  expect(await marks(await withTopics(), {}, { topics })).toEqual([
    'DELETES RECORDS: cleanup.policy: delete → compact, for topic orders',
    'MAY LOSE RECORDS: unclean.leader.election.enable: false → true, for topic orders',
  ])
})

test('wider access is marked, but not the rights of an application', async () => {
  const files = { trust: '/t', broker: '/b', usersTrust: '/u' }
  const security: SecuritySettings = { mode: 'required', logins: {}, files }
  const trial = await provisioned({ security })
  const settings = { 'super.users': 'User:shop', 'allow.everyone.if.no.acl.found': 'true' }
  const users = { shop: { read: ['orders'] }, boss: { admin: true }, mirror: { read: ['*'] } }
  expect(await marks(trial, { security, settings }, { users, kafkaUser: { sudo: true } })).toEqual([
    'WEAKENS SECURITY: allow.everyone.if.no.acl.found: false → true',
    'WEAKENS SECURITY: super.users: (none) → User:shop',
    'WEAKENS SECURITY: the user kafka can become root without a password',
    'WEAKENS SECURITY: User:boss gets all permissions',
    expect.stringContaining('WEAKENS SECURITY: User:mirror gets permissions for all topics'),
  ])
})

test('an older release is marked', async () => {
  const trial = await provisioned()
  const back = { current: 'r2', planned: 'r1', history: ['r1', 'r2'], backTo: undefined }
  expect(risksOf(trial.hosts(), await trial.look(), CLUSTER_FILE, back).map(riskLine)).toEqual([
    'GOES BACK TO AN OLDER RELEASE: r2 → r1',
  ])
})

test('a setting that an older release will ignore is marked', async () => {
  const settings = { 'min.insync.replicas': '3' }
  const trial = await withTopics({ settings })
  const hosts = trial
    .hosts({ settings })
    .map((host) => ({ ...host, plan: { ...host.plan, ignored: Object.keys(settings) } }))
  expect(risksOf(hosts, await trial.look({ settings }), CLUSTER_FILE)).toMatchObject([
    { kind: 'may-lose-records' },
  ])
})

test('a verb with another job refuses a file that is less safe than the running brokers', async () => {
  const trial = await withTopics({ retentionHours: '720' })
  trial.machine(3).processes.clear()
  await expect(refuseWeakening(trial.hosts(), 'replace-node', {})).rejects.toThrow(
    /DELETES RECORDS: .*30 days.*3 days.*clicks, orders[^]*apply --without 3$/,
  )
  const same = trial.hosts({ retentionHours: '720' })
  trial.fate.overrides.set('min.insync.replicas', '3')
  await refuseWeakening(same, 'replace-node', {})
  await expect(refuseWeakening(same, 'add-node', wholeFile({}))).rejects.toThrow('min.insync.replicas: 3 → 2')
})

test('the first logins of a plain cluster weaken nothing', async () => {
  const security: SecuritySettings = {
    mode: 'optional',
    logins: {},
    files: { trust: '/t', broker: '/b', usersTrust: '/u' },
  }
  await expect(
    refuseWeakening((await withTopics()).hosts({ security }), 'secure', {}),
  ).resolves.toBeUndefined()
})

test('a topic gets its own retention before any broker gets a shorter one, and a stopped cluster refuses that edit', async () => {
  const hosts = (await withTopics()).hosts({ retentionHours: '1' })
  const file = { ...CLUSTER_FILE, topics: { orders: { settings: { 'retention.ms': -1 } } } }
  const look = await lookAtCluster(hosts, file, { report: () => {} })
  const [first, ...later] = scheduleOf(hosts, withTopicsFirst(hosts, look, file))
  expect(first).toMatchObject({ changes: [{ pending: { done: 'changed topic orders: retention.ms=-1' } }] })
  expect(later.filter((stage) => stage.what === 'change' && stage.step === 'users')).toEqual([])
  expect(() => withTopicsFirst(hosts, { ...look, view: { ...look.view!, image: undefined } }, file)).toThrow(
    'topic orders must have its own value before that',
  )
})

test.each([
  ['connections.max.reauth.ms', '60000'],
  ['ssl.client.auth', 'required'],
  ['ssl.enabled.protocols', 'TLSv1.3'],
  ['ssl.cipher.suites', 'TLS_AES_256_GCM_SHA384'],
])("the end of one listener's %s is marked, but not the end of the listener", (name, value) => {
  const key = `listener.name.outside.${name}`
  const side = (settings: Record<string, string>) => ({
    broker: new Map(Object.entries({ listeners: 'OUTSIDE://:1', ...settings })),
    topics: new Map(),
  })
  expect(weakenings(side({ [key]: value }), side({}))).toMatchObject([{ kind: 'weakens-security', key }])
  expect(weakenings(side({}), side({ [key]: value }))).toEqual([])
  expect(weakenings(side({ [key]: value }), side({ listeners: 'CLIENTS://:1' }))).toEqual([])
})

test.each([
  ['delete.topic.enable', 'false'],
  ['sasl.oauthbearer.sub.claim.name', 'email'],
])('the end of %s=%s is marked', (key, value) => {
  const topics = new Map()
  expect(
    weakenings({ broker: new Map([[key, value]]), topics }, { broker: new Map(), topics }),
  ).toMatchObject([{ before: value }])
})

test.each([
  ['1', []],
  ['5000', [{ key: 'flush.ms', before: '100' }]],
])(
  'with log.flush.interval.messages=%s, the end of log.flush.interval.ms has the marks %j',
  (count, found) => {
    const topics = new Map()
    const broker = new Map([['log.flush.interval.messages', count]])
    const timed = new Map([...broker, ['log.flush.interval.ms', '100']])
    expect(weakenings({ broker: timed, topics }, { broker, topics })).toMatchObject(found)
  },
)
