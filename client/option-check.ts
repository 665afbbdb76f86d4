/**
 * Checks the options that an application passes, because JavaScript does not. An unknown option gets a warning. It is refused only
 * if the client would otherwise be less safe than the application has asked.
 */
import { nearestKey } from '../common/properties/nearest-key.ts'

export type Warn = (message: string) => void

/** Prints to stderr, unless the application handles Node's warnings in another way. */
export const warnByDefault: Warn = (message) => process.emitWarning(message, 'BrokerkitWarning')

const KINDS = {
  text: ['a string', (value) => typeof value === 'string'],
  number: ['a number of 0 or more', (value) => typeof value === 'number' && value >= 0],
  flag: ['true or false', (value) => typeof value === 'boolean'],
  function: ['a function', (value) => typeof value === 'function'],
  list: ['an array', Array.isArray],
  object: ['an object', (value) => typeof value === 'object' && !(Symbol.iterator in value!)],
  signal: ['an AbortSignal', (value) => typeof (value as AbortSignal).aborted === 'boolean'],
  /** The owner checks the value. */
  own: ['', () => true],
} satisfies Record<string, [rule: string, fits: (value: unknown) => boolean]>
type Kind = keyof typeof KINDS

/** An option of other clients. */
interface Foreign<Options> {
  /** Matches the name in lower case, without dots, dashes and underscores. */
  readonly names: RegExp
  readonly write: string
  readonly harms?: (value: unknown, options: Options) => boolean
}

export interface OptionRules<Options> {
  /** The class or call, for messages. */
  readonly owner: string
  readonly kinds: Readonly<Record<keyof Options, Kind>>
  readonly foreign?: readonly Foreign<Options>[]
}

/** Returns the options without the undefined ones. Throws a RangeError for a value of the wrong kind. */
export function checkedOptions<Options extends object>(
  rules: OptionRules<Options>,
  options: Options,
  onWarning?: Warn,
): Options {
  const warn = typeof onWarning === 'function' ? onWarning : warnByDefault
  if (typeof options !== 'object' || options === null)
    throw new RangeError(`${rules.owner} needs an object with options, not ${kindOf(options)}.`)
  const result: Record<string, unknown> = {}
  for (const [name, value] of Object.entries(options)) {
    const kind: Kind | undefined = Object.hasOwn(rules.kinds, name)
      ? rules.kinds[name as keyof Options]
      : undefined
    if (
      value === undefined ||
      (value === null && kind !== 'flag') ||
      (value === false && kind === 'function')
    )
      continue
    if (kind === undefined) warn(aboutUnknown(rules, options, name, value))
    const [rule, fits] = KINDS[kind ?? 'own']
    result[name] = fits(value) ? value : meaningOf(value, kind!)
    if (fits(value)) continue
    const problem = `The option ${name} of ${rules.owner} is ${shown(value, kind!)}. It must be ${rule}.`
    if (result[name] === undefined) throw new RangeError(problem)
    warn(problem)
  }
  return result as Options
}

/** Names no value, because it may be a secret. */
export function kindOf(value: unknown): string {
  if (value === null || value === undefined) return String(value)
  const kind = typeof value === 'object' ? Object.prototype.toString.call(value).slice(8, -1) : typeof value
  return `${/^[AO]/.test(kind) ? 'an' : 'a'} ${kind}`
}

function shown(value: unknown, kind: Kind): string {
  if (typeof value === 'number' || typeof value === 'boolean') return String(value)
  return typeof value === 'string' && kind !== 'object' ? JSON.stringify(value) : kindOf(value)
}

/** Some values of the wrong kind do what they seem to do, so programs may rely on them. */
function meaningOf(value: unknown, kind: Kind): unknown {
  if (kind === 'flag' && [null, 0, 1, '', '1', 'true'].includes(value as never)) return Boolean(value)
  return kind === 'number' && typeof value === 'string' && /^-?\d+$/.test(value) ? Number(value) : undefined
}

function aboutUnknown<Options>(
  rules: OptionRules<Options>,
  options: Options,
  name: string,
  value: unknown,
): string {
  const plain = (text: string): string => text.toLowerCase().replaceAll(/[._-]/g, '')
  const known = Object.keys(rules.kinds)
  const foreign = rules.foreign?.find(({ names }) => names.test(plain(name)))
  const write =
    foreign?.write ?? known.find((one) => plain(one).startsWith(plain(name))) ?? nearestKey(name, known)
  const advice = write === undefined ? `Its options are ${known.join(', ')}.` : `Write ${write}.`
  if (foreign?.harms?.(value, options))
    throw new RangeError(`${rules.owner} has no option ${name}. ${advice}`)
  return `${rules.owner} has no option ${name}, and ignores it. ${advice}`
}
