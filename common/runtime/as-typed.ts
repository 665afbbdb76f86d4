/**
 * Adapts the commands and paths in messages to the way in which brokerkit was installed.
 *
 * Messages are written for a checkout: `npm run provision -- status`, docs/runbooks/quorum.md. Users of the installed
 * package type `brokerkit status` instead, and find the pages in the folder of the package.
 */
import path from 'node:path'

const PACKAGE = path.resolve(import.meta.dirname, '../..')
/** npm puts the commands of a project's packages here, where only npx finds them. */
const PROJECT_COMMANDS = path.join('node_modules', '.bin')

/** The path with which the user started this process, or the command that has started it in the background. */
export function typedProgram(): string {
  return process.env['BROKERKIT_STARTED_BY'] ?? process.argv[1] ?? ''
}

/** Stands for `typedProgram` on another machine. It has no folder of this machine. */
export function portableProgram(program = typedProgram()): string {
  if (!isInstalled(program)) return 'npm'
  return program.includes(PROJECT_COMMANDS) ? path.join(PROJECT_COMMANDS, 'brokerkit') : 'brokerkit'
}

function isInstalled(program: string): boolean {
  return path.basename(program).startsWith('brokerkit')
}

export function asTyped(text: string, program = typedProgram()): string {
  if (!isInstalled(program)) return text
  const npx = program.includes(PROJECT_COMMANDS) ? 'npx ' : ''
  // A host does not know the folder of the operator's package.
  const folder = path.isAbsolute(program) ? PACKAGE : ''
  const command = `${npx}brokerkit`
  return text
    .replaceAll(/npm run provision(?: --(?!\S))?/g, command)
    .replaceAll(/npm run broker(?: --(?!\S))?/g, `${command} broker`)
    .replaceAll(/npm run ui(?: --(?!\S))?/g, `${command} console`)
    .replaceAll(/(?<![\w/.-])bin\/(?=kafka-)/g, npx)
    .replaceAll('npm run deploy', 'npm run deploy (in a checkout of brokerkit)')
    .replaceAll(/(?<![\w/.-])(?:docs\/[\w/-]+\.md|examples\/)/g, (name) => path.join(folder, name))
}
