/** What a tool is, and what it gets for one run. A tool never touches `process`, so tests run it in their own. */
import type { Readable, Writable } from 'node:stream'

import type { Given, OptionTable, Syntax } from './options.ts'
import { logTime } from './text/times.ts'

export interface Tool<Table extends OptionTable = OptionTable> extends Syntax<Table> {
  /** What the tool does, in one sentence. */
  readonly summary: string
  /** For `--help`: command lines without the tool's name, each with what it does. */
  readonly examples: Readonly<Record<string, string>>
  /** The subcommands, each with what it does. The first of `given.words` names one. */
  readonly commands?: Readonly<Record<string, string>>
  /** Resolves with the exit code, or with nothing for 0. `run.ts` reports what it throws, and exits with 1. */
  run(given: Given<keyof Table & string>, terminal: Terminal): Promise<number | void>
  /** Reports an error as Kafka's tool does, and may return another exit code than 1. It gets no UsageError. */
  report?(error: unknown, terminal: Terminal): number | void
}

export function defineTool<const Table extends OptionTable>(tool: Tool<Table>): Tool<Table> {
  return tool
}

/** The process, as far as tools use it. */
export interface Streams {
  /** Read only when a tool needs it, because Node opens stdin on first use. */
  readonly stdin: Readable & { readonly isTTY?: boolean }
  readonly stdout: Writable
  readonly stderr: Writable
  readonly env: Readonly<Record<string, string | undefined>>
  /**
   * Takes over Ctrl+C and SIGTERM, which otherwise end the process at once. The signal is also aborted when the reader of
   * stdout has gone. The tool then finishes its work and returns.
   */
  stopSignal(): AbortSignal
}

export class Terminal {
  readonly streams: Streams
  /** The words after the tool's name. */
  readonly args: readonly string[]
  readonly #closers: (() => void | Promise<void>)[] = []

  constructor(streams: Streams, args: readonly string[]) {
    this.streams = streams
    this.args = args
  }

  /** Prints a line on stdout. */
  out(line = ''): void {
    this.streams.stdout.write(`${line}\n`)
  }

  /** Prints a line on stderr. */
  err(line = ''): void {
    this.streams.stderr.write(`${line}\n`)
  }

  /** Prints a line on stderr in the form of Kafka's log. */
  log(level: 'WARN' | 'ERROR', message: string): void {
    this.err(`[${logTime(Date.now())}] ${level} ${message}`)
  }

  /** Prints the result for `--output json`. */
  json(value: unknown): void {
    this.out(JSON.stringify(value, undefined, 2))
  }

  /** `close` runs when the tool ends, also after an error. The last one runs first. */
  atEnd(close: () => void | Promise<void>): void {
    this.#closers.push(close)
  }

  async end(): Promise<void> {
    for (const close of this.#closers.splice(0).reverse()) await close()
  }
}
