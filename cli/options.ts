/**
 * Reads a tool's command line by its table of options. The same table gives `--help` and the completion.
 *
 * Kafka's tools use two parsers, and scripts rely on both. Most tools take one dash as well as two, but no shortened
 * names. The tools with subcommands and the producer's perf test take any start of a name that fits only one option.
 * Our own options (`own`) never take part in that, so they cannot make a script's shortened name ambiguous.
 */
import { UsageError } from './failures.ts'

export interface Option {
  /** One or two plain sentences for `--help`. */
  readonly help: string
  /** The name of the value in `--help`. An option without it is a flag. */
  readonly value?: string
  /** The value may be left out. It then reads as ''. */
  readonly optionalValue?: true
  /** The option takes all words up to the next option. */
  readonly manyValues?: true
  /** The values that the completion offers. */
  readonly choices?: readonly string[]
  /** Other names, such as `t` for `-t`. */
  readonly aliases?: readonly string[]
  /** Names that Kafka has removed. They work, and a line on stderr gives the present name. */
  readonly formerNames?: readonly string[]
  /** Kafka's tool lacks this option. */
  readonly own?: true
}

export type OptionTable = Readonly<Record<string, Option>>

export interface Syntax<Table extends OptionTable = OptionTable> {
  readonly options: Table
  readonly shortenedNames?: true
}

/** The range of most numbers in Kafka's protocol, for `Given.integer`. */
export const INT32 = { min: -(2 ** 31), max: 2 ** 31 - 1 }

const NEGATIVE_NUMBER = /^-\d/

/** What a command line says. Options have the names of the table, also if the user typed another name. */
export class Given<Name extends string = string> {
  /** The words that belong to no option, such as a subcommand or a file. */
  readonly words: string[] = []
  /** Each option with its value, in the order of the command line. A flag has the value ''. */
  readonly inOrder: (readonly [Name, string])[] = []
  /** The former names on the command line, each with the present name. */
  readonly formerNames = new Map<string, Name>()

  has(name: Name): boolean {
    return this.inOrder.some(([given]) => given === name)
  }

  /** The values of an option that may be repeated. */
  all(name: Name): string[] {
    return this.inOrder.filter(([given]) => given === name).map(([, value]) => value)
  }

  /** This method and the following ones throw a UsageError if the option is repeated, or if its value is wrong. */
  text(name: Name): string | undefined {
    const values = this.all(name)
    if (values.length > 1)
      throw new UsageError(`Found multiple arguments for option ${name}, but you asked for only one`)
    return values[0]
  }

  required(name: Name): string {
    const text = this.text(name)
    if (text === undefined) throw new UsageError(`Missing required argument "[${name}]"`)
    return text
  }

  integer(name: Name, { min = -Infinity, max = Infinity } = {}): number | undefined {
    const text = this.text(name)
    if (text !== undefined && !/^[+-]?\d+$/.test(text))
      throw new UsageError(`Cannot parse argument '${text}' of option ${name}`, 'It must be a whole number.')
    if (Number(text) < min || Number(text) > max)
      throw new UsageError(
        `Cannot parse argument '${text}' of option ${name}`,
        `It must be between ${min} and ${max}.`,
      )
    return text === undefined ? undefined : Number(text)
  }

  /** The values of an option of the form `key=value`. As in Kafka, a lone `key` has the value ''. */
  pairs(name: Name): [string, string][] {
    return this.all(name).map((pair) => {
      const [key, ...value] = pair.split('=')
      return [key!, value.join('=')]
    })
  }

  /** Throws a UsageError if `name` is given together with one of `others`. */
  exclude(name: Name, others: readonly Name[]): void {
    const other = this.has(name) ? others.find((one) => one !== name && this.has(one)) : undefined
    if (other !== undefined) throw new UsageError(`Option "[${name}]" can't be used with option "[${other}]"`)
  }
}

export function parseOptions<Table extends OptionTable>(
  syntax: Syntax<Table>,
  args: readonly string[],
): Given<keyof Table & string> {
  const given = new Given<keyof Table & string>()
  const rest = [...args]
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    if (word === '--') given.words.push(...rest.splice(0))
    else if (!looksLikeOption(word)) given.words.push(word)
    else {
      const [, typed = '', inline] = /^--?([^=]*)(?:=(.*))?$/s.exec(word)!
      const [name, option] = optionCalled(syntax, typed)
      if (option.formerNames?.includes(typed)) given.formerNames.set(typed, name)
      for (const value of takeValues(name, option, inline, rest)) given.inOrder.push([name, value])
    }
  }
  return given
}

function looksLikeOption(word: string): boolean {
  return word.startsWith('-') && word !== '-' && !NEGATIVE_NUMBER.test(word)
}

/** Removes the values of an option from the start of `rest`. */
function takeValues(name: string, option: Option, inline: string | undefined, rest: string[]): string[] {
  if (option.value === undefined) return ['']
  const hasValue = (): boolean => rest.length > 0 && !looksLikeOption(rest[0]!)
  if (inline === undefined && option.optionalValue && !hasValue()) return ['']
  const first = inline ?? rest.shift()
  if (first === undefined) throw new UsageError(`Option ${name} requires an argument`)
  const values = [first]
  if (option.manyValues) while (hasValue()) values.push(rest.shift()!)
  return values
}

function optionCalled({ options, shortenedNames }: Syntax, typed: string): [string, Option] {
  const rows = Object.entries(options)
  const exact = rows.find(([name, { aliases = [], formerNames = [] }]) =>
    [name, ...aliases, ...formerNames].includes(typed),
  )
  if (exact !== undefined) return exact
  const longer = rows.filter(([name, { own }]) => typed !== '' && name.startsWith(typed) && !own)
  if (shortenedNames && longer.length === 1) return longer[0]!
  const advice =
    longer.length > 0 ? `Did you mean ${longer.map(([name]) => `--${name}`).join(' or ')}?` : undefined
  throw new UsageError(`${typed} is not a recognized option`, advice)
}
