import { needsOf } from '../../../provision/plan/connect-rights.ts'
import { ruleText, wantedAcls } from '../../../provision/users/rights.ts'

const routed = (type: string, replacement = ''): object => ({
  transforms: 'r',
  'transforms.r.type': `org.apache.kafka.connect.transforms.${type}`,
  'transforms.r.replacement': replacement,
})

test.each([
  ['sink', { topics: 'a, b' }, ['a', 'b'], undefined],
  ['sink', { 'topics.regex': String.raw`^shop\.public\.(a|b)` }, ['shop.public.*'], undefined],
  ['sink', { 'topics.regex': 'orders?-.*' }, ['order*'], undefined],
  ['sink', { 'topics.regex': 'a.*|b.*' }, [], 'read'],
  ['sink', { 'topics.regex': '.*' }, [], 'read'],
  ['source', { topic: 'lines' }, ['lines'], undefined],
  ['source', { 'topic.prefix': 'db-' }, ['db-*'], undefined],
  ['source', { 'topic.prefix': 'report', query: 'select 1' }, ['report'], undefined],
  ['source', { 'topic.prefix': '' }, [], 'write'],
  [
    'source',
    { 'topic.prefix': 'shop', 'database.hostname': 'db' },
    ['shop.*', '__debezium-heartbeat.shop', 'set-aside.shop'],
    undefined,
  ],
  ['source', { topic: 'a', ...routed('RegexRouter', 'cdc-$1') }, ['a', 'cdc-*'], undefined],
  ['source', { topic: 'a', ...routed('RegexRouter', '$1') }, ['a'], 'write'],
  ['source', { topic: 'a', ...routed('TimestampRouter') }, ['a', 'a-*'], undefined],
  [
    'source',
    { topic: 'a', 'value.converter.value.subject.name.strategy': 'x.TopicRecordNameStrategy' },
    ['a', 'a-*'],
    undefined,
  ],
  ['sink', { topics: 'a', 'key.converter.key.subject.name.strategy': 'x.RecordNameStrategy' }, ['a'], 'read'],
  ['source', {}, [], 'write'],
] as const)('a %s with %j gets the topics %j', (kind, keys, topics, unknown) => {
  const needs = needsOf('one', kind, keys)
  expect([...new Set(needs.grants.filter(([, type]) => type === 'Topic').map((grant) => grant[2]))]).toEqual(
    topics,
  )
  expect(needs.unknown).toBe(unknown)
})

test('a sink writes only its dead letters', () => {
  const { grants } = needsOf('one', 'sink', { topics: 'a', 'errors.deadletterqueue.topic.name': 'dead' })
  expect(grants.map((grant) => grant.join(' '))).toEqual([
    'read Topic a',
    'read Group connect-one',
    'delete Group connect-one',
    'write Topic dead',
    'create Topic dead',
  ])
})

test('a user with connect may run workers, create what it writes, and reset only its sinks', () => {
  const rules = wantedAcls('ann', { connect: ['etl'], write: ['db.*'], groups: ['connect-s3', 'shop'] }).map(
    ruleText,
  )
  expect(rules).toEqual(
    expect.arrayContaining([
      'read Group:etl',
      'write TransactionalId:etl-*',
      'describeConfigs Topic:etl-configs',
      'create Topic:db.*',
      'delete Group:connect-s3',
    ]),
  )
  expect(rules).not.toContain('delete Group:shop')
  expect(new Set(rules).size).toBe(rules.length)
})
