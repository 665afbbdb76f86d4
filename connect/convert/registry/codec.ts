/**
 * The part of a converter that speaks to the registry. All of that happens in the two `prepare` methods. So trouble with the registry or
 * with a whole schema stops the task, or makes it wait. It never counts as a bad record.
 */
import { setTimeout as sleep } from 'node:timers/promises'

import { atOnce } from '../../../common/runtime/at-once.ts'
import { DataError, type Schema as Stored, type SchemaType } from '../../../schemas/formats/format.ts'
import { loadFormat } from '../../../schemas/formats/load.ts'
import { hasCode, NO_SUCH_SUBJECT, RegistryAwayError, RegistryError } from '../../../schemas/serdes/errors.ts'
import type { SchemaRegistry } from '../../../schemas/serdes/registry-client.ts'
import { Warnings } from '../../../schemas/serdes/warnings.ts'
import {
  parseWithReferences,
  schemaIdOf,
  shorten,
  withSchemaId,
  WriterSchemas,
} from '../../../schemas/serdes/wire.ts'
import { type Part, placed, subjectOf, writerOf } from '../../../schemas/serdes/writer.ts'
import type { Data, Schema, Value } from '../../plugin/data.ts'
import type { Codec, ConverterContext } from '../../plugin/plugins.ts'
import { Inexact } from '../inexact.ts'
import { wrongFormat } from '../wrong-format.ts'
import type { CommonOptions } from './converters.ts'
import type { Mapping, Warn } from './mapping.ts'

const MAX_CACHED = 1000
const FETCHES_AT_ONCE = 8
const PAUSE_MS = 1000
const SCHEMALESS = {}

type Write = (value: Value) => Buffer

interface Parts {
  readonly registry: SchemaRegistry
  readonly mapping: Mapping
  readonly warn: Warn
  readonly readers: WriterSchemas<(bytes: Buffer) => Data>
}

export class RegistryCodec implements Codec {
  readonly #options: CommonOptions
  readonly #part: Part
  readonly #context: ConverterContext
  readonly #load: (lose: Warn, warn: Warn) => Promise<Mapping>
  /** Each schema has a writer for each topic. */
  readonly #writers = new WeakMap<object, Map<string, Write>>()
  /** The key is the topic with the schema's text. A source that makes a new schema object for each record must not call the registry each time. */
  readonly #targets = new Map<string, { readonly id: number; readonly schema: Stored }>()
  #parts: Parts | undefined

  constructor(
    options: CommonOptions,
    part: Part,
    context: ConverterContext,
    load: (lose: Warn, warn: Warn) => Promise<Mapping>,
  ) {
    this.#options = options
    this.#part = part
    this.#context = context
    this.#load = load
  }

