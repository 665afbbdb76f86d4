/** The dead letters of Streams and of `Consumer.run`. They have the headers of Kafka Streams' own (KIP-1034). */
import type { TopicPartition } from './cluster.ts'
import type { Header, ProducerRecord } from './producer/record.ts'

export interface FailedRecord {
  readonly place?: (TopicPartition & { readonly offset: number }) | undefined
  readonly content?:
    | (Pick<ProducerRecord, 'key' | 'value'> & { readonly headers?: readonly Header[] | undefined })
    | undefined
}

export const FACT_PREFIX = '__streams.errors.'

export function deadLetterOf(
  topic: string,
  exception: string,
  message: string,
  { place, content }: FailedRecord,
  more: Readonly<Record<string, string | number | undefined>> = {},
): ProducerRecord {
  const facts = {
    exception,
    message,
    ...(place && { topic: place.topic, partition: place.partition, offset: place.offset }),
    ...more,
  }
  const added = Object.entries<unknown>(facts)
    .filter(([, fact]) => fact !== undefined)
    .map(([name, fact]) => ({ key: FACT_PREFIX + name, value: String(fact) }))
  const { key = null, value = null, headers = [] } = content ?? {}
  return { topic, key, value, headers: [...headers, ...added] }
}
