/** An operator who removes files from a broker's log directories, and a record of the offsets that were in them. */
import path from 'node:path'
import type { Cluster } from '../cluster.ts'
import { pick } from '../random.ts'
import { LOG_DIRECTORIES, type SimulatedBroker } from '../simulated-broker.ts'

/** A running broker writes to a removed file until its next check, and this many records more. */
const UNNOTICED_RECORDS = 30

interface Segments {
  readonly bases: readonly number[]
  /** The seed's choice among them. */
  readonly chosen: number
  readonly random: () => number
}

/** Whether a file of a partition goes. `base` is the offset in its name, or NaN. */
type Rule = (name: string, base: number, segments: Segments) => boolean

export const RULES = {
  'old files': (_name, base, { chosen }) => !(base >= chosen),
  'old segments': (name, base, { chosen }) => base < chosen && !name.startsWith('checksums'),
  'one segment': (_name, base, { chosen }) => base === chosen,
  'all segments': (name) => name.endsWith('.log'),
  indexes: (name) => name.endsWith('index'),
  'all files': () => true,
  'the folders': () => true,
  'a few files': (_name, _base, { random }) => random() < 0.15,
  'half of the files': (_name, _base, { random }) => random() < 0.5,
  // A case of 'old segments' that seeds rarely choose on all replicas at once.
  'closed segments': (name, base, { bases }) => base < bases.at(-1)! && !name.startsWith('checksums'),
} satisfies Record<string, Rule>

export type RuleName = keyof typeof RULES

/** `known` is the high watermark that the broker's checkpoint had. */
type Range = [from: number, to: number, known: number]

export class Remover {
  /** The offsets of the removed segments, by partition. */
  readonly #removed = new Map<string, Range[]>()
  readonly #cluster: Cluster
  readonly #lastOf: (topic: string) => number

  constructor(cluster: Cluster, lastOf: (topic: string) => number) {
    this.#cluster = cluster
    this.#lastOf = lastOf
  }

  /** No log of the topic reaches this offset yet. */
  endOf(topic: string): number {
    return this.#lastOf(topic) + UNNOTICED_RECORDS
  }

  wasRemoved(topic: string, offset?: number): boolean {
    const ranges = this.#removed.get(`${topic}-0`) ?? []
    return ranges.some(([from, to]) => offset === undefined || (from <= offset && offset < to))
  }

  /** Whether a broker that has lost this offset had a checkpoint after it. */
  wasCheckpointed(topic: string, offset: number): boolean {
    const ranges = this.#removed.get(`${topic}-0`) ?? []
    return ranges.some(([from, to, known]) => from <= offset && offset < Math.min(to, known))
  }

  /** `topShare`: the share of the log directories' own files that go too. */
  strike({ disk, id }: SimulatedBroker, rule: RuleName, topShare: number): void {
    const { world, story } = this.#cluster
    const { random } = world
    for (const directory of LOG_DIRECTORIES) {
      const checkpoint = disk.contentOf(`${directory}/replication-offset-checkpoint`)
      for (const folder of disk.directoriesIn(directory).filter((name) => name.endsWith('-0'))) {
        const topic = path.basename(folder, '-0')
        const files = disk.filesIn(folder)
        const bases = files.filter((file) => file.endsWith('.log')).map(baseOf)
        const segments = { bases, chosen: pick(random, [0, ...bases]), random }
        // Nothing else shows that a segment existed, if it is younger than the last checkpoint.
        const known = offsetIn(checkpoint, topic)
        const isLastTrace = (file: string): boolean => file.includes('checksums') && baseOf(file) >= known
        const gone = files.filter(
          (file) => RULES[rule](path.basename(file), baseOf(file), segments) && !isLastTrace(file),
        )
        const ranges = gone
          .filter((file) => /\.log(\.swap)?$/.test(file))
          .map(baseOf)
          .map((from): Range => [from, bases.find((base) => base > from) ?? this.endOf(topic), known])
        this.#removed.set(`${topic}-0`, [...(this.#removed.get(`${topic}-0`) ?? []), ...ranges])
        for (const file of rule === 'the folders' ? [folder] : gone) disk.wipe(file)
        story.tell('FAULT', `broker ${id} loses of ${folder} (segments ${bases.join()}): ${names(gone)}`)
      }
      const gone = disk.filesIn(directory).filter(() => random() < topShare)
      for (const file of gone) disk.wipe(file)
      story.tell('FAULT', `broker ${id} loses of ${directory}: ${names(gone)}`)
    }
  }
}

export function offsetIn(checkpoint: Buffer | undefined, topic: string): number {
  return Number(new RegExp(`^${topic} 0 (\\d+)$`, 'm').exec(String(checkpoint))?.[1] ?? 0)
}

function baseOf(file: string): number {
  return Number(/\d{20}/.exec(file)?.[0])
}

function names(files: readonly string[]): string {
  return files.map((file) => path.basename(file).replace(/0+(?=\d)/, '')).join(' ')
}
