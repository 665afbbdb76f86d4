/** Asks git about the files beside cluster.yaml and their history. Without git, or outside a repository, each question has no answer. */
import { realpath } from 'node:fs/promises'
import path from 'node:path'

import { lossyText } from '../../common/runtime/text-file.ts'

export interface Commit {
  readonly id: string
  /** The committer's time, in seconds since 1970. */
  readonly time: number
}

const TIMEOUT_MS = 60_000
const MOST_VERSIONS = 200
const DEEPER_BY = 2_000

export class Repository {
  readonly #folder: string
  readonly head: Commit
  #deepened: Promise<boolean> | undefined

  private constructor(folder: string, head: Commit) {
    this.#folder = folder
    this.head = head
  }

  /** The repository that has this folder in its work tree. */
  static async around(folder: string): Promise<Repository | undefined> {
    const [, id, time] =
      /^(\w+) (\d+)$/m.exec((await git(folder, 'log', '-1', '--format=%H %ct')) ?? '') ?? []
    return id === undefined ? undefined : new Repository(folder, { id, time: Number(time) })
  }

  /** Whether the checked-out commit is `commit` or follows from it. */
  async has({ id }: Pick<Commit, 'id'>): Promise<boolean> {
    return id === this.head.id || (await this.#commonWith(id)) === id
  }

  /** Whether files have changes that no commit has. Verbs edit cluster files and secrets, so these do not count. */
  async isEdited(): Promise<boolean> {
    const lines = await this.#lines('status', '--porcelain', '--untracked-files=no')
    return lines.some((line) => !/\.(ya?ml|age)"?$/.test(line))
  }

  /** CI jobs clone only the last commit. This fetches the commits before it. Returns false if history is still missing. */
  async complete(): Promise<boolean> {
    if ((await this.#lines('rev-parse', '--is-shallow-repository'))[0] !== 'true') return true
    return (this.#deepened ??= this.#deepen())
  }

  /**
   * Returns the texts that a file has had in this history since `since`, which may be a commit that only another checkout has.
   * Undefined if git does not track the file.
   */
  async versionsOf(file: string, since: Commit | undefined): Promise<string[] | undefined> {
    const name = `./${path.basename(file)}`
    const log = (...range: string[]): Promise<string[]> =>
      this.#lines('rev-list', '--full-history', `--max-count=${MOST_VERSIONS}`, ...range, '--', name)
    const all = await log('HEAD')
    if (all.length === 0) return undefined
    const start =
      since && ((await this.#commonWith(since.id)) ?? (await log(`--min-age=${since.time - 1}`, 'HEAD'))[0])
    const texts: string[] = []
    for (const commit of start === undefined ? all : [...(await log(`${start}..HEAD`)), start])
      texts.push((await git(this.#folder, 'show', `${commit}:${name}`)) ?? '')
    return texts
  }

  async #commonWith(id: string): Promise<string | undefined> {
    // The id comes from a host, so git must not take it for an option.
    return /^[0-9a-f]+$/.test(id) ? (await this.#lines('merge-base', 'HEAD', id))[0] : undefined
  }

  async #deepen(): Promise<boolean> {
    const oldest = await this.#lines('rev-list', '--max-parents=0', 'HEAD')
    const remotes = await this.#lines('remote')
    const remote = remotes.includes('origin') ? 'origin' : (remotes[0] ?? 'origin')
    const fetched = await git(
      this.#folder,
      'fetch',
      '--quiet',
      '--no-tags',
      `--deepen=${DEEPER_BY}`,
      remote,
      ...oldest,
    )
    return fetched !== undefined
  }

  async #lines(...words: string[]): Promise<string[]> {
    return ((await git(this.#folder, ...words)) ?? '').split('\n').filter(Boolean)
  }
}

/** False outside of a repository, and without git. A file that git ignores is not committed either. */
export async function isUncommitted(file: string): Promise<boolean> {
  const status = ['status', '--porcelain', '--ignored', '--untracked-files=all', '--', path.basename(file)]
  return Boolean(await git(path.dirname(file), ...status))
}

/** Whether the file is in a repository that tracks it, or does not ignore it. */
export async function mayBeCommitted(file: string): Promise<boolean> {
  const list = ['ls-files', '--cached', '--others', '--exclude-standard', '--', path.basename(file)]
  return Boolean(await git(path.dirname(file), ...list))
}

/** The real place of a file, because git has no history for what a link points to. */
export function placeOf(file: string): Promise<string> {
  return realpath(file).catch(() => file)
}

/** Undefined if git is missing or fails. */
async function git(folder: string, ...words: string[]): Promise<string | undefined> {
  const { execa } = await import('execa')
  const { failed, stdout } = await execa('git', ['-C', folder, '--no-optional-locks', ...words], {
    reject: false,
    encoding: 'buffer',
    stripFinalNewline: false,
    stdin: 'ignore',
    timeout: TIMEOUT_MS,
    env: { GIT_TERMINAL_PROMPT: '0' },
  })
  return failed ? undefined : lossyText(stdout)
}
