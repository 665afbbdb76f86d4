import { Session } from 'node:inspector/promises'
import { constants, type PerformanceEntry, PerformanceObserver } from 'node:perf_hooks'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { countGarbage } from '../../../common/runtime/minor-gc.ts'
import { waitUntil } from '../../support/wait-until.ts'

const MEBIBYTE = 1024 * 1024

const twoTurns = (): Promise<void> => nextTurn().then(nextTurn)

/** Counts the collections of the young generation that the program requests from now on. */
function watchCollections(): { readonly count: number; close(): void } {
  let count = 0
  const observer = new PerformanceObserver((list) => {
    for (const entry of list.getEntries() as (PerformanceEntry & {
      detail: { kind: number; flags: number }
    })[]) {
      const { kind, flags } = entry.detail
      const isAskedFor = (flags & constants.NODE_PERFORMANCE_GC_FLAGS_FORCED) !== 0
      if (kind === constants.NODE_PERFORMANCE_GC_MINOR && isAskedFor) count += 1
    }
  })
  observer.observe({ entryTypes: ['gc'] })
  return {
    get count() {
      return count
    },
    close: () => observer.disconnect(),
  }
}

// Other suites share this heap. If V8 is marking it, collections are left out on purpose, so a full collection ends that first.
beforeEach(async () => {
  const session = new Session()
  session.connect()
  await session.post('HeapProfiler.collectGarbage')
  await twoTurns()
  session.disconnect()
})

test('collects the young generation once per 2 MiB of garbage', async () => {
  const collections = watchCollections()
  for (let mebibytes = 0; mebibytes < 6; mebibytes += 1) {
    countGarbage(MEBIBYTE)
    await twoTurns()
  }
  await waitUntil(() => collections.count >= 3, 'three collections are seen')
  expect(collections.count).toBe(3)
  collections.close()
})

test('collects once for all requests of a turn, and leaves no global function gc behind', async () => {
  const collections = watchCollections()
  for (let request = 0; request < 10; request += 1) countGarbage(MEBIBYTE)
  await twoTurns()
  await waitUntil(() => collections.count > 0, 'a collection is seen')
  expect(collections.count).toBe(1)
  collections.close()
  expect(globalThis.gc).toBeUndefined()
})
