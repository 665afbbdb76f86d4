/**
 * Writes scripts with which a shell completes commands, options and choices. A script has all words in it, so the Tab key starts no
 * program. Where it knows no word, the shell completes file names.
 */
import { shellWord } from '../common/runtime/words.ts'
import { dashed } from './help.ts'
import type { Tool } from './tool.ts'

/** A word that may follow `brokerkit`. */
export interface Completable extends Pick<Tool, 'summary' | 'options' | 'commands'> {
  readonly name: string
  /** It is also a program of its own, with and without `.sh`. */
  readonly isTool: boolean
}

export const SHELLS = { bash, zsh, fish }

function bash(all: readonly Completable[]): string {
  return `${wordsFunction(all)}
_brokerkit() {
  local name=\${1##*/} offered
  if [[ $name == brokerkit && $COMP_CWORD -gt 1 ]]; then name=\${COMP_WORDS[1]}; fi
  _brokerkit_words "\${name%.sh}" "$3"
  COMPREPLY=($(compgen -W "$offered" -- "$2"))
}
complete -o default -F _brokerkit ${programsOf(all)}
`
}

function zsh(all: readonly Completable[]): string {
  return `${wordsFunction(all)}
_brokerkit() {
  local name=\${words[1]:t} offered
  if [[ $name == brokerkit && $CURRENT -gt 2 ]]; then name=\${words[2]}; fi
  _brokerkit_words "\${name%.sh}" "\${words[CURRENT-1]}"
  compadd -- \${=offered} || _files
}
compdef _brokerkit ${programsOf(all)}
`
}

/** A function for bash and zsh. It gets the command and the previous word, and sets `offered`. */
function wordsFunction(all: readonly Completable[]): string {
  const row = (name: string, previous: readonly string[], words: readonly string[]): string =>
    `    ${previous.map((word) => `${name}:${word}`).join('|')}) offered=${shellWord(words.join(' '))} ;;`
  const rows = all.flatMap(({ name, options, commands = {} }) => [
    ...Object.entries(options)
      .filter(([, { value, optionalValue, choices }]) => choices ?? (value !== undefined && !optionalValue))
      .map(([key, { aliases = [], choices = [] }]) => row(name, [key, ...aliases].map(dashed), choices)),
    row(name, ['*'], [...Object.keys(commands), ...Object.keys(options).map(dashed)]),
  ])
  const names = all.map(({ name }) => name)
  return `_brokerkit_words() {
  case "$1:$2" in
${[row('brokerkit', ['*'], names), ...rows].join('\n')}
  esac
}`
}

function programsOf(all: readonly Completable[]): string {
  return ['brokerkit', ...all.flatMap(({ name, isTool }) => (isTool ? [name, `${name}.sh`] : []))].join(' ')
}

function fish(all: readonly Completable[]): string {
  const lines = all.flatMap(({ name, isTool, summary, options, commands = {} }) => {
    const words = [
      ...Object.entries(commands).map(([command, does]) => `-a ${command} ${described(does)}`),
      ...Object.entries(options).map(([key, { value, optionalValue, choices, help }]) => {
        const takes = choices
          ? ` -x -a ${shellWord(choices.join(' '))}`
          : value && !optionalValue
            ? ' -r'
            : ''
        return `${key.length === 1 ? '-s' : '-l'} ${key}${takes} ${described(help)}`
      }),
    ]
    return [
      `complete -c brokerkit -n __fish_use_subcommand -f -a ${name} ${described(summary)}`,
      ...words.map((word) => `complete -c brokerkit -n '__fish_seen_subcommand_from ${name}' ${word}`),
      ...(isTool ? words.map((word) => `complete -c ${name} -c ${name}.sh ${word}`) : []),
    ]
  })
  return `${lines.join('\n')}\n`
}

/** The first sentence of a help text. In fish, a backslash escapes also between single quotes. */
function described(help: string): string {
  return `-d ${shellWord(help.split(/\.(?:\s|$)/)[0]!.replaceAll('\\', '\\\\'))}`
}
