/**
 * Programs that start right after `add-user`. Each program sends the
 * requests of the client that it is named after. compat/applications/journey.test.ts runs the real frameworks.
 */

import { jest } from '@jest/globals'

import { ImageFold } from '../../../broker/metadata/image-fold.ts'
import {
  Cluster,
  Consumer,
  createTopics,
  describeConfigs,
  describeTopics,
  KafkaError,
  listTopics,
  Producer,
} from '../../../client/api.ts'
import { silentLogger } from '../../../common/runtime/logger.ts'
import { parseUsersFile } from '../../../provision/cluster-file/cluster-file.ts'
import type { UserSettings } from '../../../provision/cluster-file/security.ts'
import { carryOutRequest } from '../../../provision/on-host/users.ts'
import { securityProperties } from '../../../provision/plan/security.ts'
import { differencesFrom } from '../../../provision/users/differences.ts'
import { addUser } from '../../../provision/users/manage.ts'
import type { Client } from '../../../provision/users/snippets.ts'
import type { UserCluster } from '../../../provision/users/user-cluster.ts'
import { InProcessCluster } from '../../support/in-process-cluster.ts'
import { tempFolder } from '../../support/temp-folder.ts'

jest.setTimeout(120_000)

const newPath = tempFolder()
const PASSWORD = 'secret'
const CHANGELOG = 'changelog__app--input--default'

/** One broker. The operator's listener needs no login. */
async function startCluster({ autoCreates = true, text = 'users: {}\n' } = {}) {
  const brokers = new InProcessCluster(newPath('cluster'), {
    listeners: 'PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0',
    'sasl.enabled.mechanisms': 'SCRAM-SHA-512',
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:ANONYMOUS',
    'auto.create.topics.enable': String(autoCreates),
  })
  await brokers.start(1)
  const bootstrap = [brokers.address(1)]
  const users: UserCluster = {
    get file() {
      return parseUsersFile(text, 'users.yaml')
    },
    properties: securityProperties('demo', {
      mode: 'required',
      logins: {},
      files: { trust: '', broker: '', usersTrust: '' },
    }),
    bootstrap: { CLIENTS: bootstrap },
    howToSecure: '',
    shareGroups: () => Promise.reject(new Error('a user needs no share group')),
    async image() {
      const fold = new ImageFold(silentLogger)
      const changes = [...brokers.quorum.backup().tree].map(([key, entry]) => ({ key, entry }))
      fold.apply({ revision: brokers.quorum.revision, reset: true, changes })
      return fold.image
    },
    trust: async () => undefined,
    issue: async () => '',
    edit: async (change) => void (text = change(text)),
    async change(changes) {
      for (const { request } of changes) await carryOutRequest({ bootstrap }, request)
      return []
    },
  }
  const operator = new Cluster({ bootstrap })
  const app = new Cluster({
    bootstrap: [`127.0.0.1:${brokers.server(1).endpoints[1]!.port}`],
    login: { mechanism: 'SCRAM-SHA-512', user: 'app', password: PASSWORD },
  })
  await createTopics(operator, [{ name: 'input' }])
  stops.push(() => {
    app.close()
    operator.close()
    return brokers.stop()
  })
  return { users, operator, app }
}

const stops: (() => Promise<void>)[] = []
afterEach(() => Promise.all(stops.splice(0).map((stop) => stop())))

type Program = (app: Cluster, operator: Cluster) => Promise<unknown>

function check(results: readonly { error?: Error | undefined }[]): void {
  for (const { error } of results) if (error) throw error
}

const produces =
  (allowAutoCreateTopics: boolean): Program =>
  async (app) => {
    const producer = new Producer(app, { allowAutoCreateTopics })
    try {
      await producer.send({ topic: 'orders', partition: 0, value: 'one' })
    } finally {
      await producer.close()
    }
  }
const consumesFirst: Program = async (app, operator) => {
  await describeTopics(app, ['orders'])
  const consumer = new Consumer(app)
  consumer.assign([{ topic: 'orders', partition: 0 }])
  await produces(false)(app, operator)
  await consumer[Symbol.asyncIterator]().next()
  await consumer.close()
}
const declares = async (app: Cluster, name = 'orders'): Promise<void> =>
  check(await createTopics(app, [{ name, configs: { 'cleanup.policy': 'compact' } }]))
const spring: Program = (app) => describeTopics(app, ['orders']).catch(() => declares(app))
const quix: Program = async (app) => {
  const existing = (await listTopics(app)).map(({ name }) => name)
  for (const name of ['input', 'orders', CHANGELOG]) {
    if (!existing.includes(name)) await declares(app, name)
    check(await describeConfigs(app, [{ type: 'topic', name }]))
  }
}

