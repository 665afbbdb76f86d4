import { Ledger, NOWHERE } from '../../../../connect/connectors/jdbc/source/ledger.ts'

test('the ledger of a billion rows is small, complete and even, and comes back from its offset', () => {
  const ledger = new Ledger('signature', 3, NOWHERE)
  for (let id = 25_000; id <= 1e9; id += 25_000) {
    ledger.add({ count: 25_000, keySum: id, contentSum: 0 }, [])
    ledger.moveTo({ time: '2024-01-01 00:00:00.123456+00', id: String(id) })
  }
  const counts = ledger.spans.map(({ tally }) => tally!.count)
  expect(counts.reduce((sum, count) => sum + count)).toBe(1e9)
  expect(Math.max(...counts)).toBeLessThan(1e8)
  expect(JSON.stringify(ledger.offset).length).toBeLessThan(2500)
  expect(Ledger.of(ledger.offset)!.spans).toEqual(ledger.spans.map((span) => ({ ...span, keys: undefined })))
})
