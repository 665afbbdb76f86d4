/** Most transforms come twice: as Name$Key and as Name$Value. */
import type { ConnectRecord, Data, Header } from '../plugin/data.ts'
import { defineTransform, type Transform } from '../plugin/plugins.ts'
import type { Configurable, Settings, ValuesOf } from '../plugin/settings.ts'

export const KAFKA = 'org.apache.kafka.connect.transforms'

/** Gets the key or the value of the record. The headers that it returns are added. */
export type Change = (data: Data, record: ConnectRecord) => Data & { readonly headers?: readonly Header[] }

export function forKeyAndValue<S extends Settings>(
  name: string,
  definition: Configurable<S> & { create(settings: ValuesOf<S>): Change },
): Transform[] {
  return Object.entries({ Key: changeKey, Value: changeValue }).map(([part, apply]) =>
    defineTransform<S>({
      ...definition,
      name: `${KAFKA}.${name}$${part}`,
      create(settings) {
        const change = definition.create(settings)
        return (record) => apply(record, change)
      },
    }),
  )
}

export function changeKey(record: ConnectRecord, change: Change): ConnectRecord {
  const { value, schema, headers } = change({ value: record.key ?? null, schema: record.keySchema }, record)
  return withHeaders({ ...record, key: value, keySchema: schema }, headers)
}

function changeValue(record: ConnectRecord, change: Change): ConnectRecord {
  const { value, schema, headers } = change(valueOf(record), record)
  return withHeaders({ ...record, value, valueSchema: schema }, headers)
}

export function valueOf(record: ConnectRecord): Data {
  return { value: record.value, schema: record.valueSchema }
}

export function withHeaders(record: ConnectRecord, headers: readonly Header[] | undefined): ConnectRecord {
  return headers?.length ? { ...record, headers: [...(record.headers ?? []), ...headers] } : record
}
