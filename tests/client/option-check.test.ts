/** Options as people write them who know other clients, or who read them from variables. */
import {
  ClientProperties,
  Cluster,
  Consumer,
  createTopics,
  deleteTopics,
  filterOf,
  Producer,
} from '../../client/api.ts'

const warnings: string[] = []
beforeEach(() => void warnings.splice(0))
const cluster = (options: object = {}): Cluster =>
  new Cluster({ bootstrap: ['127.0.0.1:1'], onWarning: (text) => warnings.push(text), ...options })
const consumer = (options: object = {}): Consumer => new Consumer(cluster(), { groupId: 'g', ...options })

test.each<[string, () => unknown]>([
  ['no option ssl. Write tls', () => cluster({ ssl: true })],
  ['no option sasl. Write login', () => cluster({ sasl: { password: 'secret' } })],
  ['no option security.protocol', () => cluster({ 'security.protocol': 'SASL_SSL' })],
  ['no option brokers. Write bootstrap', () => cluster({ bootstrap: undefined, brokers: ['a:1'] })],
  ['at least one broker', () => cluster({ bootstrap: [undefined] })],
  ['requestTimeoutMs of Cluster is NaN', () => cluster({ requestTimeoutMs: NaN })],
  [
    'needs the field user',
    () => cluster({ login: { mechanism: 'PLAIN', username: 'a', password: 'secret' } }),
  ],
  ['The login is a string', () => cluster({ login: 'a:secret' })],
  ['no option enableAutoCommit. Write autoCommit', () => consumer({ enableAutoCommit: false })],
  ['autoCommit of Consumer is "false"', () => consumer({ autoCommit: 'false' })],
  ['must be a Cluster', () => new Producer({} as never)],
  ['subscribe needs a topic', () => consumer().subscribe({ topic: 't' } as never)],
  ['run needs a function', () => consumer().run({ eachMessage() {} } as never)],
  ['run has no option autoCommit', () => consumer().run(() => {}, { autoCommit: false } as never)],
  ['needs the name of each topic', () => deleteTopics(cluster(), [undefined as never])],
  ['no field messages', () => new Producer(cluster()).send({ topic: 't', messages: [] } as never)],
  ['Call subscribe or assign', () => consumer().run(() => {})],
  ['no option topic. Write name', () => createTopics(cluster(), [{ topic: 't' } as never])],
  ['call readClientProperties', () => new ClientProperties('a=secret' as never)],
  ['no field user', () => filterOf({ user: 'a' } as never)],
  ['principal of the filter is undefined', () => filterOf({ principal: undefined } as never)],
])('is refused: %s', async (words, call) => {
  const error = await Promise.resolve().then(call).catch(String)
  expect(error).toContain(words)
  expect(error).not.toContain('secret')
})

test.each<[string, () => unknown]>([
  ['no option logLevel, and ignores it', () => cluster({ logLevel: 1 })],
  ['no option ssl', () => cluster({ ssl: false })],
  ['requestTimeoutMs of Cluster is "3000"', () => cluster({ requestTimeoutMs: '3000' })],
  ['Write sessionTimeoutMs', () => consumer({ sessionTimeout: 1 })],
  ['Write autoCommit', () => consumer({ enableAutoCommit: true })],
  ['Write readCommitted', () => consumer({ 'isolation.level': 'read_uncommitted' })],
  ['Write lingerMs', () => new Producer(cluster(), { lingrMs: 1 } as never)],
])('gets a warning: %s', (words, call) => {
  call()
  expect(warnings).toEqual([expect.stringContaining(words)])
})

test('undefined means the default, addresses may be one string, and properties an object', () => {
  const { settings } = cluster({
    bootstrap: 'a:1,b:2',
    clientId: undefined,
    requestTimeoutMs: undefined,
    ssl: undefined,
  })
  expect(settings).toMatchObject({
    bootstrap: ['a:1', 'b:2'],
    clientId: 'brokerkit',
    requestTimeoutMs: 30_000,
  })
  expect([new ClientProperties({ 'linger.ms': 5 }).integer('linger.ms'), warnings]).toEqual([5, []])
})
