/** What the recorder and the test share: the inputs of each topology, and the short form of its answers. */
import { createHash } from 'node:crypto'
import path from 'node:path'

import { StreamsBuilder } from '../../../streams/dsl/builder.ts'
import type { Packed } from '../../../streams/packed.ts'
import { sourcesOf, type Topology } from '../../../streams/topology/plan.ts'
import { TOPOLOGIES } from './topologies.ts'

export const RECORDING = path.resolve(import.meta.dirname, '../../fixtures/streams-like-java.json')
export const CACHE_BYTES = 10_000_000
/** Java runs this join with its delays. In the other outer joins, the recorder turns them off. */
export const WITH_DELAYS = 'stream-stream outerJoin with delays'

export interface Input {
  readonly topic: string
  readonly key: string | null
  readonly value: string | null
  readonly at: number
  readonly headers: Record<string, string>
  /** The wall clock moves this far before the record. */
  readonly waitMs: number
}

export interface Written {
  /** The index of the input that has caused it. */
  readonly step: number
  readonly topic: string
  readonly key: Packed | null
  readonly value: Packed | null
  readonly timestamp: number
  readonly headers: readonly string[]
}

/** The records of each topic. */
export type Answer = Record<string, string>

export interface Recorded {
  readonly description: string
  readonly uncached: Answer
  /** Only the topics that differ with the cache. */
  readonly cached: Answer
}

/** Each is TOPIC:KEY=VALUE@TIME, and ~ is null. The topic is an index into the topology's topics. */
const EDGES = [
  // Tombstones of absent keys, at time 0.
  '0:k=~@0 1:k=~@0',
  // Equal records at one time.
  '0:k=m@0 0:k=m@0 1:k=kkk@5 2:k=m@5 1:k=mm@6',
  // Null, empty and non-ASCII parts, and a key that begins like another.
  '0:~=k@6 1:~=k@6 0:~=~@6 0:=@7 1:=m@7 0:é=€é@8 0:kk=kmk@8 0:kk=km@8',
  // The end of a window, and the end of its grace.
  '0:k=k@9 0:k=kmm@10 0:k=m@9 0:m=k@14 0:k=k@9 0:m=mmm@15 0:m=k@9',
  // A record that connects two sessions.
  '0:k=k@20 0:k=m@30 0:k=km@25 1:m=mkk@30',
  // A very late record, and deletions.
  '1:k=k@1 0:m=m@2 0:k=~@31 1:k=~@29 0:k=~@31',
].flatMap((line) => line.split(' '))
const RANDOM_INPUTS = 50
/** These close all earlier windows, and leave open ones whose times need more than 32 bits. */
const LAST = ['0:k=k@1800000000000', '0:k=kmk@1800000000001', '0:k=m@1800000000001', '1:m=m@1800000000001']

export function topologyOf(name: string): Topology {
  const builder = new StreamsBuilder()
  TOPOLOGIES[name]!(builder)
  return builder.build()
}

/** The name is the seed of the random inputs, so they always fit the recording. */
export function inputsOf(name: string): Input[] {
  const { subtopologies, globalTables } = topologyOf(name)
  const topics = [
    ...subtopologies.flatMap(sourcesOf),
    ...globalTables.flatMap(({ source }) => source.topics),
  ].filter(({ isRepartition }) => !isRepartition)
  const dice = [
    ...createHash('shake256', { outputLength: RANDOM_INPUTS * 5 })
      .update(name)
      .digest(),
  ]
  const pick = <T>(...choices: T[]) => choices[dice.pop()! % choices.length]!
  let now = 31
  const random = Array.from({ length: RANDOM_INPUTS }, () => {
    now += pick(0, 0, 1, 1, 2, 3, 9)
    return `${dice.pop()}:${pick('k', 'k', 'k', 'm', 'm', 'kk', '~')}=${pick('k', 'm', 'km', 'mk', 'kmk', 'mmk', '~')}@${now - pick(0, 0, 0, 0, 1, 3, 6, 12, 25)}`
  })
  return [...EDGES, ...random, ...LAST].map((line, step) => {
    const [topic, key, value, at] = line.split(/[:=@]/).map((part) => (part === '~' ? null : part))
    return {
      topic: topics[Number(topic) % topics.length]!.name,
      key: key ?? null,
      value: value ?? null,
      at: Number(at),
      headers: step % 10 === 2 || line === LAST[2] ? { h: String(step) } : {},
      waitMs: line === LAST[0] ? 2000 : step === 30 ? 35 : 1,
    }
  })
}

/** `_7_` stands for seven zero bytes, and `%ff` for another byte. */
function textOf(bytes: Packed | null): string {
  if (bytes === null) return '~'
  return bytes
    .replaceAll(/[^a-z\d+:-]/gi, (byte) => `%${byte.charCodeAt(0).toString(16).padStart(2, '0')}`)
    .replaceAll(/(%00)+/g, (zeros) => `_${zeros.length / 3}_`)
}

/** A record is STEP:KEY=VALUE@TIME#HEADER. A changelog has only what compaction leaves, in the order of the keys. */
export function answerOf(written: readonly Written[]): Answer {
  const lineOf = ({ key, value, timestamp, headers }: Written) => {
    // Java gives the rows of final results no timestamp. They have this header.
    const time = headers.includes('v:\x03') ? '' : timestamp
    return [`${textOf(key)}=${textOf(value)}@${time}`, ...headers.map(textOf)].join('#')
  }
  const topics = [...Map.groupBy(written, ({ topic }) => topic)].map(([topic, records]) => {
    const lines = topic.endsWith('-changelog')
      ? [...new Map(records.map((record) => [record.key, record])).values()]
          .filter(({ value }) => value !== null)
          .map(lineOf)
          .sort()
      : records.map((record) => `${record.step}:${lineOf(record)}`)
    return [topic, lines.join(' ')] as const
  })
  return Object.fromEntries(topics)
}
