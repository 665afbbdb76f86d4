import { type GroupFacts, groupProblems } from '../../diagnosis/group-problems.ts'

const NOW_MS = 10_000_000
const LIMITS = { nowMs: NOW_MS, behindMs: 300_000, wasLate: false, toolOptions: '', idleMs: 0 }
const offset = { partition: 0, committed: 0, lagSeconds: 400, stillSinceMs: null, member: 'm' }
const SHOP: GroupFacts = {
  id: 'shop',
  members: [{ id: 'm', clientId: 'app', host: '/10.0.0.9' }],
  lagRate: 1,
  assignedTopics: new Set(['orders']),
  offsets: [
    { ...offset, topic: 'orders', lag: 70, lagSeconds: 900 },
    { ...offset, topic: 'mails', lag: 30, member: null, stillSinceMs: NOW_MS - 400_000 },
  ],
}

test('a late group gets the lag and the advice of the topic that its finding names', () => {
  const [still, late] = groupProblems(SHOP, LIMITS)
  expect(still!.command).toMatch('--delete-offsets --group shop --topic mails')
  expect(late!.text).toMatch('behind in orders: 70 records wait')
  expect(late!.command).toMatch('add consumers')
})

test('a late group without members is told to start its consumers', () => {
  const [late] = groupProblems({ ...SHOP, members: [], offsets: SHOP.offsets.slice(0, 1) }, LIMITS)
  expect(late!.command).toMatch('start its consumers')
})

describe('a group commits in older records, and lets newer ones wait', () => {
  const kindsOf = (clientId: string, older: object = {}, newer: object = {}) =>
    groupProblems(
      {
        ...SHOP,
        members: [{ ...SHOP.members[0]!, clientId }],
        lagRate: -1,
        offsets: [
          { ...offset, topic: 'orders', lag: 9000, lagSeconds: 200, stillSinceMs: NOW_MS - 5000, ...older },
          { ...offset, topic: 'payments', lag: 30, lagSeconds: 90, stillSinceMs: NOW_MS - 90_000, ...newer },
        ],
      },
      LIMITS,
    ).map(({ kind }) => kind)

  test('that is how Streams keeps the order', () => {
    expect(kindsOf('shop')).toEqual([])
    expect(kindsOf('shop-5e1f-StreamThread-1-consumer')).toEqual([])
  })

  test('it is stalled if it stops there too, passes the waiting records, or has nobody for them', () => {
    expect(kindsOf('shop', { stillSinceMs: NOW_MS - 60_000 })).toEqual(['group-still'])
    expect(kindsOf('shop', { lagSeconds: 80 })).toEqual(['group-still'])
    expect(kindsOf('shop', {}, { member: null })).toEqual(['group-still'])
  })

  test('another application is stalled, because the older records may be those of a retry topic', () => {
    expect(kindsOf('app')).toEqual(['group-still'])
  })
})
