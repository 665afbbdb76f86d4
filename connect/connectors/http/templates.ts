/** Addresses and headers with `${topic}`, `${key}` and `${field}`. A value stays data. No error quotes a text, which may have a secret. */
import { valueText } from '../../convert/value-text.ts'
import { bufferOf, isFields } from '../../convert/values.ts'
import type { SinkRecord, Value } from '../../plugin/data.ts'
import { nestedField } from '../nested-field.ts'

export type Headers = Readonly<Record<string, string>>

const PLACE = /\$\{([^}]+)\}/g
const DOT_SEGMENT = /^[^?#]*[/\\](\.|%2e){1,2}([/\\?#]|$)/i

export const isHeaderValue = (text: string): boolean => /^[\t -~\x80-\xff]*$/.test(text)

export function filled(
  template: string,
  record: SinkRecord,
  escape: (text: string, place: string) => string = String,
): string {
  return template.replace(PLACE, (place, name: string) => {
    if (name === 'topic') return escape(record.topic, place)
    return escape(textOf(name === 'key' ? plainKey(record) : fieldFor(record, name)), place)
  })
}

function plainKey({ key = null }: SinkRecord): Value {
  if (!isFields(key)) return key
  const [only = null, ...more] = Object.values(key)
  if (more.length === 0 && !isFields(only)) return only
  const places = Object.keys(key).map((name) => `\${${name}}`)
  throw new Error(`The key is not a single value. Name its fields in place of \${key}: ${places.join('/')}.`)
}

function fieldFor({ key = null, value }: SinkRecord, name: string): Value {
  try {
    return nestedField(value ?? key, name)
  } catch (cause) {
    if (value !== null) throw cause
    throw new Error(
      `The record is a tombstone, and its key has no field ${name}. Use \${key}, or check key.converter.`,
      { cause },
    )
  }
}

/** An address with only a part of the key could name many resources, so it gets the key. */
export function deletionTemplate(template: string, { key = null }: SinkRecord): string {
  const has = (name: string): boolean => template.includes(`\${${name}}`)
  const fields = isFields(key) ? Object.keys(key) : []
  return has('key') || (fields.length > 0 && fields.every(has))
    ? template
    : template.replace(/\/?(?=[?#]|$)/, '/${key}')
}

/** Tells keys apart. No service sees it. */
export function keyText({ key = null, keySchema }: SinkRecord): string {
  return keySchema?.type === 'struct' && key !== null ? valueText(key, keySchema) : textOf(key)
}

function textOf(value: Value): string {
  if (value instanceof Uint8Array) return bufferOf(value).toString()
  return value === null ? '' : valueText(value)
}

export function checkUrl(template: string): void {
  if (
    /^https?:\/\/[^/\\?#{\s]+([/?]|$)/i.test(template) &&
    URL.canParse(template) &&
    !DOT_SEGMENT.test(template)
  )
    return
  throw new Error(
    'It must be an address such as https://example.com/orders. Values of a record may appear only in its path and query.',
  )
}

/** An empty value or dots would name another resource, such as all users in place of one. */
export function urlFor(template: string, record: SinkRecord): string {
  const url = filled(template, record, (text, place) => {
    if (text === '' && template.split('?')[0]!.includes(place))
      throw new Error(`The path of the address needs ${place}, which is null or empty.`)
    return encodeURIComponent(text.toWellFormed())
  })
  if (DOT_SEGMENT.test(url))
    throw new Error('A value in the path of the address must not be one or two dots.')
  return url
}

export function parseHeaders(text: string | undefined, separator: string): Headers {
  const headers = new Map<string, string>()
  for (const [index, entry] of (text ?? '').split(separator).entries()) {
    if (entry.trim() === '') continue
    const [, given, value = ''] = /^([\w!#$%&'*+.^`|~-]+) *: *(.*)$/.exec(entry.trim()) ?? []
    if (given === undefined || !isHeaderValue(value))
      throw new Error(`Header ${index + 1} must have the form Name:value, in one line of Latin-1.`)
    const name = given.toLowerCase()
    headers.set(name, headers.has(name) ? `${headers.get(name)}, ${value}` : value)
  }
  return Object.fromEntries(headers)
}

export function headersFor(templates: Headers, record: SinkRecord): Headers {
  return Object.fromEntries(
    Object.entries(templates).map(([name, template]) => {
      const value = filled(template, record)
      if (isHeaderValue(value)) return [name, value]
      throw new Error(`The value for the header ${name} must be one line of Latin-1.`)
    }),
  )
}
