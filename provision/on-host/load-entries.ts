/** Writes a cluster's metadata into a new quorum, and reads it back. */
import type { Config } from '../../broker/config/config.ts'
import { CLUSTER_ID_KEY } from '../../broker/metadata/keys.ts'
import { isLasting, type KeyValue } from '../../broker/metadata/snapshot.ts'
import { MAX_OPERATIONS } from '../../broker/metadata/store.ts'
import { withQuorum } from './open-quorum.ts'

/** One operation is the condition that no other program has written the cluster's id. */
const AT_ONCE = MAX_OPERATIONS - 1
/** etcd refuses a transaction above 1.5 MiB, and the ACLs of one resource can take 256 KiB. */
const BYTES_AT_ONCE = 512 * 1024

/** Rejects if the quorum is not empty. */
export async function loadEntries(config: Config, entries: readonly KeyValue[]): Promise<object> {
  if (entries.at(-1)?.[0] !== CLUSTER_ID_KEY) throw new Error(`the last key must be ${CLUSTER_ID_KEY}`)
  await withQuorum(config, async ({ store, entries: found }) => {
    const there = found.find(({ key }) => isLasting(key))
    if (there !== undefined)
      throw new Error(`the quorum is not empty: it has ${there.key}. Nothing was written`)
    for (const batch of batchesOf(entries)) {
      const changes = batch.map(([key, value]) => ({ key, value }))
      const conditions = [{ key: CLUSTER_ID_KEY, modRevision: 0 }]
      const { committed } = await store.commit({ conditions, changes })
      if (!committed) throw new Error(`another program has written ${CLUSTER_ID_KEY} in the meantime`)
    }
  })
  return withQuorum(config, async ({ revision, entries: found }) => {
    const values = new Map(found.map(({ key, value }) => [key, value]))
    const missing = entries.find(([key, value]) => values.get(key) !== value)
    if (missing !== undefined)
      throw new Error(`the quorum does not have the value of ${missing[0]} that was written`)
    return { keys: entries.length, revision }
  })
}

function batchesOf(entries: readonly KeyValue[]): KeyValue[][] {
  const batches: KeyValue[][] = []
  let bytes = Infinity
  for (const entry of entries) {
    const size = Buffer.byteLength(entry.join(''))
    if (bytes + size > BYTES_AT_ONCE || batches.at(-1)?.length === AT_ONCE) {
      batches.push([])
      bytes = 0
    }
    batches.at(-1)!.push(entry)
    bytes += size
  }
  return batches
}
