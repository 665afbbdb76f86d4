/** The codec with which a serde reads the records of each writer's schema. */
import { type Codec, DataError, type Schema, type SchemaType } from '../formats/format.ts'
import type { SchemaRegistry } from './registry-client.ts'
import type { SerdeOptions } from './serde.ts'
import { WriterSchemas } from './wire.ts'
import { ownSchemaOf } from './writer.ts'

export type Readers = WriterSchemas<Codec>

export function readersOf(registry: SchemaRegistry, type: SchemaType, options: SerdeOptions): Readers {
  const { references, onWarning, reader: schema = options.schema } = options
  let reader: Schema | undefined
  return new WriterSchemas(registry, async (writer, id) => {
    if (writer.type !== type)
      throw new DataError(
        `The bytes name the schema ${id}, which has the type ${writer.type}. This serde reads ${type}.`,
      )
    if (schema !== undefined) reader ??= await ownSchemaOf(registry, type, { schema, references, onWarning })
    return writer.codec({ reader, warn: onWarning })
  })
}
