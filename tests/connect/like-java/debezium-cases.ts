import { type Case, cases, NO_DEFAULTS, optional, plain, struct, typed } from './case.ts'

const key = typed(struct({ id: 'int32' }, { name: 'db.shop.orders.Key' }), '{"id":1}')

function eventsOf(columns: Parameters<typeof struct>[0]) {
  const row = optional(struct(columns, { name: 'db.shop.orders.Value' }))
  const envelope = struct(
    {
      before: row,
      after: row,
      source: struct({ table: 'string', ts_ms: 'int64', snapshot: optional('string', 'false') }),
      transaction: optional(struct({ id: 'string' })),
      op: 'string',
      ts_ms: optional('int64'),
    },
    { name: 'db.shop.orders.Envelope', version: 2 },
  )
  return (op: string, before: object | null, after: object | null) => ({
    key,
    value: typed(
      envelope,
      JSON.stringify({
        before,
        after,
        source: { table: 'orders', ts_ms: 5, snapshot: 'true' },
        op,
        ts_ms: 6,
      }),
    ),
  })
}

const order = eventsOf({ id: 'int32', city: optional('string', 'Oslo') })
const CREATE = order('c', null, { id: 1 })
const UPDATE = order('u', { id: 1, city: 'Bern' }, { id: 1, city: 'Rome' })
const DELETE = order('d', { id: 1, city: 'Rome' }, null)
const HEARTBEAT = typed(struct({ ts_ms: 'int64' }, { name: 'Heartbeat' }), '{"ts_ms":1}')
const MODE = 'delete.tombstone.handling.mode'

const outbox = eventsOf({
  id: 'string',
  aggregatetype: 'string',
  aggregateid: 'string',
  payload: optional('string'),
  part: 'int32',
  at: { type: 'int64', name: 'io.debezium.time.MicroTimestamp' },
})
const MESSAGE = {
  id: 'e1',
  aggregatetype: 'order',
  aggregateid: '7',
  payload: '{"a":1,"b":null}',
  part: 2,
  at: 1700000000123456,
}
const PLACES = 'table.fields.additional.placement'

export const DEBEZIUM_CASES: Case[] = [
  cases(
    'ExtractNewRecordState',
    [
      `${MODE}=drop`,
      `${MODE}=rewrite;${NO_DEFAULTS}`,
      `${MODE}=rewrite-with-tombstone;add.headers=op,table:t`,
      'drop.tombstones=false',
      'delete.handling.mode=rewrite;route.by.field=city',
      'delete.handling.mode=rewrite;add.fields=op,table,ts_ms,source.ts_ms,snapshot:s,id,nothing',
      `${MODE}=drop;drop.tombstones=false;add.fields=op;add.fields.prefix=;add.headers=op;add.headers.prefix=x`,
    ],
    [CREATE, UPDATE, DELETE, { key }],
  ),
  cases(
    'ExtractNewRecordState',
    ['', `${MODE}=tombstone`, 'delete.handling.mode=none;drop.tombstones=false'],
    [
      CREATE,
      { ...DELETE, ours: '|none|' },
      { key },
      order('t', null, null),
      HEARTBEAT,
      plain('{"after":{}}'),
    ],
  ),
  cases(
    'ByLogicalTableRouter',
    [
      '',
      'key.enforce.uniqueness=false',
      'key.field.name=shard;key.field.regex=db.(.*).orders;key.field.replacement=$1',
      'key.field.regex=x',
      'topic.regex=x(.)',
    ].map((more) => `topic.regex=db.shop.(.*);topic.replacement=all.$1;${more}`),
    [UPDATE, { key }, HEARTBEAT],
  ),
  cases(
    'EventRouter',
    [
      '',
      'route.tombstone.on.empty.payload=true;table.field.event.timestamp=at',
      `${PLACES}=part:partition,at:header:time,id:envelope:event`,
      `${PLACES}=no:header`,
      `${PLACES}=no:header;table.fields.additional.error.on.missing=false`,
      'route.by.field=id;route.topic.replacement=${routedByValue}.events;table.field.event.key=part',
      'table.field.event.payload=no',
    ],
    [outbox('c', null, MESSAGE), outbox('r', null, { ...MESSAGE, payload: null })],
  ),
  cases(
    'EventRouter',
    ['', 'table.op.invalid.behavior=fatal'],
    [outbox('u', MESSAGE, MESSAGE), outbox('d', MESSAGE, null), { key }, HEARTBEAT],
  ),
  cases(
    'EventRouter',
    ['table.expand.json.payload=true'],
    [
      { ...outbox('c', null, MESSAGE), ours: '|{"a":1}|' },
      outbox('c', null, { ...MESSAGE, payload: '{half' }),
    ],
  ),
].flat()
