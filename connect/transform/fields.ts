/** The transforms that pick, wrap and rename fields. */
import { perSchema, setField } from '../convert/values.ts'
import type { Schema } from '../plugin/data.ts'
import { defineTransform } from '../plugin/plugins.ts'
import { setting } from '../plugin/settings.ts'
import { forKeyAndValue, KAFKA } from './parts.ts'
import { problemIf, tuplesOf, USES_DEFAULTS } from './shared-settings.ts'
import { dataAt, fieldNamed, objectOf, renaming, structLike } from './structs.ts'

export const extractField = forKeyAndValue('ExtractField', {
  settings: {
    field: setting.text({ doc: 'The field that takes the place of the whole data.' }),
    'field.syntax.version': setting.choice(['V1', 'V2'], {
      default: 'V1',
      doc: 'With V2, a.b is a nested field, and backticks enclose a name that has dots.',
    }),
    ...USES_DEFAULTS,
  },
  check: ({ field, 'field.syntax.version': syntax }) =>
    problemIf(
      syntax === 'V2' && stepsOf(field) === undefined,
      'field',
      `The path ${field} has a backtick that is not closed.`,
    ),
  create({ field, 'field.syntax.version': syntax, 'replace.null.with.default': usesDefaults }) {
    const steps = syntax === 'V2' ? stepsOf(field)! : [field]
    return (data) => steps.reduce((outer, name) => dataAt(outer, name, usesDefaults), data)
  },
})

/** KIP-821. A backtick ends a name only before a dot or the end, and only if no backslash precedes it. */
function stepsOf(path: string): string[] | undefined {
  const steps = [...`${path}.`.matchAll(/`(.*?)(?<!\\)`\.|([^.]*)\./g)]
  if (steps.some((step) => step[2]?.startsWith('`'))) return undefined
  return steps.map(([, quoted, plain]) => plain ?? quoted!.replace(/\\`(?=\.)|(?<=\.)\\`/g, '`'))
}

export const hoistField = forKeyAndValue('HoistField', {
  settings: { field: setting.text({ doc: 'The name of the one field that holds the data.' }) },
  create({ field }) {
    const schemaOf = perSchema((schema) => structLike({}, [{ name: field, schema }]))
    return ({ value, schema }) => ({ value: { [field]: value }, schema: schema && schemaOf(schema) })
  },
})

export const replaceField = forKeyAndValue('ReplaceField', {
  settings: {
    exclude: setting.list({ default: '', doc: 'The fields to drop.' }),
    include: setting.list({ default: '', doc: 'The only fields to keep; empty, all stay.' }),
    renames: setting.custom((text) => new Map(tuplesOf(text, [2, 2], 'old:new') as [string, string][]), {
      default: '',
      doc: 'A list of old:new names.',
    }),
    ...USES_DEFAULTS,
  },
  renamed: { blacklist: 'exclude', whitelist: 'include' },
  create({ exclude, include, renames, 'replace.null.with.default': usesDefaults }) {
    const stays = (name: string): boolean =>
      !exclude.includes(name) && (include.length === 0 || include.includes(name))
    return renaming((name) => (stays(name) ? (renames.get(name) ?? name) : undefined), usesDefaults)
  },
})

export const setSchemaMetadata = forKeyAndValue('SetSchemaMetadata', {
  settings: {
    'schema.name': setting.text({ optional: true, doc: 'The new name of the schema.' }),
    'schema.version': setting.integer({
      optional: true,
      max: 2 ** 31 - 1,
      doc: 'The new version of the schema.',
    }),
    ...USES_DEFAULTS,
  },
  check: ({ 'schema.name': name, 'schema.version': version }) =>
    problemIf(
      (name ?? version) === undefined,
      'schema.name',
      'SetSchemaMetadata needs schema.name or schema.version.',
    ),
  create({ 'schema.name': name, 'schema.version': version, 'replace.null.with.default': usesDefaults }) {
    const schemaOf = perSchema((old): Schema => ({
      ...old,
      name: name ?? old.name,
      version: version ?? old.version,
    }))
    const copy = renaming((same) => same, usesDefaults)
    return (data, record) => {
      const { value, schema } = data
      if (schema !== undefined)
        return {
          value: schema.type === 'struct' ? copy(data, record).value : value,
          schema: schemaOf(schema),
        }
      if (value === null) return data
      throw new Error('SetSchemaMetadata needs a schema, but the data has none.')
    }
  },
})

export const valueToKey = defineTransform({
  name: `${KAFKA}.ValueToKey`,
  settings: { fields: setting.list({ doc: 'The fields of the value that form the key.' }), ...USES_DEFAULTS },
  create({ fields, 'replace.null.with.default': usesDefaults }) {
    const schemaOf = perSchema((schema) =>
      structLike(
        {},
        fields.map((name) => fieldNamed(schema, name)),
      ),
    )
    const hashed = inHashMapOrder(fields)
    return (record) => {
      const data = { value: objectOf(record.value), schema: record.valueSchema }
      const key = {}
      for (const name of data.schema ? fields : hashed)
        setField(key, name, dataAt(data, name, usesDefaults).value)
      return { ...record, key, keySchema: data.schema && schemaOf(data.schema) }
    }
  },
})

/** Without a schema, Java's key is a HashMap. Its order decides the key's bytes, and so the partition. */
function inHashMapOrder(names: readonly string[]): string[] {
  const buckets = 2 ** Math.ceil(Math.log2(names.length / 0.75))
  const bucketOf = (name: string): number => {
    const hash = name.split('').reduce((sum, char) => (31 * sum + char.charCodeAt(0)) | 0, 0)
    return (hash ^ (hash >>> 16)) & (buckets - 1)
  }
  return names.toSorted((a, b) => bucketOf(a) - bucketOf(b))
}
