import { FetchSessions } from '../../../../broker/handlers/support/fetch-sessions.ts'
import { epochAfter } from '../../../../common/protocol/fetch-session-epochs.ts'
import { askedPartition, type FetchRequest, fetchRequest } from '../../../support/fetch-request.ts'
import { ANONYMOUS } from '../../../../broker/security/access.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

const TWO_MINUTES_MS = 120_000
const MAX_INT32 = 2 ** 31 - 1
const CONSUMER = { byId: false, isFollower: false, owner: ANONYMOUS, accessRevision: 0 }
const FOLLOWER = { byId: false, isFollower: true, owner: ANONYMOUS, accessRevision: 0 }

function request(partitions: number, more: Partial<FetchRequest> = {}): FetchRequest {
  const asked = Array.from({ length: partitions }, (_, index) =>
    askedPartition(index, { partitionMaxBytes: 1000 }),
  )
  return fetchRequest('orders', asked, { sessionEpoch: 0, ...more })
}

class Scene {
  readonly clock = new ManualClock()
  readonly sessions: FetchSessions
  #random = 0

  constructor(slots: number, random = (): number => (this.#random += 0.000_001)) {
    this.sessions = new FetchSessions({
      config: { get: (() => slots) as never },
      clock: this.clock,
      random,
    })
  }

  /** Returns the id of a new session with this many partitions, or 0 if there is no room. */
  create(partitions: number, client = CONSUMER): number {
    return this.sessions.begin(request(partitions), client).end()
  }

  use(sessionId: number, sessionEpoch: number, more: Partial<FetchRequest> = {}): number {
    return this.sessions.begin(request(0, { sessionId, sessionEpoch, ...more }), CONSUMER).end()
  }

  /** Whether the session still exists. */
  has(id: number): boolean {
    try {
      this.use(id, MAX_INT32)
      return true
    } catch (error) {
      return !String(error).includes('FETCH_SESSION_ID_NOT_FOUND')
    }
  }
}

test('a new session gets an unused id, and never 0', () => {
  const drawn = [0, 0, 0.5, 0.5, 0.5, 0.999_999_999_999]
  const scene = new Scene(10, () => drawn.shift()!)
  const ids = [scene.create(1), scene.create(1), scene.create(1)]
  expect(ids).toEqual([1, 2 ** 30, MAX_INT32 - 1])
})

test('a full cache accepts no session until one was unused for two minutes', () => {
  const scene = new Scene(2)
  const [first, second] = [scene.create(1), scene.create(1)]
  expect(scene.create(5)).toBe(0)
  scene.clock.advance(TWO_MINUTES_MS)
  scene.use(first, 1)
  scene.clock.advance(1)
  expect(scene.create(1)).not.toBe(0)
  expect([first, second].map((id) => scene.has(id))).toEqual([true, false])
})

test('a larger session replaces an active session that is older than two minutes', () => {
  const scene = new Scene(2)
  const [large, small] = [scene.create(5), scene.create(2)]
  scene.clock.advance(TWO_MINUTES_MS)
  scene.use(large, 1)
  scene.use(small, 1)
  scene.clock.advance(1)
  expect(scene.create(1)).toBe(0)
  expect(scene.create(3)).not.toBe(0)
  expect([large, small].map((id) => scene.has(id))).toEqual([true, false])
})

test('a follower evicts any consumer session at once, but a consumer evicts no active follower', () => {
  const scene = new Scene(2)
  const [consumer, follower] = [scene.create(9), scene.create(1, FOLLOWER)]
  expect(scene.create(1, FOLLOWER)).not.toBe(0)
  expect([consumer, follower].map((id) => scene.has(id))).toEqual([false, true])
  scene.clock.advance(TWO_MINUTES_MS)
  scene.use(follower, 1)
  scene.clock.advance(1)
  expect(scene.create(1, FOLLOWER)).not.toBe(0)
  expect(scene.create(9)).toBe(0)
})

test('removes the old session when a client begins a new one or ends it', () => {
  const scene = new Scene(10)
  const first = scene.create(1)
  const second = scene.sessions.begin(request(1, { sessionId: first }), CONSUMER).end()
  expect([scene.sessions.size, scene.has(first)]).toEqual([1, false])
  expect(scene.use(second, -1)).toBe(0)
  expect(scene.sessions.size).toBe(0)
  expect(scene.sessions.partitions).toBe(0)
})

test('the session epoch rises with each request, and 1 follows 2^31-1', () => {
  const scene = new Scene(1)
  const id = scene.create(1)
  for (let epoch = 1; epoch < 4; epoch += 1) scene.use(id, epoch)
  expect(() => scene.use(id, 1)).toThrow('at epoch 4, the request says 1')
  expect(epochAfter(MAX_INT32 - 1)).toBe(MAX_INT32)
  expect(epochAfter(MAX_INT32)).toBe(1)
})

test('all sessions together have at most 200,000 partitions', () => {
  const scene = new Scene(1000)
  const large = scene.create(150_000)
  expect(scene.create(50_001)).toBe(0)
  expect(scene.create(50_000)).not.toBe(0)
  // If a session grows beyond the limit, this response ends it.
  expect(scene.use(large, 1, { topics: request(150_001).topics })).toBe(0)
  expect(scene.has(large)).toBe(false)
  expect(scene.sessions.partitions).toBe(50_000)
})

test('the last element counts if a request names a partition twice', () => {
  const scene = new Scene(1)
  const [topic] = request(1).topics
  const again = { ...topic!, partitions: [{ ...topic!.partitions[0]!, fetchOffset: 5 }] }
  const round = scene.sessions.begin(request(0, { topics: [topic!, again] }), CONSUMER)
  expect(round.due().map(({ asked }) => asked.fetchOffset)).toEqual([5])
})

describe('what a fetch looks at', () => {
  const QUIET = { errorCode: 0, highWatermark: 0, logStartOffset: 0 }
  const NOTHING = { sizeBytes: 0, isEnd: true }

  test('all partitions of a follower that has registered again', () => {
    const scene = new Scene(1)
    const registered = (replicaEpoch: number): Partial<FetchRequest> => ({
      replicaState: { replicaId: 2, replicaEpoch },
    })
    const first = scene.sessions.begin(request(3, registered(7)), FOLLOWER)
    for (const target of first.due()) first.tell(target, QUIET, NOTHING)
    const sessionId = first.end()
    const lookedAt = (sessionEpoch: number, replicaEpoch: number): number => {
      const more = { sessionId, sessionEpoch, ...registered(replicaEpoch) }
      return scene.sessions.begin(request(0, more), FOLLOWER).due().length
    }
    expect([lookedAt(1, 7), lookedAt(2, 8)]).toEqual([0, 3])
  })
})
