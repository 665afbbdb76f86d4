/** Converters write only the fields that a schema has. So a field that a user's transform adds to the value alone would vanish. */
import { isFields, isList, perSchema } from '../convert/values.ts'
import type { Schema, Value } from '../plugin/data.ts'
import { defineTransform, type Plugin } from '../plugin/plugins.ts'

const fieldsOf = perSchema(
  (schema) =>
    new Map(schema.type === 'struct' ? schema.fields.map((field) => [field.name, field.schema]) : []),
)

export function withSchemaCheck(plugin: Plugin): Plugin {
  if (plugin.kind !== 'transformation') return plugin
  return defineTransform({
    ...plugin,
    create(settings) {
      const apply = plugin.create(settings)
      return (given) => {
        const record = apply(given)
        check('key', record?.key, record?.keySchema)
        check('value', record?.value, record?.valueSchema)
        return record
      }
    },
  })
}

function check(part: 'key' | 'value', value: Value = null, schema?: Schema): void {
  if (schema?.type === 'array' && isList(value)) for (const item of value) check(part, item, schema.items)
  if (schema?.type !== 'struct' || !isFields(value)) return
  for (const [name, inner] of Object.entries(value)) {
    const field = fieldsOf(schema).get(name)
    if (field === undefined)
      throw new Error(
        `The ${part} has the field ${name}, but its schema lacks it. Let the transform add it to ${part}Schema, or return ${part}Schema: undefined.`,
      )
    check(part, inner, field)
  }
}
