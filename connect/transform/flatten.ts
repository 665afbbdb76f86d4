/** Flatten turns nested fields into fields with joined names. Arrays stay as they are. */
import { fieldOf, isFields } from '../convert/values.ts'
import type { Fields, Schema, Value } from '../plugin/data.ts'
import { setting } from '../plugin/settings.ts'
import { forKeyAndValue } from './parts.ts'
import { USES_DEFAULTS } from './shared-settings.ts'
import { addField, type Column, columnOf, fieldsOf, objectOf, reshaping } from './structs.ts'

export const flatten = forKeyAndValue('Flatten', {
  settings: {
    delimiter: setting.text({ default: '.', doc: 'Separates the joined names.' }),
    ...USES_DEFAULTS,
  },
  create: ({ delimiter, 'replace.null.with.default': usesDefaults }) =>
    reshaping({
      usesDefaults,
      columns: (_, schema) => leavesOf(schema, delimiter, usesDefaults),
      plain: (fields) => flattenInto({}, fields, '', delimiter),
    }),
})

function flattenInto(flat: Record<string, Value>, fields: Fields, prefix: string, delimiter: string): Fields {
  for (const [name, value] of Object.entries(fields)) {
    if (isFields(value)) flattenInto(flat, value, prefix + name + delimiter, delimiter)
    else addField(flat, prefix + name, value)
  }
  return flat
}

/** A field is optional if a struct around it is, and takes its default from there too. */
function leavesOf(struct: Schema, delimiter: string, usesDefaults: boolean): Column[] {
  return fieldsOf(struct).flatMap((field) => {
    const outer = columnOf(field, usesDefaults)
    const schema = {
      ...field.schema,
      optional: struct.optional || field.schema.optional,
      default: field.schema.default ?? fieldOf(objectOf(struct.default ?? {}), field.name) ?? undefined,
    }
    if (schema.type !== 'struct') return { ...outer, schema }
    return leavesOf(schema, delimiter, usesDefaults).map((leaf): Column => ({
      name: field.name + delimiter + leaf.name,
      schema: leaf.schema,
      read(fields, record) {
        const inner = outer.read(fields, record)
        return inner === null ? null : leaf.read(objectOf(inner), record)
      },
    }))
  })
}
