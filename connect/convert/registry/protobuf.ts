/** The ProtobufConverter. */

import type { ProtobufCodec } from '../../../schemas/formats/protobuf/codec.ts'
import type { ProtobufSchema } from '../../../schemas/formats/protobuf/protobuf.ts'
import { HEADER_BYTES } from '../../../schemas/serdes/wire.ts'
import type { Value } from '../../plugin/data.ts'
import type { ProtobufOptions } from './converters.ts'
import { type Mapping, type Reading, same, unlessSchemaless, type Warn } from './mapping.ts'
import { numbersOf } from './protobuf-numbers.ts'
import { protobufReading } from './protobuf-read.ts'
import { protobufTextOf } from './protobuf-schema.ts'
import { unitsAfter } from './protobuf-units.ts'
import { protobufWriter } from './protobuf-write.ts'

export function protobufMapping(options: ProtobufOptions, lose: Warn, warn?: Warn): Mapping {
  return {
    type: 'PROTOBUF',
    textOf: (schema) => protobufTextOf(schema, options),
    textAfter: (schema, _, versions, onChange) =>
      protobufTextOf(
        schema,
        options,
        numbersOf(versions as ProtobufSchema[]),
        options['keep.former.types'] ? unitsAfter(versions as ProtobufSchema[], onChange) : undefined,
      ),
    nameOf: (stored) => stored.codec().recordName,
    writerOf(stored, schema) {
      const codec = stored.codec() as ProtobufCodec
      if (codec.message === undefined) throw new Error("The registry's schema has no message.")
      const write = schema === undefined ? same : protobufWriter(schema, codec.message, options, lose)
      return (value) => codec.encode(write(value), HEADER_BYTES)
    },
    readerOf(stored) {
      const codec = stored.codec({ warn }) as ProtobufCodec
      const meta = (stored as ProtobufSchema).linked.registry.getExtension('confluent.field_meta')
      const readings = new Map<object, Reading | undefined>()
      return (bytes) => {
        const { message, fields } = codec.decodeFields(bytes, HEADER_BYTES)
        if (!readings.has(message))
          readings.set(
            message,
            unlessSchemaless(() => protobufReading(message, meta, options, lose)),
          )
        const reading = readings.get(message)
        if (reading === undefined) return { value: codec.decode(bytes, HEADER_BYTES) as Value }
        return { value: reading.read(fields as never), schema: reading.schema }
      }
    },
  }
}
