import { defineTransform, type Schema, type Transform, type Value } from '../../../connect/api.ts'
import { withSchemaCheck } from '../../../connect/transform/schema-check.ts'

const row: Schema = { type: 'struct', fields: [{ name: 'id', schema: { type: 'int32' } }] }
const valueSchema: Schema = {
  type: 'struct',
  fields: [{ name: 'rows', schema: { type: 'array', items: row } }],
}
const apply = (withSchemaCheck(defineTransform({ create: () => (record) => record })) as Transform).create({})

test.each<[Value]>([[{ rows: [], via: 1 }], [{ rows: [{ id: 1, via: 1 }] }]])(
  'a field of %j that the schema lacks does not vanish',
  (value) => {
    expect(() => apply({ topic: 't', value, valueSchema })).toThrow(
      'has the field via, but its schema lacks it',
    )
    expect(apply({ topic: 't', value })?.value).toBe(value)
  },
)
