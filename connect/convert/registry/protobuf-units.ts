/** Gives a time a field for each unit that it has had in the subject. schemas/formats/protobuf/units.ts has the reason. */
import { meaningOf } from '../../../common/logical-types.ts'
import { paramsOf } from '../../../schemas/formats/protobuf/changes.ts'
import { layoutOf } from '../../../schemas/formats/protobuf/layout.ts'
import type { ProtobufSchema } from '../../../schemas/formats/protobuf/protobuf.ts'
import { messagesOf, typeWord } from '../../../schemas/formats/protobuf/source.ts'
import { isTime } from '../../../schemas/formats/protobuf/units.ts'
import { wordOf } from '../../../schemas/formats/retyped.ts'
import type { Field, Schema } from '../../plugin/data.ts'
import { isLogical } from './mapping.ts'

export interface UnitField extends Field {
  /** The value of the parameter UNITS. */
  readonly units?: string | undefined
}

/** Undefined for a field that stays one field. `message` is a full name. */
export type UnitsOf = (message: string, field: Field) => UnitField[] | undefined

/** The latest version comes first. */
export function unitsAfter(versions: readonly ProtobufSchema[], onChange: (field: string) => void): UnitsOf {
  const known = timesIn(versions)
  return (message, { name, schema }) => {
    const [item, formers = []] = [
      schema.type === 'array' ? schema.items : schema,
      known.get(`${message}.${name}`),
    ]
    const own = meaningOf(item.name)
    if (own?.time === undefined || isLogical(item)) return undefined
    const others = formers.filter((one) => meaningOf(one.schema.name)!.text !== own.text)
    if (others.length === 0) return undefined
    const same = formers.find((one) => !others.includes(one))
    if (same === undefined) onChange(name)
    const fields = [
      { name: same?.name ?? `${name}_in_${wordOf(own)}`, schema },
      ...others.map((one): Field => {
        const former = { ...item, ...one.schema }
        return { name: one.name, schema: schema.type === 'array' ? { ...schema, items: former } : former }
      }),
    ]
    const units = fields.map((one) => one.name).join()
    return fields
      .map((one) => (one.name === name ? { ...one, units } : one))
      .sort((a, b) => (a.name < b.name ? -1 : 1))
  }
}

/** The fields that each time has in the last version with its name. A list has the schema of its items. */
function timesIn(versions: readonly ProtobufSchema[]): Map<string, Field[]> {
  const known = new Map<string, Field[]>()
  for (const { linked } of versions)
    for (const [fullName] of messagesOf(linked.proto)) {
      const message = linked.registry.getMessage(fullName)
      for (const slot of message ? layoutOf(message).slots : []) {
        const units = (slot.units ?? [slot]).filter(isTime).map(({ name, number, type }) => {
          const params = paramsOf(message!.fields.find((field) => field.number === number)!)
          const schema: Schema = {
            type: typeWord(type) === 'int32' ? 'int32' : 'int64',
            name: params['connect.name'],
          }
          return { name, schema }
        })
        known.getOrInsert(`${fullName}.${slot.name}`, units)
      }
    }
  return known
}
