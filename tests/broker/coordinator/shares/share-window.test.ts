import { assignShares, type ShareAssignment } from '../../../../broker/coordinator/groups/share/assignor.ts'
import {
  countStates,
  NO_PROGRESS,
  STATE,
  truncated,
} from '../../../../broker/coordinator/shares/record-states.ts'
import { ShareWindow, type WindowSettings } from '../../../../broker/coordinator/shares/share-window.ts'
import { ACKNOWLEDGE } from '../../../../common/share-groups.ts'
import { randomFrom } from '../../../support/seeded-random.ts'

const SETTINGS: WindowSettings = {
  lockMs: 30_000,
  deliveryLimit: 5,
  maxLocks: 100,
  backoffMs: 0,
  maxBackoffMs: 300_000,
  mayRenew: true,
  deadLetterTopic: '',
}
const START = { ...NO_PROGRESS, startOffset: 0 }
const windowOf = (settings: Partial<WindowSettings> = {}) =>
  new ShareWindow(START, 0, () => ({ ...SETTINGS, ...settings }))

function take(window: ShareWindow, memberId: string, wanted: number, nowMs: number, end = 1e6): number[] {
  const acquisition = {
    memberId,
    isExact: true,
    wanted,
    taken: 0,
    ranges: [] as { firstOffset: number; lastOffset: number; deliveryCount: number }[],
  }
  window.expire(nowMs)
  window.acquire(acquisition, 0, end, nowMs)
  return acquisition.ranges.flatMap(({ firstOffset, lastOffset }) =>
    Array.from({ length: lastOffset - firstOffset + 1 }, (_, at) => firstOffset + at),
  )
}

function answer(window: ShareWindow, memberId: string, offset: number, type: number, nowMs: number): void {
  window.acknowledge(memberId, [{ firstOffset: offset, lastOffset: offset, acknowledgeTypes: [type] }], nowMs)
}

test.each(Array.from({ length: 20 }, (_, seed) => seed))(
  'a record has one holder, and ends once, with seed %i',
  (seed) => {
    const random = randomFrom(seed)
    const below = (limit: number): number => Math.floor(random() * limit)
    const window = windowOf({ backoffMs: seed % 2 === 0 ? 0 : 1000 })
    const records = Array.from({ length: 300 }, () => ({ holder: '', untilMs: 0, deliveries: 0, end: '' }))
    for (let nowMs = 0; window.startOffset < records.length; nowMs += below(2000)) {
      expect(nowMs).toBeLessThan(1e8)
      const member = `member ${below(3)}`
      for (const offset of take(window, member, below(10), nowMs, records.length)) {
        const record = records[offset]!
        if (record.end !== '' || record.untilMs > nowMs || record.deliveries === 5)
          throw new Error(`${offset} came at ${nowMs}: ${JSON.stringify(record)}`)
        Object.assign(record, { holder: member, untilMs: nowMs + 30_000, deliveries: record.deliveries + 1 })
      }
      for (let tries = 0; tries < 30; tries++) {
        const [offset, type] = [
          window.startOffset + below(window.endOffset - window.startOffset),
          1 + below(4),
        ]
        const record = records[offset]
        if (record === undefined) break
        const holds = record.holder === member && record.untilMs > nowMs
        let isTaken = true
        try {
          answer(window, member, offset, type, nowMs)
        } catch {
          isTaken = false
        }
        if (isTaken !== holds)
          throw new Error(`${member} acknowledged ${offset}, ${isTaken}: ${JSON.stringify(record)}`)
        if (!holds) continue
        if (type === ACKNOWLEDGE.renew) record.untilMs = nowMs + 30_000
        else if (type === ACKNOWLEDGE.release)
          Object.assign(record, {
            holder: '',
            untilMs: nowMs + (seed % 2) * 1000 * 2 ** (record.deliveries - 1),
          })
        else Object.assign(record, { holder: '', end: type === ACKNOWLEDGE.accept ? 'accepted' : 'rejected' })
      }
    }
    expect(records.filter(({ end, deliveries }) => end === '' && deliveries < 5)).toEqual([])
    expect(window.totals.discarded).toBe(records.filter(({ end }) => end !== 'accepted').length)
  },
)

