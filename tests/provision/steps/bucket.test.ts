/** The rules for a bucket, in one process. tests/hosts/bucket.test.ts has real hosts and a real store. */
import { writeFileSync } from 'node:fs'
import process from 'node:process'

import { writeOwner } from '../../../broker/bucket/owner.ts'
import { encodeConfigs } from '../../../broker/metadata/json-values.ts'
import { topicConfigKey } from '../../../broker/metadata/keys.ts'
import { newPrivateKey, publicKeyOf } from '../../../common/security/age.ts'
import type { PlannedChange } from '../../../provision/apply/look.ts'
import { scheduleOf } from '../../../provision/apply/schedule.ts'
import { refuseUnusable } from '../../../provision/cluster/bucket-guards.ts'
import { parseClusterFile, type ClusterFile } from '../../../provision/cluster-file/cluster-file.ts'
import { ROLE_LOGIN_FILE } from '../../../provision/cluster-file/security.ts'
import { BROKER_UNIT, LOG_FOLDER, READABLE } from '../../../provision/commands/host-layout.ts'
import { refuseLostBucket } from '../../../provision/apply/lost-bucket.ts'
import { wantedBucket as afterOptions } from '../../../provision/local/bucket-local.ts'
import { answer, type AskBucket } from '../../../provision/on-host/bucket-requests.ts'
import { plannedBucket } from '../../../provision/plan/bucket.ts'
import { putSecrets } from '../../../provision/secrets/in-bucket.ts'
import { labelText, parseLabel, type Person } from '../../../provision/secrets/label.ts'
import { secretOf, type Secret } from '../../../provision/secrets/merge.ts'
import { sealedText } from '../../../provision/secrets/secrets-file.ts'
import { lookForSecretsFile } from '../../../provision/steps/bucket-secrets.ts'
import { wantedBucket } from '../../../provision/steps/bucket.ts'
import { checkKmsKeys, lookAtKeyServices } from '../../../provision/steps/key-services.ts'
import { MemoryBucket } from '../../support/memory-bucket.ts'
import { provisioned, ProvisioningTrial } from '../../support/provisioning-trial.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const URL = 'https://store.test/b/demo'
const OWN = 'nodes: [{ id: 1, address: 10.0.0.1 }]'
const AWS = 'nodes: [{ id: 1 }]\naws: { region: eu-west-1, sshFrom: [203.0.113.0/24] }'
const EMPTY = { kind: 'file', text: '', ...READABLE } as const
const newPath = tempFolder()

const fileWith = (bucket: string, rest = OWN): ClusterFile =>
  parseClusterFile(`name: demo\n${rest}\nbucket: ${bucket}`, '/demo/cluster.yaml')
const asking =
  (store: MemoryBucket): AskBucket =>
  (request) =>
    answer(store, request)

test.each([
  ['true', OWN, 'only the stack on AWS can make a bucket'],
  ['s3://b', OWN, 'must be true, or a mapping'],
  ['{ url: s3://b }', OWN, 'loginFile is missing'],
  [`{ url: ${URL} }`, AWS, 'loginFile is missing'],
  ['{ url: https://store.test }', AWS, 'names no bucket'],
  ['{ url: s3://b/../c }', AWS, 'names no bucket'],
  ['{ url: "s3://me:planted@b" }', AWS, /^(?!.*planted).*neither credentials nor a query/s],
  ['{ interval: 0s }', AWS, '"0s" is not a time'],
  ['{ region: us-east-2 }', AWS, 'is for a bucket that exists'],
  ['false', `${OWN}\nbroker: { settings: { bucket.url: ${URL} } }`, 'follows from the key bucket'],
])('bucket: %s is refused', (bucket, rest, message) => {
  expect(() => fileWith(bucket, rest)).toThrow(message)
})

test("on AWS, the brokers get the stack's bucket and the role's login", async () => {
  const [file, inventory] = [fileWith('true', AWS), { cluster: 'demo', nodes: [] }]
  expect(() => plannedBucket(file, inventory)).toThrow('npm run deploy')
  expect(plannedBucket(file, { ...inventory, bucket: 's3://b/demo' })).toMatchObject({
    'bucket.url': 's3://b/demo',
    'bucket.region': 'eu-west-1',
    'bucket.login.file': ROLE_LOGIN_FILE,
  })
  const due = await lookAtKeyServices(new ProvisioningTrial().hosts()[0]!, file, 'http://127.0.0.1:1')
  expect(due.map(({ name }) => name)).toContain(ROLE_LOGIN_FILE)
  const losesKms = { ...due[0]!, before: `encryption.aws.login.file=${ROLE_LOGIN_FILE}` }
  expect(() => checkKmsKeys(file, undefined, [losesKms])).toThrow('names no KMS key any more')
})

