/** Lists and numbers in messages. */

/** For example "a, b and 3 more". */
export function listed(names: readonly (string | number)[], shown: number): string {
  return names.slice(0, shown).join(', ') + (names.length > shown ? ` and ${names.length - shown} more` : '')
}
