/**
 * What the quorum knows about the log directories of one broker: `/brokers/generations/<id>`
 * (broker/replication/generations.ts). Only that broker reads and writes the key, so the image does not show it.
 * Snapshots leave it out, because its revisions mean nothing in a new quorum.
 */
import type { ClusterMetadata } from './cluster-metadata.ts'
import { integer, object, parseObject, string } from './json-values.ts'
import { generationsKey } from './keys.ts'
import type { Condition } from './store.ts'

export interface KnownDirectory {
  readonly path: string
  /** The directory's own generation is at least this. */
  readonly generation: number
  /** The directory may lack what the broker held from the first revision to before the second, which may be Infinity. */
  readonly gap?: readonly [from: number, to: number] | undefined
}

/** The key is the id of a log directory. */
export type KnownDirectories = ReadonlyMap<string, KnownDirectory>

export class DirectoriesKey {
  readonly #metadata: Pick<ClusterMetadata, 'entry' | 'commit'>
  readonly #key: string

  constructor(metadata: Pick<ClusterMetadata, 'entry' | 'commit'>, brokerId: number) {
    this.#metadata = metadata
    this.#key = generationsKey(brokerId)
  }

  /** Holds as long as the quorum has what `read` returns now. */
  get unchanged(): Condition {
    return { key: this.#key, modRevision: this.#metadata.entry(this.#key)?.modRevision ?? 0 }
  }

  /** A value that cannot be read proves nothing, and counts as empty. */
  read(): KnownDirectories {
    try {
      return decode(this.#metadata.entry(this.#key)?.value ?? '')
    } catch {
      return new Map()
    }
  }

  has(directories: KnownDirectories): boolean {
    return this.#metadata.entry(this.#key)?.value === encode(directories)
  }

  /** Resolves to false if the quorum no longer has what `read` returns now. Rejects with StoreUnavailableError. */
  async write(directories: KnownDirectories): Promise<boolean> {
    if (this.has(directories)) return true
    const change = { key: this.#key, value: encode(directories) }
    return (await this.#metadata.commit([this.unchanged], [change])) !== undefined
  }
}

/** JSON writes Infinity as null. */
function encode(directories: KnownDirectories): string {
  return JSON.stringify({ version: 1, directories: Object.fromEntries(directories) })
}

function decode(text: string): KnownDirectories {
  const entries = Object.entries(object(parseObject(text)['directories'], 'directories'))
  return new Map(
    entries.map(([id, value]): [string, KnownDirectory] => {
      const { path, generation, gap } = object(value, id)
      return [
        id,
        {
          path: string(path, 'path'),
          generation: integer(generation, 'generation'),
          gap: Array.isArray(gap)
            ? [integer(gap[0], 'gap'), gap[1] === null ? Infinity : integer(gap[1], 'gap')]
            : undefined,
        },
      ]
    }),
  )
}
