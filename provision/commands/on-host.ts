/** Runs our programs on a host with the release's Node. */
import { PROPERTIES_VARIABLE } from './host-layout.ts'
import { compiledIn } from './release.ts'
import { asUser, command, script, type Command } from './shell.ts'

/**
 * Uses the code that was compiled when the release was unpacked. Without it, a short program spends half its time on
 * compiling.
 */
function node(home: string, user: string, ...words: readonly string[]): Command {
  const variables = [
    ...compiledIn(`${home}/current`),
    // As in the units.
    'NODE_USE_SYSTEM_CA=1',
    `${PROPERTIES_VARIABLE}=${home}/config/server.properties`,
  ]
  return asUser(user, command('env', ...variables, `${home}/current/bin/node`, ...words))
}

/** Runs the program on stdin (hosts/program-text.ts). It can import only Node's own modules. */
export function runProgram(home: string, user: string, ...values: readonly string[]): Command {
  return node(home, user, '--input-type=module', '-', ...values)
}

/** Runs a program of the release's provision/on-host. */
export function releaseProgram(
  home: string,
  user: string,
  name: string,
  ...values: readonly string[]
): Command {
  return node(home, user, `${home}/current/provision/on-host/${name}.ts`, ...values)
}

/** Runs a program of the release in this folder, which need not be in use. */
export function programOf(release: string, user: string, file: string): Command {
  return asUser(user, command('env', ...compiledIn(release), `${release}/bin/node`, `${release}/${file}`))
}

/** Node's arguments to print the broker's table of settings as JSON, in the folder of any release. */
export const PRINT_KEYS = [
  '--input-type=module',
  '--eval',
  'import { BROKER_KEYS } from "./broker/config/broker-keys.ts"; ' +
    'console.log(JSON.stringify(BROKER_KEYS, (key, value) => (key === "doc" || key === "pattern" ? undefined : value)))',
] as const

export function keysOfRelease(home: string, user: string, id: string): Command {
  const release = `${home}/releases/${id}`
  return asUser(
    user,
    script('cd "$1"; shift; exec env "$@"', release, ...compiledIn(release), 'bin/node', ...PRINT_KEYS),
  )
}

/** Runs a program by its path in tools/. It chooses the listener by the settings of the host's broker. */
export function tool(
  home: string,
  user: string,
  name: string,
  bootstrap: readonly string[],
  ...words: readonly string[]
): Command {
  return node(home, user, `${home}/current/tools/${name}.ts`, '--bootstrap', bootstrap.join(','), ...words)
}
