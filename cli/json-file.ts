/** Reads the JSON files with which users name topics and partitions. An error names the file and the place in it. */
import type { TopicPartition } from '../client/cluster.ts'
import { ToolError } from './failures.ts'
import { readInput } from './files.ts'

const INT32_LIMIT = 2 ** 31

/** A value in a JSON file. Its methods throw a ToolError if the value is of another kind. */
export class JsonValue {
  readonly #value: unknown
  readonly #file: string
  readonly #path: string

  constructor(value: unknown, file: string, path = '') {
    this.#value = value
    this.#file = file
    this.#path = path
  }

  optional(name: string): JsonValue | undefined {
    const value = this.#value
    if (typeof value !== 'object' || value === null || Array.isArray(value)) throw this.#isNot('an object')
    if (!Object.hasOwn(value, name)) return undefined
    const path = this.#path === '' ? name : `${this.#path}.${name}`
    return new JsonValue((value as Record<string, unknown>)[name], this.#file, path)
  }

  field(name: string): JsonValue {
    const field = this.optional(name)
    if (field === undefined) throw this.#error(`lacks the field "${name}"`)
    return field
  }

  list(): JsonValue[] {
    if (!Array.isArray(this.#value)) throw this.#isNot('a list')
    return this.#value.map((entry, index) => new JsonValue(entry, this.#file, `${this.#path}[${index}]`))
  }

  text(): string {
    if (typeof this.#value !== 'string') throw this.#isNot('a string in quotes')
    return this.#value
  }

  integer(limit = INT32_LIMIT): number {
    const value = this.#value
    if (typeof value !== 'number' || !Number.isInteger(value)) throw this.#isNot('a whole number')
    if (Math.abs(value) >= limit) throw this.#isNot(`between -${limit} and ${limit}`)
    return value
  }

  /** Reads the fields `topic` and `partition`. */
  partition(): TopicPartition {
    return { topic: this.field('topic').text(), partition: this.field('partition').integer() }
  }

  #isNot(kind: string): ToolError {
    return this.#error(`must be ${kind}, not ${JSON.stringify(this.#value).slice(0, 80)}`)
  }

  #error(problem: string): ToolError {
    return new ToolError(`In ${this.#file}, ${this.#path || 'the content'} ${problem}.`)
  }
}

/** All these files are objects, and their only version is 1. */
export async function readJsonFile(file: string): Promise<JsonValue> {
  const text = await readInput(file)
  let json: JsonValue
  try {
    json = new JsonValue(JSON.parse(text), file)
  } catch (error) {
    throw new ToolError(
      'The input string is not a valid JSON',
      undefined,
      `${file}: ${(error as Error).message}`,
    )
  }
  const version = json.optional('version')?.integer() ?? 1
  if (version !== 1) throw new ToolError(`Not supported version field value ${version}`)
  return json
}
