/**
 * Fetch sessions (KIP-227): the broker remembers which partitions a client fetches. A request then names only the
 * partitions that changed, and a response only the partitions with news. The broker looks at no others
 * (fetch-targets.ts).
 *
 *   request (id, epoch)   means                                      answer
 *   0, 0                  all partitions; begin a session             all partitions, the id, 0 where there is no room
 *   0, -1                 all partitions; no session                  all partitions, 0
 *   id, 0                 all partitions; new session                 as for 0, 0
 *   id, -1                all partitions; end the session             all partitions, 0
 *   id, 1 2 … 2^31-1 1 …  what changed since the epoch before         what is new, the id
 *
 * `max.incremental.fetch.session.cache.slots` limits the number of sessions, and MAX_PARTITIONS the partitions in all
 * sessions together. If the cache is full, a new session replaces a session that was unused for two minutes. If there
 * is none, it replaces the smallest session that is older than two minutes, unless this is larger than the new one. A
 * follower's session counts as larger than any consumer's, and also replaces younger sessions of consumers. So
 * clients that come and go cannot evict clients that stay.
 *
 * A session belongs to the user who began it. For all other users it does not exist.
 */
import type { Config } from '../../config/config.ts'
import type { Fetch } from '../../../common/protocol/apis/fetch.ts'
import { KafkaError } from '../../../common/protocol/errors.ts'
import {
  epochAfter,
  FULL,
  FULL_WITHOUT_SESSION,
  NO_SESSION,
} from '../../../common/protocol/fetch-session-epochs.ts'
import type { RequestOf } from '../../../common/protocol/schema.ts'
import type { Clock } from '../../../common/runtime/clock.ts'
import { hasSameTeams, type Identity } from '../../security/access.ts'
import { type FetchTarget, FetchTargets } from './fetch-targets.ts'

type Request = RequestOf<typeof Fetch>

const MAX_INT32 = 2 ** 31 - 1
/** The limit of all sessions together. Each partition takes about 400 bytes. */
const MAX_PARTITIONS = 200_000
/**
 * A session unused for longer than this may be replaced by any other. A session younger than this is safe, except
 * that a follower's session may replace a consumer's.
 */
const EVICTION_MS = 120_000

/** What a response says about a partition, as far as sessions need it. */
export interface ToldPartition {
  readonly errorCode: number
  readonly highWatermark: number
  readonly logStartOffset?: number | undefined
  readonly missingUpTo?: number | undefined
  readonly divergingEpoch?: object | undefined
  readonly preferredReadReplica?: number | undefined
}

/** The records that a response has for a partition. */
export interface GivenRecords {
  readonly sizeBytes: number
  /** The fetch offset is at the end of what the client may read. */
  readonly isEnd: boolean
}

/** One fetch: the partitions that it looks at, and what happens to its session at the end. */
export interface FetchRound {
  readonly targets: FetchTargets
  /** The partitions to look at now. Throws INVALID_FETCH_SESSION_EPOCH if another fetch has continued the session. */
  due(): readonly FetchTarget[]
  /** Returns whether the response must contain the partition, and remembers what it says. */
  tell(target: FetchTarget, told: ToldPartition, given: GivenRecords): boolean
  /** Called last. Returns the session id for the response. */
  end(): number
  /**
   * Called instead of `tell` and `end` if the response names no partition because the client must ask again later.
   */
  putOff(): number
}

export interface FetchSessionOptions {
  readonly config: Pick<Config, 'get'>
  readonly clock: Clock
  /** Returns a number in [0, 1). */
  readonly random: () => number
}

export interface FetchClient {
  /** Whether the request's version names topics by id. */
  readonly byId: boolean
  readonly isFollower: boolean
  readonly owner: Identity
  /** Changes when the client's rights may have changed. */
  readonly accessRevision: number
}

interface Session extends FetchClient {
  readonly id: number
  readonly createdMs: number
  readonly targets: FetchTargets
  /** The broker epoch of the follower's registration; -1 for a consumer. */
  replicaEpoch: number
  accessRevision: number
  lastUsedMs: number
  /** The epoch that the next request must have. */
  nextEpoch: number
  /** How many partitions the sum over all sessions includes for this session. */
  partitions: number
}

export class FetchSessions {
  readonly #options: FetchSessionOptions
  /** Keyed by session id. The least recently used session comes first. */
  readonly #sessions = new Map<number, Session>()
  #partitions = 0

