/** Tests a field of a JSON value. Numbers are compared by their digits, so that a long id does not match its neighbours. */
import type { Filter } from '../../api/messages.ts'
import { Refusal } from '../../http/handler.ts'
import { hasEscape, jsonStart, mayBeJson } from './json-forms.ts'

const NUMBER = /^(-?)(0|[1-9]\d*)(?:\.(\d+))?(?:e([+-]?\d+))?$/i
const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.e+-]*/gi
/** Python writes these words for numbers that JSON lacks. */
const STRING_OR_WORD = /"[^"\\]*(?:\\.[^"\\]*)*"?|NaN|-?Infinity/gs

/**
 * The test gives undefined for a value that might match, but is not JSON.
 * The value `42` finds the number and the string. `"42"` finds only the string. A refusal quotes nothing: it goes to the audit log.
 */
export function fieldTest({
  path,
  value,
}: NonNullable<Filter['field']>): (bytes: Buffer) => boolean | undefined {
  const steps = stepsOf(path)
  const names = steps.filter((step) => !isIndex(step)).map((step) => Buffer.from(step))
  const wanted = value === undefined ? undefined : parsed(value)
  if (typeof wanted === 'object' && wanted !== null)
    throw new Refusal(
      'invalid',
      'A field is compared with a string, a number, true, false or null. Name a field inside of the object or list.',
    )
  const text = typeof wanted === 'string' ? wanted : value
  const parts =
    text !== undefined && typeof wanted !== 'number' ? [Buffer.from(text.trim()), ...names] : names
  const digits = typeof wanted === 'number' ? exactly(value!.trim()) : undefined
  return (bytes) => {
    if (!mayBeJson(bytes)) return undefined
    if (!parts.every((part) => bytes.includes(part)) && !hasEscape(bytes)) return false
    let json = bytes.toString('utf8', jsonStart(bytes))
    const root = parsed(json) ?? parsed((json = quoted(json, STRING_OR_WORD)))
    if (root === undefined) return undefined
    const found = valuesAt(root, steps)
    if (text === undefined) return found.length > 0
    if (found.includes(text)) return true
    if (!found.includes(wanted)) return false
    if (digits === undefined) return true
    return valuesAt(parsed(quoted(json, STRING_OR_NUMBER)), steps).some(
      (one, index) => found[index] === wanted && exactly(one as string) === digits,
    )
  }
}

function quoted(json: string, tokens: RegExp): string {
  return json.replaceAll(tokens, (token) => (token.startsWith('"') ? token : `"${token}"`))
}

function stepsOf(path: string): string[] {
  const steps = path
    .trim()
    .replace(/^\$(?=[.[])/, '')
    .replaceAll(/\[\*?\]/g, '')
    .replaceAll(/\[(\d+)\]/g, '.$1')
    .replace(/^\./, '')
    .split('.')
  if (steps.every((step) => /^[^[\]"=]+$/.test(step) && step !== '*')) return steps
  throw new Refusal(
    'invalid',
    'The path of the field is invalid. Write it like order.status or items[0].sku, and enter the value separately.',
  )
}

function isIndex(step: string): boolean {
  return /^\d+$/.test(step)
}

/** A list without an index stands for each of its items. A name may have dots, such as `log.level`. */
function valuesAt(root: unknown, steps: readonly string[]): unknown[] {
  const found: unknown[] = []
  const open: [value: unknown, depth: number][] = [[root, 0]]
  for (const [value, depth] of open) {
    if (depth === steps.length) found.push(value)
    if (Array.isArray(value) && !isIndex(steps[depth] ?? ''))
      for (const item of value) open.push([item, depth])
    else if (typeof value === 'object' && value !== null)
      for (let end = depth + 1; end <= steps.length; end++) {
        const name = steps.slice(depth, end).join('.')
        if (Object.hasOwn(value, name)) open.push([Reflect.get(value, name), end])
      }
  }
  return found
}

/** The same text for all spellings of a number, such as 1.50 and 15e-1. */
function exactly(number: string): string {
  const [, sign, whole = '', fraction = '', exponent = '0'] = NUMBER.exec(number)!
  const digits = (whole + fraction).replace(/^0+/, '')
  let end = digits.length
  while (digits[end - 1] === '0') end -= 1
  return end === 0
    ? '0'
    : `${sign}0.${digits.slice(0, end)}e${Number(exponent) + digits.length - fraction.length}`
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
