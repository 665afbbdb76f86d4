/** Finds typical mistakes for which YAML's own error messages are hard to understand, such as tabs and pasted characters. */

export interface Slip {
  /** Where the mistake is in the piece of text. */
  readonly offset: number
  readonly message: string
}

/** Call this for a piece of text that YAML or the schema refuses. */
export function slipIn(piece: string): Slip | undefined {
  for (const { pattern, say } of SLIPS) {
    const match = pattern.exec(piece)
    if (match !== null) return { offset: match.index, message: say(match[0]) }
  }
  return undefined
}

/** Finds a key and its value without a space between them, where a mapping was expected. */
export function missingSpaceIn(piece: string): string | undefined {
  const key = /^[\w.-]+:(?=[^\s/])/.exec(piece)?.[0]
  return key === undefined ? undefined : `a space is missing after "${key}"`
}

const SLIPS: readonly { readonly pattern: RegExp; readonly say: (found: string) => string }[] = [
  {
    pattern: /^(?:```|~~~)/m,
    say: (fence) => `${fence} is the fence of a code block, which is not part of the file: remove the line`,
  },
  { pattern: /^ *\t/m, say: () => 'the line is indented with a tab; YAML needs spaces' },
  {
    pattern: /[\u00A0\u1680\u2000-\u200B\u202F\u205F\u3000\uFEFF]/,
    say: (space) =>
      `${nameOf(space)} is not a space in YAML, and often comes from pasted text: type a plain space`,
  },
  { pattern: /[\u2018-\u201F]/, say: (quote) => `${quote} is not a quote in YAML: type " in its place` },
]

function nameOf(space: string): string {
  const code = `U+${space.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')}`
  return space === '\u00A0' ? `a no-break space (${code})` : `the character ${code}`
}
