/** Types printed advice into a shell, as its reader would. */
import path from 'node:path'
import process from 'node:process'

import { execa } from 'execa'

import type { Fix } from '../../diagnosis/steps.ts'
import { quote } from '../../provision/commands/shell.ts'

const ROOT = path.resolve(import.meta.dirname, '../..')
const NPM = `npm() { shift 2; [ "$1" != -- ] || shift; ${quote(process.execPath)} ${quote(`${ROOT}/provision/main.ts`)} "$@"; }`

export function commandsIn({ steps = [] }: Partial<Fix>): string[] {
  return steps.flatMap((step) => ('run' in step ? step.run : []))
}

/** `cwd` must be a folder of the test, because a command without --folder is for the cluster there. */
export async function type(
  line: string,
  cwd: string,
): Promise<{ exitCode?: number | undefined; stdout: string; stderr: string }> {
  const typed = line.replace(/^kafka-[a-z-]+/, (name) => quote(`${ROOT}/bin/${name}.sh`))
  const options = { cwd, reject: false, stdin: 'ignore', timeout: 240_000 } as const
  const { exitCode, stdout, stderr } = await execa('sh', ['-c', `${NPM}\n${typed}`], options)
  return { exitCode, stdout, stderr }
}

/** Resolves to standard output. Rejects unless the exit code is 0. */
export async function obey(line: string, cwd: string): Promise<string> {
  const { exitCode, stdout, stderr } = await type(line, cwd)
  if (exitCode !== 0) throw new Error(`${line} exited with ${exitCode}:\n${stdout}\n${stderr}`)
  return stdout
}
