/** Changes values that people set. A value is written only if its key is still as it was read. */
import { KafkaError } from '../../common/protocol/errors.ts'
import type { ClusterMetadata } from './cluster-metadata.ts'
import { type Change, type Condition, StoreUnavailableError } from './store.ts'

/** In each conflict another request has succeeded. So this many requests can change one key at the same time. */
const ATTEMPTS = 100
/** How long the image may take to show the write of another broker. */
const CATCH_UP_MS = 10_000

export type ChangingMetadata = Pick<ClusterMetadata, 'image' | 'entry' | 'commit' | 'waitFor'>

/**
 * Commits the changes that `decide` returns for the present image, in one transaction. If another request writes one
 * of their keys first, `decide` is called again. `guards` returns further conditions, and is called for each attempt.
 * The keys must be of a kind that `metadata.entry` knows.
 *
 * Rejects with the errors of `decide`, with REQUEST_TIMED_OUT after too many conflicts, and with StoreUnavailableError.
 */
export async function alterValues(
  metadata: ChangingMetadata,
  decide: () => readonly Change[],
  guards: () => readonly Condition[] = () => [],
): Promise<void> {
  for (let attempt = 1; ; attempt += 1) {
    const changes = decide()
    const conditions = [...changes.map(({ key }) => asItIs(metadata, key)), ...guards()]
    if (changes[0] === undefined) return
    const { revision } = metadata.image
    if ((await metadata.commit(conditions, changes)) !== undefined) return
    if (attempt === ATTEMPTS) {
      throw new KafkaError(
        'REQUEST_TIMED_OUT',
        `${changes[0].key} was changed concurrently ${ATTEMPTS} times; try again`,
      )
    }
    await reach(metadata, revision + 1)
  }
}

/**
 * Resolves when the image has all changes that were committed before this call. On an older image, a request might
 * find nothing to revoke, and report success. Rejects with StoreUnavailableError.
 */
export async function catchUp(metadata: ChangingMetadata): Promise<void> {
  const revision = await metadata.commit([], [])
  if (revision === undefined) throw new StoreUnavailableError('the quorum has lost the id of this cluster')
  await reach(metadata, revision)
}

async function reach(metadata: ChangingMetadata, revision: number): Promise<void> {
  if (await metadata.waitFor((image) => image.revision >= revision, CATCH_UP_MS)) return
  throw new StoreUnavailableError(`its latest changes did not arrive within ${CATCH_UP_MS} ms`)
}

/** The condition that the key is still as this broker knows it. */
function asItIs(metadata: Pick<ClusterMetadata, 'entry'>, key: string): Condition {
  return { key, modRevision: metadata.entry(key)?.modRevision ?? 0 }
}
