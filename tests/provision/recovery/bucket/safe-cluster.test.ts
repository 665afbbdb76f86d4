import process from 'node:process'

import { aclKey, encodeAcls } from '../../../../broker/metadata/security-keys.ts'
import type { KeyValue } from '../../../../broker/metadata/snapshot.ts'
import { newPrivateKey, publicKeyOf } from '../../../../common/security/age.ts'
import { Authority } from '../../../../provision/certificates/authority.ts'
import { ANONYMOUS_ACLS } from '../../../../provision/plan/security.ts'
import { catchUp } from '../../../../provision/recovery/bucket/catch-up.ts'
import { placeAll, planCluster } from '../../../../provision/recovery/bucket/cluster-plan.ts'
import { openBackup, type OpenedBackup } from '../../../../provision/recovery/bucket/open-backup.ts'
import { restoreCluster } from '../../../../provision/recovery/bucket/restore-cluster.ts'
import { restoreTopic } from '../../../../provision/recovery/bucket/restore-topic.ts'
import { safeCluster, type NewSettings } from '../../../../provision/recovery/bucket/safe-cluster.ts'
import { mapOf } from '../../../../provision/recovery/bucket/safe-topics.ts'
import { AUTHORITY } from '../../../../provision/secrets/kinds.ts'
import { MemoryBucket } from '../../../support/memory-bucket.ts'
import { RestoreScene } from '../../../support/restore-scene.ts'
import { tempFolder } from '../../../support/temp-folder.ts'
import { waitUntil } from '../../../support/wait-until.ts'

const DAY_MS = 86_400_000
const YES = { acceptLoss: true, takeOver: true, confirm: async () => {} }
const KEPT = { 'retention.ms': String(30 * DAY_MS) }
const newPath = tempFolder()
const bucket = new MemoryBucket()
let fresh: RestoreScene
let brief: RestoreScene
let backup: OpenedBackup

/** The topic gets one record that is ten days old. */
async function withOldRecord({ client }: RestoreScene, topic: string): Promise<void> {
  await client.createTopic(topic, { partitions: 1, replicationFactor: 1 })
  const timestamp = Date.now() - 10 * DAY_MS
  await waitUntil(
    async () => (await client.produce(topic, 0, ['old'], { timestamp })) === 'NONE',
    'it is written',
  )
}

beforeAll(async () => {
  const publicKey = (await publicKeyOf((process.env['BROKERKIT_AGE_KEY'] = await newPrivateKey())))!
  const scene = (settings: Record<string, string>) =>
    new RestoreScene(newPath('cluster'), bucket, publicKey, [1], settings)
  const old = await scene({
    'log.retention.hours': '720',
    'delegation.token.secret.key': 'hidden',
  }).start()
  for (const topic of ['orders', 'deleted']) await withOldRecord(old, topic)
  await catchUp(old.site)
  await old.client.deleteTopic('deleted')
  await catchUp(old.site)
  await old.stop()
  fresh = scene({})
  brief = scene({
    'log.retention.ms': '1',
    'log.retention.check.interval.ms': '20',
    'log.initial.task.delay.ms': '0',
  })
  backup = await openBackup(fresh.site)
}, 60_000)
afterAll(() => brief.stop())

function planned(from: OpenedBackup, site: Partial<NewSettings> = {}, consent = {}) {
  const topics = placeAll(from, planCluster(from).topics, [{ id: 1, rack: null }])
  const safe = safeCluster({ ...fresh.site, ...site }, from, topics, consent)
  return {
    ...safe,
    said: safe.remarks.join('\n'),
    configs: safe.topics.find(({ name }) => name === 'orders')!.configs,
  }
}

/** The backup as the first release with a bucket writes it. */
function earlier(...entries: KeyValue[]): OpenedBackup {
  const bare = JSON.parse(
    JSON.stringify(backup, (key, value: unknown) =>
      ['inherited', 'brokerSettings'].includes(key) ? undefined : value,
    ),
  ) as OpenedBackup
  return { ...bare, snapshot: { ...bare.snapshot!, entries: [...bare.snapshot!.entries, ...entries] } }
}

