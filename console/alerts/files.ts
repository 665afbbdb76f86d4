/** The files of the alerts. None of them is needed to send an alert, so a full or broken disk only gets a line in the log. */
import { mkdir, readFile, stat } from 'node:fs/promises'
import path from 'node:path'

import { replaceFile } from '../../common/runtime/replace-file.ts'
import type { Clock } from '../../common/runtime/clock.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import { decodeText } from '../../common/runtime/text-file.ts'
import { PLANNED_FOR_MS, type PlannedWork } from '../settings.ts'
import type { Work } from './alerter.ts'
import { EMPTY_LEDGER, merged, pruned, type Ledger } from './ledger.ts'

const WRITE_AGAIN_MS = 10_000

/** A JSON file that is replaced as a whole. Of several values that wait, only the last is written. */
export class KeptFile {
  readonly #file: string
  readonly #clock: Clock
  readonly #logger: Logger
  #wanted = ''
  #written = ''
  #writing = Promise.resolve()
  #isFailing = false
  #isClosed = false
  #cancelRetry = (): void => {}

  constructor(file: string, clock: Clock, logger: Logger) {
    this.#file = file
    this.#clock = clock
    this.#logger = logger
  }

  get chars(): number {
    return this.#wanted.length
  }

  /** It never rejects. After a failure it tries again by itself. */
  keep(value: unknown): Promise<void> {
    const text = `${JSON.stringify(value)}\n`
    if (text === this.#wanted) return this.#writing
    this.#wanted = text
    return this.#queue()
  }

  close(): void {
    this.#isClosed = true
    this.#cancelRetry()
  }

  #queue(): Promise<void> {
    return (this.#writing = this.#writing.then(() => this.#write()))
  }

  async #write(): Promise<void> {
    const text = this.#wanted
    if (text === this.#written || this.#isClosed) return
    this.#cancelRetry()
    try {
      await mkdir(path.dirname(this.#file), { recursive: true, mode: 0o700 })
      await replaceFile(this.#file, text, { mode: 0o600 })
      this.#written = text
      this.#isFailing = false
    } catch (error) {
      if (!this.#isFailing)
        this.#logger.warn({ err: error, file: this.#file }, 'cannot write a file; alerts continue without it')
      this.#isFailing = true
      if (!this.#isClosed) this.#cancelRetry = this.#clock.after(WRITE_AGAIN_MS, () => void this.#queue())
    }
  }
}

export async function readLedger(file: string, clock: Clock, logger: Logger): Promise<Ledger> {
  try {
    const ledger = pruned(
      merged(EMPTY_LEDGER, JSON.parse(decodeText(await readFile(file), file)) as Ledger),
      clock.now(),
    )
    if (ledger.episodes.some(({ key, finding, sent }) => [key, finding.kind, sent].includes(undefined!)))
      throw new Error('an alert is incomplete')
    return ledger
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT')
      logger.warn(
        { err: error, file },
        'cannot read the earlier alerts; continuing with what the other consoles know',
      )
    return EMPTY_LEDGER
  }
}

/** Null if no work is planned. A file that cannot be understood holds nothing back. */
export async function readWork(file: string, clock: Clock): Promise<Work | null> {
  try {
    const ageMs = clock.now() - (await stat(file)).mtimeMs
    if (Math.abs(ageMs) >= PLANNED_FOR_MS) return null
    const { nodes } = JSON.parse(decodeText(await readFile(file), file)) as PlannedWork
    return { nodes: nodes.filter(Number.isInteger), leftMs: Math.round(PLANNED_FOR_MS - Math.max(0, ageMs)) }
  } catch {
    return null
  }
}
