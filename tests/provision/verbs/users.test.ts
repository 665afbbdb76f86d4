/** The verbs for users, as an operator types them, with a secure cluster on this machine. The tests build on each other. */
import { appendFileSync, existsSync, readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'
import { stripVTControlCharacters } from 'node:util'

import { jest } from '@jest/globals'
import { execa } from 'execa'
import kafkajs, { type Kafka } from 'kafkajs'

import { readClientProperties } from '../../../client/api.ts'
import { quote } from '../../../provision/commands/shell.ts'
import type { ProvisionLocalResult } from '../../../provision/local/provision-local.ts'
import type { Credentials } from '../../../provision/users/manage.ts'
import { KafkaStreams } from '../../../streams/api.ts'
import { wordCount } from '../../../streams/examples/word-count.ts'
import { runOurs } from '../../cli/harness/in-process.ts'
import { logBytes } from '../../support/log-bytes.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { obey } from '../../support/type-advice.ts'
import { useLocalCluster } from '../../support/use-local-cluster.ts'

jest.setTimeout(300_000)

const newPath = tempFolder()
const { folder, usersFile, run, attempt } = useLocalCluster()
const OWN_PASSWORD = 'größer als geheim'
const passwords = [OWN_PASSWORD]
let cluster: ProvisionLocalResult
let shop: Credentials

function clientOf({ user, password, authority, bootstrap }: Credentials, brokers = bootstrap): Kafka {
  const sasl = { mechanism: 'scram-sha-512', username: user!, password: password! } as const
  const patience = { connectionTimeout: 30_000, authenticationTimeout: 30_000 }
  return new kafkajs.Kafka({
    brokers: [...brokers],
    ssl: { ca: authority! },
    sasl,
    ...patience,
    logLevel: kafkajs.logLevel.NOTHING,
  })
}

/** What each broker shows the user at the first attempt: topics, or the name of an error. */
function seenAtEachBroker(user: Credentials, brokers = user.bootstrap): Promise<string[]> {
  const seen = brokers.map(async (broker) => {
    const admin = clientOf(user, [broker]).admin({ retry: { retries: 0 } })
    try {
      await admin.connect()
      return (await admin.listTopics())
        .filter((topic) => !topic.startsWith('__'))
        .toSorted()
        .join()
    } catch (error) {
      return /authentication failed/i.test(String(error)) ? 'refused' : String(error)
    } finally {
      await admin.disconnect()
    }
  })
  return Promise.all(seen)
}

test('the first secure run ends with an administrator who can log in', async () => {
  cluster = JSON.parse(await run('--secure --json')) as ProvisionLocalResult
  const admin = cluster.firstUser!
  passwords.push(admin.password!)
  expect(admin.snippet).toContain(`username="admin" password="${admin.password}"`)
  expect(await seenAtEachBroker(admin)).toEqual(['', '', ''])
})

test.each([
  ['reset-password brokerkit-console', 1, 'To replace its password'],
  ['reset-password brokerkit-connect', 1, 'the worker logs in as brokerkit-connect'],
  ['remove-user brokerkit-console', 1, 'the console logs in as brokerkit-console'],
])("%s is refused, because that is the kit's own user", async (words, exitCode, reason) => {
  expect(await attempt(words)).toMatchObject({ exitCode, stderr: expect.stringContaining(reason) })
})

test('add-user keeps comments, and the user creates the topic, writes, and consumes in a group', async () => {
  appendFileSync(usersFile, '# The end.\n')
  const before = readFileSync(usersFile, 'utf8')
  shop = JSON.parse(await run('add-user shop --write orders --read orders,pay-* --json')) as Credentials
  passwords.push(shop.password!)
  const line = '  shop: { write: [orders], read: [orders, "pay-*"], create: [orders] }\n'
  expect(readFileSync(usersFile, 'utf8')).toBe(before.replace('# The end', `${line}# The end`))
  const [producer, consumer] = [
    clientOf(shop).producer(),
    clientOf(shop).consumer({ groupId: 'shop', maxWaitTimeInMs: 100 }),
  ]
  try {
    await producer.connect()
    await producer.send({ topic: 'orders', messages: [{ value: 'one' }] })
    await expect(producer.send({ topic: 'other', messages: [{ value: 'two' }] })).rejects.toThrow(/authoriz/i)
    await consumer.subscribe({ topic: 'orders', fromBeginning: true })
    const { promise, resolve } = Promise.withResolvers<string>()
    await consumer.run({ eachMessage: async ({ message }) => resolve(String(message.value)) })
    expect(await promise).toBe('one')
    expect(await seenAtEachBroker(shop)).toEqual(['orders', 'orders', 'orders'])
  } finally {
    await Promise.all([producer.disconnect(), consumer.disconnect()])
  }
})

test.each([
  ['add-user shop --admin', 1, 'the user shop exists already'],
  ['add-user ANONYMOUS --admin', 64, 'every client that does not log in'],
  ['add-user robot --login oauth', 1, 'the brokers accept no tokens yet'],
  ['reset-password shop --password-stdin', 64, 'needs one line with the password'],
  ['remove-user shopp', 1, 'Did you mean shop?'],
])('%s is refused', async (line, exitCode, message) => {
  const before = readFileSync(usersFile, 'utf8')
  expect(await attempt(line)).toMatchObject({
    exitCode,
    stdout: '',
    stderr: expect.stringContaining(message),
  })
  expect(readFileSync(usersFile, 'utf8')).toBe(before)
})

test('access names the missing line, plan shows it, and apply makes it true', async () => {
  const refused = await attempt('access shop read Group:billing')
  expect(refused.exitCode).toBe(3)
  const line = refused.stdout.split('\n').at(-1)!
  const topics = 'topics: { orders: { partitions: 4, settings: { retention.ms: 3600000 } }, pay-in: {} }'
  writeFileSync(usersFile, `users:\n${line}\n${topics}\n`)
  expect(await attempt('plan')).toMatchObject({
    exitCode: 2,
    stdout: expect.stringContaining('read Group:billing'),
  })
  expect(await run('apply')).toMatch(/npm run provision -- --folder \S+ remove-user admin/)
  expect(await run('access shop read Group:billing')).toContain('decides: read Group:billing')
  expect(await run('plan')).toContain('nothing to do')
  expect(await seenAtEachBroker(cluster.firstUser!)).toEqual(Array(3).fill('orders,pay-in'))
})

test('a topic in users.yaml gets its master key, and the key is rotated while the brokers run', async () => {
  writeFileSync(
    usersFile,
    readFileSync(usersFile, 'utf8').replace('retention.ms', 'encryption.key: main, retention.ms'),
  )
  expect(await run('apply --json')).toContain('master-keys/main.key')
  const producer = clientOf(cluster.firstUser!).producer({
    createPartitioner: kafkajs.Partitioners.DefaultPartitioner,
  })
  await producer.connect()
  await producer.send({ topic: 'orders', messages: [{ partition: 0, value: 'planted record' }] })
  await producer.disconnect()
  expect(logBytes(path.join(folder, 'broker1/logs'), 'orders', 0).includes('planted record')).toBe(false)
  expect(existsSync(path.join(folder, 'broker1/logs/orders-0/data-keys'))).toBe(true)
  const { versions } = JSON.parse(await run('master-key main --rotate --json')) as { versions: string[] }
  expect(versions).toHaveLength(2)
  expect(
    readFileSync(path.join(folder, 'broker3/master-keys/main.key'), 'utf8').trim().split('\n'),
  ).toHaveLength(2)
})

test('after reset-password, every broker takes only the new password', async () => {
  const { stdout, stderr } = await attempt(
    'reset-password shop --password-stdin',
    `\uFEFF${OWN_PASSWORD}\r\n`,
  )
  expect(stdout + stderr).not.toContain(OWN_PASSWORD)
  expect(await seenAtEachBroker(shop)).toEqual(Array(3).fill('refused'))
  shop = { ...shop, password: OWN_PASSWORD }
  expect(await seenAtEachBroker(shop)).toEqual(Array(3).fill('orders,pay-in'))
})

test('connect takes the only user, and writes a private file', async () => {
  const file = newPath('client.properties')
  writeFileSync(file, '', { mode: 0o644 })
  await run(`connect --output ${file}`)
  expect(readFileSync(file, 'utf8')).toContain('username="shop" password="${env:KAFKA_PASSWORD}"')
  expect(statSync(file).mode & 0o777).toBe(0o600)
})

test('--streams gives the rights to run an application exactly once, and to reset it', async () => {
  const [input, output] = ['streams-plaintext-input', 'streams-wordcount-output']
  const rights = `--write ${input},${output} --read ${input},${output} --streams words`
  const file = newPath('counter.properties')
  writeFileSync(file, (JSON.parse(await run(`add-user counter ${rights} --json`)) as Credentials).snippet)
  const tool = (line: string, stdin?: string) =>
    runOurs(`kafka-${line} --bootstrap-server ${shop.bootstrap[0]} --command-config ${file}`, { stdin })
  await tool(`console-producer --topic ${input}`, 'hello\n')
  const streams = new KafkaStreams(wordCount(), {
    properties: readClientProperties(file),
    'application.id': 'words',
    'processing.guarantee': 'exactly_once_v2',
    'state.dir': newPath('state'),
    onWarning: () => {},
  })
  await streams.start()
  const counts = await tool(
    `console-consumer --topic ${output} --from-beginning --isolation-level read_committed --max-messages 1 --timeout-ms 120000`,
  )
  await streams.close()
  expect(Buffer.from(counts.stdout).readBigInt64BE()).toBe(1n)
  expect(await tool(`streams-application-reset --application-id words --input-topics ${input}`)).toEqual({
    code: 0,
    stdout: expect.stringContaining('words-KSTREAM-AGGREGATE-STATE-STORE-0000000003-changelog'),
    stderr: expect.stringMatching(/^.* WARN A reset does not change the output topics.*\n$/),
  })
})

test('a reset does not delete the topics of an application whose group the user may not see', async () => {
  const file = newPath('bills.properties')
  const added = await run('add-user bills --read orders --streams bills --json')
  writeFileSync(file, (JSON.parse(added) as Credentials).snippet)
  const own = (line: string) =>
    runOurs(`kafka-${line} --bootstrap-server ${shop.bootstrap[0]} --command-config ${file}`)
  await own('topics --create --topic bills-v2-sums-changelog')
  const admin = clientOf(cluster.firstUser!)
  const consumer = admin.consumer({ groupId: 'bills' })
  const joined = new Promise((resolve) => consumer.on(consumer.events.GROUP_JOIN, resolve))
  await consumer.subscribe({ topic: 'orders' })
  await consumer.run({ autoCommit: false, eachMessage: async () => {} })
  await joined
  // Java's form of a partition's time.
  await consumer.commitOffsets([{ topic: 'orders', partition: 0, offset: '0', metadata: 'AgAAAAAAAAAH' }])
  await consumer.disconnect()

  const reset = 'streams-application-reset --application-id bills --input-topics orders'
  const { code, stderr } = await own(reset)
  expect(code).toBe(1)
  const [keep] = /--internal-topics \S+/.exec(stderr)!
  expect((await own(`${reset} ${keep}`)).code).toBe(0)
  expect((await own('topics --list')).stdout).toContain('bills-v2-sums-changelog')
})

test('remove-user works while a broker is down', async () => {
  process.kill(cluster.brokers[0]!.pid, 'SIGKILL')
  expect(JSON.parse(await run('remove-user shop --json'))).toMatchObject({
    unconfirmed: expect.arrayContaining([expect.stringContaining('Nothing listens at')]),
  })
  expect(await seenAtEachBroker(shop, shop.bootstrap.slice(1))).toEqual(['refused', 'refused'])
  expect(readFileSync(usersFile, 'utf8')).not.toContain('shop')
  expect((await attempt('access shop write orders')).exitCode).toBe(3)
})

test('reset-password revokes the delegation tokens of its user, unless they are to be kept', async () => {
  await run('stop')
  for (const id of [1, 2, 3])
    appendFileSync(path.join(folder, `broker${id}/server.properties`), 'delegation.token.secret.key=test\n')
  await run('apply')
  const file = newPath('job.properties')
  const tokens = async ({ snippet, bootstrap }: Credentials, words: string) => {
    writeFileSync(file, snippet)
    const line = `kafka-delegation-tokens ${words} --bootstrap-server ${bootstrap[0]} --command-config ${file}`
    return (await runOurs(line)).stdout
  }
  const credentials = async (words: string) => JSON.parse(await run(`${words} --json`)) as Credentials
  const [job, other] = [
    await credentials('add-user job --read a'),
    await credentials('add-user other --read a'),
  ]
  for (const user of [job, other]) await tokens(user, '--create --max-life-time-period -1')
  const kept = await credentials('reset-password job --keep-tokens')
  expect(kept.remarks).toEqual([expect.stringContaining('stay valid')])
  expect(await tokens(kept, '--describe')).toContain('Total number of tokens : 1')
  const reset = await credentials('reset-password job')
  expect(reset.remarks).toEqual([expect.stringContaining('are revoked')])
  expect(await tokens(reset, '--describe')).toContain('Total number of tokens : 0')
  expect(await tokens(other, '--describe')).toContain('Total number of tokens : 1')
})

test('no file has a password, and destroy leaves no key', async () => {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && !entry.name.endsWith('index'))
    .map(({ parentPath, name }) => path.join(parentPath, name))
  expect(files).toContain(path.join(folder, 'broker2/broker.log'))
  const hasPassword = (file: string): boolean =>
    existsSync(file) && passwords.some((password) => readFileSync(file).includes(password))
  expect(files.filter(hasPassword)).toEqual([])
  await run('destroy --yes')
  expect(existsSync(folder)).toBe(false)
})

