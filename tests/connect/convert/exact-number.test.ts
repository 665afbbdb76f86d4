import { Inexact } from '../../../connect/convert/inexact.ts'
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

test.each([`{"a":${LONG}}`, LONG])(
  "a user's plugin does not get %s rounded, until that is allowed",
  (text) => {
    const subjects: string[] = []
    const context = { keepsDigits: false, flag: (subject: string) => void subjects.push(subject) }
    expect(() => exactJson(text, context)).toThrow(Inexact)
    expect(() => exactJson(text, context)).toThrow('value.converter.allow.lossy.conversions=true')
    expect(exactJson(text, context, { 'allow.lossy.conversions': 'true' })).toEqual(JSON.parse(text))
    expect(subjects).toHaveLength(1)
  },
)

test("a user's plugin gets the floats of other languages, and large integers", () => {
  const text = '[0.30000000000000004,0.10000000000000001,12345678901234567890,1.10]'
  expect(exactJson(text, { keepsDigits: false })).toEqual([0.1 + 0.2, 0.1, 12345678901234567890n, 1.1])
})
