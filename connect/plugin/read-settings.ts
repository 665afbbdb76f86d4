/** Reads a plugin's keys by its table, and finds all that is wrong with them. */
import { ConfigError } from '../../common/properties/config-error.ts'
import { nearestKey } from '../../common/properties/nearest-key.ts'
import type { Configurable, Problem, Properties, Setting, Settings, ValuesOf } from './settings.ts'

export interface Reading<S extends Settings> {
  /** Complete only if there are no errors. */
  readonly values: ValuesOf<S>
  readonly errors: readonly Problem[]
  readonly warnings: readonly Problem[]
}

/** A typo in such a key would publish what the user has meant to leave out. */
const FILTER = /((in|ex)clude(\.list)?|(white|black)list)$/

/** Returns the keys that begin with the prefix, without it. */
export function below(prefix: string, properties: Properties): Properties {
  const entries = Object.entries(properties).filter(([key]) => key.startsWith(prefix))
  return Object.fromEntries(entries.map(([key, value]) => [key.slice(prefix.length), value]))
}

/** Reads the keys below `prefix`. Problems name the whole key. */
export function readSettings<S extends Settings>(
  plugin: Configurable<S>,
  all: Properties,
  prefix = '',
): Reading<S> {
  const { settings = {} as S, renamed = {}, ignored = [], refused = {} } = plugin
  const properties = below(prefix, all)
  const given = new Map(Object.entries(properties).map(([key, text]) => [key, text.trim()]))
  for (const [old, present] of Object.entries(renamed)) {
    if (given.has(old) && !given.has(present)) given.set(present, given.get(old)!)
    given.delete(old)
  }
  const values: Record<string, unknown> = {}
  const errors: Problem[] = []
  const warnings: Problem[] = []
  for (const [name, declared] of Object.entries(settings)) {
    try {
      values[name] = valueOf(prefix + name, declared, given.get(name))
    } catch (error) {
      errors.push({ key: prefix + name, message: (error as Error).message })
    }
    given.delete(name)
  }
  for (const [name, text] of given) {
    const key = prefix + name
    const refusal = Object.entries(refused).find(([pattern]) => matches(pattern, name))?.[1]
    if (refusal !== undefined) {
      if (text === '' || text.toLowerCase() === refusal.unless?.toLowerCase()) continue
      const only = refusal.unless === undefined ? '' : ` unless it is ${refusal.unless}`
      errors.push({ key, message: `brokerkit does not support ${key}${only}. ${refusal.advice}` })
    } else if (!ignored.some((pattern) => matches(pattern, name))) {
      const near = nearestKey(name, Object.keys(settings))
      const problems = near !== undefined && FILTER.test(near) ? errors : warnings
      problems.push({
        key,
        message: `The key ${key} is unknown and has no effect.${near ? ` Did you mean ${prefix}${near}?` : ''}`,
      })
    }
  }
  if (errors.length === 0)
    for (const { key, message } of plugin.check?.(values as ValuesOf<S>, properties) ?? [])
      errors.push({ key: prefix + key, message })
  return { values: values as ValuesOf<S>, errors, warnings }
}

/** Like `readSettings`, but throws a ConfigError with one line for each error. */
export function settingsOf<S extends Settings>(
  plugin: Configurable<S>,
  all: Properties,
  prefix = '',
): ValuesOf<S> {
  const { values, errors } = readSettings(plugin, all, prefix)
  if (errors.length > 0) throw new ConfigError(errors.map(({ message }) => message).join('\n'))
  return values
}

function valueOf(key: string, declared: Setting, given: string | undefined): unknown {
  const mayBeEmpty =
    declared.default !== undefined && !declared.choices && ['STRING', 'LIST'].includes(declared.type)
  const text = given === undefined || (given === '' && !mayBeEmpty) ? declared.default : given
  if (text === undefined) {
    if (declared.isRequired)
      throw new Error(`Missing required configuration "${key}" which has no default value.`)
    return undefined
  }
  try {
    return declared.parse(text)
  } catch (cause) {
    const shown = declared.type === 'PASSWORD' ? '[hidden]' : text
    throw new Error(`Invalid value ${shown} for configuration ${key}: ${(cause as Error).message}`, { cause })
  }
}

function matches(pattern: string, key: string): boolean {
  const [first = '', ...others] = pattern.split('*')
  const last = others.pop()
  if (last === undefined) return key === first
  let at = key.startsWith(first) ? first.length : Infinity
  for (const part of others) at = key.includes(part, at) ? key.indexOf(part, at) + part.length : Infinity
  return at <= key.length - last.length && key.endsWith(last)
}
