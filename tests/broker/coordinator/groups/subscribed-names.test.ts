import { SubscribedNames } from '../../../../broker/coordinator/groups/subscribed-names.ts'

const range = (from: number, to: number): string[] =>
  Array.from({ length: to - from }, (_, at) => `t${from + at}`)

function groupOf(...members: string[][]): SubscribedNames {
  const names = new SubscribedNames()
  for (const topics of members) names.replace([], topics)
  return names
}

test('has a topic until its last subscriber drops it', () => {
  const names = groupOf(['a', 'b'], ['b', 'c'])
  names.replace(['a', 'b'], ['d'])
  expect([...names]).toEqual(['b', 'c', 'd'])
  names.replace(['b', 'c'], [])
  expect([...names]).toEqual(['d'])
})

test('in a full group, a member may exchange only a topic that no other member names', () => {
  const own = ['t0', 'own']
  const names = groupOf(range(0, 9999), own)
  expect(() => names.check(own, ['t0', 'new', 'new'])).not.toThrow()
  expect(() => names.check(own, ['own', 'new'])).toThrow('10001 different topics')
  expect(() => names.check([], ['new'])).toThrow('10001 different topics')
})

test('the names of all members count, without those that the member drops', () => {
  const names = groupOf(...Array.from({ length: 20 }, () => range(0, 5000)))
  expect(() => names.check([], ['t0'])).toThrow('would have 100001 topics')
  expect(() => names.check(range(0, 5000), range(1, 5001))).not.toThrow()
  names.replace(range(0, 5000), [])
  expect(() => names.check([], ['t0'])).not.toThrow()
})

test('a member may keep its topics in a group that is beyond the limits', () => {
  const all = range(0, 10_001)
  expect(() => groupOf(all).check(all, all)).not.toThrow()
})
