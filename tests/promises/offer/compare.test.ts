/** The comparison names each broken promise, and accepts promises that are kept or extended. */
import { lostFields, lostIn, lostOutcomes, lostWords } from './compare.ts'

const SETTING = { type: 'int', default: 3, min: 1, max: 9 }

test.each([
  ['the same', { a: SETTING }, []],
  ['one more', { a: SETTING, b: { type: 'string' } }, []],
  ['wider bounds', { a: { type: 'int', default: 3, min: 0 } }, []],
  ['none', {}, ['a is missing']],
  ['another default', { a: { ...SETTING, default: 4 } }, ['a > default: was 3, is 4']],
  ['another type', { a: { ...SETTING, type: 'long' } }, ['a > type: was "int", is "long"']],
  ['narrower bounds', { a: { ...SETTING, max: 8 } }, ['a > max: was 9, is 8']],
  ['few values', { a: { ...SETTING, values: [3] } }, ['a > values: was undefined, is [3]']],
  [
    'one that must be given',
    { a: { ...SETTING, isRequired: true } },
    ['a > isRequired: was undefined, is true'],
  ],
  ['another that must be given', { a: SETTING, b: { isRequired: true } }, ['b is new, and required']],
])('lostIn compares a setting with a release that has %s', (_what, now, lost) => {
  expect(lostIn({ a: SETTING }, now)).toEqual(lost)
})

test('lostIn names what is missing from a list', () => {
  expect(lostIn({ verbs: ['stop', 'start'] }, { verbs: ['start', 'restart'] })).toEqual([
    'verbs: stop is missing',
  ])
})

test('lostIn names keys of a file that are newly required', () => {
  const lost = lostIn(
    { nodes: { required: ['id'] } },
    { nodes: { required: ['id', 'zone'] }, more: { required: ['x'] } },
  )
  expect(lost).toEqual(['nodes > required: zone is new there'])
  expect(lostIn({ nodes: { required: ['id'] } }, { nodes: {} })).toEqual([])
})

test('lostFields names missing fields, missing values and new types', () => {
  const before = { gone: ['string'], node: ['number'], state: ['"up"', '"down"'], note: ['absent', 'string'] }
  const now = { node: ['null', 'number'], state: ['"up"', '"away"'], note: ['string'], more: ['number'] }
  expect(lostFields(before, now, 'status --json')).toEqual([
    'status --json > gone is missing',
    'status --json > node may be null now',
    'status --json > state is never "down" now',
  ])
})

test('lostOutcomes accepts more outcomes, and names the fields that an outcome has lost', () => {
  const [onHosts, here] = [{ nodes: ['list'] }, { brokers: ['list'] }]
  expect(lostOutcomes([onHosts], [here, onHosts], 'plan --json')).toEqual([])
  expect(lostOutcomes([onHosts, here], [onHosts], 'plan --json')).toEqual([
    'plan --json > brokers is missing',
  ])
  expect(lostOutcomes([onHosts], [], 'plan --json')).toEqual(['plan --json is missing'])
})

test('lostWords names missing entries and missing words, and accepts new ones', () => {
  const before = { imports: { 'a.ts': 'read write', 'main.ts': '', 'gone.ts': '' } }
  const now = { imports: { 'a.ts': 'readAll write', 'main.ts': 'run', 'new.ts': '' } }
  expect(lostWords(before, now, 'package')).toEqual([
    'package > imports > a.ts > read is missing',
    'package > imports > gone.ts is missing',
  ])
})
