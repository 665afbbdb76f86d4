/**
 * Builds commands for a host's shell. A command is a list of words, and only `commandLine` turns words into shell text.
 * A script is fixed text. It gets its values as positional parameters ("$1"), never as part of the text.
 */
import { shellWord } from '../../common/runtime/words.ts'

export interface Command {
  readonly argv: readonly string[]
  /** Run as root through `sudo -n`, which never asks for a password. */
  readonly asRoot: boolean
}

/** In the stderr of a command that found the disk full. */
export const NO_SPACE = 'No space left on device'

/** Quotes one word for a POSIX shell. Throws for NUL, which no argument can contain. */
export function quote(word: string): string {
  if (word.includes('\0')) throw new Error('a NUL byte cannot be passed to a command')
  return shellWord(word)
}

export function command(...argv: string[]): Command {
  return { argv, asRoot: false }
}

/**
 * The first line of each script. A hardened host's own mask would close new folders to the services, so a script that writes
 * a secret sets its own. The `sync` of uutils flushes all file systems, also a stalled one, unless `-f` limits it.
 */
export const PRELUDE =
  'umask 022; sync() { case $(command sync --version) in *uutils*) command sync -f "$@" ;; *) command sync "$@" ;; esac; }\n'

/** Runs `text` in a POSIX shell that stops at the first failure and at unset variables. `values` are $1, $2, … */
export function script(text: string, ...values: string[]): Command {
  return command('sh', '-euc', PRELUDE + text, 'sh', ...values)
}

export function asRoot(wanted: Command): Command {
  return { ...wanted, asRoot: true }
}

/** Runs a command as another user. */
export function asUser(user: string, wanted: Command): Command {
  return asRoot(command('runuser', '--user', user, '--', ...wanted.argv))
}

/** The shell text that runs a command. */
export function commandLine({ argv, asRoot }: Command): string {
  const words = asRoot ? ['sudo', '-n', '--', ...argv] : argv
  return words.map(quote).join(' ')
}
