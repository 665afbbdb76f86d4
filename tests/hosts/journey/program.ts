/** A user's program, over all its starts. */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { createInterface } from 'node:readline'

const SHOWN_LINES = 20

export class Program {
  readonly name: string
  readonly stdout: string[] = []
  readonly stderr: string[] = []
  readonly #command: readonly [string, ...string[]]
  readonly #env: Readonly<Record<string, string>>
  #child: ChildProcessWithoutNullStreams | undefined
  #ended: Promise<number | string> = Promise.resolve(0)
  #failure: string | undefined

  constructor(name: string, command: readonly [string, ...string[]], env: Readonly<Record<string, string>>) {
    this.name = name
    this.#command = command
    this.#env = env
  }

  start(cwd: string): void {
    const [file, ...words] = this.#command
    const child = (this.#child = spawn(file, words, { cwd, env: this.#env }))
    createInterface(child.stdout).on('line', (line) => this.stdout.push(line))
    createInterface(child.stderr).on('line', (line) => this.stderr.push(line))
    child.stdin.on('error', () => {})
    this.#ended = new Promise((resolve) =>
      child.once('close', (code, signal) => {
        if (this.#child === child) this.#failure = `ended by itself with ${code ?? signal}`
        resolve(code ?? signal!)
      }),
    )
  }

  /** Returns false between a stop and the next start. */
  send(line: string): boolean {
    this.#child?.stdin.write(`${line}\n`)
    return this.#child !== undefined
  }

  /** Resolves to the exit code, or the signal. */
  stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<number | string> {
    const child = this.#child
    this.#child = undefined
    child?.stdin.end()
    child?.kill(signal)
    return this.#ended
  }

  /** Throws if it has ever ended without being stopped. */
  assertRunning(): void {
    if (this.#failure === undefined) return
    throw new Error([`${this.name} ${this.#failure}:`, ...this.stderr.slice(-SHOWN_LINES)].join('\n'))
  }
}
