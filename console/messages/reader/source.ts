/** Reads the batches of a topic for one job, and counts their bytes. */
import { setImmediate as nextTurn } from 'node:timers/promises'

import { KafkaError } from '../../../common/protocol/errors.ts'
import type { Selection } from '../../api/messages.ts'
import { MiB } from '../jobs.ts'
import { type Batch, batchesOf, type RawHit, refusedBatch } from './batches.ts'
import { fetchFrom, type Session } from './fetch.ts'
import type { Matcher } from './filter.ts'
import type { Range } from './ranges.ts'

export const MAX_FETCH_BYTES = MiB
const MIN_FETCH_BYTES = 16 * 1024
/** After this time, the other jobs of the process get their turn. */
const TURN_MS = 10

export class Source {
  /** What the brokers have sent. */
  bytes = 0
  /** What the brokers have deleted before the job came to it. */
  readonly deleted: Range[] = []
  readonly matches: Matcher
  readonly #session: Session
  readonly #selection: Selection

  constructor(session: Session, selection: Selection, matches: Matcher) {
    this.#session = session
    this.#selection = selection
    this.matches = matches
  }

  /** Adds the JSON of a key or value with a schema. */
  decoded(hit: RawHit): RawHit {
    return this.#session.decoding?.applyTo(hit) ?? hit
  }

  /** The batches that have offsets of the range. The first fetch asks for `expectedBytes`, and each later one for what the rest seems to need. */
  async *batches({ partition, from, to }: Range, expectedBytes = MAX_FETCH_BYTES): AsyncGenerator<Batch> {
    const { topic, uncommitted = false } = this.#selection
    for (let position = from, request = expectedBytes, start = 0; position < to;) {
      const maxBytes = Math.ceil(Math.min(Math.max(request, MIN_FETCH_BYTES), MAX_FETCH_BYTES))
      const wanted = { topic, partition, from: position, to, uncommitted, maxBytes }
      const fetched = await fetchFrom(this.#session, wanted)
      this.bytes += fetched.bytes.length
      position = fetched.gapUntil
      if (fetched.isDamaged) yield refusedBatch(wanted.from, position - 1)
      if (fetched.isDeleted) {
        start = position
        this.deleted.push({ partition, from: wanted.from, to: Math.min(start, to) })
      }
      let turnEndsMs = performance.now() + TURN_MS
      for (const batch of batchesOf(fetched, uncommitted)) {
        if (batch.baseOffset >= to) return
        if (batch.lastOffset < position) continue
        position = batch.lastOffset + 1
        request = ((to - position) * batch.sizeBytes) / (position - batch.baseOffset)
        await this.#session.decoding?.prepare(batch)
        // The first batch of a log may still have records before the log's start.
        yield batch.baseOffset >= start
          ? batch
          : {
              ...batch,
              hits: (range, matches) => batch.hits({ ...range, from: Math.max(range.from, start) }, matches),
            }
        if (performance.now() < turnEndsMs) continue
        await nextTurn()
        this.#session.signal.throwIfAborted()
        turnEndsMs = performance.now() + TURN_MS
      }
      if (position === wanted.from)
        throw new KafkaError('CORRUPT_MESSAGE', `Its leader sends no complete batch for offset ${position}.`)
    }
  }
}
