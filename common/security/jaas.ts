/**
 * Reads the options of Java's login modules, where Kafka's brokers have their users and their own password. They come
 * from `sasl.jaas.config`, or from the file that KAFKA_OPTS names:
 *
 *   KafkaServer { org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="secret"; };
 *
 * Errors never quote the text, because it contains passwords.
 */
import { readFileSync } from 'node:fs'
import { ConfigError } from '../properties/config-error.ts'
import { decodeText } from '../runtime/text-file.ts'

export interface LoginModule {
  /** Empty outside of a section, as in `sasl.jaas.config`. */
  readonly section: string
  readonly className: string
  readonly options: ReadonlyMap<string, string>
}

const FILE_OPTION = /-Djava\.security\.auth\.login\.config==?["']?(?:file:)?([^\s"']+)/
const SPACE = /(?:\s|\/\/.*|\/\*[^]*?\*\/)*/y
const TEXT = /"((?:[^"\\\n]|\\.)*)"|'((?:[^'\\\n]|\\.)*)'|([^\s"'=;{}/]+)/y
const FLAG = /(?:required|requisite|sufficient|optional)\b/iy
const ESCAPES: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
}

/** The modules of the first of the sections `wanted` that the file has. Throws a ConfigError. */
export function modulesInFile(kafkaOpts: string, wanted: readonly string[]): LoginModule[] {
  const file = FILE_OPTION.exec(kafkaOpts)?.[1]
  if (file === undefined) return []
  let text: string
  try {
    text = decodeText(readFileSync(file))
  } catch (error) {
    throw new ConfigError(`KAFKA_OPTS: cannot read the JAAS file: ${(error as Error).message}`)
  }
  const sections = Map.groupBy(parseJaas(text, file), ({ section }) => section)
  return wanted.map((name) => sections.get(name)).find(Boolean) ?? []
}

/** `place` is for error messages. */
export function parseJaas(source: string, place: string): LoginModule[] {
  let position = 0
  const match = (pattern: RegExp): RegExpExecArray | null => {
    pattern.lastIndex = position
    const found = pattern.exec(source)
    if (found !== null) position = pattern.lastIndex
    return found
  }
  const take = (pattern: RegExp): RegExpExecArray | null => match(SPACE) && match(pattern)
  const expect = (pattern: RegExp, what: string): RegExpExecArray => {
    const found = take(pattern)
    if (found !== null) return found
    const lines = source.slice(0, position).split('\n')
    throw new ConfigError(
      `${place}: expected ${what} in line ${lines.length}, column ${lines.at(-1)!.length + 1}`,
    )
  }
  const text = (what: string): string => {
    const [, double, single, word] = expect(TEXT, what)
    return (
      word ?? (double ?? single!).replaceAll(/\\(.)/g, (_all, letter: string) => ESCAPES[letter] ?? letter)
    )
  }
  const module = (section: string, className: string): LoginModule => {
    expect(FLAG, 'the word required')
    const options = new Map<string, string>()
    while (!take(/;/y)) {
      const name = text('an option or a semicolon')
      expect(/=/y, 'an equals sign')
      options.set(name, text('a value in quotes'))
    }
    return { section, className, options }
  }

  const modules: LoginModule[] = []
  while (!take(/$/y)) {
    const name = text('the name of a login module')
    if (take(/\{/y)) {
      while (!take(/\}\s*;?/y)) modules.push(module(name, text('a login module or a closing brace')))
    } else {
      modules.push(module('', name))
    }
  }
  return modules
}
