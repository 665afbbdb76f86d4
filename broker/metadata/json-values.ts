/**
 * The forms that several kinds of values in the tree share. Each reader throws if the JSON has another form. `what`
 * names the field for the error. No error quotes a value, because values may be secret.
 */

export function encodeConfigs(configs: ReadonlyMap<string, string>): string {
  return JSON.stringify({ version: 1, config: Object.fromEntries(configs) })
}

export function decodeConfigs(text: string): ReadonlyMap<string, string> {
  const config = object(parseObject(text)['config'], 'config')
  return new Map(
    Object.entries(config).map(([key, value]) => {
      if (typeof value === 'string') return [key, value]
      // People write numbers and booleans without quotes.
      if (typeof value === 'number' || typeof value === 'boolean') return [key, String(value)]
      throw new Error(`${key} is not a string`)
    }),
  )
}

export function parseObject(text: string): Readonly<Record<string, unknown>> {
  let value: unknown
  try {
    value = JSON.parse(text)
  } catch {
    // The parser's own message quotes the text.
    throw new Error('the value is not JSON')
  }
  return object(value, 'the value')
}

export function object(value: unknown, what: string): Readonly<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    throw new Error(`${what} is not an object`)
  return value as Readonly<Record<string, unknown>>
}

export function array(value: unknown, what: string): readonly unknown[] {
  if (!Array.isArray(value)) throw new Error(`${what} is not a list`)
  return value
}

export function integer(value: unknown, what: string): number {
  if (!Number.isSafeInteger(value)) throw new Error(`${what} is not an integer`)
  return value as number
}

export function string(value: unknown, what: string): string {
  if (typeof value !== 'string') throw new Error(`${what} is not a string`)
  return value
}
