/** Reads the committed records of all topics that match a pattern, also of those that come later. */
import { Cluster, Consumer } from '../../../../client/api.ts'

export interface TextRecord {
  readonly topic: string
  readonly key: string | null
  readonly value: string | null
  readonly headers: readonly (readonly [string, string])[]
}

/** Returns the function that ends the reading. */
export function readTopics(
  address: string,
  topics: RegExp,
  take: (record: TextRecord) => void,
): () => Promise<void> {
  const cluster = new Cluster({ bootstrap: [address] })
  const consumer = new Consumer(cluster, {
    groupId: crypto.randomUUID(),
    autoOffsetReset: 'earliest',
    readCommitted: true,
    metadataMaxAgeMs: 300,
  })
  consumer.subscribe(topics)
  const stopping = new AbortController()
  const running = consumer.run(
    ({ topic, key, value, headers }) =>
      take({
        topic,
        key: key?.toString() ?? null,
        value: value?.toString() ?? null,
        headers: headers.map((header) => [header.key, String(header.value)]),
      }),
    { signal: stopping.signal },
  )
  return () => {
    stopping.abort()
    return running.finally(() => cluster.close())
  }
}
