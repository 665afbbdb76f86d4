/** Writes docs/commands.md from the definitions that `--help` prints. */
import { execFileSync } from 'node:child_process'
import path from 'node:path'
import process from 'node:process'

import { Command, Help, type Option } from 'commander'

import { VERBS_BY_JOB } from '../provision/verbs/registry.ts'
import type { Verb } from '../provision/verbs/verb.ts'

/** An option of so many commands is explained only once. */
const SHARED_BY = 3

export function commandOf({ register }: Verb): Command {
  const program = new Command('npm run provision --').helpOption(false).helpCommand(false)
  register(program, () => Promise.resolve())
  return program.commands[0]!
}

/** The options and exit codes that all commands share. */
export function globalHelp(): string {
  const main = path.resolve(import.meta.dirname, '../provision/main.ts')
  const help = execFileSync(process.execPath, [main, '--help', '--verbose'], { encoding: 'utf8', env: {} })
  return help.slice(help.indexOf('Options:')).trim()
}

export function commandsPage(): string {
  const jobs = Object.entries(VERBS_BY_JOB).map(([job, verbs]) => {
    const lines = verbs.map(
      (verb) =>
        `- [\`${verb.name}\`](#${verb.name}): ${commandOf(verb).summary()}${verb.isForHostsOnly ? ' (hosts only)' : ''}`,
    )
    return `**${job}**\n\n${lines.join('\n')}`
  })
  const commands = Object.values(VERBS_BY_JOB).flat().map(commandOf)
  const shared = sharedOptions(commands.flatMap((command) => [command, ...command.commands]))
  return `${[
    '# Command reference',
    '<!-- npm run docs writes this page. -->',
    "Run a command as `npm run provision -- status` in a checkout, or as `brokerkit status` with the installed package.\n[Kafka's command-line tools](tools.md) have a page of their own.",
    ...jobs,
    '## Global options and exit codes',
    fenced(globalHelp()),
    '## Options that several commands share',
    'The commands below list these options without their description.',
    fenced(listOf(shared)),
    ...commands.flatMap((command) => [
      `## ${command.name()}`,
      ...[command, ...command.commands].map((one) => fenced(helpOf(one, shared))),
    ]),
  ].join('\n\n')}\n`
}

const HELP = Object.assign(new Help(), { helpWidth: 110 })
const textOf = (option: Option): string => `${option.flags} ${HELP.optionDescription(option)}`

/** Maps each one's text to the option. A flag with several meanings is shared only in its most frequent one. */
function sharedOptions(commands: readonly Command[]): Map<string, Option> {
  const options = commands.flatMap((command) => HELP.visibleOptions(command))
  const uses = [...Map.groupBy(options, textOf).values()]
    .filter(({ length }) => length >= SHARED_BY)
    .toSorted((a, b) => a.length - b.length)
  const byFlag = new Map(uses.map(([option]) => [option!.long, option!]))
  return new Map(byFlag.values().map((option) => [textOf(option), option]))
}

function listOf(shared: ReadonlyMap<string, Option>): string {
  const options = [...shared.values()].toSorted((a, b) => a.flags.localeCompare(b.flags))
  const width = Math.max(...options.map(({ flags }) => flags.length))
  return options
    .map((option) => HELP.formatItem(option.flags, width, HELP.optionDescription(option), HELP))
    .join('\n')
}

function helpOf(command: Command, shared: ReadonlyMap<string, Option>): string {
  const help = Object.assign(new Help(), HELP, {
    optionDescription: (option: Option) => (shared.has(textOf(option)) ? '' : HELP.optionDescription(option)),
  })
  return help.formatHelp(command, help).replaceAll(/ +$/gm, '').trim()
}

function fenced(text: string): string {
  return `\`\`\`text\n${text}\n\`\`\``
}
