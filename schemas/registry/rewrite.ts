/** Writes what a registry has in memory and its topic lacks, after the topic has lost records (docs/design/schema-registry.md). */
import { isDeepStrictEqual } from 'node:util'

import { type Entry, keyOf, recordOf, usedIdEntry } from './records.ts'
import { Refusal } from './refusal.ts'
import type { State } from './state.ts'
import type { Decide, Store } from './store.ts'

export interface Rewritten {
  /** The schemas, settings and deletions that were written. */
  readonly records: number
  /** False while the first records of the topic are missing, and this registry has never read them. */
  readonly isWhole: boolean
}

const BATCH_BYTES = 256 * 1024

/** It changes nothing in memory, so other changes may come between its batches. With `acceptsLoss`, the topic counts as whole afterwards. */
export async function rewrite(store: Store, acceptsLoss = false): Promise<Rewritten> {
  const { follower } = store
  const stored = await store.readAgain()
  if (stored === undefined) return { records: 0, isWhole: true }
  const { copy } = follower
  const change = <Answer>(decide: Decide<Answer>): Promise<Answer> =>
    store.change(async (state) => {
      if (follower.copy === copy && copy.topicId === stored.topicId)
        return { ...(await decide(state)), isRewrite: true }
      throw new Refusal('unavailable', 'The topic has changed during the rewrite. Send it again.')
    })
  const written = new Set<string>()
  for (let count = -1; count < written.size;) {
    count = written.size
    const batch = await change((state) => {
      const entries = firstBatch(differences(stored.state, state).filter((one) => !written.has(keyOf(one))))
      return { answer: entries, entries }
    })
    for (const entry of batch) written.add(keyOf(entry))
  }
  const isWhole = copy.isWhole || acceptsLoss
  const start = stored.from
  if (isWhole && start > 0)
    await change(({ highestId }) => ({ answer: 0, entries: [usedIdEntry({ id: highestId, start })] }))
  copy.noteRewrite(start)
  return { records: written.size, isWhole }
}

/** The entries that turn `stored` into `wanted`. Deletions come first, because they free ids. */
function differences(stored: State, wanted: State): Entry[] {
  const left = new Map(stored.entries.map((entry) => [keyOf(entry), entry]))
  const changed = wanted.entries.filter((entry) => {
    const former = left.get(keyOf(entry))
    left.delete(keyOf(entry))
    return !isDeepStrictEqual(former, entry)
  })
  return [...Array.from(left.values(), (entry) => ({ ...entry, value: null })), ...changed]
}

function firstBatch(entries: readonly Entry[]): Entry[] {
  let bytes = 0
  const end = entries.findIndex((entry) => {
    const { key, value } = recordOf(entry)
    return (bytes += key!.length + (value?.length ?? 0)) > BATCH_BYTES
  })
  return entries.slice(0, end === -1 ? undefined : Math.max(1, end))
}
