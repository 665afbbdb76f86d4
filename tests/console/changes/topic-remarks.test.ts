import { safetyRemarks, settingRemarks } from '../../../console/changes/topic-remarks.ts'

const USUAL = { 'cleanup.policy': 'delete', 'retention.ms': '604800000', 'retention.bytes': '-1' }
const valuesOf = (own: Record<string, string | null>) => (name: string) =>
  new Map(Object.entries({ ...USUAL, ...own })).get(name) ?? null

test.each([
  [{}, { 'retention.ms': '-1' }, []],
  [{ 'retention.ms': '-1' }, {}, [/older than 7 days/]],
  [{ 'cleanup.policy': 'compact' }, { 'cleanup.policy': 'compact', 'retention.ms': '1' }, []],
  [{ 'cleanup.policy': 'compact' }, { 'cleanup.policy': 'compact, delete' }, [/older than 7 days/]],
  [{}, { 'cleanup.policy': 'compact' }, [/except the last one/]],
  [{}, { 'retention.bytes': '1000' }, [/more than 1,000 bytes/]],
  [{ 'retention.ms': '-1' }, { 'retention.ms': null }, [/do not report their default/]],
  [{}, { 'unclean.leader.election.enable': 'TRUE' }, [/are then lost/]],
])('from %j to %j', (before, after, expected) => {
  const texts = settingRemarks(valuesOf(before), valuesOf(after), null).map(({ text }) => text)
  expect(texts).toEqual(expected.map((text) => expect.stringMatching(text)))
})

test.each([
  [3, 2, 'note'],
  [3, 1, 'warning'],
  [3, 3, 'warning'],
  [3, 4, 'danger'],
  [1, 1, 'warning'],
])('%i replicas with min.insync.replicas=%i get a %s', (replicas, minInsync, level) => {
  expect(safetyRemarks(replicas, minInsync)).toMatchObject([{ level }])
})
