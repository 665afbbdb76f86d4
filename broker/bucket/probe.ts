/** Finds out whether a store does all that the backup relies on. */
import { randomUUID } from 'node:crypto'
import { BucketConflictError, BucketError, type ObjectStore } from './object-store.ts'

/** Writes one object with a name of its own, and deletes it. Rejects with BucketError. */
export async function probeBucket(store: ObjectStore): Promise<void> {
  const key = `probe-${randomUUID()}`
  // A read comes first, because a write makes SeaweedFS create a bucket whose name was mistyped.
  await store.get(key)
  const tag = await store.put(key, Buffer.from('first'))
  try {
    await probeReads(store, key)
    await probeConditions(store, key, tag)
  } catch (error) {
    await store.delete(key).catch(() => {})
    throw error
  }
  await store.delete(key)
}

async function probeReads(store: ObjectStore, key: string): Promise<void> {
  const part = await store.get(key, { range: { position: 1, sizeBytes: 3 } })
  if (part?.bytes.toString() !== 'irs') throw unfit('does not return what was just written')
  const listed = await Array.fromAsync(store.list(key))
  if (listed[0]?.key !== key) throw unfit('does not list what was just written')
}

async function probeConditions(store: ObjectStore, key: string, tag: string): Promise<void> {
  // The content decides. If a reply is lost, the next attempt of a write conflicts with the first.
  const isWritten = async (text: string, ifTag: string | null): Promise<boolean> => {
    await store.put(key, Buffer.from(text), { ifTag }).catch((error: unknown) => {
      if (!(error instanceof BucketConflictError)) throw error
    })
    return (await store.get(key))?.bytes.toString() === text
  }
  if (!(await isWritten('second', tag))) throw unfit('refuses a write with a correct If-Match')
  if (await isWritten('third', tag))
    throw unfit('ignores If-Match, so a former leader could overwrite the backup')
  if (await isWritten('fourth', null))
    throw unfit('ignores If-None-Match, so two clusters could take the same prefix')
  await store.delete(key)
  if ((await store.get(key)) !== undefined) throw unfit('still returns what was just deleted')
  if (!(await isWritten('fifth', null))) throw unfit('refuses a new object with If-None-Match')
}

function unfit(fault: string): BucketError {
  return new BucketError(`the store ${fault}. Use a later version of it, or another store`)
}
