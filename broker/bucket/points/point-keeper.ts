/** While this broker is the controller, it writes a restore point in each interval, and deletes the points whose grace is over. */
import type { Problem } from '../chore-queue.ts'
import type { ChoreOptions } from '../chore.ts'
import { MAX_PAUSE_MS } from './note-positions.ts'
import { listPoints, pointKey, type PointName, writePoint } from './restore-point.ts'
import { PauseError, takePoint, type TakingOptions } from './take-point.ts'

/** A point starts the uploads. It comes a little before a partition would upload by itself, or each would upload twice. */
const PART_OF_INTERVAL = 0.99
/** The limit of the pause doubles after so many attempts that it has ended. */
const PAUSE = { firstMs: 40, attempts: 2 }
const RETRY_MS = { first: 100, longest: 5_000 }
/** Elections and upgrades make points fail for a while. */
const PROBLEM_AFTER_MS = 300_000
/** With a short interval, an idle cluster writes a point only this often. */
const UNCHANGED_MS = 60_000
/** Brokers that stop write points, too. */
const LIST_EVERY_MS = 3_600_000
/** While uploads are behind, only an older point is complete. */
const LEAST_KEPT_MS = 24 * 3_600_000
const DELETIONS_AT_ONCE = 20

export type PointKeeperOptions = ChoreOptions & TakingOptions

export class PointKeeper {
  /** In monotonic time. */
  dueMs = 0
  readonly #options: PointKeeperOptions
  #listed: { readonly names: PointName[]; readonly atMs: number } | undefined
  #written = { content: '', atMs: 0 }
  #takenMs: number | undefined
  #failure: (Problem & { readonly count: number }) | undefined
  #shortPauses = 0
  #isHurried = false
  #isStopping = false
  #taking: Promise<void> | undefined

  constructor(options: PointKeeperOptions) {
    this.#options = options
  }

  /** While points fail, a restore lacks all that came after this monotonic time. Otherwise Infinity. */
  get waitingSinceMs(): number {
    return this.#failure === undefined ? Infinity : (this.#takenMs ?? this.#failure.sinceMs)
  }

  get problem(): Problem | undefined {
    const failingMs = this.#options.clock.monotonicMs() - (this.#failure?.sinceMs ?? Infinity)
    return failingMs > PROBLEM_AFTER_MS ? this.#failure : undefined
  }

  hurry(): void {
    this.#isHurried = true
  }

  /** Takes a point if one is due. Never rejects. */
  async look(): Promise<void> {
    const { metadata, config, clock, logger } = this.#options
    if (this.#isStopping) return
    if (metadata.image.controller?.brokerId !== config.brokerId) {
      this.#listed = this.#takenMs = this.#failure = undefined
      return this.hurry()
    }
    if (!this.#isHurried && clock.monotonicMs() < this.dueMs) return
    this.#taking = this.#take(PAUSE.firstMs * 2 ** Math.floor(this.#shortPauses / PAUSE.attempts))
    await this.#taking
    await this.#deleteOld().catch((error: Error) =>
      logger.debug({ reason: error.message }, 'old restore points stay for now'),
    )
  }

  /** For a broker that stops, even if it is not the controller. Never rejects. */
  async takeLast(pauseMs: number): Promise<void> {
    this.#isStopping = true
    await this.#taking
    await this.#take(pauseMs)
  }

  async #take(pauseMs: number): Promise<void> {
    const { config, clock, logger } = this.#options
    const startedMs = clock.monotonicMs()
    if (this.#isHurried) this.#written.content = ''
    this.#isHurried = false
    try {
      await this.#write(Math.min(pauseMs, MAX_PAUSE_MS))
      this.dueMs = startedMs + PART_OF_INTERVAL * config.get('bucket.backup.interval.ms')
      this.#takenMs = startedMs
      this.#failure = undefined
      this.#shortPauses = 0
    } catch (error) {
      const reason = `no restore point can be taken: ${(error as Error).message}`
      const { count = 0, sinceMs = startedMs } = this.#failure ?? {}
      logger.debug({ reason }, 'the restore point will be retried')
      if (error instanceof PauseError) this.#shortPauses += 1
      this.#failure = { reason, sinceMs, count: count + 1 }
      this.dueMs = clock.monotonicMs() + Math.min(RETRY_MS.first * (count + 1), RETRY_MS.longest)
    }
  }

  async #write(pauseMs: number): Promise<void> {
    const { store, clock, signal } = this.#options
    const point = await takePoint(this.#options, pauseMs)
    const [content, atMs] = [JSON.stringify({ ...point, takenMs: 0 }), clock.monotonicMs()]
    if (content === this.#written.content && atMs - this.#written.atMs < UNCHANGED_MS) return
    if (this.#listed === undefined || atMs - this.#listed.atMs > LIST_EVERY_MS)
      this.#listed = { names: await listPoints(store, { signal }), atMs }
    const { names } = this.#listed
    names.push(await writePoint(store, point, names.at(-1), this.#graceMs(), { signal }))
    this.#written = { content, atMs }
  }

  #graceMs(): number {
    const { metadata, config } = this.#options
    return metadata.image.topics
      .values()
      .reduce(
        (most, { configs }) => Math.max(most, config.topic(configs).get('backup.grace.ms')),
        LEAST_KEPT_MS,
      )
  }

  /** The last point before the grace stays, because it holds until the next one. */
  async #deleteOld(): Promise<void> {
    const { store, clock, signal } = this.#options
    const [{ surelyMs }, graceMs] = [clock.timeOfDay(), this.#graceMs()]
    const names = this.#listed?.names ?? []
    const old = names.filter(({ takenMs, keptMs }) => surelyMs - takenMs > Math.max(keptMs, graceMs))
    for (const name of old.slice(0, -1).slice(0, DELETIONS_AT_ONCE)) {
      await store.delete(pointKey(name), { signal })
      names.splice(names.indexOf(name), 1)
    }
  }
}