  prepareEncode(value: Value, schema: Schema | undefined, topic: string): Promise<void> | undefined {
    if (value === null || this.#writers.get(schema ?? SCHEMALESS)?.has(topic)) return undefined
    return this.#patiently(`cannot write to the topic ${topic}`, async (parts) => {
      const { id, schema: stored } = await this.#targetOf(parts, schema, topic)
      const write = parts.mapping.writerOf(stored, schema)
      const byTopic = this.#writers.get(schema ?? SCHEMALESS) ?? new Map<string, Write>()
      this.#writers.set(schema ?? SCHEMALESS, byTopic)
      shorten(
        byTopic.set(topic, (value) => withSchemaId(id, write(value))),
        MAX_CACHED,
      )
    })
  }

  encode(value: Value, schema: Schema | undefined, topic: string): Buffer | null {
    return value === null ? null : this.#writers.get(schema ?? SCHEMALESS)!.get(topic)!(value)
  }

  prepareDecode(all: readonly (Buffer | null)[]): Promise<void> {
    return this.#patiently('cannot get a schema', ({ readers }) => readers.prepare(all, this.#context.signal))
  }

  decode(bytes: Buffer | null): Data {
    if (bytes === null) return { value: null }
    if (schemaIdOf(bytes) === undefined)
      throw wrongFormat("The bytes do not begin with a zero and a schema's id.", bytes, this.#part)
    return this.#parts!.readers.of(bytes)(bytes)
  }

  async #targetOf({ registry, mapping, warn: onWarning }: Parts, schema: Schema | undefined, topic: string) {
    const options = this.#options
    const { signal } = this.#context
    const { type } = mapping
    const autoRegister = options['auto.register.schemas']
    const id = autoRegister || options['use.schema.id'] < 0 ? undefined : options['use.schema.id']
    const useLatest = !autoRegister && id === undefined && options['use.latest.version']
    const given = mapping.textOf(schema)
    const key = `${topic} ${given}`
    if (!this.#targets.has(key)) {
      const format = await loadFormat(type)
      let own = format.parse(given, new Map())
      const destination = { topic, part: this.#part }
      const subject = subjectOf(
        { strategy: options[`${this.#part}.subject.name.strategy`] },
        destination,
        mapping.nameOf(own),
      )
      const isOwn = id === undefined && !useLatest
      if (isOwn && schema !== undefined) {
        const versions = await versionsOf(registry, subject, type, signal)
        const onChange = (field: string): void =>
          onWarning(
            `The field ${field} of ${subject} has a new scale or unit. Generate the classes of its consumers again, because older ones cannot read its new values in full. If all consumers read with the writer's schema, as Java's sinks do, you can set ${this.#part}.converter.keep.former.types=false.`,
          )
        own = format.parse(mapping.textAfter(schema, own, versions, onChange), new Map())
      }
      const source = { type, text: own.print(), references: [] }
      const normalize = options['normalize.schemas']
      const advise = (cause: unknown): never => {
        if (!(cause instanceof RegistryError && cause.status === 409)) throw cause
        throw new Error(
          `If the consumers read with the writer's schema, as sinks do, send {"compatibility":"NONE"} to the registry with PUT /config/${encodeURIComponent(subject)}. ${cause.message}`,
          { cause },
        )
      }
      const target = isOwn
        ? {
            ...(await placed(registry, subject, source, { autoRegister, normalize, onWarning }, signal).catch(
              advise,
            )),
            schema: own,
          }
        : await writerOf(registry, type, { id, useLatest, subject }, destination, signal)
      shorten(this.#targets.set(key, target), MAX_CACHED)
    }
    return this.#targets.get(key)!
  }

  async #start(): Promise<Parts> {
    const title = `${this.#part}.converter`
    const { warn } = new Warnings((text) => this.#context.flag(`${title} ${text}`, `${title}: ${text}`))
    const refuse = (text: string): never => {
      throw new Inexact(
        `The conversion would lose data: ${text} To accept that, set ${title}.allow.lossy.conversions=true beside ${title}.`,
      )
    }
    const mapping = await this.#load(this.#options['allow.lossy.conversions'] ? warn : refuse, warn)
    const registry = await (await import('./connection.ts')).registryOf(this.#context, this.#part)
    const readers = new WriterSchemas(registry, (stored, id) => {
      if (stored.type === mapping.type) return mapping.readerOf(stored)
      throw new DataError(
        `The schema ${id} has the type ${stored.type}. Set ${title} to the converter of that format.`,
      )
    })
    return { registry, mapping, warn, readers }
  }

  /** Tries until the registry answers or the task stops. */
  async #patiently(failure: string, work: (parts: Parts) => Promise<void>): Promise<void> {
    const { flag, waitsFor, signal } = this.#context
    const title = `${this.#part}.converter`
    using _ = waitsFor('the schema registry')
    for (;;) {
      try {
        await work((this.#parts ??= await this.#start()))
        return flag(title, undefined)
      } catch (cause) {
        signal.throwIfAborted()
        const { message } = cause as Error
        if (!(cause instanceof RegistryAwayError))
          throw Object.assign(new Error(`${title} ${failure}. ${message}`, { cause }), {
            isLasting: true,
          })
        flag(title, `${message} The task waits, and tries again.`)
      }
      await sleep(PAUSE_MS, undefined, { signal })
    }
  }
}

/** The subject's versions of this type. The latest one comes first. */
async function versionsOf(
  registry: SchemaRegistry,
  subject: string,
  type: SchemaType,
  signal: AbortSignal,
): Promise<Stored[]> {
  const numbers = await registry.versions(subject, { signal }).catch((error: unknown) => {
    if (hasCode(error, NO_SUCH_SUBJECT)) return []
    throw error
  })
  const found = new Map<number, Stored>()
  await atOnce(FETCHES_AT_ONCE, numbers, async (number) => {
    const version = await registry.version(subject, number, { signal })
    if (version.type === type) found.set(number, await parseWithReferences(registry, version, signal))
  })
  return [...found].sort(([a], [b]) => b - a).map(([, schema]) => schema)
}
