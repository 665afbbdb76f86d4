/** Replaces references such as `${env:PASSWORD}`, and keeps their values out of messages. Only the references are stored. */
import { type Resolvable, resolveReferences } from '../../common/properties/config-providers.ts'
import type { Problem, Properties } from '../plugin/settings.ts'

export interface Resolved {
  readonly properties: Properties
  readonly problems: readonly Problem[]
  /** Returns the text without passwords, and with references in place of their values. */
  readonly hide: (text: string) => string
}

const SECRET_KEY = /password|secret|token$|jaas\.config$/i
/** A shorter value is no secret, and would match much other text. */
const MIN_HIDDEN_CHARS = 4

const isProvider = ([key]: readonly [string, string]): boolean => /^config\.providers($|\.)/.test(key)

/** Only the worker's file may name providers. */
export function resolve(given: Properties, worker: Properties): Resolved {
  const pairs = [
    ...Object.entries(given).filter((pair) => !isProvider(pair)),
    ...Object.entries(worker).filter(isProvider),
  ]
  const entries = new Map<string, Resolvable>(pairs.map(([key, value]) => [key, { value }]))
  resolveReferences(entries, process.env)
  const standIns = new Map<string, string>()
  const open = new Set<string>()
  for (const [key, { value }] of entries)
    if (SECRET_KEY.test(key)) standIns.set(value.trim(), '[hidden]')
    else if (value === given[key]) open.add(value)
    else standIns.set(value.trim(), given[key]!)
  // If the user's name is also the password, hiding the name would give the password away.
  const hidden = [...standIns]
    .filter(([value]) => value.length >= MIN_HIDDEN_CHARS && !open.has(value))
    .sort(([a], [b]) => b.length - a.length)
  return {
    properties: Object.fromEntries([...entries].map(([key, { value }]) => [key, value])),
    problems: [...entries].flatMap(([key, { problem }]) =>
      problem === undefined
        ? []
        : { key, message: `The worker cannot resolve the reference in ${key}: ${problem}` },
    ),
    hide: (text) => hidden.reduce((rest, [value, standIn]) => rest.replaceAll(value, () => standIn), text),
  }
}
