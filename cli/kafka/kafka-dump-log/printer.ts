/** The output of kafka-dump-log. It may be larger than the memory, so the printer waits for a slow reader. */
import type { Terminal } from '../../tool.ts'

export type Fields = Readonly<Record<string, unknown>>

const CHUNK_CHARS = 64 * 1024
/** In a compacted log, each record may follow a gap. */
const MAX_FINDINGS = 100_000

export class Printer {
  readonly #terminal: Terminal
  readonly #asJson: boolean
  readonly #findings = new Map<string, string[]>()
  #findingCount = 0
  #pending = ''

  constructor(terminal: Terminal, asJson: boolean) {
    this.#terminal = terminal
    this.#asJson = asJson
  }

  /** Whether the caller must await `flush` now. */
  get isFull(): boolean {
    return this.#pending.length >= CHUNK_CHARS
  }

  /** Prints one line: as `text`, or as JSON with the `type` and the `fields`. */
  line(type: string, fields: Fields, text = textOf(fields)): void {
    this.#pending += `${this.#asJson ? JSON.stringify({ type, ...fields }) : text}\n`
  }

  /** Notes a fault of a file. `end` prints the faults on stderr, each under its title. */
  finding(title: string, text: string): void {
    this.#findingCount += 1
    if (this.#findingCount > MAX_FINDINGS) return
    if (!this.#findings.has(title)) this.#findings.set(title, [])
    this.#findings.get(title)!.push(text)
  }

  flush(): Promise<void> {
    const text = this.#pending
    this.#pending = ''
    return new Promise((resolve) => this.#terminal.streams.stdout.write(text, () => resolve()))
  }

  async end(): Promise<void> {
    await this.flush()
    for (const [title, texts] of this.#findings) this.#terminal.err(`${title}\n${texts.join('\n')}`)
    if (this.#findingCount > MAX_FINDINGS)
      this.#terminal.err(`${this.#findingCount - MAX_FINDINGS} more findings are not shown.`)
  }
}

/** `offset: 5 position: 120`. A field that is undefined is left out. */
export function textOf(fields: Fields): string {
  let text = ''
  for (const name in fields) if (fields[name] !== undefined) text += ` ${name}: ${fields[name] as string}`
  return text.slice(1)
}

/** As Java prints an OptionalLong. */
export function optionalText(value: number | null): string {
  return value === null ? 'OptionalLong.empty' : `OptionalLong[${value}]`
}