test('a back-off doubles up to its limit, and a new leader keeps it', () => {
  const settings = { backoffMs: 5000, maxBackoffMs: 12_000 }
  let [window, nowMs] = [windowOf(settings), 0]
  for (const waitMs of [5000, 10_000, 12_000]) {
    expect(take(window, 'a', 1, nowMs, 1)).toEqual([0])
    answer(window, 'a', 0, ACKNOWLEDGE.release, nowMs)
    window = new ShareWindow({ ...START, states: window.encode(nowMs) }, nowMs, () => ({
      ...SETTINGS,
      ...settings,
    }))
    nowMs += waitMs
    expect(take(window, 'a', 1, nowMs - 1, 1)).toEqual([])
  }
})

test('a record that kills its worker takes no other along, although the worker runs many at once', () => {
  const window = windowOf()
  const accepted = new Set<number>()
  for (let life = 0; window.startOffset < 20; life++) {
    const member = `life ${life}`
    for (let held = [-1]; held.length > 0;) {
      held = Array.from({ length: 20 }, () => take(window, member, 20, 0, 20)).flat()
      if (held.includes(5)) break
      for (const offset of held) answer(window, member, offset, ACKNOWLEDGE.accept, 0)
      for (const offset of held) accepted.add(offset)
    }
    window.releaseAll(member, 0)
  }
  expect([accepted.size, window.totals.discarded]).toEqual([19, 1])
})

test('a renewal of a record that another member has finished is refused', () => {
  const window = windowOf()
  take(window, 'frozen', 2, 0)
  for (const offset of take(window, 'other', 3, 30_000).slice(0, 2))
    answer(window, 'other', offset, ACKNOWLEDGE.accept, 30_000)
  expect(() => answer(window, 'frozen', 0, ACKNOWLEDGE.renew, 30_000)).toThrow('does not hold offset 0')
})

test('one unfinished record holds back those beyond the window', () => {
  const window = windowOf()
  for (const offset of take(window, 'a', 500, 0).slice(1)) answer(window, 'a', offset, ACKNOWLEDGE.accept, 0)
  expect([window.endOffset, take(window, 'b', 500, 0)]).toEqual([100, []])
  answer(window, 'a', 0, ACKNOWLEDGE.accept, 0)
  expect(take(window, 'b', 1, 0)).toEqual([100])
})

test('the stored state has at most 4 bytes for each lock, and 3 bytes for a window of equal records', () => {
  const window = windowOf({ maxLocks: 2000, backoffMs: 200_000 })
  const offsets = take(window, 'a', 2000, 0)
  expect(window.encode(0)).toHaveLength(3)
  for (const offset of offsets) answer(window, 'a', offset, ACKNOWLEDGE.release, (offset % 2) * 1000)
  const progress = { ...START, states: window.encode(0) }
  expect(progress.states).toHaveLength(8000)
  expect(countStates(truncated(progress, 7), STATE.waiting)).toBe(7)
})

test.each([1, 2, 3, 7, 12])(
  'with %i partitions, no member is idle and no partition is left out as members come',
  (partitionCount) => {
    let assignments = new Map<string, ShareAssignment>()
    for (let count = 1; count <= 30; count++) {
      const members = Array.from({ length: count }, (_, at) => ({
        id: `m${at}`,
        topicNames: ['t'],
        current: assignments.get(`m${at}`) ?? [],
      }))
      assignments = assignShares(members, new Map([['t', { id: 'id', partitionCount }]]))
      const lists = [...assignments.values()].map((each) => each[0]!.partitions)
      const sizes = lists.map(({ length }) => length)
      expect(new Set(lists.flat()).size).toBe(partitionCount)
      expect(Math.min(...sizes)).toBeGreaterThanOrEqual(Math.max(1, Math.max(...sizes) - 1))
    }
  },
)
