/** The errors of commands on a host. Code that also runs on the hosts imports them from here, because a release has no ssh2. */
import { NO_SPACE, PRELUDE, type Command } from '../commands/shell.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import type { HostTrouble, Output } from './host.ts'

/** The host cannot be reached or used. The message is for the operator. */
export class HostError extends ProvisionError {
  override name = 'HostError'
  trouble: HostTrouble | undefined

  because(trouble: HostTrouble | undefined): this {
    this.trouble = trouble
    return this
  }
}

/** The host answers, but accepts none of the keys for this user. */
export class LoginRefused extends HostError {}

export class CommandFailed extends HostError {
  readonly output: Output

  constructor(host: string, command: Command, output: Output) {
    const ended = output.exitCode === null ? 'was killed' : `failed with exit code ${output.exitCode}`
    const said = (output.stderr.trim() || output.stdout.trim()).split('\n').slice(-5).join('\n  ')
    const fix = output.stderr.includes(NO_SPACE)
      ? '\n  A file system there is full. Find it with df -h, free some space, and run this again.'
      : ''
    super(`${host}: ${summary(command)} ${ended}${said === '' ? '' : `:\n  ${said}`}${fix}`)
    this.output = output
  }
}

export function summary({ argv }: Command): string {
  const shown =
    argv[0] === 'sh' && argv[1] === '-euc'
      ? (argv[2]!.replace(PRELUDE, '').trim().split('\n')[0] ?? 'sh')
      : argv.join(' ')
  return `"${shown.length > 80 ? `${shown.slice(0, 77)}…` : shown}"`
}
