/** The AvroConverter. */
import { avroAfter, rootOf, shownTypeOf } from '../../../schemas/formats/avro/avro.ts'
import { isNamed } from '../../../schemas/formats/avro/model.ts'
import { printJson } from '../../../schemas/formats/exact-json.ts'
import { HEADER_BYTES } from '../../../schemas/serdes/wire.ts'
import type { Value } from '../../plugin/data.ts'
import { ANYTHING, anythingOf, isAnything, valueOfAnything } from './avro-anything.ts'
import { avroReading } from './avro-read.ts'
import { avroSchemaOf, soleBranch } from './avro-schema.ts'
import { avroWriter } from './avro-write.ts'
import type { AvroOptions } from './converters.ts'
import { isAmong, type Mapping, same, unlessSchemaless } from './mapping.ts'

export function avroMapping(options: AvroOptions): Mapping {
  return {
    type: 'AVRO',
    textOf: (schema) => (schema === undefined ? ANYTHING : printJson(avroSchemaOf(schema, options))),
    textAfter: (_, own, versions, onChange) =>
      options['keep.former.types'] && !isAmong(own, versions)
        ? avroAfter(own, versions, onChange)
        : own.print(),
    nameOf(stored) {
      const type = soleBranch(rootOf(stored)) ?? rootOf(stored)
      return isNamed(type) ? type.name : undefined
    },
    writerOf(stored, schema) {
      const [root, codec] = [shownTypeOf(stored), stored.codec()]
      const write =
        schema !== undefined ? avroWriter(schema, root, options) : isAnything(root) ? anythingOf : same
      return (value) => codec.encode(write(value), HEADER_BYTES)
    },
    readerOf(stored) {
      const [root, codec] = [shownTypeOf(stored), stored.codec()]
      const reading = unlessSchemaless(() => avroReading(root, options))
      const read = reading?.read ?? (isAnything(root) ? valueOfAnything : same)
      return (bytes) => {
        const value = codec.decode(bytes, HEADER_BYTES) as Value
        return { value: value === null ? null : read(value as never), schema: reading?.schema }
      }
    },
  }
}
