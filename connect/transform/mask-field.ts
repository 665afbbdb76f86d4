/** MaskField hides values and keeps their types. */
import { scaledText, unscaledOf } from '../../schemas/formats/decimal.ts'
import { scaleOf } from '../convert/decimal.ts'
import { isList, isMap, isNumeric, kindOf } from '../convert/values.ts'
import { LOGICAL, type Schema, type Value } from '../plugin/data.ts'
import { setting } from '../plugin/settings.ts'
import { castTo, type CastType } from './cast.ts'
import { forKeyAndValue } from './parts.ts'
import { USES_DEFAULTS } from './shared-settings.ts'
import { type Conversion, convertingFields } from './structs.ts'

export const maskField = forKeyAndValue('MaskField', {
  settings: {
    fields: setting.list({ doc: 'The fields to mask.' }),
    replacement: setting.text({
      optional: true,
      doc: 'The new value of strings and numbers; unset, a field becomes empty, 0 or false.',
    }),
    ...USES_DEFAULTS,
  },
  create({ fields, replacement, 'replace.null.with.default': usesDefaults }) {
    const mask: Conversion = {
      schema: (schema) => schema,
      value: replacement === undefined ? emptied : (value, schema) => replaced(value, schema, replacement),
    }
    return convertingFields(new Map(fields.map((name) => [name, mask])), usesDefaults)
  },
})

function emptied(value: Value, schema: Schema | undefined): Value {
  if (schema?.type === 'struct')
    throw new Error('A struct cannot be masked. Use Flatten first, or exclude it with ReplaceField.')
  if (schema?.name === LOGICAL.decimal) return scaledText(0n, scaleOf(schema))
  if (typeof value === 'string') return ''
  if (typeof value === 'boolean') return false
  if (isNumeric(value)) return 0
  if (value instanceof Date) return new Date(0)
  if (value instanceof Uint8Array) return Buffer.alloc(0)
  if (isList(value)) return []
  return isMap(value) ? new Map() : {}
}

function replaced(value: Value, schema: Schema | undefined, replacement: string): Value {
  const refuse = (): never => {
    throw new Error(
      `The replacement ${replacement} does not fit ${schema?.name ?? kindOf(value)}. Change or remove the key replacement.`,
    )
  }
  if (schema?.name === LOGICAL.decimal)
    return scaledText(unscaledOf(replacement, scaleOf(schema)) ?? refuse(), scaleOf(schema))
  if (typeof value === 'string') return replacement
  if (!isNumeric(value)) return refuse()
  try {
    return castTo(
      (schema?.type as CastType | undefined) ?? (replacement.includes('.') ? 'float64' : 'int64'),
      replacement,
    )
  } catch {
    return refuse()
  }
}
