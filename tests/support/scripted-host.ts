/**
 * A fake host for steps whose real hosts are not available here. It answers commands from a table, and
 * records them.
 */
import { commandLine, PRELUDE, type Command } from '../../provision/commands/shell.ts'
import type { Held, Host, Output, RunOptions } from '../../provision/ssh/host.ts'

export class ScriptedHost implements Host {
  readonly name = 'node 1 (b-1)'
  /** The text of each command that ran, in order, without the line with which all scripts begin. */
  readonly ran: string[] = []
  /** The text that commands got through stdin. */
  readonly sent: string[] = []
  readonly #answers: readonly (readonly [RegExp, string])[]

  /** A command whose text matches gets that output. Any other command gets no output. */
  constructor(answers: readonly (readonly [RegExp, string])[]) {
    this.#answers = answers
  }

  run(command: Command, { stdin }: RunOptions = {}): Promise<Output> {
    const text = commandLine(command).replace(PRELUDE, '')
    this.ran.push(text)
    if (typeof stdin === 'string') this.sent.push(stdin)
    const stdout = this.#answers.find(([pattern]) => pattern.test(text))?.[1] ?? ''
    return Promise.resolve({ stdout, stderr: '', exitCode: 0 })
  }

  attempt(command: Command, options?: RunOptions): Promise<Output> {
    return this.run(command, options)
  }

  async hold(command: Command): Promise<Held> {
    await this.run(command)
    return { isAlive: () => true, write: () => {}, release: () => Promise.resolve() }
  }

  close(): void {}
}