test('hosts get only the default profile, and a new cluster needs the file', async () => {
  const login = newPath('login')
  const wanted = () => wantedBucket([], fileWith(`{ url: ${URL}, loginFile: ${login} }`))
  await expect(wanted()).rejects.toThrow('no host has it yet')
  const profile = (name: string): string =>
    `[${name}]\naws_access_key_id = id\naws_secret_access_key = ${name}\n`
  writeFileSync(login, profile('other'))
  await expect(wanted()).rejects.toThrow('it needs the three lines')
  writeFileSync(login, profile('default') + profile('other'))
  expect((await wanted())!.files).toEqual({ 'bucket.login.file': profile('default') })
})

test('on this machine, a remembered login goes to no other store', () => {
  const present = { url: URL, loginFile: '/login' }
  expect(afterOptions(present, { url: `${URL}-2` })).toEqual({ ...present, url: `${URL}-2` })
  expect(afterOptions(present, { url: 'https://other.test/b' })).toEqual({
    url: 'https://other.test/b/local',
  })
})

test('without an age key, apply names the command that makes one', async () => {
  Object.assign(process.env, { BROKERKIT_AGE_KEY: '', BROKERKIT_AGE_KEY_FILE: newPath('none') })
  await expect(
    lookForSecretsFile(`${newPath('checkout')}/.brokerkit/demo`, () => {})[0]!.carryOut(),
  ).rejects.toThrow('secrets add YOUR-NAME')
})

test('a store that ignores If-Match is refused', async () => {
  const store = new MemoryBucket()
  store.put = (key, content) => new MemoryBucket(store.objects).put(key, content)
  await expect(refuseUnusable(asking(store), URL, 'ours')).rejects.toThrow('ignores If-Match')
})

test.each([
  ['theirs', false, 'choose another prefix'],
  ['ours', true, 'is not finished'],
])(
  'nothing is written where the owner is %s, and isRestoring is %s',
  async (clusterId, isRestoring, message) => {
    const store = new MemoryBucket()
    await writeOwner(store, { clusterId, isRestoring, requests: 0 }, {})
    store.put = () => Promise.reject(new Error('written'))
    await expect(refuseUnusable(asking(store), URL, 'ours')).rejects.toThrow(message)
  },
)

test('a checkout that is behind does not replace the secrets in the bucket', async () => {
  const personOf = async (name: string): Promise<Person> => ({
    name,
    publicKey: (await publicKeyOf(await newPrivateKey()))!,
  })
  const [ann, bob, store] = [await personOf('ann'), await personOf('bob'), new MemoryBucket()]
  const put = async (people: Person[], removed: Person[], key?: Secret): Promise<boolean> => {
    const [team, secrets] = [{ people, removed }, new Map(key && [['master-keys/main.key', key]])]
    return putSecrets(asking(store), URL, 'ours', {
      text: await sealedText(team, secrets),
      label: parseLabel(labelText(team, secrets))!,
    })
  }
  const first = secretOf('first')
  const second = secretOf('second', first)
  await put([ann, bob], [], first)
  await expect(put([ann], [])).rejects.toThrow('lacks: master-keys/main.key, the key of bob.')
  expect(await put([ann], [bob], second)).toBe(true)
  await expect(put([ann, bob], [], first)).rejects.toThrow('lacks: master-keys/main.key, the removal of bob.')
})

test.each([
  [true, ['release', 'probe', 'device']],
  [false, ['device', 'release', 'probe']],
])('the probe comes before disks only if they get a new key: %s', (makesKey, order) => {
  const changes = order.map((step) => ({ step, pending: { makesKey } }) as PlannedChange)
  const stages = scheduleOf([], { changes, services: [], remarks: [], view: undefined })
  expect(stages.flatMap((stage) => (stage.what === 'change' ? stage.step : []))).toEqual(order)
})

test('a tiered topic keeps its bucket, also in a rollback', async () => {
  const trial = await provisioned()
  await trial.apply({ releaseId: 'r2', settings: { 'bucket.url': URL } })
  for (const { entries } of trial.machines) entries.set(`${LOG_FOLDER}/meta.properties`, EMPTY)
  const change = (settings = {}) =>
    refuseLostBucket(trial.hosts({ settings }), [new Map([['bucket.url', URL]])])
  await change()
  trial.fate.topics.set('orders', [[1, 2, 3]])
  trial.fate.securityKeys = () => [
    [topicConfigKey('orders'), encodeConfigs(new Map([['remote.storage.enable', 'true']]))],
  ]
  await expect(change()).rejects.toThrow('are tiered: orders')
  await expect(change({ 'bucket.url': `${URL}-2` })).rejects.toThrow('lacks records of tiered topics')

  await trial.rollBack()
  expect(trial.machine(1).processes.get(BROKER_UNIT)!.settings).toContain(`bucket.url=${URL}`)
})
