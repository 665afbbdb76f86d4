/** The input of WordCount.java, and the counts that it must write. */
export const WORDS_OF_LINE = 3
const WORDS = ['one', 'two', 'three', 'four', 'five', 'six', 'seven']

export function line(index: number): string {
  return Array.from(
    { length: WORDS_OF_LINE },
    (_unused, word) => WORDS[(index + word * word) % WORDS.length],
  ).join(' ')
}

/** The counts of each word, in the order in which they arrived. */
export function countsByWord(values: readonly string[]): Record<string, number[]> {
  const counts: Record<string, number[]> = {}
  for (const value of values) {
    const [word, count] = value.split(' ') as [string, string]
    ;(counts[word] ??= []).push(Number(count))
  }
  return counts
}

/** The expected counts of each word: 1, 2, 3, …, up to its number of occurrences. */
export function countsOf(lines: readonly string[]): Record<string, number[]> {
  const counts: Record<string, number[]> = {}
  for (const word of lines.flatMap((text) => text.split(' '))) {
    const before = (counts[word] ??= [])
    before.push(before.length + 1)
  }
  return counts
}
