/** Turns a line of `kafka-console-consumer --output json`, or of the web UI's export as JSON lines, into its record. */
import { isUtf8 } from 'node:buffer'

import type { Header, ProducerRecord } from '../../../client/producer/record.ts'
import { ToolError } from '../../failures.ts'
import type { Encoders } from './line-format.ts'

type Fields = Readonly<Record<string, unknown>>

const BASE64 = /^[A-Za-z0-9+/]*={0,2}$/

export class JsonFormat {
  readonly topic: string
  /** They write the parts that the export has decoded with a schema. */
  encoders: Encoders = {}
  /** An escape takes six bytes for one. */
  readonly maxGrowth = 6
  /** The lines in which the export says that it lacks records. */
  gaps = 0
  readonly #keepsPartitions: boolean
  readonly #onSkipped: (reason: string) => void

  constructor(topic: string, keepsPartitions: boolean, onSkipped: (reason: string) => void) {
    this.topic = topic
    this.#keepsPartitions = keepsPartitions
    this.#onSkipped = onSkipped
  }

  /** Returns undefined for a line without a committed record. Throws a ToolError if the line has another form. */
  recordOf(line: Buffer, lineNumber: number): ProducerRecord | undefined {
    // The decoder drops a byte order mark.
    const text = new TextDecoder().decode(line)
    if (text.trim() === '') return undefined
    try {
      if (!isUtf8(line)) throw new Error('it is not UTF-8. Save the input as UTF-8')
      const fields = fieldsOf(JSON.parse(text, keepDigits), 'the line')
      const { error, transaction, headers = [], partition, timestamp } = fields
      const isUncommitted = transaction === 'aborted' || transaction === 'undecided'
      const reason = isUncommitted ? `its transaction is ${transaction}` : error
      if (typeof reason === 'string') {
        if (!isUncommitted) this.gaps += 1
        this.#onSkipped(`Line ${lineNumber} is left out: ${reason}`)
        return undefined
      }
      if (!('value' in fields)) throw new Error('it has no field "value"')
      if (!Array.isArray(headers)) throw new Error('"headers" is not a list')
      return {
        topic: this.topic,
        key: this.#partOf(fields, 'key'),
        value: this.#partOf(fields, 'value'),
        headers: headers.map((header) => headerOf(fieldsOf(header, 'a header'))),
        timestamp: timeOf(timestamp),
        partition: this.#keepsPartitions ? wholeNumber(partition, 'partition') : undefined,
      }
    } catch (error) {
      throw new ToolError(
        `Line ${lineNumber} is not an exported record: ${error instanceof SyntaxError ? 'it is not JSON' : (error as Error).message}. The tool has not sent this line or the lines after it.`,
        'org.apache.kafka.common.KafkaException',
      )
    }
  }

  #partOf(fields: Fields, part: 'key' | 'value'): Buffer | null {
    const isOfTool = `${part}SchemaId` in fields
    if (!isOfTool && !String(fields[`${part}Encoding`]).includes(':')) return bytesOf(fields, part)
    const encode = this.encoders[part]
    if (encode === undefined)
      throw new Error(
        `its ${part} was decoded with a schema. Add --${part === 'key' ? 'key-' : ''}schema, or export without --schemas`,
      )
    return encode(Buffer.from(isOfTool ? JSON.stringify(fields[part]) : String(fields[part])))
  }
}

/** A decoded value may have a long that a JavaScript number would round. */
function keepDigits(_key: string, value: unknown, { source }: { source?: string } = {}): unknown {
  const isExact = typeof value !== 'number' || Number.isSafeInteger(value)
  return isExact ? value : (JSON as JSON & { rawJSON(text: string): unknown }).rawJSON(source!)
}

function fieldsOf(value: unknown, name: string): Fields {
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value as Fields
  throw new Error(`${name} is not a JSON object`)
}

function bytesOf(fields: Fields, part: 'key' | 'value'): Buffer | null {
  const given = fields[part] ?? null
  if (given === null) return null
  if (typeof given === 'string' && fields[`${part}Encoding`] !== 'base64') return Buffer.from(given)
  const base64 = typeof given === 'string' ? given : (given as Fields)['base64']
  if (typeof base64 === 'string' && BASE64.test(base64)) return Buffer.from(base64, 'base64')
  throw new Error(`"${part}" must be a string, null, or {"base64": "…"}`)
}

function headerOf(fields: Fields): Header {
  const key = bytesOf(fields, 'key')
  if (key === null) throw new Error('a header has no key')
  return { key: key.toString(), value: bytesOf(fields, 'value') }
}

/** A record without a timestamp gets the present time. */
function timeOf(given: unknown): number | undefined {
  if (given === undefined || given === null || given === -1) return undefined
  return wholeNumber(typeof given === 'string' ? Date.parse(given) : given, 'timestamp')
}

function wholeNumber(value: unknown, name: string): number {
  if (Number.isSafeInteger(value) && (value as number) >= 0) return value as number
  throw new Error(`"${name}" is missing or not valid`)
}
