/** The thread of judge.ts. Only this file of the registry loads the formats. */
import { hash } from 'node:crypto'
import { parentPort } from 'node:worker_threads'

import { JsonError, parseJson, printJson } from '../formats/exact-json.ts'
import type { Format, References, Schema, SchemaType } from '../formats/format.ts'
import { SchemaError } from '../formats/format.ts'
import { loadFormat } from '../formats/load.ts'

export interface Source {
  readonly type: SchemaType
  readonly text: string
  readonly references: References
}

/** A search uses this many words from the start of a schema, and as many from its end. */
const WORDS = 10
const PROTOBUF_TOKEN = /\/\/.*|\/\*[^]*?\*\/|"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|\w+|\S/g

const formats = new Map<SchemaType, Format>()

/** A transitive check compares with every version. The references are weak, so that they leave the heap to a large schema. */
const parsed = new Map<string, WeakRef<Schema>>()
const collected = new FinalizationRegistry<string>((key) => parsed.get(key)?.deref() ?? parsed.delete(key))

function parse({ type, text, references }: Source): Schema {
  const key = hash('sha256', JSON.stringify([type, text, ...references]))
  let schema = parsed.get(key)?.deref()
  if (schema === undefined) {
    schema = formats.get(type)!.parse(text, references)
    parsed.set(key, new WeakRef(schema))
    collected.register(schema, key)
  }
  return schema
}

function identity(source: Source): { digest: string; words: string[] } {
  const { text, words } = parse(source).identity()
  const referenced = source.type === 'AVRO' ? [] : [...source.references].sort(([a], [b]) => (a < b ? -1 : 1))
  const distinct = [...new Set(words)]
  return {
    digest: hash('sha256', JSON.stringify([text, referenced]), 'base64url'),
    words: [...distinct.splice(-WORDS).reverse(), ...distinct.slice(0, WORDS)],
  }
}

/** For a schema that is not valid: its text without spaces and comments, and with sorted attributes. */
function compact({ type, text }: Source): string {
  if (type === 'PROTOBUF')
    return (text.match(PROTOBUF_TOKEN) ?? []).filter((token) => !/^\/[/*]/.test(token)).join(' ')
  try {
    return printJson(parseJson(text, { allowsComments: true }), { sortsNames: true })
  } catch (error) {
    if (error instanceof JsonError) return text
    throw error
  }
}

const QUESTIONS = {
  identity,
  compact,
  resolved: (source: Source) => parse(source).resolved?.() ?? source.text,
  print: (source: Source, normalize: boolean) => parse(source).print({ normalize }),
  serialized: (source: Source) => parse(source).serialized?.() ?? source.text,
  problems: (reader: Source, writer: Source, isLenient: boolean | undefined) =>
    parse(reader).problemsReading(parse(writer), { isLenient }),
  misreadings: (reader: Source, writer: Source) => parse(reader).misreadings(parse(writer)),
  numbering: (source: Source) => parse(source).numbering!(),
}

export type Questions = typeof QUESTIONS
export interface Question {
  readonly name: keyof Questions
  readonly given: readonly [Source, ...unknown[]]
}
export type Reply = { readonly answer: unknown } | { readonly problem: string }

async function answer({ name, given }: Question): Promise<Reply> {
  const { type } = given[0]
  formats.set(type, await loadFormat(type))
  try {
    return { answer: (QUESTIONS[name] as (...given: readonly unknown[]) => unknown)(...given) }
  } catch (error) {
    if (error instanceof SchemaError)
      return { problem: `Invalid schema of the type ${type}. ${error.message}` }
    if (error instanceof RangeError)
      return { problem: `The ${type} schema is too large or nested too deeply.` }
    throw error
  }
}

// Any other error ends the thread, and judge.ts reports it.
parentPort!.on('message', (question: Question) => {
  void answer(question).then((reply) => parentPort!.postMessage(reply, []))
})
