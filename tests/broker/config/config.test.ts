import { BROKER_KEYS } from '../../../broker/config/broker-keys.ts'
import { type Config, loadConfig } from '../../../broker/config/config.ts'
import { defaultLogDirectory } from '../../../broker/config/default-log-directory.ts'
import { type ConfigValue, formatValue, type KeyRow, parseValue } from '../../../broker/config/key-row.ts'
import { checkTopicConfigs } from '../../../broker/config/topic-config.ts'
import { TOPIC_KEYS } from '../../../broker/config/topic-keys.ts'

const minimal = { 'node.id': '1', 'quorum.connect': 'embedded:/tmp/metadata.db' }

function load(more: Record<string, string> = {}): Config {
  return loadConfig({ ...minimal, ...more })
}

describe('server.properties', () => {
  test("a key that is not set has Apache Kafka's default", () => {
    const config = load({ 'num.partitions': '3' })
    expect(config.get('num.partitions')).toBe(3)
    expect(config.isSet('num.partitions')).toBe(true)
    expect(config.get('log.segment.bytes')).toBe(1_073_741_824)
    expect(config.isSet('log.segment.bytes')).toBe(false)
    expect(config.get('broker.rack')).toBeNull()
  })

  test('an override wins over the file', () => {
    const config = loadConfig('node.id=1\nquorum.connect=a:2379\nnum.partitions=2', {
      overrides: { 'num.partitions': '4' },
    })
    expect(config.get('num.partitions')).toBe(4)
  })

  test('every invalid value is reported with its file, line, key and what is allowed', () => {
    const text = 'node.id=one\nquorum.connect=a:2379\n\nlog.segment.bytes=4\nlog.cleanup.policy=delete,shred'
    expect(() =>
      loadConfig(text, { file: 'conf/server.properties', overrides: { 'delete.topic.enable': 'yes' } }),
    ).toThrow(
      'conf/server.properties:1: node.id=one: must be a whole number; ' +
        'conf/server.properties:4: log.segment.bytes=4: must be at least 1048576; ' +
        'conf/server.properties:5: log.cleanup.policy=delete,shred: must be delete or compact; ' +
        '--override: delete.topic.enable=yes: must be true or false',
    )
  })

  test('a missing required key is reported with its purpose', () => {
    expect(() => loadConfig('')).toThrow(
      /node\.id is missing\. Id of this broker.*quorum\.connect is missing\./,
    )
  })

  test.each([
    ['log.segmnt.bytes', 'server.properties:3: log.segmnt.bytes is unknown; did you mean log.segment.bytes?'],
    [
      'remote.log.reader.threads',
      'server.properties:3: remote.log.reader.threads has no effect: tiered storage is built in, and needs only bucket.url',
    ],
    ['my.own.key', 'server.properties:3: my.own.key is not a key that this broker knows'],
    [
      'zookeeper.connect',
      'server.properties:3: zookeeper.connect has no effect: there is no ZooKeeper: quorum.connect names the metadata quorum, in the same syntax',
    ],
  ])('%s is ignored with a warning', (key, warning) => {
    const config = loadConfig(`node.id=1\nquorum.connect=a:2379\n${key}=1`)
    expect(config.warnings).toEqual([warning])
  })

  test.each([
    ['log.cleaner.threads', 'many', 'must be a whole number'],
    ['num.io.threads', '0', 'must be at least 1'],
    ['process.roles', 'brooker', 'must be broker or controller'],
  ])('%s=%s is refused as by Apache Kafka, although the key has no effect', (key, value, message) => {
    expect(() => load({ [key]: value })).toThrow(`${key}=${value}: ${message}`)
  })

  test('broker.id is the older name of node.id', () => {
    expect(loadConfig({ 'broker.id': '7', 'quorum.connect': 'a:1' }).brokerId).toBe(7)
    expect(load({ 'broker.id': '1' }).brokerId).toBe(1)
    expect(() => load({ 'broker.id': '2' })).toThrow('node.id=1 and broker.id=2 differ')
  })

  test('log.dir is used unless log.dirs is given', () => {
    expect(load().logDirs).toEqual([defaultLogDirectory()])
    expect(load({ 'log.dir': '/one' }).logDirs).toEqual(['/one'])
    expect(load({ 'log.dir': '/one', 'log.dirs': '/two, /three' }).logDirs).toEqual(['/two', '/three'])
  })
})

