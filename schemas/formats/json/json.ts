/** JSON Schema as a format, from draft 4 to draft 2020-12. */
import type { Misreading } from '../../../common/logical-types.ts'
import { printJson, type Json } from '../exact-json.ts'
import {
  SchemaError,
  type Codec,
  type CodecOptions,
  type Format,
  type Identity,
  type Problem,
  type References,
  type Schema,
  identityOfJson,
} from '../format.ts'
import { WRAPPER } from '../retyped.ts'
import { jsonCodec } from './codec.ts'
import { compareSchemas } from './compare.ts'
import { changesOf, type Convert, isStruct, membersOf } from './connect.ts'
import { Defaults } from './defaults.ts'
import type { Node } from './model.ts'
import { parseSchema } from './parse.ts'
import { jsonAfter, type View, viewOf } from './retyped.ts'
import { Sameness } from './sameness.ts'

class JsonSchema implements Schema {
  readonly type = 'JSON'
  /** The schema as it was written. */
  readonly json: Json
  readonly root: Node
  /** Undefined for a schema without wrappers. */
  readonly view: View | undefined
  /** The schema of the codec's values. */
  readonly shown: JsonSchema

  constructor(text: string, references: References) {
    const { json, root } = parseSchema(text, references)
    this.json = json
    this.root = root
    this.view = text.includes(WRAPPER) ? viewOf(json) : undefined
    this.shown = this.view ? new JsonSchema(printJson(this.view.shown), references) : this
  }

  print({ normalize = false } = {}): string {
    return printJson(this.json, { sortsNames: normalize })
  }

  identity(): Identity {
    return identityOfJson(this.print({ normalize: true }))
  }

  pretty(): string {
    return printJson(this.json, { indent: 2 })
  }

  problemsReading(writer: Schema, options?: { readonly isLenient?: boolean | undefined }): Problem[] {
    const written = checked(writer)
    return compareSchemas(this.root, written.root, options?.isLenient ?? isStruct(written.json))
  }

  misreadings(writer: Schema): Misreading[] {
    return changesOf(this.json, checked(writer).json).misreadings
  }

  codec({ reader }: CodecOptions = {}): Codec {
    const title = this.json instanceof Map ? this.json.get('title') : undefined
    const codec = jsonCodec(
      this.shown.root,
      reader && conversionOf(checked(reader).shown, this.shown),
      typeof title === 'string' ? title : undefined,
      this.view,
    )
    return {
      ...codec,
      membersOf: (_bytes, _start, field) => membersOf(checked(reader ?? this).shown.json, field),
    }
  }
}

/** Undefined if the reader takes each record as it is. */
function conversionOf(reader: JsonSchema, writer: JsonSchema): Convert | undefined {
  const { convert } = changesOf(reader.json, writer.json)
  const defaults = Defaults.of(reader.root)
  if (defaults === undefined || new Sameness().of(reader.root, writer.root)) return convert
  return (written) => {
    const value = convert === undefined ? written : convert(written)
    defaults.addTo(value)
    return value
  }
}

/** The text of `own` as a version that no reader of `versions` misreads. */
export function jsonSchemaAfter(
  own: Schema,
  versions: readonly Schema[],
  onChange: (field: string) => void,
): string {
  return printJson(
    jsonAfter(
      checked(own).json,
      versions.map((one) => checked(one).json),
      onChange,
    ),
  )
}

export function checked(schema: Schema): JsonSchema {
  if (schema instanceof JsonSchema) return schema
  throw new SchemaError(`One schema has the type JSON, and the other has the type ${schema.type}.`)
}

export const json = { parse: (text, references) => new JsonSchema(text, references) } satisfies Format
