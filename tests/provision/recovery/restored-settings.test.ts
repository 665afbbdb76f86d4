import { encodeConfigs } from '../../../broker/metadata/json-values.ts'
import * as keys from '../../../broker/metadata/keys.ts'
import { newUuid } from '../../../broker/metadata/new-uuid.ts'
import type { KeyValue } from '../../../broker/metadata/snapshot.ts'
import type { PlacedTopic } from '../../../provision/recovery/bucket/planned-topic.ts'
import { mapOf, safeTopic } from '../../../provision/recovery/bucket/safe-topics.ts'
import { GUARDED, RESERVED_KEY } from '../../../common/schemas-topic.ts'
import { safeSettings } from '../../../provision/recovery/known-topics.ts'
import { restoredSettings } from '../../../provision/recovery/restored-settings.ts'

const id = newUuid()
const files = [mapOf({ 'node.id': 1 })]
const COMPACT = { 'cleanup.policy': 'compact' }

function tree(own = {}, ofBrokers = {}): KeyValue[] {
  return [
    [keys.topicKey('audit'), keys.encodeTopic({ id, assignment: [[1]] })],
    [keys.topicConfigKey('audit'), encodeConfigs(mapOf(own))],
    [keys.brokerConfigKey(''), encodeConfigs(mapOf(ofBrokers))],
    ['last', ''],
  ]
}

test.each([
  [COMPACT, {}],
  [{}, COMPACT],
])('between %j and %j, a topic keeps all records until the operator chooses', (old, now) => {
  expect(restoredSettings(tree(old), { present: tree(now), files })).toEqual({
    entries: tree({ 'cleanup.policy': 'delete', 'retention.ms': -1, 'retention.bytes': -1 }),
    keptSettings: [expect.stringContaining('audit GROWS UNTIL')],
    risks: [],
  })
})

test('a topic with schemas that is newer than the backup keeps its guard and its reserved ids', () => {
  const present = tree({ ...GUARDED, [RESERVED_KEY]: 200 })
  const rebuilt = tree(Object.fromEntries(safeSettings('audit')))
  expect(restoredSettings(rebuilt, { present, files })).toEqual({
    entries: present,
    keptSettings: [],
    risks: [],
  })
  expect(safeSettings('_schemas')).toEqual(mapOf(COMPACT))
})

test("a topic keeps the brokers' timestamps", () => {
  const present = tree({ 'message.timestamp.type': 'LogAppendTime' })
  expect(restoredSettings(tree(), { present, files }).entries).toEqual(present)
})

test('a longer retention in the files wins over the last copy of a lost quorum', () => {
  const copy = tree({}, { 'log.retention.ms': 1000 })
  const longer = [mapOf({ 'node.id': 1, 'log.retention.ms': -1 })]
  expect(restoredSettings(copy, { present: copy, isCopy: true, files: longer }).entries).toEqual(tree())
})

test('a topic from the bucket has the retention of cluster.yaml from its first moment', () => {
  const planned = {
    name: 'audit',
    assignment: [[1]],
    configs: {},
    stored: { partitions: [{ oldestMs: 0, sizeBytes: 9 }] },
  } as unknown as PlacedTopic
  const desired = { audit: { settings: { 'retention.ms': -1 } } }
  expect(safeTopic(planned, { brokers: files, desired, nowMs: Date.now() }).topic.configs).toEqual({
    'retention.ms': '-1',
  })
})
