/** Writes what a registry has in memory to the topic again, after the topic has lost records (docs/design/schema-registry.md). */
import { type Entry, keyOf, recordOf, usedIdEntry } from './records.ts'
import { Refusal } from './refusal.ts'
import type { Store } from './store.ts'

const BATCH_BYTES = 256 * 1024

/** It changes no schema, so other changes may come between its batches. Returns the number of versions. */
export async function rewrite(store: Store): Promise<number> {
  const copy = await store.change(() => ({ answer: store.follower.copy }))
  if (copy.topicId === undefined) return 0
  const start = copy.position.offset
  const written = new Set<string>()
  for (let isDone = false; !isDone;) {
    const batch = await store.change((state) => {
      if (store.follower.copy !== copy)
        throw new Refusal('unavailable', 'The topic has changed during the rewrite. Send it again.')
      const entries = firstBatch(state.entries.filter((entry) => !written.has(keyOf(entry))))
      const last = usedIdEntry({ id: state.highestId, start })
      return { answer: entries, entries: entries.length > 0 ? entries : [last], isRewrite: true }
    })
    for (const entry of batch) written.add(keyOf(entry))
    isDone = batch.length === 0
  }
  copy.noteRewrite(start)
  return copy.state.entries.filter(({ keytype }) => keytype === 'SCHEMA').length
}

function firstBatch(entries: readonly Entry[]): Entry[] {
  let bytes = 0
  const end = entries.findIndex((entry) => (bytes += recordOf(entry).value!.length) > BATCH_BYTES)
  return entries.slice(0, end === -1 ? undefined : Math.max(1, end))
}
