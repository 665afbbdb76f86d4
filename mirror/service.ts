/**
 * The mirror of one node. It copies the partitions that its node leads. The running mirror with the lowest node number also copies
 * topics, ACLs and group offsets. Nothing is elected: the brokers' conditions make the work of a second mirror harmless.
 */
import { isBrokerOf } from '../common/broker-ids.ts'
import type { MirrorStatus } from '../common/mirror.ts'
import type { Report } from './commands/reports.ts'
import { Copier } from './copy/copier.ts'
import { measureLag } from './lag.ts'
import { Mirror } from './mirror.ts'
import type { LagSnapshot } from './notes.ts'
import { distinct, toCopyError } from './problems.ts'
import { readTopics, readTopicsOrThrow } from './read-topics.ts'
import { lateReaders } from './readers.ts'
import type { MirrorOptions } from './settings.ts'
import { runningNodes, statusOf } from './status.ts'
import { syncAcls } from './sync/acls.ts'
import { GroupSync } from './sync/groups.ts'
import { followLogStarts } from './sync/log-starts.ts'
import { syncTopics } from './sync/topics.ts'
import { missingUsersRemarks, recordSourceUsers } from './sync/users.ts'
import { hasEnded, isLinked, isMirrored, type TopicPair, type TopicSnapshot } from './topics.ts'

/** How often each job runs, in multiples of `intervalMs`. */
const EVERY = { metadata: 0.4, report: 1, settings: 6 }
const MAX_REPORTED = 1000

export interface RunningMirror {
  /** Undefined until the mirror has read its notes. */
  status(): MirrorStatus | undefined
  stop(): Promise<void>
}

/** Throws ConfigError for a wrong pattern. It tries again after any other failure, and `status` names the failure. */
export function startMirror(options: MirrorOptions): RunningMirror {
  return new Service(new Mirror(options))
}

class Service implements RunningMirror {
  readonly #mirror: Mirror
  readonly #copier: Copier
  /** The last result of each job. */
  readonly #reports = new Map<string, Partial<Report>>()
  readonly #jobs: Promise<void>[]
  #snapshot: TopicSnapshot | undefined
  /** The last survey, while the cluster does not take it as a note. */
  #unwritten: LagSnapshot | undefined
  #synced = { atMs: -Infinity, lacking: '' }

