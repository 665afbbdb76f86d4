/** The transforms of headers. */
import { guessedData } from '../convert/header-converter.ts'
import { defineTransform } from '../plugin/plugins.ts'
import { setting } from '../plugin/settings.ts'
import { forKeyAndValue, KAFKA, withHeaders } from './parts.ts'
import { problemIf, USES_DEFAULTS } from './shared-settings.ts'
import { dataAt, renaming } from './structs.ts'

export const dropHeaders = defineTransform({
  name: `${KAFKA}.DropHeaders`,
  settings: { headers: setting.list({ doc: 'The names of the headers to drop.' }) },
  create:
    ({ headers }) =>
    (record) => ({ ...record, headers: record.headers?.filter(({ key }) => !headers.includes(key)) }),
})

export const insertHeader = defineTransform({
  name: `${KAFKA}.InsertHeader`,
  settings: {
    header: setting.text({ doc: 'The name of the new header.' }),
    'value.literal': setting.text({ doc: 'The value of the new header.' }),
  },
  create({ header, 'value.literal': literal }) {
    const added = [{ key: header, ...guessedData(literal) }]
    return (record) => withHeaders(record, added)
  },
})

export const headerFrom = forKeyAndValue('HeaderFrom', {
  settings: {
    fields: setting.list({ doc: 'The fields that become headers.' }),
    headers: setting.list({ doc: 'The names of the headers, in the order of the fields.' }),
    operation: setting.choice(['move', 'copy'], { doc: 'Whether the fields leave the data or stay.' }),
    ...USES_DEFAULTS,
  },
  check: ({ fields, headers }) =>
    problemIf(
      fields.length !== headers.length,
      'headers',
      `HeaderFrom needs one header for each field, but fields names ${fields.length} and headers names ${headers.length}.`,
    ),
  create({ fields, headers, operation, 'replace.null.with.default': usesDefaults }) {
    const remove = renaming((name) => (fields.includes(name) ? undefined : name), usesDefaults)
    return (data, record) => {
      if (data.value === null) return data
      return {
        ...(operation === 'move' ? remove(data, record) : data),
        headers: headers.map((key, index) => ({ key, ...dataAt(data, fields[index]!, usesDefaults) })),
      }
    }
  },
})
