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

const TYPE = struct(
  { id: 'int64', note: optional('string', '5'), in: optional(struct({ 'a.b': 'double' })) },
  { name: 'Row', version: 1, optional: true },
)
const PAYLOAD = '{"id":7,"note":null,"in":{"a.b":1.5}}'
const ROWS = [typed(TYPE, PAYLOAD), plain(PAYLOAD)]
const field = (type: string | object, payload: string): string =>
  typed(struct({ a: type }), `{"a":${payload}}`)

/** The first line also runs on the key, on what is no object, and without defaults. */
function both(name: string, lines: string[], tombstone = {}): Case[] {
  return [
    ...cases(`${name}$Value`, lines, ROWS),
    ...cases(`${name}$Value`, [lines[0]!], [tombstone, plain('"text"'), typed('int8', '1')]),
    ...cases(`${name}$Key`, [`${lines[0]};${NO_DEFAULTS}`], [{ key: ROWS[0]! }]),
  ]
}

const SCALARS = [
  field('int16', '-7'),
  field('double', '-2.9'),
  field('boolean', 'true'),
  field('string', '"TRUE"'),
  field(DATE, '100'),
]
const FRACTION = field('float', '0.1')
const NUMBERS_AS_TEXT = [field('string', '"12"'), field('string', '"1.5"')]
const MONEY = field(decimal(2), '12.50')
const LIST = field({ type: 'array', items: { type: 'int8' } }, '[1]')
const parsing = (format: string, texts: string[], ours?: string): Case[] =>
  cases(
    'TimestampConverter$Value',
    [`target.type=unix;format=${format}`],
    texts.map((text) => ({ value: plain(`"${text}"`), ...(ours && { ours }) })),
  )

