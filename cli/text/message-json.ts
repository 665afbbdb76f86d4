/** Brings a decoded message into the form in which Kafka's tools print it as JSON. */
import { isDeepStrictEqual } from 'node:util'

import type { Shape, StructTable } from '../../common/protocol/kinds.ts'
import { ByteReader } from '../../common/protocol/reader.ts'
import type { Fields, Message } from '../../common/protocol/schema.ts'
import { includesVersion } from '../../common/protocol/versions.ts'

export type JsonObject = Record<string, unknown>

const { rawJSON } = JSON as unknown as { rawJSON(this: void, text: string): unknown }

/**
 * Decodes the bytes after the first two, which have a version or a type. The result lacks the fields of other versions, and
 * tagged fields that have their default. Bytes become base64. Throws if the bytes do not follow the table.
 */
export function messageJson(message: Message<Fields>, version: number, bytes: Buffer): JsonObject {
  const json = structJson(message.fields, version, message.decode(version, new ByteReader(bytes, 2)))
  // Only our coordinators store this field, so Kafka's tools do not print it.
  delete json['user']
  return json
}

function structJson(fields: StructTable, version: number, struct: JsonObject): JsonObject {
  const json: JsonObject = {}
  for (const [name, { kind, options }] of Object.entries(fields)) {
    if (!includesVersion(options.versions, version)) continue
    const fallback = options.defaultValue === undefined ? kind.implicitDefault(version) : options.defaultValue
    if (includesVersion(options.tagged, version) && isDeepStrictEqual(struct[name], fallback)) continue
    json[name] = valueJson(kind.shape, version, struct[name])
  }
  return json
}

function valueJson(shape: Shape, version: number, value: unknown): unknown {
  if (typeof value === 'bigint') return rawJSON(String(value))
  if (Buffer.isBuffer(value)) return value.toString('base64')
  if (value === null || typeof shape === 'string') return value
  if ('struct' in shape) return structJson(shape.struct, version, value as JsonObject)
  return (value as unknown[]).map((item) => valueJson(shape.array.kind.shape, version, item))
}
