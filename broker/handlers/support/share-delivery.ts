/** Waits for records in the partitions of a share session, and locks them for the member. */
import type { ShareFetch } from '../../../common/protocol/apis/share-fetch.ts'
import { KafkaError } from '../../../common/protocol/errors.ts'
import type { RequestOf } from '../../../common/protocol/schema.ts'
import { ownTurn } from '../../../common/protocol/steps.ts'
import { ACQUIRE_MODES } from '../../../common/share-groups.ts'
import type { SharePartition } from '../../coordinator/shares/share-partition.ts'
import type { SessionPartition, ShareSession } from '../../coordinator/shares/share-session.ts'
import type { Acquisition } from '../../coordinator/shares/share-window.ts'
import type { RequestContext } from '../context.ts'
import { toKafkaError } from './each-partition.ts'
import type { ShareRequest } from './share-request.ts'

type Request = RequestOf<typeof ShareFetch>

interface Locked {
  readonly target: SessionPartition
  readonly share: SharePartition
  readonly acquisition: Acquisition
  readonly records: Buffer
}

/** A response is read in one turn of the event loop. */
const MAX_BYTES = 8 * 1024 * 1024
/** The first look at a partition begins to load its state, and costs much more than later ones. */
const MAX_FIRST_LOOKS = 200

/**
 * Puts records or errors into the outcomes of `asked`. Resolves with the pause that the client's quota requires, in
 * which case it gets no records. If records are there, it locks them before it first waits, so that one write stores
 * them together with the request's acknowledgements.
 */
export async function deliver(
  request: Request,
  asked: ShareRequest,
  session: ShareSession,
  context: RequestContext,
): Promise<number> {
  const { clock, quotas, shares, signal } = context
  const search = new Search(request, asked, session, context)
  const endMs = clock.monotonicMs() + request.maxWaitMs
  let locked: Locked[] = []
  while (!signal.aborted && shares.sessions.isOpen(session)) {
    const leftMs = endMs - clock.monotonicMs()
    locked = search.look(leftMs > 0 ? request.minBytes : 0)
    if (locked.length > 0 || search.hasFailed || (leftMs <= 0 && !search.isCut)) break
    await (search.isCut ? ownTurn() : search.untilChange(leftMs))
  }
  const sizeBytes = locked.reduce((sum, { records }) => sum + records.length, 0)
  const throttleTimeMs = quotas.active ? quotas.fetched(context, sizeBytes) : 0
  await Promise.all(
    locked.map(async ({ target, share, acquisition, records }) => {
      if (throttleTimeMs > 0 || (await share.stored()) !== undefined) return share.giveBack(acquisition)
      asked.outcomeOf(target.topicId, target.partition).delivery = {
        records,
        acquiredRecords: acquisition.ranges,
      }
      context.client?.read(share.topic, records.length)
      context.traffic.bytesOut.add(share.topic, records.length)
    }),
  )
  return throttleTimeMs
}

class Search {
  hasFailed = false
  #firstLooks = 0
  readonly #request: Request
  readonly #asked: ShareRequest
  readonly #context: RequestContext
  readonly #session: ShareSession

  constructor(request: Request, asked: ShareRequest, session: ShareSession, context: RequestContext) {
    this.#request = request
    this.#asked = asked
    this.#session = session
    this.#context = context
  }

  /** Whether the last `look` may have left partitions to the next turn. */
  get isCut(): boolean {
    return this.#firstLooks === MAX_FIRST_LOOKS
  }

  /** Locks records if about `minBytes` are available. */
  look(minBytes: number): Locked[] {
    const { config, quotas, responseBytesLeft } = this.#context
    const { maxBytes, maxRecords, shareAcquireMode } = this.#request
    let left = Math.min(
      maxBytes,
      MAX_BYTES,
      config.get('fetch.max.bytes'),
      quotas.maxFetchBytes(this.#context),
      responseBytesLeft(),
    )
    let [available, wanted] = [0, maxRecords]
    const locked: Locked[] = []
    this.#firstLooks = 0
    if (minBytes > 1) this.#visit((share) => (available += share.availableBytes(minBytes)) < minBytes)
    if (minBytes > 1 && available < minBytes) return locked
    this.#visit((share, target) => {
      const isExact = shareAcquireMode === ACQUIRE_MODES.record_limit
      const acquisition = { memberId: this.#asked.memberId, isExact, wanted, taken: 0, ranges: [] }
      const batches = share.acquire(acquisition, Math.max(0, left), locked.length === 0)
      if (batches.length === 0) return true
      const records = batches.length === 1 ? batches[0]! : Buffer.concat(batches)
      locked.push({ target, share, acquisition, records })
      wanted = acquisition.wanted
      left -= records.length
      return wanted > 0 && left > 0
    })
    return locked
  }

  /**
   * Visits the partitions that may have records, while `visit` returns true. Each then goes to the end of the line, so that
   * a backlog in one does not starve the others.
   */
  #visit(visit: (share: SharePartition, target: SessionPartition) => boolean): void {
    const { ready } = this.#session
    let left = ready.size
    for (const target of ready) {
      if (left-- === 0 || this.isCut) return
      ready.delete(target)
      try {
        const share = this.#shareOf(target)
        const goesOn = visit(share, target)
        if (share.mayHaveRecords) ready.add(target)
        if (!goesOn) return
      } catch (thrown) {
        const { topicId, partition } = target
        const { logger, traffic } = this.#context
        const error = toKafkaError(thrown, logger, { group: this.#asked.groupId, topicId, partition })
        this.#asked.outcomeOf(topicId, partition).fetchError = error
        traffic.countError(error.code)
        this.#session.watch(target, undefined)
        ready.add(target)
        this.hasFailed = true
      }
    }
  }

  /** State that was reset or claimed by another is loaded again, if this broker still leads the partition. */
  #shareOf(target: SessionPartition): SharePartition {
    const error = target.share?.error
    // Clients do not expect the group's error here.
    if (error?.error === 'GROUP_ID_NOT_FOUND')
      throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', error.detail)
    if (error !== undefined && error.error !== 'NOT_LEADER_OR_FOLLOWER') throw error
    const share = this.#asked.shareOf(target.topicId, target.partition)
    if (share === target.share) return share
    if (target.share === undefined) this.#firstLooks += 1
    share.confirm()
    this.#session.watch(target, share)
    return share
  }

  async untilChange(leftMs: number): Promise<void> {
    const { clock, signal } = this.#context
    const { promise, resolve } = Promise.withResolvers<void>()
    const wake = (): void => resolve()
    const cancel = clock.after(Math.ceil(leftMs), wake)
    this.#session.waiting.add(wake)
    signal.addEventListener('abort', wake)
    await promise
    signal.removeEventListener('abort', wake)
    this.#session.waiting.delete(wake)
    cancel()
  }
}
