/** What stands in a change event for a large value that an update did not change. */
import { hash } from 'node:crypto'

import { isFields, isList } from '../convert/values.ts'
import type { Value } from '../plugin/data.ts'
import { setting, type ValuesOf } from '../plugin/settings.ts'

export const PLACEHOLDER = {
  'unavailable.value.placeholder': setting.text({
    default: '__debezium_unavailable_value',
    doc: 'The placeholder for a large value that an update did not change; bytes may follow hex:.',
  }),
}

export function placeholderOf({
  'unavailable.value.placeholder': text,
}: ValuesOf<typeof PLACEHOLDER>): Buffer {
  return text.startsWith('hex:') ? Buffer.from(text.slice(4), 'hex') : Buffer.from(text)
}

/** A UUID of version 3. */
export function uuidOf(name: Buffer): string {
  const bytes = hash('md5', name, 'buffer')
  bytes[6] = (bytes[6]! & 0x0f) | 0x30
  bytes[8] = (bytes[8]! & 0x3f) | 0x80
  return bytes.toString('hex').replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
}

/** Recognizes the placeholder in the form of each type. */
export function placeholderTest(bytes: Buffer): (value: Value) => boolean {
  const text = String(bytes)
  const texts = [
    text,
    bytes.toString('base64'),
    bytes.toString('hex'),
    uuidOf(bytes),
    JSON.stringify({ [text]: text }),
  ]
  return function isPlaceholder(value): boolean {
    if (typeof value === 'string') return texts.includes(value)
    if (value instanceof Uint8Array) return bytes.equals(value)
    if (!isList(value)) return isFields(value) && value[text] === text
    if (value.length === 1 && isPlaceholder(value[0]!)) return true
    return value.length === bytes.length && value.every((item, at) => item === bytes[at])
  }
}
