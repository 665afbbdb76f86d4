import {
  type Case,
  cases,
  DATE,
  decimal,
  NO_DEFAULTS,
  optional,
  plain,
  struct,
  TIME,
  TIMESTAMP,
  typed,
} from './case.ts'

const each = (type: string | object, payloads: string): string[] =>
  payloads.split(' ').map((payload) => typed(type, payload))
const bytes = (...texts: string[]) => texts.map((text) => ({ bytes: text }))
const hex = (texts: string) =>
  bytes(...texts.split(' ').map((text) => Buffer.from(text, 'hex').toString('latin1')))

const LONGS = each('int64', '0 9007199254740993 9223372036854775807 -9223372036854775808')
const DOUBLES = each('double', '0 1 -0.1 0.001 0.0009 1e7 12345678.5 1e300')
const FLOATS = each('float', '0.1 100 16777216 3.4028235e38 1.4e-45')
const DECIMALS = [
  ...each(decimal(2), '0.00 1.27 1.28 -1.28 -1.29 12345678901234567890.12'),
  ...each(decimal(9), '1e-9 "AA=="'),
  typed(decimal(-2), '"DA=="'),
]
const ROW = typed(
  struct(
    {
      z: 'int8',
      1: optional('string', 'usual'),
      none: optional('double'),
      in: struct({ at: optional(DATE, 3) }),
    },
    { name: 'Row', version: 2, doc: 'é', parameters: { b: '1', a: '2' } },
  ),
  '{"z":-128,"in":{"at":5},"more":1}',
)
const DATA = [
  ...LONGS,
  ...DOUBLES,
  ...FLOATS,
  ...DECIMALS,
  ROW,
  {},
  typed('boolean', 'true'),
  ...each(optional('string'), String.raw`null "" "ä€😀\u2028\u007f/" "\"\\\b\f\n\r\t\u001f"`),
  typed(DATE, '20000'),
  typed(TIME, '45296789'),
  typed(TIMESTAMP, '1700000000123'),
  typed({ type: 'array', items: optional('string') }, String.raw`["a\"\\",null]`),
  typed({ type: 'map', keys: { type: 'string' }, values: { type: 'double' } }, '{"a":1,"b":2}'),
  typed({ type: 'map', keys: { type: 'int32' }, values: decimal(1) }, '[[1,1234567890123456789.5]]'),
  typed(struct({ ['__proto__']: 'int8', constructor: optional('int8') }), '{"__proto__":1}'),
  plain('{"a":[1,2.5,null,1e21,9007199254740993],"b":{"__proto__":"x"}}'),
]
const BYTES = typed('bytes', '"AP8="')

export const CONVERTER_CASES: Case[] = [
  cases('JsonConverter', [''], [...DATA, BYTES, typed('string', String.raw`"\ud800"`)]),
  cases(
    'JsonConverter',
    ['schemas.enable=false;decimal.format=numeric'],
    [...DECIMALS, {}, typed(optional('int8'), 'null')],
  ),
  cases('JsonConverter', [NO_DEFAULTS], [ROW]),
  cases(
    'JsonConverter',
    ['schemas.enable=true'],
    [
      ...bytes(
        '{"a":1}',
        'null',
        '{"schema":null}',
        '{"schema":null,"payload":1,"more":2}',
        '{"schema":null,"payl',
        ' {"payload": 1, "schema": {"type": "int8"}}\n',
        typed('int8', 'null'),
        typed('object', '{}'),
        typed('array', '[]'),
        typed('struct', '{}'),
        typed(TIME, '-1'),
        typed('bytes', '"*"'),
        typed(optional('int8', 7), 'null'),
        typed({ type: 'int8', parameters: { a: 'x', payload: 'y' } }, '1'),
        typed(struct({ a: 'int8', payload: 'int8' }), '{"a":1,"payload":2}'),
        typed(optional(decimal(2), 1.25), 'null'),
      ),
      ...[typed('int8', '300'), typed('int32', '"7"'), typed('int64', '9223372036854775808')].map((text) => ({
        bytes: text,
        ours: 'error',
      })),
      { bytes: typed('double', '"NaN"'), ours: '"NaN"' },
    ],
  ),
  cases(
    'JsonConverter',
    ['schemas.enable=false'],
    [
      ...bytes('', 'null', 'NaN', '"\xff"', '\xef\xbb\xbf[1]', 'hello', '{"a":1,"a":2}', typed('int8', '1')),
      { bytes: '9223372036854775809', ours: '809' },
      { bytes: '{} {}', ours: 'error' },
    ],
  ),
  cases(
    'JsonConverter',
    [''],
    [
      { bytes: '{"a":1}', ours: '{"a":1}' },
      { value: plain('[1.0]'), ours: '[1]' },
      { value: plain('{"b":1,"a":2}'), ours: '{"b":1,"a":2}' },
    ],
  ),
  cases(
    'JsonConverter',
    [`schema.content=${JSON.stringify(struct({ a: decimal(1) }))}`, 'schema.content={'],
    bytes('{"a":1.5}', '{}'),
  ),
  cases(
    'StringConverter',
    [''],
    [...DATA, ...hex(' c3a4'), { value: BYTES, ours: 'AP8=' }, { bytes: '\xff', ours: 'error' }],
  ),
  cases(
    'StringConverter',
    ['converter.encoding=ISO-8859-1'],
    [plain('"ä"'), ...hex('e480'), { value: plain('"€"'), ours: 'error' }],
  ),
  cases(
    'SimpleHeaderConverter',
    [''],
    [
      ...DATA.map((one) => (one === ROW ? { value: ROW, ours: '"1":null' } : one)),
      BYTES,
      ...bytes(
        '',
        'a b',
        'true',
        '1',
        '-129',
        '70000',
        '9007199254740993',
        '1.5',
        '1.2.3',
        '2024-02-29',
        '12:34:56.789Z',
        '2024-02-29T12:34:56.789Z',
      ),
      ...['007', '1.10', '1e5', '[1]', 'null'].map((text) => ({ bytes: text, ours: `"${text}"` })),
      { bytes: '\xff', ours: '/w==' },
      { value: typed(DATE, '-1'), ours: '1969-12-31' },
    ],
  ),
  cases('ByteArrayConverter', [''], [BYTES, {}, plain('"a"'), ...hex(' 00ff')]),
  cases(
    'BooleanConverter',
    [''],
    [...each('boolean', 'true false'), {}, plain('1'), ...hex('00 01 02 0000')],
  ),
  cases('ShortConverter', [''], [...each('int16', '-32768 258'), plain('32768'), ...hex('fffe 01')]),
  cases(
    'IntegerConverter',
    [''],
    [...each('int32', '-1 2147483647'), plain('2147483648'), ...hex('80000000 01')],
  ),
  cases('LongConverter', [''], [...LONGS, {}, plain('1.5'), ...hex('7fffffffffffffff 00000001')]),
  cases('FloatConverter', [''], [...FLOATS, ...hex('3dcccccd 7fc00000 80000000 00')]),
  cases(
    'DoubleConverter',
    [''],
    [...DOUBLES, ...hex('3fb999999999999a fff0000000000000 8000000000000000 00')],
  ),
].flat()