export const TRANSFORM_CASES: Case[] = [
  both('Cast', [
    'spec=id:string,note:int8,missing:int8',
    'spec=in:string',
    'spec=id:bytes',
    'spec=int8,id:int8',
  ]),
  cases(
    'Cast$Value',
    ['int8', 'int64', 'float32', 'float64', 'string'].map((type) => `spec=a:${type}`),
    [...SCALARS, MONEY, FRACTION, ...NUMBERS_AS_TEXT],
  ),
  cases(
    'Cast$Value',
    ['spec=a:boolean'],
    [
      ...SCALARS,
      MONEY,
      { value: FRACTION, ours: 'true' },
      ...NUMBERS_AS_TEXT.map((value) => ({ value, ours: 'error' })),
    ],
  ),
  cases(
    'Cast$Value',
    ['spec=a:string', 'spec=a:int64'],
    [field(TIMESTAMP, '1700000000123'), field(TIME, '5'), field('bytes', '"AP8="'), LIST],
  ),
  cases(
    'Cast$Value',
    ['spec=INT64', 'spec=string'],
    [plain('"9007199254740993"'), plain('2.5'), typed(optional('int8', 2), '1'), {}],
  ),
  cases('Cast$Value', ['spec=int8'], [plain('"300"'), { value: plain('300'), ours: 'error' }]),
  both('ExtractField', [
    'field=note',
    'field=in',
    'field=missing',
    ...['in.`a.b`', 'in.`a', 'no.a'].map((path) => `field.syntax.version=v2;field=${path}`),
  ]),
  cases('ExtractField$Value', ['field.syntax.version=V2;field=`a\\`.b`.c`d'], [plain('{"a`.b":{"c`d":1}}')]),
  both('Flatten', ['', 'delimiter=_']),
  cases(
    'Flatten$Value',
    [''],
    [
      typed(TYPE, '{"id":1}'),
      LIST,
      MONEY,
      plain('{"a":{},"b":[{"c":1}]}'),
      { value: plain('{"a":{"b":1},"a.b":2}'), ours: 'error' },
    ],
  ),
  both(
    'HeaderFrom',
    [
      'fields=id,note;headers=i,n;operation=move',
      'fields=in;headers=trace;operation=copy',
      'fields=no;headers=n;operation=move',
      'fields=id;headers=a,b;operation=copy',
    ],
    { ours: '|none' },
  ),
  both('HoistField', ['field=line', 'field=__proto__']),
  both('InsertField', [
    'topic.field=t!;partition.field=p?;offset.field=o;timestamp.field=at',
    'static.field=s;static.value=x',
    'static.field=id;static.value=',
    'static.field=s',
    '',
  ]),
  both(
    'MaskField',
    ['fields=id,note,missing', 'fields=in', 'fields=id,note;replacement=9', 'fields=id;replacement=x'],
    { ours: '|none' },
  ),
  cases('MaskField$Value', ['fields=a', 'fields=a;replacement=3'], [...SCALARS, LIST]),
  cases('MaskField$Value', ['fields=a'], [{ value: MONEY, ours: 'AA==' }]),
  both('ReplaceField', [
    'exclude=in',
    'include=id,note;exclude=note',
    'renames=id:note,note:id',
    'renames=id:__proto__',
    'renames=id',
  ]),
  cases(
    'ReplaceField$Value',
    ['blacklist=in,note', 'whitelist=id'],
    [{ value: plain(PAYLOAD), ours: '{"id":7}' }],
  ),
  both('SetSchemaMetadata', ['schema.name=New', 'schema.version=4', '']).map((one) =>
    one.value === typed('int8', '1') ? { ...one, ours: ' 1|' } : one,
  ),
  cases(
    'TimestampConverter$Value',
    ['field=id;target.type=Timestamp'],
    [ROWS[0]!, { value: ROWS[1]!, ours: '"id":7' }],
  ),
  both('TimestampConverter', [
    'field=id;target.type=string;format=ss.SSS',
    'field=missing;target.type=unix',
    'field=id;target.type=string',
  ]),
  cases(
    'TimestampConverter$Value',
    ['string', 'unix', 'Date', 'Time', 'Timestamp'].map(
      (type) => `target.type=${type};format=yyyy-MM-dd HH:mm`,
    ),
    [
      typed('int64', '-1'),
      typed('string', '"2024-02-29 13:05"'),
      typed(DATE, '20000'),
      typed(TIMESTAMP, '1700000000123'),
      typed(optional('int64'), 'null'),
      typed('int32', '1'),
    ],
  ),
  cases(
    'TimestampConverter$Value',
    ['unix', 'Timestamp'].map((type) => `target.type=${type};unix.precision=seconds`),
    [typed('int64', '-1700000123'), typed(TIMESTAMP, '1700000000123')],
  ),
  ...Object.entries({ unix: '-1700000123', Timestamp: 'error' }).map(([type, ours]) =>
    cases(
      'TimestampConverter$Value',
      ['microseconds', 'nanoseconds'].map((unit) => `target.type=${type};unix.precision=${unit}`),
      [{ value: typed('int64', '-1700000123'), ours }, typed(TIMESTAMP, '1700000000123')],
    ),
  ),
  cases(
    'TimestampConverter$Value',
    [
      "yyyy-MM-dd'T'HH:mm:ss.SSSXXX",
      "yy M MMM MMMM d D E EEEE u 'o''clock' ''",
      'YYYY ww h K k a S SSSSSS z Z X',
    ].map((format) => `target.type=string;format=${format}`),
    ['0', '1735473600007', '1798761599123', '1609632000000'].map(plain),
  ),
  parsing("yyyy-MM-dd'T'HH:mm:ss.SSSXXX", ['2024-02-29T01:02:03.004+05:30', '2024-02-29']),
  parsing('yyyyMMddHHmmss', ['20240229010203', 'x']),
  parsing('EEE, d MMM yy h:mm a Z', ['Thu, 29 feb 24 12:05 AM -0800', 'Friday, 1 January 99 1:05 pm GMT']),
  parsing('yyyy-DDD', ['2024-366']),
  parsing('yyyy-MM-dd', ['2024-02-29T10:00']),
  parsing('yyyy-MM-dd', ['2023-02-29', '2023-13-01'], 'error'),
  parsing("yyyy-MM-dd'T'HH:mm:ss.SSSXXX", ['2024-2-9T1:2:3.4Z'], '|1707440523400|'),
  parsing('ss.SSSSSS', ['01.000123', '01.123456'], 'error'),
  cases('ValueToKey', ['fields=note,id', `fields=note;${NO_DEFAULTS}`, 'fields=missing'], [...ROWS, {}]),
  cases(
    'ValueToKey',
    [2, 3, 4, 5, 6, 7, 9].map(
      (count) => `fields=${'tenant,user_id,region,id,sku,day,größe,line,shop'.split(',', count).join()}`,
    ),
    [plain('{}')],
  ),
  cases('DropHeaders', ['headers=trace,x', 'headers=x', ''], [{}]),
  cases(
    'InsertHeader',
    ['app', '12', '1.5'].map((text) => `header=trace;value.literal=${text}`),
    [{}],
  ),
  cases('Filter', [''], [{}]),
  cases(
    'RegexRouter',
    [
      String.raw`regex=([^.]+)\.([^.]+)\.(.*);replacement=$3_$10`,
      'regex=shop;replacement=x',
      'regex=.*;replacement=x-$0',
      'regex=db.(?<rest>.*);replacement=${rest}\\.v1',
      'regex=(.*?);replacement=x$1',
      'regex=(x)?.*;replacement=a$1',
      'regex=.*;replacement=$1',
      'regex=(;replacement=x',
    ],
    [{}],
  ),
  cases(
    'TimestampRouter',
    [
      '',
      'topic.format=${timestamp}.${topic};timestamp.format=YYYY.MM',
      'timestamp.format=q',
      "timestamp.format='",
    ],
    [{}],
  ),
  cases('HasHeaderKey', ['name=trace', 'name=x', ''], [{}]),
  cases('RecordIsTombstone', [''], [{}, plain('0')]),
  cases('TopicNameMatches', ['pattern=db.*', 'pattern=shop'], [{}]),
].flat()
