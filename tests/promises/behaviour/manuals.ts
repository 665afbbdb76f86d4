/** The examples in the manuals of a release, or of this checkout. */
import { readFileSync } from 'node:fs'
import path from 'node:path'

export class Manual {
  readonly examples: readonly string[]
  readonly #file: string
  readonly #taken = new Set<string>()

  constructor(folder: string, page: string) {
    this.#file = path.join(folder, `docs/${page}.md`)
    const blocks = readFileSync(this.#file, 'utf8').matchAll(/^```js\n(.*?)^```/gms)
    this.examples = Array.from(blocks, ([, code]) => code!)
  }

  /** The first example with this text. */
  take(text: string): string {
    const found = this.examples.find((code) => code.includes(text))
    if (found === undefined)
      throw new Error(
        `No example of ${this.#file} has "${text}". Adapt the scenarios in tests/promises/behaviour/.`,
      )
    this.#taken.add(found)
    return found
  }

  /** The examples that no scenario has taken. */
  rest(): string[] {
    return this.examples.filter((code) => !this.#taken.has(code))
  }
}

export type Edit = readonly [text: string | RegExp, replacement: string]

/** Changes an example as a user might. */
export function edited(code: string, ...edits: Edit[]): string {
  return edits.reduce((before, [text, replacement]) => {
    const after = before.replace(text, replacement)
    if (after === before)
      throw new Error(
        `This example lacks ${text}. Adapt the scenarios in tests/promises/behaviour/.\n${code}`,
      )
    return after
  }, code)
}
