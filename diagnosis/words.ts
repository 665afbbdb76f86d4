/** The small phrases of findings. */
import { shellWord } from '../common/runtime/words.ts'

/** "node 1", or "nodes 1, 2 and 3". */
export function namesOf(nodes: readonly { readonly id: number }[]): string {
  const ids = nodes.map(({ id }) => String(id))
  return ids.length === 1 ? `node ${ids[0]}` : `nodes ${ids.slice(0, -1).join(', ')} and ${ids.at(-1)}`
}

/** The number of GiB, without the unit: "1.5". */
export function gib(bytes: number): string {
  return (bytes / 2 ** 30).toFixed(1)
}

export function ageText(ms: number): string {
  const minutes = Math.floor(ms / 60_000)
  if (minutes < 120) return `${minutes} min`
  return minutes < 48 * 60 ? `${Math.floor(minutes / 60)} hours` : `${Math.floor(minutes / (24 * 60))} days`
}

/** For text that a client has chosen. It stays on one line, and changes neither colours nor the direction of writing. */
export function inLine(text: string, maxChars = Infinity): string {
  const shown = text.length > maxChars ? `${text.slice(0, maxChars - 1)}…` : text
  return shown.replaceAll('\t', ' ').replaceAll(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, '?')
}

/** Puts the option before the verb of each `npm run provision` in the text, unless it is there. */
export function withOption(text: string, name: '--folder' | '--local', value?: string): string {
  const without = new RegExp(String.raw`npm run provision(?! --(?: --local)? ${name}\b)(?: --(?!\S))?`, 'g')
  const option = value === undefined ? name : `${name} ${shellWord(value)}`
  return text.replaceAll(without, () => `npm run provision -- ${option}`)
}
