/** A record of JSON Schema is JSON in UTF-8. Writing checks the value. Reading does not, as in Confluent's clients. */
import { isUtf8 } from 'node:buffer'

import { JsonError, jsonOf, parseJson, printJson, type Json, type Path } from '../exact-json.ts'
import { DataError, type Codec } from '../format.ts'
import { itemsOf, membersOf } from './cases.ts'
import type { Convert } from './connect.ts'
import { besideOf, type Node } from './model.ts'
import { valueOf } from './numbers.ts'
import type { View } from './retyped.ts'
import { faultOf, pathText } from './validate.ts'

/** JSON.parse is exact for numbers of up to 15 digits, with an exponent of up to two digits. */
const LONG_NUMBER = /\d[\d.]{15}|\d[eE][+-]?\d{3,}(?:[\s,\]}]|$)/

export function jsonCodec(
  writer: Node,
  convert: Convert | undefined,
  recordName: string | undefined,
  view: View | undefined,
): Codec {
  function write(json: Json, room: number): Buffer {
    const fault = faultOf(writer, json)
    if (fault !== undefined)
      throw new DataError(
        `The ${fault.path.length === 0 ? 'record' : `field ${pathText(fault.path)}`} ${fault.what}.`,
      )
    const text = printJson(view ? view.wrap(json) : json)
    const bytes = Buffer.allocUnsafe(room + Buffer.byteLength(text)).fill(0, 0, room)
    bytes.write(text, room)
    return bytes
  }

  function read(bytes: Buffer, start: number): Json {
    const json = orDataError(() => parseJson(textOf(bytes, start)))
    return view ? view.unwrap(json) : json
  }

  function decode(bytes: Buffer, start: number): unknown {
    const value = view ? valueOf(read(bytes, start)) : parseValue(textOf(bytes, start))
    return convert === undefined ? value : convert(value)
  }

  return {
    recordName,
    decode,
    encode: (value, room) =>
      write(
        orDataError(() => jsonOf(value, (path) => propertiesAt(writer, path))),
        room,
      ),
    fromJson: (text, room) =>
      write(
        orDataError(() => parseJson(text, { refusesDuplicates: true })),
        room,
      ),
    toJson: (bytes, start) =>
      printJson(orDataError(() => (convert ? jsonOf(decode(bytes, start)) : read(bytes, start)))),
  }
}

/** The properties that any branch of the schema lists for the object at this path. */
function propertiesAt(root: Node, path: Path): Set<string> | undefined {
  let nodes = withBranches([root])
  for (const step of path)
    nodes = withBranches(typeof step === 'number' ? itemsOf(nodes, step) : membersOf(nodes, step))
  const lists = nodes.flatMap((node) => node.properties ?? [])
  return lists.length === 0 ? undefined : new Set(lists.flatMap((list) => [...list.keys()]))
}

function withBranches(nodes: Node[]): Node[] {
  const all = new Set(nodes)
  for (const node of all) for (const branch of besideOf(node)) all.add(branch)
  return [...all]
}

function parseValue(text: string): unknown {
  try {
    if (!LONG_NUMBER.test(text)) return JSON.parse(text)
  } catch {
    // The message of JSON.parse quotes the data. The exact parser gives line and column instead.
  }
  return valueOf(orDataError(() => parseJson(text)))
}

function orDataError(make: () => Json): Json {
  try {
    return make()
  } catch (error) {
    throw error instanceof JsonError ? new DataError(error.message) : error
  }
}

function textOf(bytes: Buffer, start: number): string {
  const text = bytes.toString('utf8', start)
  if (text.includes('\ufffd') && !isUtf8(bytes.subarray(start)))
    throw new DataError('The record is not UTF-8, so it is not JSON.')
  return text
}
