import type { Schema } from '../../../schemas/formats/format.ts'
import { avroWith, jsonWith, protobufWith } from './samples.ts'

class Private {
  readonly #a = 7
  toJSON() {
    return { a: this.#a }
  }
}

class WithGetters extends Private {
  get a() {
    return this.toJSON().a
  }
  get computed() {
    return this.a + 1
  }
}

test.each<Schema>([avroWith(['null', 'int']), protobufWith('int32 a = 1;'), jsonWith({})])(
  '$type writes the getters that the schema lists, and refuses an object that shows nothing',
  (schema) => {
    const codec = schema.codec()
    expect(codec.decode(codec.encode(new (class extends WithGetters {})(), 0), 0)).toEqual({ a: 7 })
    expect(() => codec.encode(new Private(), 0)).toThrow('Pass a plain object')
  },
)

test.each<Schema>([
  avroWith({ type: 'map', values: 'int' }),
  protobufWith('map<string, int32> a = 1;'),
  jsonWith({}),
])('$type does not write an object with getters as an empty map', (schema) => {
  expect(() => schema.codec().encode({ a: new WithGetters() }, 0)).toThrow(/field a .*Pass a plain object/)
})
