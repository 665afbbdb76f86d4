/**
 * Finds words that an operator typed, but that a verb would ignore: unknown words, and options that npm took for itself
 * because `--` was missing. Without them, a verb could stop another cluster, or all brokers instead of one.
 */
import type { Command, Option } from 'commander'

import { nearestKey } from '../common/properties/nearest-key.ts'

const PROGRAM = 'npm run provision --'
/** npm's own options. They may come from an .npmrc, so they are ignored here. */
const NPMS_OWN: ReadonlySet<string> = new Set(['help', 'json', 'version', 'yes'])

/** Returns an error message if npm has taken options from the command line. `words` is what npm has left of it. */
export function takenByNpm(
  program: Command,
  words: readonly string[],
  environment: Readonly<Record<string, string | undefined>>,
): string | undefined {
  const verb = program.commands.find((command) => words.includes(command.name()))
  // npm passes the options that it took in the environment. An option without a value has "true" there, and so has an
  // option with a space before its value.
  const valueOf = ({ long }: Option): string | undefined => environment[`npm_config_${nameOf(long!)}`]
  const taken = [...program.options, ...(verb?.options ?? [])].filter((option) => {
    const [{ long, negate }, value] = [option, valueOf(option)]
    const isSaid = words.some((word) => word === long || word.startsWith(`${long}=`))
    // A variable such as npm_config_audit=false comes from the shell. npm passes no option in that form.
    if (value === 'false' && !option.required) return false
    return !isSaid && value !== undefined && negate === (value === '') && !NPMS_OWN.has(nameOf(long!))
  })
  if (taken.length === 0) return undefined
  const others = words.filter((word) => word !== verb?.name())
  const parted = taken.filter((option) => option.required && valueOf(option) === 'true')
  const options = taken.map((option) => {
    if (!option.required) return option.long!
    return `${option.long} ${parted.includes(option) ? others[0] : valueOf(option)}`
  })
  const meant = parted.length === 0 ? [...others, ...options] : options
  // With several words, it is unclear which one is the value of which option.
  const isClear = parted.length === 0 || (parted.length === 1 && others.length === 1)
  const line = [PROGRAM, ...(verb === undefined ? [] : [verb.name()]), ...(isClear ? meant : ['…'])]
  return (
    `npm consumed ${taken.map(({ long }) => long).join(', ')}, because the separator -- is missing. Nothing was done. ` +
    `Type: ${line.join(' ')}`
  )
}

/** Returns an error message if a command got words that it does not know. */
export function unknownWords(command: Command): string | undefined {
  const { args, options, parent, registeredArguments: known } = command
  const extra = known.at(-1)?.variadic === true ? undefined : args[known.length]
  if (extra === undefined) return undefined
  if (parent === null) {
    const verbs = command.commands.map((verb) => verb.name())
    const nearest = nearestKey(extra, verbs)
    return `unknown command '${extra}' (${nearest === undefined ? '--help lists them' : `did you mean ${nearest}?`})`
  }
  const name = command.name()
  const list = Object.values(command.opts()).find((value) => String(value).endsWith(','))
  if (list !== undefined)
    return `there is a space between ${list} and ${extra}. Remove it, or put the list in quotes. Nothing was done.`
  const isNode = /^\d+$/.test(extra) && options.some(({ long }) => long === '--node')
  return (
    `${name} does not accept the argument '${extra}'. Nothing was done. ` +
    `Type: ${PROGRAM} ${name} ${isNode ? `--node ${extra}` : '--help'}`
  )
}

function nameOf(long: string): string {
  return long.replace(/^--(no-)?/, '').replaceAll('-', '_')
}
