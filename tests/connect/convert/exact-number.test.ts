import { jsonText } from '../../../connect/convert/json-text.ts'
import { exactJson, transformOf } from '../support/data-plugins.ts'

const LONG = '1234567.123456789012345678'

test.each([LONG, '1.10', '1e3', `{"a":[${LONG},0.5,12345678901234567890]}`])(
  '%s is written as it was read',
  (text) => expect(jsonText(exactJson(text))).toBe(text),
)

test.each([
  ['Cast$Value', { spec: 'n:string' }, `{"n":"${LONG}"}`],
  ['Cast$Value', { spec: 'n:int32' }, '{"n":1234567}'],
  ['Cast$Value', { spec: 'n:float64' }, '{"n":1234567.123456789}'],
  ['MaskField$Value', { fields: 'n' }, '{"n":0}'],
  ['Flatten$Value', {}, `{"n":${LONG}}`],
  ['ReplaceField$Value', { renames: 'n:m' }, `{"m":${LONG}}`],
])('%s with %j takes a long number', (name, properties, expected) => {
  const record = transformOf(name, properties)({ topic: 'topic', value: exactJson(`{"n":${LONG}}`) })
  expect(jsonText(record!.value)).toBe(expected)
})

test.each([
  ['{"a":1234567.123456789012345678}', 1],
  ['1234567.123456789012345678', 1],
  ['[0.30000000000000004,0.10000000000000001,12345678901234567890,1.10]', 0],
])("a user's plugin gets %s with %i warnings", (text, count) => {
  const subjects: string[] = []
  exactJson(text, { keepsDigits: false, flag: (subject) => void subjects.push(subject) })
  expect(subjects).toHaveLength(count)
})