  constructor(options: FetchSessionOptions) {
    this.#options = options
  }

  get size(): number {
    return this.#sessions.size
  }

  /** The number of partitions in all sessions. */
  get partitions(): number {
    return this.#partitions
  }

  /**
   * Begins a fetch. Throws FETCH_SESSION_ID_NOT_FOUND and INVALID_FETCH_SESSION_EPOCH. Throws
   * FETCH_SESSION_TOPIC_ID_ERROR if the session began with the other way to name topics.
   */
  begin(request: Request, client: FetchClient): FetchRound {
    const { sessionId, sessionEpoch } = request
    if (sessionEpoch !== FULL && sessionEpoch !== FULL_WITHOUT_SESSION) {
      return this.#goOn(this.#sessionAt(sessionId, sessionEpoch, client), request, client)
    }
    if (this.#sessionOf(client.owner, sessionId) !== undefined) this.#remove(sessionId)
    const targets = new FetchTargets()
    for (const topic of request.topics) targets.ask(topic)
    if (sessionEpoch === FULL_WITHOUT_SESSION) return withoutSession(targets)
    return {
      targets,
      due: () => targets.due,
      tell: (target, told, given) => {
        note(targets, target, told, given)
        return true
      },
      end: () => this.#create(targets, { ...client, replicaEpoch: request.replicaState.replicaEpoch }),
      putOff: () => NO_SESSION,
    }
  }

  #sessionOf(identity: Identity, id: number): Session | undefined {
    const { user, isBroker } = identity
    const session = this.#sessions.get(id)
    return session?.owner.user === user &&
      session.owner.isBroker === isBroker &&
      hasSameTeams(session.owner, identity)
      ? session
      : undefined
  }

  #sessionAt(id: number, epoch: number, { owner, byId }: FetchClient): Session {
    const session = this.#sessionOf(owner, id)
    if (session === undefined) {
      throw new KafkaError('FETCH_SESSION_ID_NOT_FOUND', `there is no fetch session ${id}`)
    }
    if (session.nextEpoch !== epoch) throw wrongEpoch(id, epoch, session.nextEpoch)
    if (session.byId !== byId) {
      throw new KafkaError(
        'FETCH_SESSION_TOPIC_ID_ERROR',
        `the fetch session ${id} was opened with topics by ${session.byId ? 'id' : 'name'}`,
      )
    }
    return session
  }

  #goOn(session: Session, request: Request, client: FetchClient): FetchRound {
    const { id, targets } = session
    targets.endWait()
    for (const topic of request.topics) targets.ask(topic)
    for (const topic of request.forgottenTopicsData) targets.forget(topic)
    if (targets.size === 0 || !this.#touch(session)) {
      targets.allDue()
      this.#remove(id)
      return withoutSession(targets)
    }
    this.#noteChanges(session, request, client)
    const epoch = request.sessionEpoch
    const expected = epochAfter(epoch)
    session.nextEpoch = expected
    const mustBeLatest = (): void => {
      if (session.nextEpoch !== expected) throw wrongEpoch(id, epoch, session.nextEpoch)
    }
    return {
      targets,
      due: () => {
        mustBeLatest()
        return targets.due
      },
      tell: (target, told, given) => {
        if (given.sizeBytes > 0) targets.served(target)
        return note(targets, target, told, given) || given.sizeBytes > 0
      },
      end: () => {
        mustBeLatest()
        return id
      },
      putOff: () => id,
    }
  }

  /**
   * After a follower has registered again, every partition must see a fetch with its new broker epoch. After rights have
   * changed, idle partitions may be forbidden too.
   */
  #noteChanges(
    session: Session,
    { replicaState: { replicaEpoch } }: Request,
    { accessRevision }: FetchClient,
  ): void {
    if (session.replicaEpoch === replicaEpoch && session.accessRevision === accessRevision) return
    session.accessRevision = accessRevision
    session.replicaEpoch = replicaEpoch
    session.targets.allDue()
  }

  /** Records that the session is used, and its present size. Returns false if all sessions together are too large. */
  #touch(session: Session): boolean {
    session.lastUsedMs = this.#options.clock.monotonicMs()
    this.#sessions.delete(session.id)
    this.#sessions.set(session.id, session)
    this.#partitions += session.targets.size - session.partitions
    session.partitions = session.targets.size
    return this.#partitions <= MAX_PARTITIONS
  }

  #remove(id: number): void {
    const session = this.#sessions.get(id)
    if (session === undefined) return
    this.#sessions.delete(id)
    this.#partitions -= session.partitions
    session.targets.close()
  }

  /** Returns the id of the new session, or 0 if there is no room for it. */
  #create(targets: FetchTargets, client: FetchClient & Pick<Session, 'replicaEpoch'>): number {
    const nowMs = this.#options.clock.monotonicMs()
    const { size } = targets
    if (!this.#makeRoom(client.isFollower, size, nowMs)) {
      targets.close()
      return NO_SESSION
    }
    const id = this.#newId()
    const session = {
      id,
      ...client,
      createdMs: nowMs,
      targets,
      lastUsedMs: nowMs,
      nextEpoch: 1,
      partitions: size,
    }
    this.#sessions.set(id, session)
    this.#partitions += size
    return id
  }

  #newId(): number {
    for (;;) {
      const id = 1 + Math.floor(this.#options.random() * (MAX_INT32 - 1))
      if (!this.#sessions.has(id)) return id
    }
  }

  #makeRoom(isFollower: boolean, size: number, nowMs: number): boolean {
    const slots = this.#options.config.get('max.incremental.fetch.session.cache.slots')
    if (this.#partitions + size > MAX_PARTITIONS || slots === 0) return false
    return this.#sessions.size < slots || this.#evict(isFollower, size, nowMs)
  }

  /**
   * Removes a session to make room for a new one with `size` partitions. Returns false if the present sessions are
   * worth more.
   */
  #evict(isFollower: boolean, size: number, nowMs: number): boolean {
    const [stalest] = this.#sessions.values()
    if (stalest !== undefined && nowMs - stalest.lastUsedMs > EVICTION_MS) {
      this.#remove(stalest.id)
      return true
    }
    let least: Session | undefined
    for (const session of this.#sessions.values()) {
      const isYoung = nowMs - session.createdMs <= EVICTION_MS
      if (isYoung && !(isFollower && !session.isFollower)) continue
      if (least === undefined || worth(session) < worth(least)) least = session
    }
    if (least === undefined || worth({ isFollower, partitions: size }) < worth(least)) return false
    this.#remove(least.id)
    return true
  }
}

