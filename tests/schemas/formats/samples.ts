/** Small schemas of each format. */
import { avro } from '../../../schemas/formats/avro/avro.ts'
import { json } from '../../../schemas/formats/json/json.ts'
import { protobuf } from '../../../schemas/formats/protobuf/protobuf.ts'

/** A record with the field `a`. */
export const avroWith = (type: unknown) =>
  avro.parse(JSON.stringify({ type: 'record', name: 'M', fields: [{ name: 'a', type }] }), new Map())

export const jsonWith = (a: object) => json.parse(JSON.stringify({ properties: { a } }), new Map())

export const protobufWith = (body: string) =>
  protobuf.parse(`syntax = "proto3"; message M { ${body} }`, new Map())
