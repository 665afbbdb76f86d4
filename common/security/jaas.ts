/**
 * Reads the options of Java's login modules, where Kafka's brokers have their users and their own password. They come
 * from `sasl.jaas.config`, or from the file that KAFKA_OPTS names:
 *
 *   KafkaServer { org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="secret"; };
 *
 * Errors never quote the text, because it contains passwords.
 */
import { ConfigError } from '../properties/config-error.ts'
import { systemProperty } from '../properties/system-properties.ts'
import { readText } from '../runtime/text-file.ts'

export interface LoginModule {
  /** Empty outside of a section, as in `sasl.jaas.config`. */
  readonly section: string
  readonly className: string
  readonly options: ReadonlyMap<string, string>
}

const FILE = /^=?["']?(?:file:)?([^"']+)/
/** Java leaves `${{…}}` as it is. */
const PLACEHOLDER = /\$\{\{.*?(?:\}\}|$)|\$\{([^}]*)\}/gs
/** Java also takes one slash as the start of a comment. Here it needs a blank before it, so that `a=b/c` is an error. */
const SPACE = /(?:\s|\/\/.*|\/\*[^]*?\*\/|(?<!\S)\/(?!\*).*)*/y
const TEXT = /"((?:[^"\\\n]|\\.)*)"|'((?:[^'\\\n]|\\.)*)'|([^\s"'=;{}/]+)/sy
const ESCAPE = /\\(?:([0-3][0-7]{2}|[0-7]{1,2})|(.))/gs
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
  const file = FILE.exec(systemProperty(kafkaOpts, 'java.security.auth.login.config') ?? '')?.[1]
  if (file === undefined) return []
  let text: string
  try {
    text = readText(file, (source) => parseJaas(source, file))
  } catch (error) {
    if (error instanceof ConfigError) throw error
    throw new ConfigError(`KAFKA_OPTS: cannot read the JAAS file: ${(error as Error).message}`)
  }
  const sections = Map.groupBy(parseJaas(text, file), ({ section }) => section)
  return wanted.map((name) => sections.get(name)).find(Boolean) ?? []
}

/**
 * The options of a module from the JAAS file, with the system property for each `${name}`. Java does not do this for
 * `sasl.jaas.config`. Throws a ConfigError, because a placeholder must never become a password.
 */
export function filledOptions({ section, options }: LoginModule, kafkaOpts: string): Map<string, string> {
  const fill = (option: string, text: string): string => {
    const refuse = (problem: string): never => {
      throw new ConfigError(
        `KAFKA_OPTS: ${option} in the section ${section} of the JAAS file has a placeholder \${NAME} ${problem}. ` +
          'Add -DNAME=VALUE to KAFKA_OPTS. If it is not a placeholder, write ${dollar} for its $, and add -Ddollar=$',
      )
    }
    const value = text.replaceAll(PLACEHOLDER, (all, name: string | undefined) => {
      if (name === undefined) return all
      return name === '/' ? name : (systemProperty(kafkaOpts, name) ?? refuse('without a value'))
    })
    return value === '' && text !== '' ? refuse('with an empty value') : value
  }
  return new Map(Array.from(options, ([option, text]) => [option, fill(option, text)]))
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
    return word ?? unescaped(double ?? single!)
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
      while (!take(/\}/y)) modules.push(module(name, text('a login module or a closing brace')))
      take(/;/y)
    } else {
      modules.push(module('', name))
    }
  }
  return modules
}

function unescaped(text: string): string {
  return text.replaceAll(ESCAPE, (_all, octal: string | undefined, letter: string) =>
    octal === undefined ? (ESCAPES[letter] ?? letter) : String.fromCharCode(Number.parseInt(octal, 8)),
  )
}