/**
 * Followers are worth more than consumers, and large sessions more than small ones, because a client without a
 * session must name all its partitions again.
 */
function worth({ isFollower, partitions }: Pick<Session, 'isFollower' | 'partitions'>): number {
  return partitions + (isFollower ? MAX_PARTITIONS + 1 : 0)
}

function wrongEpoch(id: number, epoch: number, expected: number): KafkaError {
  return new KafkaError(
    'INVALID_FETCH_SESSION_EPOCH',
    `the fetch session ${id} is at epoch ${expected}, the request says ${epoch}`,
  )
}

function withoutSession(targets: FetchTargets): FetchRound {
  return {
    targets,
    due: () => targets.due,
    tell: () => true,
    end: () => NO_SESSION,
    putOff: () => NO_SESSION,
  }
}

/** Remembers what the response says about the partition. Returns whether this is new to the client. */
function note(
  targets: FetchTargets,
  target: FetchTarget,
  told: ToldPartition,
  { sizeBytes, isEnd }: GivenRecords,
): boolean {
  if (sizeBytes === 0 && isEnd && !isTrouble(told)) targets.rest(target)
  return isNews(target, told)
}

/** Whether the client must act before it can get anything else of this partition. */
function isTrouble({ errorCode, divergingEpoch, preferredReadReplica, missingUpTo }: ToldPartition): boolean {
  return errorCode !== 0 || (divergingEpoch ?? preferredReadReplica ?? missingUpTo) !== undefined
}

/** Returns whether the client does not know this about the partition yet. From now on it counts as known. */
function isNews(target: FetchTarget, told: ToldPartition): boolean {
  const { highWatermark, logStartOffset = -1 } = told
  const inTrouble = isTrouble(told)
  const isNew =
    inTrouble || highWatermark !== target.toldHighWatermark || logStartOffset !== target.toldLogStartOffset
  // The end of the trouble is news too.
  target.toldHighWatermark = inTrouble ? -1 : highWatermark
  target.toldLogStartOffset = logStartOffset
  return isNew
}
