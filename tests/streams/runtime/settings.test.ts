import { ClientProperties } from '../../../client/api.ts'
import { settingsOf } from '../../../streams/runtime/settings.ts'
import { wordCount } from './word-count.ts'

const read = (config: object) =>
  settingsOf({ 'application.id': 'app', 'bootstrap.servers': 'broker:9092', ...config }, wordCount('app'))

test.each([
  [
    { 'processing.guarantees': 'exactly_once_v2' },
    'no setting processing.guarantees. Write processing.guarantee.',
  ],
  [{ processingGuarantee: 'exactly_once_v2' }, 'Write processing.guarantee.'],
  [{ onerror: 'skip' }, 'Write onError.'],
  [{ 'processing.guarantee': 'exactly_once' }, 'one of at_least_once, exactly_once_v2'],
  [{ 'application.id': '../up' }, 'application.id is "../up"'],
  [{ 'bootstrap.servers': undefined }, 'bootstrap.servers is missing'],
  [{ 'commit.interval.ms': '5s' }, 'It must be a whole number'],
  [{ 'producer.acks': 0 }, 'cannot work with acks=0'],
  [{ 'transaction.timeout.ms': 50 }, 'must be above commit.interval.ms'],
])('%j is refused', async (config, message) => {
  await expect(read(config)).rejects.toThrow(message)
})

test('the timeout of transactions fits the other settings', async () => {
  expect((await read({ 'session.timeout.ms': 60_000 })).producer.transactionTimeoutMs).toBe(60_100)
  expect((await read({ 'commit.interval.ms': 3_600_000 })).producer.transactionTimeoutMs).toBe(610_000)
})

test("a client's file does not let the application skip deleted input", async () => {
  const resetWith = async (key: string) =>
    (
      await read({
        properties: new ClientProperties({ [key]: 'earliest', 'isolation.level': 'read_committed' }),
        onWarning: (text: string) => expect(text).toBe(''),
      })
    ).consumer.autoOffsetReset
  expect([await resetWith('auto.offset.reset'), await resetWith('consumer.auto.offset.reset')]).toEqual([
    'none',
    'earliest',
  ])
})

test('a key replaces the key of a file, and a prefix replaces the plain key', async () => {
  const properties = new ClientProperties({
    'application.id': 'file',
    'num.standby.replicas': 2,
    'consumer.max.poll.records': 7,
  })
  expect(await read({ properties, 'max.poll.records': 9 })).toMatchObject({
    applicationId: 'app',
    standbys: 2,
    consumer: { maxPollRecords: 7 },
  })
})

test('a key of Java without an effect gets a warning with what to do instead', async () => {
  const warnings: string[] = []
  await read({
    'num.stream.threads': 4,
    'ssl.key.password': 'x',
    'linger.ms': 5,
    onWarning: (text: string) => warnings.push(text),
  })
  expect(warnings).toEqual(['The setting num.stream.threads has no effect. Start more processes instead.'])
})
