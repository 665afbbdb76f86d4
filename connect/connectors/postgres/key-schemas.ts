/**
 * The schemas of a table's keys. After an integer column was widened, each value keeps the narrowest former type that holds it. So a
 * row keeps its key's bytes and its partition, and with those the order of its events.
 */
import { fits } from '../../convert/values.ts'
import type { Field, Fields, Schema } from '../../plugin/data.ts'

const NARROWEST = new WeakMap<Schema, Schema>()

/** The same for all keys of a table, as long as none of them gets other bytes. */
export const narrowestOf = (keySchema: Schema): Schema => NARROWEST.get(keySchema) ?? keySchema

export class KeySchemas {
  /** It holds each key. */
  readonly widest: Schema
  readonly #name: string
  readonly #forms: readonly (readonly Field[])[]
  readonly #narrowest: Schema
  readonly #schemas = new Map<string, Schema>()

  /** `forms` has the fields of each column, the narrowest first. */
  constructor(name: string, forms: readonly (readonly Field[])[]) {
    this.#name = name
    this.#forms = forms
    this.#narrowest = this.#schemaAt(forms.map(() => 0))
    this.widest = this.#schemaAt(forms.map(({ length }) => length - 1))
  }

  of(key: Fields | null): Schema {
    if (this.widest === this.#narrowest || !key) return this.#narrowest
    const holds = ({ name, schema: { type } }: Field): boolean =>
      key[name] === null || (type !== 'int16' && type !== 'int32') || fits(type, key[name]!)
    return this.#schemaAt(this.#forms.map((fields) => fields.findIndex(holds)))
  }

  #schemaAt(places: readonly number[]): Schema {
    return this.#schemas.getOrInsertComputed(places.join(), () => {
      const fields = places.map((place, at) => this.#forms[at]!.at(place)!)
      const schema: Schema = {
        type: 'struct',
        name: this.#name,
        fields: fields.map(({ name, schema }) => ({ name, schema })),
      }
      if (places.some(Boolean)) NARROWEST.set(schema, this.#narrowest)
      return schema
    })
  }
}
