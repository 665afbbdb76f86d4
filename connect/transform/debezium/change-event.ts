import type { ConnectRecord, Fields, Schema } from '../../plugin/data.ts'

/** A value with the fields before, after, source and op. Debezium knows it by the name of its schema. Heartbeats have other names. */
export type ChangeEvent = ConnectRecord & { readonly value: Fields; readonly valueSchema: Schema }

export function isChangeEvent(record: ConnectRecord): record is ChangeEvent {
  return record.value !== null && record.valueSchema?.name?.endsWith('.Envelope') === true
}
