/** Writes a tool's `--help` from its table of options. */
import type { Option } from './options.ts'
import type { Tool } from './tool.ts'

const WIDTH = 100
const INDENT = 36

export function helpOf(name: string, { summary, examples, commands = {}, options }: Tool): string {
  const rows = (own: boolean): string[] =>
    Object.entries(options)
      .filter(([, option]) => (option.own ?? false) === own)
      .map(([key, option]) => row(formOf(key, option), option.help))
  const sections = {
    Examples: Object.entries(examples).map(([line, does]) => `  # ${does}\n  ${`${name} ${line}`.trim()}`),
    Commands: Object.entries(commands).map(([command, does]) => row(command, does)),
    Options: rows(false),
    "Options that Kafka's tool lacks": rows(true),
  }
  const filled = Object.entries(sections).filter(([, lines]) => lines.length > 0)
  return [summary, ...filled.map(([title, lines]) => `${title}:\n${lines.join('\n')}`)].join('\n\n')
}

/** `--name` for a word, `-n` for a letter. */
export function dashed(name: string): string {
  return name.length === 1 ? `-${name}` : `--${name}`
}

function formOf(name: string, { aliases = [], value, optionalValue, manyValues }: Option): string {
  const names = [name, ...aliases].map(dashed).join(', ')
  if (value === undefined) return names
  return `${names} ${optionalValue ? `[${value}]` : value}${manyValues ? '…' : ''}`
}

function row(form: string, text: string): string {
  const margin = `\n${' '.repeat(INDENT)}`
  const lines = text.match(new RegExp(`\\S.{0,${WIDTH - INDENT - 1}}(?=\\s|$)|\\S+`, 'g')) ?? []
  const start = `  ${form}  `
  return (start.length > INDENT ? start.trimEnd() + margin : start.padEnd(INDENT)) + lines.join(margin)
}
