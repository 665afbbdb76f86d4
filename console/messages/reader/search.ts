/** A search within its bounds. Each item says what is left, so that the page can go on after any of them. */
import { partitionOfKey } from '../../../client/producer/partitioner.ts'
import { MAX_HITS, type Rest, type Search, type SearchItem } from '../../api/messages.ts'
import { bufferOf } from '../bytes.ts'
import type { Session } from './fetch.ts'
import { matcherOf } from './filter.ts'
import { planOf, sizeOf } from './ranges.ts'
import { Scan } from './scan.ts'

const ITEM_MS = 250

export async function* search(session: Session, input: Search): AsyncGenerator<SearchItem> {
  const sinceMs = performance.now()
  let skipsNonJson = false
  const matches = await matcherOf(input, () => (skipsNonJson = true), session.decoding)
  const { topicId, partitionCount, ranges, problems, undecided } = await planOf(session, input, input.rest)
  const scan = new Scan(session, {
    selection: input,
    matches,
    ranges,
    // Java's producer puts a key there. librdkafka hashes differently, and a topic may have grown, so the others follow.
    first: input.key && partitionOfKey(bufferOf(input.key, 'The key'), partitionCount),
    order: input.order,
    maxHits: input.limit ?? MAX_HITS,
    maxBytes: session.bounds.searchBytes,
    untilMs: performance.now() + session.bounds.searchMs,
  })
  const earlier = Map.groupBy(input.rest?.ranges ?? [], ([partition]) => partition)
  const unplanned = problems.flatMap(
    ({ partition }): Rest['ranges'] => earlier.get(partition) ?? [[partition]],
  )
  const unplannedSize = unplanned.reduce((sum, [, from = 0, to = 0]) => sum + to - from, 0)
  do {
    const hits = await scan.advance(ITEM_MS)
    const { rest, bytes, stop } = scan
    const unread: Rest['ranges'] = [
      ...rest.map(({ partition, from, to }) => [partition, from, to] as const),
      ...unplanned,
    ]
    yield {
      hits,
      searched: sizeOf(ranges) - sizeOf(rest),
      left: sizeOf(rest) + unplannedSize,
      bytes,
      elapsedMs: Math.round(performance.now() - sinceMs),
      undecided,
      skipsNonJson,
      ...(session.decoding?.skipped && { undecoded: session.decoding.skipped }),
      problems: [...problems, ...scan.problems],
      rest: unread.length === 0 ? null : { topicId, ranges: unread },
      stop,
    }
  } while (scan.stop === null)
}
