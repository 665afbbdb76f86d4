import { SplitMap } from '../../../../broker/storage/log/split-map.ts'

test('finds, deletes and lists the entries of several parts', () => {
  const map = new SplitMap<number, { key: number }>()
  for (let key = 0; key < 110_000; key += 1) {
    map.add(key, { key })
    map.delete(key - 70_000)
  }
  expect([map.size, new Map(map.entries()).size]).toEqual([70_000, 70_000])
  expect([39_999, 40_000, 109_999].map((key) => map.get(key)?.key)).toEqual([undefined, 40_000, 109_999])
})
