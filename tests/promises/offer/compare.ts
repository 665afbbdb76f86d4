/** Lists what one release offered and another one does not, each in a line that names it. Additions are fine. */
import { isDeepStrictEqual } from 'node:util'

import type { JsonFields } from './json-fields.ts'

type Fields = Readonly<Record<string, unknown>>

/** A tree whose leaves are words with spaces between them. A record in this form has one line for each leaf. */
export interface Words {
  readonly [name: string]: string | Words
}

/** A later release may lower these bounds. */
const LOWER_BOUNDS: ReadonlySet<string> = new Set(['min', 'minimum', 'minLength', 'minItems'])
/** A later release may raise these bounds. */
const UPPER_BOUNDS: ReadonlySet<string> = new Set(['max', 'maximum', 'maxLength', 'maxItems'])
/** A later release may add to these lists. */
const CHOICES: ReadonlySet<string> = new Set(['values', 'enum'])
/** A later release may drop these conditions. */
const CONDITIONS: ReadonlySet<string> = new Set(['isRequired', 'isIgnored', 'pattern'])

/** `before` and `now` must have equal structures. */
export function lostIn(before: unknown, now: unknown, place = ''): string[] {
  const key = place.split(' > ').at(-1)!
  if (LOWER_BOUNDS.has(key)) return unless(now === undefined || Number(now) <= Number(before ?? -Infinity))
  if (UPPER_BOUNDS.has(key)) return unless(now === undefined || Number(now) >= Number(before ?? Infinity))
  if (CHOICES.has(key) && (now === undefined || before === undefined)) return unless(now === undefined)
  if (CONDITIONS.has(key)) return unless(now === undefined || now === false || now === before)
  if (key === 'required') {
    const known = new Set(before as readonly string[] | undefined)
    const wanted = (now ?? []) as readonly string[]
    return wanted.flatMap((one) => (known.has(one) ? [] : [`${place}: ${one} is new there`]))
  }
  if (key === 'default') return unless(isDeepStrictEqual(now, before))
  if (Array.isArray(before) && !before.some(isObject)) {
    const there = new Set([now].flat())
    return before.flatMap((one) => (there.has(one) ? [] : [`${place}: ${String(one)} is missing`]))
  }
  if (!isObject(before)) return unless(before === undefined || now === before)
  if (!isObject(now)) return [`${place} is missing`]
  return [...new Set([...Object.keys(before), ...Object.keys(now)])].flatMap((name) => {
    const inner = place === '' ? name : `${place} > ${name}`
    // An addition breaks a promise only if it is required.
    if (isObject(now[name]) && !Array.isArray(now[name]) && before[name] === undefined)
      return now[name]['isRequired'] === true ? [`${inner} is new, and required`] : []
    return lostIn(before[name], now[name], inner)
  })

  function unless(isKept: boolean): string[] {
    return isKept ? [] : [`${place}: was ${JSON.stringify(before)}, is ${JSON.stringify(now)}`]
  }
}

/**
 * Each earlier outcome needs a present one with all of its fields. If there is none, the result lists what the nearest one lacks.
 */
export function lostOutcomes(
  before: readonly JsonFields[],
  now: readonly JsonFields[],
  place: string,
): string[] {
  return before.flatMap((fields) => {
    const lost = now.map((one) => lostFields(fields, one, place))
    return lost.toSorted((a, b) => a.length - b.length)[0] ?? [`${place} is missing`]
  })
}

/** A program that reads a field must still find it, and must find no new type of value there. Words in quotes are texts. */
export function lostFields(before: JsonFields, now: JsonFields, place: string): string[] {
  return Object.entries(before).flatMap(([name, words]) => {
    const found = now[name]
    if (found === undefined) return [`${place} > ${name} is missing`]
    const isText = (word: string): boolean => word.startsWith('"')
    const gone = words.filter((word) => isText(word) && !found.includes(word) && !found.includes('string'))
    const kinds = new Set(words.map((word) => (isText(word) ? 'string' : word)))
    const strange = found.filter((word) => !kinds.has(isText(word) ? 'string' : word))
    return [
      ...gone.map((word) => `${place} > ${name} is never ${word} now`),
      ...strange.map((word) => `${place} > ${name} may be ${word} now`),
    ]
  })
}

/** Each earlier name must still be there, with each of its words. */
export function lostWords(before: Words, now: Words, place: string): string[] {
  return Object.entries(before).flatMap(([name, was]) => {
    const [is, inner] = [now[name], `${place} > ${name}`]
    if (typeof was === 'object' && typeof is === 'object') return lostWords(was, is, inner)
    if (typeof was !== 'string' || typeof is !== 'string') return [`${inner} is missing`]
    const there = new Set(['', ...is.split(' ')])
    return was.split(' ').flatMap((word) => (there.has(word) ? [] : [`${inner} > ${word} is missing`]))
  })
}

function isObject(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null
}
