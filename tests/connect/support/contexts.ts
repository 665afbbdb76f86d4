/** What a task gets from its worker, for tests of a connector without Kafka. */
import { inspect, isDeepStrictEqual } from 'node:util'

import type { ConnectRecord, Position, SinkRecord } from '../../../connect/plugin/data.ts'
import type {
  Sink,
  SinkContext,
  Source,
  SourceContext,
  TaskContext,
} from '../../../connect/plugin/plugins.ts'
import { settingsOf } from '../../../connect/plugin/read-settings.ts'
import type { Configurable, Properties, Settings } from '../../../connect/plugin/settings.ts'

interface Controls {
  readonly lines: string[]
  readonly flags: Map<string, string>
  stop(): void
}

function taskContext<S extends Settings>(
  plugin: Configurable<S>,
  properties: Properties,
): TaskContext<S> & Controls {
  const stopping = new AbortController()
  const lines: string[] = []
  const say = (line: string): void => void lines.push(line)
  const flags = new Map<string, string>()
  return {
    connector: properties['name'] ?? 'test',
    task: { index: 0, count: 1 },
    settings: settingsOf(plugin, properties),
    properties,
    signal: stopping.signal,
    log: { debug: say, info: say, warn: say },
    flags,
    flag(subject, text): void {
      if (text === undefined) return void flags.delete(subject)
      if (flags.get(subject) !== text) say(text)
      flags.set(subject, text)
    },
    reportLoss: (subject, text) => void flags.set(subject, text),
    waitsFor: () => ({ [Symbol.dispose]() {} }),
    lines,
    stop: () => stopping.abort(),
  }
}

/** `store` tells the source that a position is stored. `filled` has the topics with records. */
export function sourceContext<S extends Settings>(
  source: Source<S>,
  properties: Properties,
  stored: readonly Position[] = [],
): SourceContext<S> &
  Controls & {
    readonly rejected: string[]
    readonly filled: string[]
    readonly aside: ConnectRecord[]
    store(position: Position): void
  } {
  const listeners: ((position: Position) => void)[] = []
  const rejected: string[] = []
  const filled: string[] = []
  const aside: ConnectRecord[] = []
  return {
    ...taskContext(source, properties),
    offsets: {
      all: () => stored,
      get: (wanted) => stored.findLast(({ partition }) => isDeepStrictEqual(partition, wanted))?.offset,
    },
    filled,
    aside,
    filledTopics: async (topics) => topics.filter((topic) => filled.includes(topic)),
    topics: {
      async create() {},
      describe: async () => [],
      sizes: async () => [],
      empty: async () => 'done',
      isEmpty: async () => false,
      // No topic has the records.
      async *sweep(_topic, mark) {
        yield []
        return { mark, missed: 'records' }
      },
      async announce() {},
      async setAside(_topic, records) {
        aside.push(...(await Array.fromAsync(records)))
      },
      previewKey: async ({ topic, keySchema }) => ({ topic, format: inspect(keySchema, { depth: null }) }),
    },
    onStored: (listener) => void listeners.push(listener),
    store: (position) => listeners.forEach((listener) => listener(position)),
    rejected,
    reject(error) {
      if (properties['errors.tolerance'] !== 'all') throw error
      rejected.push(error.message)
    },
  }
}

export function sinkContext<S extends Settings>(
  sink: Sink<S>,
  properties: Properties,
): SinkContext<S> & Controls & { readonly rejected: { record: SinkRecord; message: string }[] } {
  const rejected: { record: SinkRecord; message: string }[] = []
  return {
    ...taskContext(sink, properties),
    rejected,
    done() {},
    async checkOwner() {},
    async reject(record, error) {
      if (properties['errors.tolerance'] !== 'all') throw error
      rejected.push({ record, message: error.message })
    },
  }
}