test('brokers with a shorter retention keep the records of a restored cluster, and of a restored topic', async () => {
  // Saves the wait for the old cluster, which has stopped.
  const ask: typeof brief.site.ask = (job, input) =>
    job === 'requestUploads' ? Promise.resolve(false as never) : brief.site.ask(job, input)
  const { keptSettings } = await restoreCluster({ ...brief.site, ask }, YES)
  await restoreTopic((await brief.start()).site, { topic: 'deleted' }, YES)
  await withOldRecord(brief, 'new')
  await waitUntil(async () => {
    await catchUp(brief.site)
    return (
      (await openBackup(brief.site)).stored.find(({ name }) => name === 'new')?.partitions[0]?.startOffset ===
      1
    )
  }, 'retention has run')
  for (const topic of ['orders', 'deleted']) expect(await brief.client.readAll(topic, 0)).toEqual(['old'])
  expect(keptSettings).toContain('retention.ms: 2592000000 (30 days), instead of 1, for topic orders')
}, 60_000)

test('the manifests alone have the settings, and no object has a secret setting', () => {
  expect(planned({ ...backup, snapshot: undefined }).configs).toEqual(KEPT)
  expect(JSON.stringify(backup)).not.toContain('hidden')
})

test('brokers with the same settings give the topics none', () => {
  const found = planned(backup, { settings: [mapOf(backup.snapshot!.brokerSettings!)] })
  expect([found.configs, found.keptSettings, found.risks, found.remarks]).toEqual([{}, [], [], []])
})

test('a backup that names no sync gets it, also from brokers that have turned it off', () => {
  const lazy = mapOf({ 'log.flush.interval.messages': '9223372036854775807' })
  expect(planned(backup, { settings: [lazy] }).configs).toEqual({ ...KEPT, 'flush.messages': '1' })
})

test('with consent the new settings count, and the report names what they delete', () => {
  const { configs, said, risks } = planned(backup, {}, { acceptSettings: true })
  expect(configs).toEqual({})
  expect(said).toContain('orders HAS EXPIRED RECORDS')
  expect(risks).toContainEqual({ kind: 'deletes-records', text: expect.stringContaining('topic orders') })
})

test('without the old settings, the times and sizes of the records decide', () => {
  const withBrokers = (settings: Record<string, string>) =>
    planned(earlier(), { settings: [mapOf(settings)] })
  expect(withBrokers({})).toMatchObject({
    configs: { 'retention.ms': '-1' },
    said: expect.stringContaining('orders GROWS UNTIL'),
  })
  expect(withBrokers({ 'log.retention.hours': '720' }).configs).toEqual({})
  expect(withBrokers({ 'log.retention.hours': '720', 'log.retention.bytes': '10' }).configs).toEqual({
    'retention.bytes': '-1',
  })
})

test('a shorter retention among the topics of cluster.yaml is refused, because apply would set it', () => {
  const topics = { orders: { settings: { 'retention.ms': 1000 } } }
  for (const from of [backup, earlier()])
    expect(() => planned(from, { topics })).toThrow(/DELETES RECORDS: .* → 1000, for topic orders/)
})

test('a topic keeps no min.insync.replicas above its new number of replicas', () => {
  const snapshot = {
    ...backup.snapshot!,
    takenAt: '2999-01-01',
    brokerSettings: { 'min.insync.replicas': '3' },
  }
  const { configs, risks } = planned({ ...backup, snapshot })
  expect(configs).toEqual({})
  expect(risks).toMatchObject([{ text: expect.stringContaining('min.insync.replicas: 3 → 2') }])
})

test('a more open cluster is refused, and a stricter one is announced', () => {
  const rightsOf = (principal: string) =>
    earlier([aclKey(ANONYMOUS_ACLS[0]!), encodeAcls([{ ...ANONYMOUS_ACLS[0]!, principal }])])
  expect(() => planned(rightsOf('User:admin'), { modeFor: () => 'optional' })).toThrow(
    'security: required → optional',
  )
  const halfWay = rightsOf('User:ANONYMOUS')
  expect(() => planned(halfWay)).toThrow('security: optional → none')
  expect(planned(halfWay, { modeFor: () => 'required' }).said).toContain('secure --allow-plain')
})

test('during a change of the authority, the report says that clients need their new snippets', async () => {
  const old = await Authority.make({ cluster: 'prod', folder: newPath('keys') }, Date.now())
  const said = ({ trust }: Authority) =>
    planned(backup, {
      modeFor: () => 'required',
      secrets: new Map([[AUTHORITY, { text: trust, digest: '', earlier: [] }]]),
    }).said
  expect(said(old)).not.toContain('SNIPPET')
  expect(said(await old.successor([old.trust], Date.now()))).toContain('EACH CLIENT NEEDS ITS NEW SNIPPET')
})
