/** The schemas of Debezium's events. */
import type { Schema } from '../../plugin/data.ts'

export const STRING: Schema = { type: 'string' }
export const INT32: Schema = { type: 'int32' }
export const INT64: Schema = { type: 'int64' }
export const FLOAT64: Schema = { type: 'float64' }
export const BYTES: Schema = { type: 'bytes' }

export const optional = (schema: Schema): Schema => ({ ...schema, optional: true })

export const named = (name: string, schema: Schema): Schema => ({
  ...schema,
  name: `io.debezium.${name}`,
  version: 1,
})

export function struct(fields: Readonly<Record<string, Schema>>): Schema {
  return { type: 'struct', fields: Object.entries(fields).map(([name, schema]) => ({ name, schema })) }
}

export const enumOf = (allowed: string): Schema => ({
  ...named('data.Enum', STRING),
  parameters: { allowed },
})

const SOURCE = named(
  'connector.postgresql.Source',
  struct({
    version: STRING,
    connector: STRING,
    name: STRING,
    ts_ms: INT64,
    snapshot: {
      ...optional(
        enumOf('true,first,first_in_data_collection,last_in_data_collection,last,false,incremental'),
      ),
      default: 'false',
    },
    db: STRING,
    sequence: optional(STRING),
    ts_us: optional(INT64),
    ts_ns: optional(INT64),
    schema: STRING,
    table: STRING,
    txId: optional(INT64),
    lsn: optional(INT64),
    xmin: optional(INT64),
    origin: optional(STRING),
    origin_lsn: optional(INT64),
  }),
)

const BLOCK = optional({
  ...struct({ id: STRING, total_order: INT64, data_collection_order: INT64 }),
  name: 'event.block',
  version: 1,
})
const COLLECTION = optional({
  ...struct({ data_collection: STRING, event_count: INT64 }),
  name: 'event.collection',
  version: 1,
})

export function envelopeSchema(name: string, row: Schema): Schema {
  const times = { ts_ms: optional(INT64), ts_us: optional(INT64), ts_ns: optional(INT64) }
  return {
    ...struct({ before: row, after: row, source: SOURCE, transaction: BLOCK, op: STRING, ...times }),
    name,
    version: 2,
  }
}

export const MESSAGE_KEY = named('connector.postgresql.MessageKey', struct({ prefix: optional(STRING) }))

export function messageSchema(content: Schema): Schema {
  const message = named(
    'connector.postgresql.Message',
    struct({ prefix: optional(STRING), content: optional(content) }),
  )
  return named(
    'connector.postgresql.MessageValue',
    struct({ op: STRING, ts_ms: optional(INT64), source: SOURCE, transaction: BLOCK, message }),
  )
}

export const HEARTBEAT_SCHEMAS = {
  keySchema: named('connector.common.ServerNameKey', struct({ serverName: STRING })),
  valueSchema: named('connector.common.Heartbeat', struct({ ts_ms: INT64 })),
}

export const TRANSACTION_SCHEMAS = {
  keySchema: named('connector.common.TransactionMetadataKey', struct({ id: STRING })),
  valueSchema: named(
    'connector.common.TransactionMetadataValue',
    struct({
      status: STRING,
      id: STRING,
      event_count: optional(INT64),
      data_collections: optional({ type: 'array', items: COLLECTION }),
      ts_ms: INT64,
    }),
  ),
}
