/** Lists, numbers and commands in messages. */

/** "broker" or "brokers". */
export function nounFor(count: number, one: string, many = `${one}s`): string {
  return count === 1 ? one : many
}

/** "1 partition" or "3 partitions". */
export function counted(count: number, one: string, many?: string): string {
  return `${count} ${nounFor(count, one, many)}`
}

/** "a, b and 3 more". */
export function listed(names: readonly (string | number)[], shown = 10): string {
  return [names.slice(0, shown).join(', '), ...restOf(names, shown)].join(' ')
}

/** The first lines, and then "and 3 more". */
export function firstLines(lines: readonly string[], shown: number): string[] {
  return [...lines.slice(0, shown), ...restOf(lines, shown)]
}

function restOf({ length }: readonly unknown[], shown: number): string[] {
  return length > shown ? [`and ${length - shown} more`] : []
}

/** One word of a command line for a POSIX shell. */
export function shellWord(text: string): string {
  return /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`
}
