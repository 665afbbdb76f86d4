import type { Schema } from '../../../schemas/formats/format.ts'
import { avroWith, protobufWith } from './samples.ts'

test.each<Schema>([avroWith('float'), protobufWith('float a = 1;')])(
  '$type warns when a float rounds an integer',
  (schema) => {
    const rounded: number[] = []
    for (const a of [0.1, 1 / 3, 1e15, 16_777_216, 16_777_217])
      schema.codec({ warn: () => void rounded.push(a) }).encode({ a }, 0)
    expect(rounded).toEqual([16_777_217])
  },
)
