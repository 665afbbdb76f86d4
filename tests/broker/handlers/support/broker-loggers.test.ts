/** The log level of a real broker changes while it runs. */
import { Cluster, Producer } from '../../../../client/api.ts'
import { runOurs } from '../../../cli/harness/in-process.ts'
import { type BrokerProcess, startBroker } from '../../../support/start-broker.ts'
import { waitUntil } from '../../../support/wait-until.ts'

let broker: BrokerProcess

beforeAll(async () => {
  broker = await startBroker({ overrides: { 'message.max.bytes': '1000' } })
}, 120_000)
afterAll(() => broker.stop())

const configs = (words: string) => runOurs(`kafka-configs --bootstrap-server ${broker.address} ${words}`)
const level = async () => /root=(\w+)/.exec((await configs('--describe --broker-logger 1')).stdout)?.[1]

test('root=TRACE logs each request and refusal, also of open connections, and no record', async () => {
  const cluster = new Cluster({ bootstrap: broker.address, clientId: 'checkout' })
  const producer = new Producer(cluster)
  const lines = () => broker.logs.filter(({ api }) => api === 'Produce')
  await producer.send({ topic: 'orders', value: 'before' })
  expect((await configs('--alter --broker-logger 1 --add-config root=TRACE')).code).toBe(0)
  expect(await level()).toBe('TRACE')
  await producer.send({ topic: 'orders', key: 'private', value: 'private' })
  await expect(producer.send({ topic: 'orders', value: 'private'.repeat(200) })).rejects.toThrow(/1000/)
  await waitUntil(() => lines().length === 3, 'the lines are written')
  expect(lines()).toMatchObject([
    { msg: 'request served', clientId: 'checkout', localMs: expect.any(Number) },
    { msg: 'request refused', error: 'MESSAGE_TOO_LARGE', topic: 'orders' },
    { msg: 'request served' },
  ])
  expect(JSON.stringify(broker.logs)).not.toContain('private')
  await producer.close().catch(() => {})
  cluster.close()
})

test('logger.level changes it for all brokers, and its removal returns to the first level', async () => {
  const { code } = await configs(
    '--alter --entity-type brokers --entity-default --add-config logger.level=debug',
  )
  expect(code).toBe(0)
  await waitUntil(async () => (await level()) === 'DEBUG', 'the setting applies')
  await configs('--alter --entity-type brokers --entity-default --delete-config logger.level')
  await waitUntil(async () => (await level()) === 'INFO', 'the first level applies')
})

test.each([
  ['--add-config root=LOUD', 'must be one of FATAL'],
  ['--delete-config root', 'set root=INFO'],
])('%s is refused with what is right', async (words, advice) => {
  const { code, stderr } = await configs(`--alter --broker-logger 1 ${words}`)
  expect([code, stderr]).toEqual([1, expect.stringContaining(advice)])
})
