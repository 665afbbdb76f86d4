/** What the comparison with Java does not show: messages, and the identity of schemas. */
import type { Schema, Value } from '../../../connect/plugin/data.ts'
import { settingsOf } from '../../../connect/plugin/read-settings.ts'
import type { Properties } from '../../../connect/plugin/settings.ts'
import { outboxRouter } from '../../../connect/transform/debezium/outbox-router.ts'
import { transformOf } from '../support/data-plugins.ts'

const valueSchema: Schema = { type: 'struct', fields: [{ name: 'a', schema: { type: 'int64' } }] }

test.each<[string, Properties]>([
  ['Cast$Value', { spec: 'a:string' }],
  ['Flatten$Value', {}],
  ['HoistField$Value', { field: 'b' }],
  ['SetSchemaMetadata$Value', { 'schema.name': 'b' }],
  ['ValueToKey', { fields: 'a' }],
])("%s gives all records one schema object, and keeps a source's position", (name, settings) => {
  const transform = transformOf(name, settings)
  const position = { partition: { file: 'f' }, offset: { line: 1 } }
  const [first, second] = [1, 2].map((a) =>
    transform({ ...position, topic: 't', value: { a }, valueSchema })!,
  )
  expect(second!.valueSchema).toBe(first!.valueSchema)
  expect(second!.keySchema).toBe(first!.keySchema)
  expect(second).toMatchObject(position)
})

test.each<[string, string, Properties, Value]>([
  [
    'Cast$Value',
    'Field a: The data is a string that does not fit the type int8',
    { spec: 'a:int8' },
    { a: 'secret' },
  ],
  ['MaskField$Value', 'got a string. Read JSON with JsonConverter', { fields: 'a' }, '{"a":"secret"}'],
  ['ValueToKey', 'RecordIsTombstone', { fields: 'a' }, null],
  ['ReplaceField$Value', 'two fields named b', { renames: 'a:b' }, { a: 1, b: 'secret' }],
  ['InsertField$Value', 'Remove offset.field', { 'offset.field': 'o' }, {}],
  ['TimestampRouter', 'needs a timestamp', {}, 'secret'],
  [
    'TimestampConverter$Value',
    'not a date in the format yyyy',
    { 'target.type': 'unix', format: 'yyyy' },
    'secret',
  ],
  ['TimestampConverter$Value', 'Set unix.precision', { 'target.type': 'Date' }, 1700000000123456789n],
])('%s says: %s', (name, message, settings, value) => {
  const transform = transformOf(name, settings)
  expect(() => transform({ topic: 't', value })).toThrow(message)
  expect(() => transform({ topic: 't', value })).not.toThrow('secret')
})

test('a wrong group is found before the first record', () => {
  expect(() => transformOf('RegexRouter', { regex: '(.*)', replacement: '$2' })).toThrow('names no group')
})

test('EventRouter warns that it skips updates', () => {
  const warnings: string[] = []
  const route = outboxRouter.create(settingsOf(outboxRouter, {}), (text) => warnings.push(text))
  const envelope: Schema = {
    type: 'struct',
    name: 't.Envelope',
    fields: [{ name: 'after', schema: valueSchema }],
  }
  const update = { topic: 't', value: { op: 'u', after: { a: 1 } }, valueSchema: envelope }
  expect([route(update), route(update)]).toEqual([null, null])
  expect(warnings).toEqual([expect.stringContaining('skips an update')])
})
