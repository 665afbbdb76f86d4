/** Kafka's StringConverter. Java replaces what an encoding cannot hold with "?". Here nothing is replaced. */
import { isAscii, isUtf8 } from 'node:buffer'

import type { Schema } from '../plugin/data.ts'
import { defineConverter } from '../plugin/plugins.ts'
import { setting } from '../plugin/settings.ts'
import { valueText } from './value-text.ts'
import { wrongFormat } from './wrong-format.ts'

const STRING: Schema = { type: 'string', optional: true }
const BYTES: Schema = { type: 'bytes', optional: true }

const ENCODINGS = [
  { name: 'UTF-8', spelling: /^utf-?8$/i, node: 'utf8', isValid: isUtf8 },
  { name: 'ISO-8859-1', spelling: /^(iso[-_]?8859[-_]1|latin1)$/i, node: 'latin1', isValid: () => true },
  { name: 'US-ASCII', spelling: /^(us-)?ascii$/i, node: 'ascii', isValid: isAscii },
] as const

function encodingOf(text: string): (typeof ENCODINGS)[number] {
  const encoding = ENCODINGS.find(({ spelling }) => spelling.test(text))
  if (encoding === undefined)
    throw new Error(`It must be one of ${ENCODINGS.map(({ name }) => name).join(', ')}.`)
  return encoding
}

export const stringConverter = defineConverter({
  name: 'org.apache.kafka.connect.storage.StringConverter',
  settings: {
    'converter.encoding': setting.custom(encodingOf, {
      default: 'UTF-8',
      doc: 'The encoding of the text: UTF-8, ISO-8859-1 or US-ASCII.',
    }),
  },
  ignored: ['converter.type', 'schemas.enable', 'schema.registry.url'],
  create: ({ 'converter.encoding': { name, node, isValid } }, part) => ({
    encode(value, schema) {
      if (value === null) return null
      const text = valueText(value, schema)
      if (node === 'utf8') return text
      const bytes = Buffer.from(text, node)
      if (bytes.toString(node) === text) return bytes
      throw new Error(
        `The text has a character that ${name} lacks. Set ${part}.converter.converter.encoding=UTF-8.`,
      )
    },
    decode(bytes) {
      if (bytes === null || isValid(bytes)) return { value: bytes?.toString(node) ?? null, schema: STRING }
      // Many sinks name this converter for binary keys that they never use.
      if (part !== 'value') return { value: bytes, schema: BYTES }
      throw wrongFormat(`The data is not ${name} text.`, bytes, part)
    },
  }),
})
