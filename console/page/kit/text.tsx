/** Text that users wrote: names, keys, values, settings. It cannot hide characters, turn its neighbours round, or fill the page. */
import { count } from './format.ts'

/** Control characters, characters that set the direction or have no width, and halves of surrogate pairs. Emoji need U+200D. */
const UNSEEN = /((?!\u200d)[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}])/gu
const NAMES = new Map([
  ['\n', '\\n'],
  ['\r', '\\r'],
  ['\t', '\\t'],
])

function nameOf(character: string): string {
  const code = character.codePointAt(0)!.toString(16).toUpperCase()
  return NAMES.get(character) ?? `U+${code.padStart(4, '0')}`
}

/** For places that take only a string, such as titles and labels. */
export function visible(text: string, max = 200): string {
  return text.slice(0, max).replace(UNSEEN, (each) => `‹${nameOf(each)}›`) + (text.length > max ? '…' : '')
}

interface TextProps {
  readonly value: string
  /** The number of characters that are shown. */
  readonly max?: number
  /** Keeps line breaks and tabs. */
  readonly lines?: boolean
  readonly mono?: boolean
}

export function Text({ value, lines = false, mono = false, max = lines ? 20_000 : 300 }: TextProps) {
  if (value === '') return <span class="muted">(empty)</span>
  const end = max + Number(value.codePointAt(max - 1)! > 0xffff)
  const parts = value.slice(0, end).split(UNSEEN)
  return (
    <bdi class={`text${lines ? ' lines' : ''}${mono ? ' mono' : ''}`}>
      {parts.map((part, index) =>
        index % 2 === 0 || (lines && (part === '\n' || part === '\t')) ? (
          part
        ) : (
          <span class="unseen">{nameOf(part)}</span>
        ),
      )}
      {value.length > end && <span class="muted">… {count(value.length - end)} more characters</span>}
    </bdi>
  )
}
