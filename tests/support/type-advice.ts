/** Types printed advice into a shell, as its reader would. */
import path from 'node:path'
import process from 'node:process'

import { execa } from 'execa'

import type { Cure } from '../../diagnosis/steps.ts'
import { quote } from '../../provision/commands/shell.ts'

const ROOT = path.resolve(import.meta.dirname, '../..')
const NPM = `npm() { shift 2; [ "$1" != -- ] || shift; ${quote(process.execPath)} ${quote(`${ROOT}/provision/main.ts`)} "$@"; }`

export function commandsIn({ steps = [] }: Partial<Cure>): string[] {
  return steps.flatMap((step) => ('run' in step ? step.run : []))
}

/** `cwd` must be a folder of the test, because a command without --folder is for the cluster there. */
export function type(
  line: string,
  cwd: string,
): Promise<{ exitCode?: number | undefined; stdout: string; stderr: string }> {
  const typed = line.replace(/^kafka-[a-z-]+/, (name) => quote(`${ROOT}/bin/${name}.sh`))
  return execa('sh', ['-c', `${NPM}\n${typed}`], { cwd, reject: false, stdin: 'ignore', timeout: 240_000 })
}