  constructor(mirror: Mirror) {
    this.#mirror = mirror
    this.#copier = new Copier(mirror)
    const groups = new GroupSync(mirror)
    const leads = (): boolean => this.#snapshot !== undefined && this.#nodes[0] === mirror.settings.node
    const copies = (): boolean => leads() && this.#snapshot!.pairs.some(isMirrored)
    this.#jobs = [
      this.#repeat(
        'report',
        EVERY.report,
        () => true,
        () => this.#report(),
      ),
      this.#repeat(
        'look',
        EVERY.metadata,
        () => true,
        () => this.#assign(),
      ),
      this.#repeat('lag', EVERY.report, leads, () => this.#measureLag()),
      this.#repeat('topics', EVERY.metadata, leads, () => this.#syncTopics()),
      this.#repeat('groups', EVERY.report, copies, () => groups.round(() => this.status()?.problems ?? [])),
      this.#repeat('acls', EVERY.settings, copies, async () => ({
        remarks: await syncAcls(mirror, await readTopicsOrThrow(mirror)),
      })),
      this.#repeat('users', EVERY.settings, copies, async () => {
        await recordSourceUsers(mirror)
        return { remarks: await missingUsersRemarks(mirror) }
      }),
      this.#repeat('late readers', EVERY.settings, leads, async () => ({
        problems: await lateReaders(mirror, this.#snapshot!.pairs),
      })),
      this.#repeat('log starts', EVERY.settings, copies, async () => ({
        remarks: await followLogStarts(mirror, (await readTopicsOrThrow(mirror)).pairs.filter(isLinked)),
      })),
    ]
  }

  status(): MirrorStatus | undefined {
    const mirror = this.#mirror
    const found = this.#unwritten ?? mirror.store.get('survey')
    return found && statusOf(mirror, found, runningNodes(mirror).set(mirror.settings.node, this.#own))
  }

  async stop(): Promise<void> {
    this.#mirror.close()
    await Promise.all(this.#jobs)
  }

  /** The nodes whose mirrors run, in ascending order. */
  get #nodes(): number[] {
    return [...new Set(runningNodes(this.#mirror).keys()).add(this.#mirror.settings.node)].sort(
      (one, other) => one - other,
    )
  }

  get #own(): Report {
    const reports = [...this.#reports.values()]
    return {
      problems: distinct([
        ...reports.flatMap(({ problems = [] }) => problems),
        ...this.#copier.problems,
      ]).slice(0, MAX_REPORTED),
      remarks: reports.flatMap(({ remarks = [] }) => remarks).slice(0, MAX_REPORTED),
    }
  }

  /** Runs a job periodically until the mirror closes. Its last result or lasting failure goes into this node's report. */
  async #repeat(
    name: string,
    intervals: number,
    isDue: () => boolean,
    job: () => Promise<Partial<Report> | void>,
  ): Promise<void> {
    const mirror = this.#mirror
    const { clock, signal, logger, staleAfterMs } = mirror
    let failingSinceMs: number | undefined
    while (!signal.aborted) {
      const [runs, begunMs] = [isDue(), clock.monotonicMs()]
      try {
        this.#reports.set(name, (runs && (await job())) || {})
        failingSinceMs = undefined
      } catch (error) {
        const { problem, isTransient } = toCopyError(error)
        if (failingSinceMs === undefined && !signal.aborted)
          logger.warn({ job: name, reason: problem.what }, 'a job failed, and will be retried')
        failingSinceMs ??= begunMs
        if (!isTransient || clock.monotonicMs() - failingSinceMs >= staleAfterMs)
          this.#reports.set(name, { problems: [problem] })
      }
      await mirror.sleepIntervals(
        runs ? Math.min(intervals, failingSinceMs === undefined ? Infinity : 1) : 0.1,
      )
    }
  }

  /** Stores this node's problems. The note is also its heartbeat. */
  #report(): Promise<void> {
    const { store, clock, settings } = this.#mirror
    return store.write(['node', String(settings.node), { atMs: clock.now(), ...this.#own }])
  }

  /** Gives the copier the partitions that this node leads, and a share of those whose node runs no mirror. */
  async #assign(): Promise<void> {
    const snapshot = (this.#snapshot = await readTopics(this.#mirror))
    const nodes = this.#nodes
    if (nodes[0] !== this.#mirror.settings.node) this.#unwritten = undefined
    const nodeOf = (broker: number): number | undefined =>
      nodes.find((node) => isBrokerOf(node, broker)) ?? nodes.at(broker % nodes.length)
    const pairs = snapshot.pairs.filter(isLinked).filter(({ state }) => state === 'copying')
    this.#copier.assign(pairs, (broker) => nodeOf(broker) === this.#mirror.settings.node)
  }

  async #measureLag(): Promise<void> {
    const found = (this.#unwritten = await measureLag(this.#mirror, await readTopics(this.#mirror)))
    await this.#mirror.store.write(['survey', '', found])
    this.#unwritten = undefined
  }

  /** New topics and partitions do not wait for the next comparison of all settings. */
  async #syncTopics(): Promise<Partial<Report> | undefined> {
    const mirror = this.#mirror
    const lacks = (pair: TopicPair): boolean =>
      !hasEnded(pair) && (!isMirrored(pair) || pair.ours.partitions < (pair.theirs?.partitions ?? 0))
    const lacking = JSON.stringify(this.#snapshot!.pairs.filter(lacks))
    const atMs = mirror.clock.monotonicMs()
    if (
      lacking === this.#synced.lacking &&
      atMs - this.#synced.atMs < EVERY.settings * mirror.settings.intervalMs
    )
      return this.#reports.get('topics')
    const { problems, remarks } = await syncTopics(mirror, (await readTopicsOrThrow(mirror)).pairs)
    this.#synced = { atMs, lacking }
    return { problems, remarks }
  }
}
