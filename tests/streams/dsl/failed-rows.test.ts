/** A row that becomes a dead letter leaves its group, and does not harm the sums of other rows. */
import type { KTable } from '../../../streams/api.ts'
import { drive } from './drive.ts'

type Table = KTable<string, string>

function checked(country: string): string {
  if (country === 'bad') throw new Error('No country.')
  return country
}

const counted = (table: Table) => table.groupBy((country) => country).count('counts')
const groupOf = (country: string) => (country === 'bad' ? 'fr' : country)
const weightOf = (country: string) => (country === 'bad' ? NaN : 1)

test.each<[string, (rows: Table, other: Table) => unknown]>([
  ['groupBy', (rows) => rows.groupBy(checked).count('counts')],
  ['the serde of a group', (rows) => rows.groupBy(groupOf, { select: weightOf }).count('counts')],
  ['mapValues', (rows) => counted(rows.mapValues(checked))],
  ['filter', (rows) => counted(rows.filter((country) => checked(country) !== ''))],
  ['a joiner', (rows, other) => counted(rows.leftJoin(other, checked))],
  ['a foreign key', (rows, other) => counted(rows.join(other, (country) => country, { by: checked }))],
  [
    'a sum',
    (rows) =>
      rows.groupBy(groupOf).aggregate(
        () => 0,
        (sum, one) => sum + weightOf(one),
        (sum, one) => sum - weightOf(one),
        'counts',
      ),
  ],
])('%s fails', (_, define) => {
  const driver = drive((b) => define(b.table('rows'), b.table('other')), { onError: { deadLetter: 'dead' } })
  for (const key of ['de', 'fr']) driver.input('other').pipe('', { key })
  driver.input('rows').pipe('de', { key: 'b' })
  const counts = ['fr', 'bad', 'fr', 'bad', 'de', null].map((country) => {
    driver.input('rows').pipe(country, { key: 'a' })
    return ['de', 'fr'].map((key) => driver.store<string, number>('counts').get(key)).join()
  })
  expect(counts).toEqual(['1,1', '1,0', '1,1', '1,0', '2,0', '1,0'])
  expect(driver.badRecords).toMatchObject({ deadLetters: 2, null: 0 })
})

test.each([
  ['only add', weightOf, () => 1, ['can subtract, but not add']],
  ['only subtract', () => 1, weightOf, ['can add, but not subtract']],
  ['both', weightOf, weightOf, []],
])('a sum warns unless its functions fail alike: %s', (_, added, subtracted, words) => {
  const warnings: string[] = []
  const driver = drive(
    (b) =>
      b
        .table('rows')
        .groupBy(groupOf)
        .aggregate(
          () => 0,
          (sum, one) => sum + added(one),
          (sum, one) => sum - subtracted(one),
          'counts',
        ),
    { onError: { deadLetter: 'dead' }, onWarning: (message) => warnings.push(message) },
  )
  for (const country of ['bad', 'fr', 'bad', null]) driver.input('rows').pipe(country, { key: 'a' })
  expect(warnings.flatMap((one) => /can \w+, but not \w+/.exec(one) ?? [])).toEqual(words)
})
