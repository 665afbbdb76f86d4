/** The thread of judge.ts. Only this file of the registry loads the formats. */
import { parentPort } from 'node:worker_threads'

import type { Format, References, Schema, SchemaType } from '../formats/format.ts'
import { SchemaError } from '../formats/format.ts'
import { loadFormat } from '../formats/load.ts'

export interface Source {
  readonly type: SchemaType
  readonly text: string
  readonly references: References
}

const formats = new Map<SchemaType, Format>()

function parse({ type, text, references }: Source): Schema {
  return formats.get(type)!.parse(text, references)
}

const QUESTIONS = {
  print: (source: Source, normalize: boolean) => parse(source).print({ normalize }),
  serialized: (source: Source) => parse(source).serialized?.() ?? source.text,
  problems: (reader: Source, writer: Source, isLenient: boolean | undefined) =>
    parse(reader).problemsReading(parse(writer), { isLenient }),
  misreadings: (reader: Source, writer: Source) => parse(reader).misreadings(parse(writer)),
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
