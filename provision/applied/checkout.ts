/**
 * Knows which changes of the cluster a checkout has seen. A checkout has seen a change if it made the change, if it once ran
 * with a cluster.yaml that had the change, or if git's history of that file has it.
 *
 * The first two are noted in .brokerkit/NAME/seen.json. People copy that folder and switch branches, so the notes count only for
 * the file that they were made with, and for commits that follow from the one of that time.
 */
import { mkdir, readFile } from 'node:fs/promises'
import os from 'node:os'
import path from 'node:path'

import { replaceFile } from '../../common/runtime/replace-file.ts'
import { parseClusterFile, type ClusterFile } from '../cluster-file/cluster-file.ts'
import { clusterFolder } from '../cluster-file/inventory.ts'
import { isUncommitted, placeOf, Repository, type Commit } from '../cluster-file/git.ts'
import type { AppliedRun } from './record.ts'
import { valuesOf, type Values } from './values.ts'
import { hideFromGit } from '../operator/gitignore.ts'

const MOST_NOTES = 1_000

interface Notes {
  readonly place: string
  readonly commit?: string | undefined
  readonly seen: readonly string[]
}

/** A run can change both, and a checkout can have one without the other. */
export type Part = 'file' | 'release'

export class Checkout {
  readonly #file: ClusterFile
  readonly #place: string
  readonly #repository: Repository | undefined
  readonly #seen = new Set<string>()
  readonly #versions = new Map<string, Promise<Values[] | undefined>>()

  private constructor(file: ClusterFile, place: string, repository: Repository | undefined) {
    this.#file = file
    this.#place = place
    this.#repository = repository
  }

  static async of(file: ClusterFile): Promise<Checkout> {
    const place = await placeOf(file.path)
    const checkout = new Checkout(file, place, await Repository.around(path.dirname(place)))
    await checkout.#readNotes()
    return checkout
  }

  get commit(): Commit | undefined {
    return this.#repository?.head
  }

  isEdited(): Promise<boolean> {
    return isUncommitted(this.#place)
  }

  remembers(run: AppliedRun, part: Part): boolean {
    return this.#seen.has(noteOf(run, part))
  }

  /** A checkout that cannot be written keeps no notes, and still works. */
  async remember(runs: readonly AppliedRun[], ...parts: readonly Part[]): Promise<void> {
    const before = this.#seen.size
    for (const run of runs) for (const part of parts) this.#seen.add(noteOf(run, part))
    if (this.#seen.size === before) return
    const notes: Notes = {
      place: this.#owner,
      commit: this.commit?.id,
      seen: [...this.#seen].slice(-MOST_NOTES),
    }
    const folder = path.dirname(this.#notesFile)
    await mkdir(folder, { recursive: true, mode: 0o700 })
      .then(() => hideFromGit(folder))
      .then(() => replaceFile(this.#notesFile, JSON.stringify(notes)))
      .catch(() => {})
  }

  /** Whether cluster.yaml has had this value since that run. Undefined if git does not have the file's whole history. */
  async hasHad(key: string, value: string | null, { commit }: AppliedRun): Promise<boolean | undefined> {
    const has = async (depth: string): Promise<boolean | undefined> => {
      const name = `${depth} ${commit?.id}`
      if (!this.#versions.has(name)) this.#versions.set(name, this.#versionsSince(commit))
      return (await this.#versions.get(name))?.some((values) => (values[key] ?? null) === value)
    }
    const found = await has('as cloned')
    if (found !== false) return found
    return (await this.#repository!.complete()) ? has('whole') : undefined
  }

  async #versionsSince(commit: Commit | undefined): Promise<Values[] | undefined> {
    const texts = await this.#repository?.versionsOf(this.#place, commit)
    return texts?.flatMap((text) => {
      try {
        return [valuesOf(parseClusterFile(text, this.#file.path, this.#file.environment))]
      } catch {
        // Nobody can have applied a version with mistakes.
        return []
      }
    })
  }

  async #readNotes(): Promise<void> {
    const notes = await readFile(this.#notesFile, 'utf8')
      .then((text) => JSON.parse(text) as Notes | null)
      .catch(() => null)
    if (notes?.place !== this.#owner || !Array.isArray(notes.seen)) return
    if (notes.commit !== undefined && (await this.#repository?.has({ id: notes.commit })) === false) return
    for (const note of notes.seen as Notes['seen']) this.#seen.add(note)
  }

  get #owner(): string {
    return `${os.hostname()}:${this.#place}`
  }

  get #notesFile(): string {
    return path.join(clusterFolder(this.#file), 'seen.json')
  }
}

function noteOf({ number, when }: AppliedRun, part: Part): string {
  return `${number} ${when} ${part}`
}