type Options = UserSettings & { client?: Client }
const NAMED = { write: ['orders'], read: ['orders'] }
const PREFIX = { write: ['ord*'], read: ['ord*'] }

/** Returns the error of the program, or the cleanup policy of `orders`. */
async function outcome(
  { client = 'java', ...entry }: Options,
  program: Program,
  autoCreates: boolean,
): Promise<string> {
  const { users, operator, app } = await startCluster({ autoCreates })
  await addUser(users, 'app', entry, { client, password: PASSWORD })
  // `apply` of this checkout neither grants nor revokes anything.
  expect(differencesFrom(users.file, await users.image(), true)).toEqual([])
  try {
    await program(app, operator)
  } catch (error) {
    if (error instanceof KafkaError) return error.error
    throw error
  }
  return (await users.image()).topics.get('orders')!.configs.get('cleanup.policy') ?? 'delete'
}

type Row = [name: string, options: Options, program: Program, expected: string]

describe.each([true, false])('with auto.create.topics.enable=%s', (autoCreates) => {
  const producers: Row[] = [
    ['a producer', NAMED, produces(true), 'delete'],
    ['a producer with a prefix', PREFIX, produces(true), 'delete'],
  ]
  test.each<Row>([
    ['a consumer that starts first, like Flink', NAMED, consumesFirst, 'UNKNOWN_TOPIC_OR_PARTITION'],
    ['CreateTopics', NAMED, (app) => declares(app), 'compact'],
    ['Spring', NAMED, spring, 'compact'],
    ['Spring with a prefix', PREFIX, spring, 'compact'],
    ['Quix with --client', { write: ['orders'], read: ['input'], client: 'quix' }, quix, 'compact'],
    ...(autoCreates ? producers : []),
  ])('%s', async (_name, options, program, expected) => {
    expect(await outcome(options, program, autoCreates)).toBe(expected)
  })
})

test.each([
  ['a new user', '{}', NAMED, /do not exist yet: orders\./],
  ['a user of the file', `{ app: ${JSON.stringify(NAMED)} }`, {}, /may not create them: orders\./],
])('the advice for %s creates the topic that Flink needs', async (_name, listed, given, remark) => {
  const { users, app, operator } = await startCluster({ text: `users: ${listed}\n` })
  const { remarks } = await addUser(users, 'app', given, { client: 'java', password: PASSWORD })
  expect(remarks).toEqual([expect.stringMatching(remark)])
  await users.edit((text) => `${text}${/topics: \{.*/.exec(remarks![0]!)![0]}\n`)
  await users.change(differencesFrom(users.file, await users.image(), true))
  await consumesFirst(app, operator)
  expect((await users.image()).topics.get('orders')!.configs.get('retention.ms')).toBe('-1')
})

test('only the topics of the file are created, and the user may not create them with other settings', async () => {
  const { users } = await startCluster({ text: 'users: {}\ntopics: { listed: { partitions: 2 } }\n' })
  const { changes, remarks } = await addUser(
    users,
    'app',
    { write: ['orders', 'listed', 'input'] },
    { client: 'java' },
  )
  expect(changes.filter((change) => change.startsWith('created'))).toEqual([
    'created topic listed: 2 partitions',
  ])
  expect(users.file.users!['app']!.create).toEqual(['orders', 'input'])
  expect(remarks).toEqual([
    expect.stringMatching(/exist already.*: input\./),
    expect.stringMatching(/do not exist yet: orders\./),
  ])
})

test("the file of a queue's worker has no setting that Java's share consumer refuses", async () => {
  const { users } = await startCluster({ text: 'users: {}\nqueues: { jobs: {} }\n' })
  const fileOf = async (name: string, read: string[]) =>
    (await addUser(users, name, { read }, { client: 'java' })).snippet
  expect(await fileOf('worker', ['jobs'])).not.toMatch(/auto.offset.reset|isolation.level/)
  expect(await fileOf('reader', ['input'])).toContain(
    'auto.offset.reset=earliest\nisolation.level=read_committed',
  )
})

test.each(['{ write: ["a*"] }', '{ write: ["a*"], create: ["a*"] }'])(
  'add-user completes a run that has written %s, and keeps that entry',
  async (entry) => {
    const { users } = await startCluster({ text: `users: { app: ${entry} }\n` })
    const before = users.file
    await addUser(users, 'app', { write: ['a*'] }, { client: 'java' })
    expect(users.file).toEqual(before)
    expect(differencesFrom(before, await users.image(), true)).toEqual([])
  },
)