describe('the tables of keys', () => {
  const rows: [string, KeyRow][] = [...Object.entries(BROKER_KEYS), ...Object.entries(TOPIC_KEYS)]

  test('refuse an empty list for a key that needs a value', () => {
    expect(() => load({ 'group.consumer.assignors': ' , ' })).toThrow(
      'group.consumer.assignors= , : must not be empty',
    )
  })

  test.each(rows)('the default of %s is a valid value', (_key, row) => {
    const text = formatValue(row.default, row.type)
    expect(text === null ? null : parseValue(row, text)).toEqual(row.default)
  })

  test('long numbers keep every digit, and numbers beyond 64 bits are refused', () => {
    const config = load({ 'log.retention.ms': '9223372036854775806' })
    const told = (value: ConfigValue): string | null => formatValue(value, 'long')
    expect(told(config.exact('log.retention.ms'))).toBe('9223372036854775806')
    expect(told(config.topic(new Map()).exact('retention.ms'))).toBe('9223372036854775806')
    expect(config.get('log.retention.ms')).toBe(2 ** 63)
    const topic = config.topic(new Map([['retention.ms', '+9007199254740993']]))
    expect(told(topic.exact('retention.ms'))).toBe('9007199254740993')
    expect(topic.get('retention.ms')).toBe(9_007_199_254_740_992)
    const beyond = '9223372036854775808'
    const reason = `retention.ms=${beyond}: must be at most 9223372036854775807`
    expect(() => load({ 'log.retention.ms': beyond })).toThrow(reason)
    expect(() => checkTopicConfigs([['retention.ms', beyond]])).toThrow(reason)
  })

  test('numbers beyond 64 bits that earlier releases stored are still read', () => {
    const topic = load().topic(new Map([['retention.ms', '9223372036854775808']]))
    expect(topic.get('retention.ms')).toBe(2 ** 63)
    expect(load({ 'log.retention.ms': '9223372036854776000' }).get('log.retention.ms')).toBe(2 ** 63)
  })

  test.each(rows)('%s has a description', (_key, row) => {
    expect(row.doc).toMatch(/^[A-Z].*\.$/)
  })
})

describe('the settings of a topic', () => {
  test('come from the topic first, then from the broker, then from the defaults', () => {
    const config = load({ 'log.segment.bytes': '2097152', 'message.max.bytes': '1000' })
    const topic = config.topic(new Map([['segment.bytes', '3145728']]))
    expect(topic.get('segment.bytes')).toBe(3_145_728)
    expect(topic.get('max.message.bytes')).toBe(1000)
    expect(topic.get('index.interval.bytes')).toBe(4096)
  })

  test('use log.retention.ms before log.retention.minutes, and that before log.retention.hours', () => {
    expect(load().topic(new Map()).get('retention.ms')).toBe(604_800_000)
    const hours = { 'log.retention.hours': '2' }
    expect(load(hours).topic(new Map()).get('retention.ms')).toBe(7_200_000)
    const minutes = { ...hours, 'log.retention.minutes': '3' }
    expect(load(minutes).topic(new Map()).get('retention.ms')).toBe(180_000)
    expect(
      load({ ...minutes, 'log.retention.ms': '5' })
        .topic(new Map())
        .get('retention.ms'),
    ).toBe(5)
    expect(load({ 'log.retention.hours': '-1' }).topic(new Map()).get('retention.ms')).toBe(-1)
  })

  test('ignore an invalid override that was stored by hand', () => {
    const topic = load().topic(new Map([['segment.bytes', 'many']]))
    expect(topic.get('segment.bytes')).toBe(1_073_741_824)
  })
})

describe('dynamic settings', () => {
  const noProblem = (key: string): void => {
    throw new Error(`${key} is fine`)
  }

  test('apply at once: per broker before cluster-wide before server.properties', () => {
    const config = load({ 'log.cleaner.backoff.ms': '1' })
    const topic = config.topic(new Map())
    const seen: string[][] = []
    const end = config.onChange((keys) => seen.push([...keys]))
    const all = new Map([
      ['log.cleaner.backoff.ms', '2'],
      ['message.max.bytes', '2000'],
    ])
    config.applyDynamic({ cluster: all, broker: new Map([['log.cleaner.backoff.ms', '3']]) }, noProblem)
    expect(config.get('log.cleaner.backoff.ms')).toBe(3)
    expect(topic.get('max.message.bytes')).toBe(2000)
    expect(config.given('log.cleaner.backoff.ms')).toEqual([
      { source: 'dynamicBroker', value: 3 },
      { source: 'dynamicCluster', value: 2 },
      { source: 'static', value: 1 },
    ])
    config.applyDynamic({ cluster: all, broker: new Map() }, noProblem)
    expect(config.get('log.cleaner.backoff.ms')).toBe(2)
    end()
    config.applyDynamic({ cluster: new Map(), broker: new Map() }, noProblem)
    expect(config.get('log.cleaner.backoff.ms')).toBe(1)
    expect(config.get('message.max.bytes')).toBe(1_048_588)
    expect(seen).toEqual([['log.cleaner.backoff.ms', 'message.max.bytes'], ['log.cleaner.backoff.ms']])
  })

  test('ignore unknown keys, keys that are read only at the start, and invalid values', () => {
    const config = load()
    const problems: string[] = []
    const settings = [
      ['my.key', '1'],
      ['num.partitions', '7'],
      ['message.max.bytes', 'many'],
    ] as const
    config.applyDynamic({ cluster: new Map(settings), broker: new Map() }, (...problem) =>
      problems.push(problem.join(' ')),
    )
    expect(config.get('num.partitions')).toBe(1)
    expect(config.get('message.max.bytes')).toBe(1_048_588)
    expect(problems).toEqual(['message.max.bytes many must be a whole number'])
  })
})
