/** Runs one of our tools in the process of the test, which takes a few milliseconds. */
import { Readable, Writable } from 'node:stream'

import { runTool } from '../../../cli/run.ts'

export interface Output {
  readonly stdout: string
  readonly stderr: string
  readonly code: number
}

export interface ToolContext {
  readonly stdin?: string | Buffer | Readable | undefined
  readonly env?: Readonly<Record<string, string>>
  /** Stands for Ctrl+C. */
  readonly signal?: AbortSignal
  /** Gets all of stdout so far, each time the tool prints. */
  readonly onStdout?: (text: string) => void
}

/** `line` is the tool's name and its arguments. */
export async function runOurs(line: string | readonly string[], context: ToolContext = {}): Promise<Output> {
  const { stdin = '', env = {}, signal = new AbortController().signal, onStdout } = context
  const [name = '', ...args] = typeof line === 'string' ? wordsOf(line) : line
  const [out, err]: [Buffer[], Buffer[]] = [[], []]
  const into = (chunks: Buffer[], onText?: (text: string) => void): Writable =>
    new Writable({
      write(chunk: Buffer, _encoding, done) {
        chunks.push(Buffer.from(chunk))
        onText?.(Buffer.concat(chunks).toString())
        done()
      },
    })
  const code = await runTool(name, args, {
    stdin: stdin instanceof Readable ? stdin : Readable.from([Buffer.from(stdin)]),
    stdout: into(out, onStdout),
    stderr: into(err),
    env,
    stopSignal: () => signal,
  })
  return { stdout: Buffer.concat(out).toString(), stderr: Buffer.concat(err).toString(), code }
}

/** Splits at blanks outside of quotes, and removes the quotes. */
export function wordsOf(line: string): string[] {
  const words = line.match(/(?:[^\s"']+|"[^"]*"|'[^']*')+/g) ?? []
  return words.map((word) => word.replaceAll(/"([^"]*)"|'([^']*)'/g, '$1$2'))
}
