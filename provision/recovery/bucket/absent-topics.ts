/** Keeps a restore of the metadata from harming the bucket. An empty log with a topic's old id would set its backup aside. */
import { encodeTopic, topicKey } from '../../../broker/metadata/keys.ts'
import { newUuid } from '../../../broker/metadata/new-uuid.ts'
import type { MetadataSnapshot } from '../../../broker/metadata/snapshot.ts'
import { knownFrom } from '../known-topics.ts'

/** Gives a new id to each topic of the snapshot whose name no log has. */
export function withNewIds(
  snapshot: MetadataSnapshot,
  logs: readonly { readonly topic: string }[],
): { readonly snapshot: MetadataSnapshot; readonly remarks: string[] } {
  const present = new Set(logs.map(({ topic }) => topic))
  const absent = [...knownFrom(snapshot).topics].filter(([name]) => !present.has(name))
  const entries = new Map(snapshot.entries)
  for (const [name, topic] of absent) entries.set(topicKey(name), encodeTopic({ ...topic, id: newUuid() }))
  return {
    snapshot: { ...snapshot, entries: [...entries] },
    remarks: absent.map(
      ([name]) => `the bucket may have the records of ${name}: npm run provision -- restore --topic ${name}`,
    ),
  }
}