describe('a first secure run whose output is no terminal', () => {
  const other = useLocalCluster()

  test('prints no password, and its last line reads it from a private file', async () => {
    const { stdout, stderr } = await other.attempt('--secure --verbose')
    const password = await obey(`${stdout.split('\n').at(-1)}; echo "$KAFKA_PASSWORD"`, other.folder)
    expect(stdout + stderr).not.toContain(password)
    expect(statSync(path.join(other.folder, 'first-password')).mode & 0o777).toBe(0o600)
    const settings = JSON.parse(await other.run('connect --json')) as Credentials
    expect(await seenAtEachBroker({ ...settings, password })).toEqual(['', '', ''])
    await other.run('destroy --yes')
    expect(existsSync(other.folder)).toBe(false)
  })
})

describe('a first secure run at a terminal', () => {
  const other = useLocalCluster()

  test.each([
    ['shows the password, and stores it nowhere', '', true],
    ['of a CI job does not show the password', 'true', false],
  ])('%s', async (_, CI, isShown) => {
    const line = (await other.wordsOf('--secure')).map(quote).join(' ')
    const { stdout } = await execa('script', ['--quiet', '--return', '--command', line, '/dev/null'], {
      env: { CI, JENKINS_URL: '', TF_BUILD: '' },
    })
    const [last] = /export KAFKA_PASSWORD=.*(?=\s*$)/.exec(stripVTControlCharacters(stdout))!
    const password = await obey(`${last}; echo "$KAFKA_PASSWORD"`, other.folder)
    expect(stdout.includes(password)).toBe(isShown)
    expect(existsSync(path.join(other.folder, 'first-password'))).toBe(!isShown)
    const settings = JSON.parse(await other.run('connect --json')) as Credentials
    expect(await seenAtEachBroker({ ...settings, password })).toEqual(['', '', ''])
    await other.run('destroy --yes')
  })
})
