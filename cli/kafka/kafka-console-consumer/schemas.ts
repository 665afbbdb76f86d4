/** Turns keys and values with a schema into JSON. */
import type { ConsumedRecord } from '../../../client/consumer/partition-reader.ts'
import type { Codec } from '../../../schemas/formats/format.ts'
import type { SchemaRegistry } from '../../../schemas/serdes/registry-client.ts'
import { Warnings } from '../../../schemas/serdes/warnings.ts'
import { HEADER_BYTES, schemaIdOf, WriterSchemas } from '../../../schemas/serdes/wire.ts'
import { ToolError } from '../../failures.ts'
import type { Terminal } from '../../tool.ts'

export type Part = 'key' | 'value'

/** `always`: bytes without a schema are an error. `if any`: they are printed as usual. */
export type Decoding = Readonly<Record<Part, 'always' | 'if any' | undefined>>

export interface Decoded {
  readonly id: number
  readonly json: string
}

export class SchemaDecoder {
  readonly #codecs: WriterSchemas<Codec>
  readonly #decoding: Decoding
  readonly #style: 'standard' | 'plain'

  constructor(registry: SchemaRegistry, decoding: Decoding, style: 'standard' | 'plain', terminal: Terminal) {
    const { warn } = new Warnings((message) => terminal.log('WARN', message))
    this.#codecs = new WriterSchemas(registry, (schema) => schema.codec({ warn }))
    this.#decoding = decoding
    this.#style = style
  }

  reads(part: Part): boolean {
    return this.#decoding[part] !== undefined
  }

  prepare(records: readonly ConsumedRecord[], signal: AbortSignal): Promise<void> {
    const parts = (['key', 'value'] as const).filter((part) => this.reads(part))
    return this.#codecs.prepare(
      records.flatMap((record) => parts.map((part) => record[part])),
      signal,
    )
  }

  /** Returns undefined for a part that is to be printed as usual. Throws for a bad record. */
  decode(record: ConsumedRecord, part: Part): Decoded | undefined {
    const [bytes, decoding] = [record[part], this.#decoding[part]]
    if (bytes === null || decoding === undefined) return undefined
    const id = schemaIdOf(bytes)
    if (id === undefined && decoding === 'if any') return undefined
    try {
      return { json: this.#codecs.of(bytes).toJson(bytes, HEADER_BYTES, this.#style), id: id! }
    } catch (error) {
      const advice =
        part === 'key'
          ? ' For keys without a schema, add --key-deserializer StringDeserializer, or LongDeserializer'
          : ''
      throw new ToolError(
        `The ${part} does not decode. ${(error as Error).message}${advice}`.replace(/\.$/, ''),
        'org.apache.kafka.common.errors.SerializationException',
      )
    }
  }
}
