/** The JsonSchemaConverter. Its data is the payload of the JsonConverter, except for the entries of maps. */
import { isUtf8 } from 'node:buffer'

import {
  type Json,
  JsonNumber,
  parseJson as parseExactly,
  printJson,
} from '../../../schemas/formats/exact-json.ts'
import type { Schema as Stored } from '../../../schemas/formats/format.ts'
import { checked, jsonSchemaAfter } from '../../../schemas/formats/json/json.ts'
import { valueOf } from '../../../schemas/formats/json/numbers.ts'
import { meaningOf } from '../../../common/logical-types.ts'
import { HEADER_BYTES } from '../../../schemas/serdes/wire.ts'
import { LOGICAL, type Schema, type Value } from '../../plugin/data.ts'
import { scaleOf } from '../decimal.ts'
import { digitsOf, payloadReader } from '../json-payload.ts'
import { jsonWriter, parseJson } from '../json-text.ts'
import { fieldOf, isFields, isList, placeOf } from '../values.ts'
import type { JsonOptions } from './converters.ts'
import { connectSchemaOf, jsonSchemaOf } from './json-schemas.ts'
import {
  checkUnit,
  isAmong,
  isLogical,
  type Mapping,
  otherType,
  unlessSchemaless,
  type Warn,
} from './mapping.ts'

/** A float64 holds each number of up to 15 digits. */
const LONG_NUMBER = /(?:^|[:,[])\s*-?\d[\d.]{15}/
/** As deep as Connect's own parser goes. */
const DEEP = { maxDepth: 1001 }

const schemaOf = (stored: Stored): Schema | undefined =>
  unlessSchemaless(() => connectSchemaOf(checked(stored).shown.json))

const changed = (text: string, change: ((record: Json) => Json) | undefined): string =>
  change ? printJson(change(parseExactly(text, DEEP))) : text

export function jsonMapping(options: JsonOptions, lose: Warn): Mapping {
  const usesDefaults = !options['ignore.default.for.nullables']
  const write = jsonWriter({ decimals: options['decimal.format'], usesDefaults, namesEntries: true })
  const isStrict = options['json.fail.invalid.schema']
  const isOwn =
    options['auto.register.schemas'] || !(options['use.latest.version'] || options['use.schema.id'] >= 0)
  return {
    type: 'JSON',
    textOf: (schema) => (schema === undefined ? '{}' : printJson(jsonSchemaOf(schema, options, write))),
    textAfter: (_, own, versions, onChange) =>
      options['keep.former.types'] && !isAmong(own, versions)
        ? jsonSchemaAfter(own, versions, onChange)
        : own.print(),
    nameOf: (stored) => stored.codec().recordName,
    writerOf(stored, schema) {
      // A record must not name somebody else's schema unless it fits that schema.
      const codec = isStrict || !isOwn ? stored.codec() : undefined
      if (!isOwn && schema) checkMeaning(schema, schemaOf(stored), options['decimal.format'] === 'BASE64', '')
      const { view } = checked(stored)
      return (value) => {
        const text = write(value, schema)
        return (
          codec?.fromJson(text, HEADER_BYTES) ??
          Buffer.from('\0'.repeat(HEADER_BYTES) + changed(text, view?.wrap))
        )
      }
    },
    readerOf(stored) {
      const codec = isStrict ? stored.codec() : undefined
      const schema = schemaOf(stored)
      const read = schema && payloadReader(schema, usesDefaults)
      const hasDecimals = stored.print().includes(LOGICAL.decimal)
      const { view } = checked(stored)
      return (bytes) => {
        if (!isUtf8(bytes.subarray(HEADER_BYTES)))
          throw new Error('The data is not JSON, because it is not UTF-8.')
        const text = changed(bytes.toString('utf8', HEADER_BYTES), view?.unwrap)
        const json = parseJson(text)
        codec?.fromJson(text, 0)
        const rounded = LONG_NUMBER.test(text)
          ? pathWhere(valueOf(parseExactly(text, DEEP)) as Value, schema, isRounded)
          : undefined
        if (rounded !== undefined)
          lose(
            `${placeOf(rounded)} had a number with more digits than a float64 holds. The sink gets it rounded. Declare it as an integer or as Connect's Decimal.`,
          )
        if (read === undefined) return { value: json }
        const value = read(json, hasDecimals ? digitsOf(text) : null)
        const path = pathWhere(json, schema, hasExtra)
        if (path !== undefined)
          lose(
            `${placeOf(path)} had members that its schema does not list. The sink does not get them. Add them to the schema.`,
          )
        return { value, schema }
      }
    },
  }
}

/** Returns the path of the first part that passes the test. Without a schema, all parts count. */
function pathWhere(
  json: Value,
  schema: Schema | undefined,
  test: (json: Value, schema: Schema | undefined) => boolean,
): string | undefined {
  if (test(json, schema)) return ''
  if (typeof json !== 'object' || json === null) return undefined
  const isStruct = schema?.type === 'struct' && isFields(json)
  const inner = schema?.type === 'array' ? schema.items : schema?.type === 'map' ? schema.values : undefined
  // The entries of a map with other keys are objects.
  if (schema !== undefined && !isStruct && (inner === undefined || (schema.type === 'map' && isList(json))))
    return undefined
  const parts = isStruct
    ? schema.fields.map(({ name, schema }) => [`.${name}`, fieldOf(json, name), schema] as const)
    : Object.values(json).map((item) => ['[]', item as Value, inner] as const)
  for (const [step, part, partSchema] of parts) {
    const path = pathWhere(part, partSchema, test)
    if (path !== undefined) return step + path
  }
  return undefined
}

function hasExtra(json: Value, schema: Schema | undefined): boolean {
  if (schema?.type !== 'struct' || !isFields(json)) return false
  return schema.fields.filter(({ name }) => Object.hasOwn(json, name)).length < Object.keys(json).length
}

/** `exact` is a bigint or a JsonNumber if a float64 lacks its digits. */
function isRounded(exact: unknown, schema: Schema | undefined): boolean {
  if (schema !== undefined && !schema.type.startsWith('float')) return false
  if (typeof exact !== 'bigint') return exact instanceof JsonNumber
  const number = Number(exact)
  return schema !== undefined && (number < exact || number > exact) && String(number) !== String(exact)
}

/** JSON has only the digits of a Decimal or the count of a time. The registry's schema must give them the same meaning. */
function checkMeaning(own: Schema, registered: Schema | undefined, isBase64: boolean, path: string): void {
  if (registered === undefined) return
  if (isLogical(own) && isLogical(registered)) {
    if (own.name !== registered.name) throw otherType(path, own, registered.name!)
    if (own.name === LOGICAL.decimal && isBase64 && scaleOf(own) !== scaleOf(registered))
      throw new Error(
        `${placeOf(path)} has the scale ${scaleOf(own)}, but the registry's schema has ${scaleOf(registered)}. Set the converter's key decimal.format=NUMERIC, or register a version with this scale.`,
      )
  } else if (own.type === 'array' && registered.type === 'array')
    checkMeaning(own.items, registered.items, isBase64, `${path}[]`)
  else if (own.type === 'map' && registered.type === 'map')
    checkMeaning(own.values, registered.values, isBase64, `${path}[]`)
  else if (own.type === 'struct' && registered.type === 'struct')
    for (const { name, schema } of own.fields)
      checkMeaning(
        schema,
        registered.fields.find((field) => field.name === name)?.schema,
        isBase64,
        `${path}.${name}`,
      )
  else if (registered.name?.includes('.')) checkUnit(path, own, meaningOf(registered.name))
}
