import { type Note, RATES, replaceThrottle } from '../../common/throttles.ts'

const RATE = RATES[0]
const noteOf = (value: string, ...brokers: string[]): Note => ({
  rates: Object.fromEntries(brokers.map((id) => [`${RATE} ${id}`, { value, before: '5' }])),
  lists: {},
  topics: [],
})
const undo = (rates: Record<string, string>, ...notes: Note[]) => {
  const present = Object.entries(rates).map(([name, rate]) => ({
    type: 'broker' as const,
    name,
    values: new Map([[RATE, rate]]),
  }))
  const { changes, note } = replaceThrottle(present, notes, [], new Map())
  return { brokers: new Map(changes.map(({ name, values }) => [name, Object.fromEntries(values)])), note }
}

test('a broker that is down stays in the note', () => {
  const { brokers, note } = undo({ 1: '1024' }, noteOf('1024', '1', '2'))
  expect([...brokers]).toEqual([['1', { [RATE]: '5' }]])
  expect(note).toEqual(noteOf('1024', '2'))
})

test('a change of the rate that has reached only some brokers is undone on all', () => {
  const { brokers, note } = undo({ 1: '1024', 2: '2048' }, noteOf('1024', '1', '2'), noteOf('2048', '1', '2'))
  expect([...brokers.values()]).toEqual([{ [RATE]: '5' }, { [RATE]: '5' }])
  expect(note).toEqual({ rates: {}, lists: {}, topics: [] })
})
