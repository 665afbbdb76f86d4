/**
 * Runs several commands as one, in order and as root. Each has its own output and exit code. A mark that no command can
 * know separates their outputs.
 */
import { asRoot, command, commandLine, type Command } from './shell.ts'

export interface GatheredOutput {
  readonly stdout: string
  readonly stderr: string
  readonly exitCode: number
}

/** Reads the text of the commands from stdin. */
export function runGathered(): Command {
  return asRoot(command('sh'))
}

/**
 * Returns the text for the stdin of `runGathered`. `mark` is a word that no output contains. The commands themselves
 * get no stdin.
 */
export function gatheredText(commands: readonly Command[], mark: string): string {
  const lines = commands.map(
    ({ argv }) => `${commandLine(command(...argv))} < /dev/null
code=$?; echo; echo "${mark} $code"; echo >&2; echo "${mark}" >&2`,
  )
  return `${lines.join('\n')}\nexit 0\n`
}

/** Returns the output of each command, in order. Throws if a command has not answered. */
export function parseGathered(
  { stdout, stderr }: { readonly stdout: string; readonly stderr: string },
  count: number,
  mark: string,
): GatheredOutput[] {
  const outputs = stdout.split(new RegExp(`\n${mark} (\\d+)\n`))
  const errors = stderr.split(`\n${mark}\n`)
  if (outputs.length !== 2 * count + 1 || errors.length !== count + 1) {
    throw new Error(
      `${count} commands were run together, and ${(outputs.length - 1) / 2} of them returned a result`,
    )
  }
  return errors.slice(0, -1).map((text, index) => ({
    stdout: outputs[2 * index]!,
    stderr: text,
    exitCode: Number(outputs[2 * index + 1]),
  }))
}
