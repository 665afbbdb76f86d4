/**
 * Carries out the plan of `rebalance`, one portion at a time, at a limited rate. It measures the disks again before each
 * portion, because clients write meanwhile.
 *
 * If a run ends while a portion moves, the portion goes on with its throttle. The throttle also tells the next run that these
 * moves are its own. That run waits for them, plans the rest and removes the throttle.
 */
import { formatBytes } from '../../../common/units.ts'
import { directoryOfBroker } from '../../../broker/config/node-brokers.ts'
import type { RollOptions } from '../../apply/roll.ts'
import type { FolderOrder } from '../../on-host/log-folders.ts'
import { assertNotInterrupted } from '../../operator/interruption.ts'
import { InterruptedError } from '../../operator/outcome.ts'
import { tellNowAndThen } from '../../operator/progress.ts'
import { NodeFailure, ProvisionError } from '../../operator/provision-error.ts'
import type { Move } from '../../../common/replica-moves.ts'
import { byTopic, MOVE_TIMEOUT_MS, ROOM_TIMEOUT_MS } from '../move-replicas.ts'
import {
  inSteps,
  isRebalanceMove,
  isRebalanceThrottle,
  rebalanceThrottle,
  throttleChanges,
} from '../throttle.ts'
import { arrivals, copiedBytes, nameOf, sumOf, Sums, type Disk, type Replica, type Shift } from './layout.ts'
import type { Balance } from './planner.ts'
import {
  durationText,
  inChunks,
  moveOf,
  portionsOf,
  ratesOf,
  reassignmentsOf,
  receiversOf,
} from './portions.ts'
import { foreignMoves, misled, survey, type Brokers, type Survey } from './survey.ts'

export type MoverOptions = Pick<RollOptions, 'progress' | 'clock' | 'assertLocked'>

/** What a run has done. */
export interface Tally {
  replicas: number
  bytes: number
  /** Partitions that have another leader or preferred leader than before. */
  leaders: number
  /** Partitions that were left out, because somebody deleted or reassigned them during the run. */
  skipped: number
}

const FASTEST_POLL_MS = 250
const SLOWEST_POLL_MS = 5_000
/** A broker that restarts is back within this time. */
const AWAY_TIMEOUT_MS = 120_000
const ELECTION_TIMEOUT_MS = 30_000
/** Copies that have not gained on their logs for this long get a hint. */
const STALLED_MS = 60_000
const REORDERED_AT_ONCE = 400

export class Mover {
  readonly tally: Tally = { replicas: 0, bytes: 0, leaders: 0, skipped: 0 }
  readonly #brokers: Brokers
  readonly #bytesPerSecond: number
  readonly #options: MoverOptions
  readonly #tell: (lines: readonly string[]) => void
  readonly #first: Survey
  #now: Survey
  #total = { replicas: 0, bytes: 0 }
  #startedMs = 0

  /** `first` is the survey from which the plan was made. */
  constructor(brokers: Brokers, first: Survey, bytesPerSecond: number, options: MoverOptions) {
    this.#brokers = brokers
    this.#now = first
    this.#first = first
    this.#bytesPerSecond = bytesPerSecond
    this.#options = options
    this.#tell = tellNowAndThen(options.progress, options.clock)
  }

  async carryOut({ rounds, leaders }: Balance): Promise<void> {
    const { progress, clock } = this.#options
    const [shifts, { copies }] = [rounds.flat(), this.#now]
    this.#total = {
      replicas: copies.length + shifts.flatMap(arrivals).length,
      bytes: missingBytesOf(this.#now) + copiedBytes(shifts),
    }
    this.#startedMs = clock.monotonicMs()
    try {
      if (this.#total.replicas > 0) {
        await progress.step('move', async (result) => {
          await this.#completeBegun()
          for (const portion of portionsOf(rounds)) await this.#move(portion)
          result(this.#progressText(0))
        })
      }
      await this.#removeThrottle(this.#now)
      await this.#lead(leaders)
    } catch (error) {
      throw await this.#withWayOn(error)
    }
  }

  async #completeBegun(): Promise<void> {
    const { copies, reassignments } = this.#now
    if (copies.length === 0) return
    const bytes = missingBytesOf(this.#now)
    await this.#throttle(
      reassignments,
      copies.map(({ broker }) => broker),
    )
    await this.#awaitCopies(new Set(copies.map(({ name }) => name)), bytes)
    this.tally.replicas += copies.length
    this.tally.bytes += bytes
  }

  /** Moves as many of the shifts at a time as the disks have room for. */
  async #move(portion: readonly Shift[]): Promise<void> {
    for (let left = portion; left.length > 0;) {
      const { fitting, waiting } = await this.#awaitRoom(left)
      left = waiting
      if (fitting.length === 0) continue
      const reassignments = reassignmentsOf(fitting)
      await this.#throttle(reassignments, receiversOf(fitting))
      await this.#chooseDisks(fitting, () => true)
      if (reassignments.length > 0) await this.#brokers.reassign(byTopic(reassignments))
      await this.#awaitCopies(new Set(fitting.map(nameOf)), copiedBytes(fitting), fitting)
      this.tally.replicas += fitting.flatMap(arrivals).length
      this.tally.bytes += copiedBytes(fitting)
    }
  }

  /** Brokers delete a former copy only after log.segment.delete.delay.ms, by default a minute. */
  async #awaitRoom(shifts: readonly Shift[]): Promise<{ fitting: Shift[]; waiting: Shift[] }> {
    const deadline = this.#options.clock.monotonicMs() + ROOM_TIMEOUT_MS
    for (let due = shifts, pauseMs = 0; ; pauseMs = longer(pauseMs)) {
      await this.#look(pauseMs)
      due = this.#stillDue(due)
      const taken = new Sums<Disk>()
      const { fitting = [], waiting = [] } = Object.groupBy(due, (shift) => {
        const { bytes } = this.#now.partitions.get(nameOf(shift))!
        const disks = arrivals(shift).map(({ disk }) => this.#diskNow(disk))
        if (disks.some((disk) => taken.of(disk) + bytes > disk.roomBytes)) return 'waiting'
        for (const disk of disks) taken.add(disk, bytes)
        return 'fitting'
      })
      if (fitting.length > 0 || waiting.length === 0) return { fitting, waiting }
      const disks = arrivals(waiting[0]!).map(({ disk }) => `${disk.folder} on node ${disk.node}`)
      const text = `${disks.join(' or ')} has no room for ${nameOf(waiting[0]!)}`
      if (this.#options.clock.monotonicMs() > deadline)
        throw new NodeFailure(`${text}, also after ${ROOM_TIMEOUT_MS / 60_000} minutes.`)
      this.#tell([`${text} yet. Waiting until the brokers have deleted their former copies`])
    }
  }

  #diskNow({ node, folder }: Disk): Disk {
    const disks = this.#now.layout.nodes.find(({ id }) => id === node)!.disks
    const disk = disks.find((one) => one.folder === folder)
    if (disk === undefined)
      throw new NodeFailure(`node ${node} no longer has the data disk ${folder}.`, [node])
    return disk
  }

  /** Leaves out the partitions that no longer have the brokers that the plan expects. Throws if other moves have begun. */
  #stillDue(shifts: readonly Shift[]): Shift[] {
    const [foreign] = foreignMoves(this.#now)
    if (foreign !== undefined)
      throw new ProvisionError(`somebody else has begun to move replicas: ${foreign}.`)
    const due = shifts.filter((shift) => {
      const brokers = this.#now.partitions.get(nameOf(shift))?.replicas.map(({ broker }) => broker)
      return brokers?.join() === moveOf(shift).from.join()
    })
    this.tally.skipped += shifts.length - due.length
    return due
  }

  async #throttle(reassignments: readonly Move[], receivers: readonly number[]): Promise<void> {
    const nodes = this.#brokers.nodes.map(({ id }) => id)
    const rates = ratesOf(reassignments, receivers, this.#bytesPerSecond, nodes)
    const changes = rebalanceThrottle(this.#now.image, reassignments, rates)
    this.#beforeChange()
    for (const step of inSteps(changes, reassignments)) await this.#brokers.alterSettings(step)
  }

  /** Tells the brokers on which disk these new replicas belong. Returns false if there is nothing to tell. */
  async #chooseDisks(
    shifts: readonly Shift[],
    isMeant: (shift: Shift, to: Replica) => boolean,
  ): Promise<boolean> {
    const orders = new Map<number, FolderOrder[]>()
    for (const shift of shifts) {
      for (const { broker, disk } of arrivals(shift).filter((to) => isMeant(shift, to))) {
        if (this.#now.layout.nodes.find(({ id }) => id === disk.node)!.disks.length === 1) continue
        const path = directoryOfBroker(disk.folder, disk.node, broker)
        orders.set(broker, [
          ...(orders.get(broker) ?? []),
          { topic: shift.topic, partition: shift.partition, path },
        ])
      }
    }
    if (orders.size === 0) return false
    this.#beforeChange()
    await this.#brokers.moveToFolders(orders)
    return true
  }

  /** `bytes`: what the copies of these partitions lacked at first. */
  async #awaitCopies(
    names: ReadonlySet<string>,
    bytes: number,
    shifts: readonly Shift[] = [],
  ): Promise<void> {
    const { clock } = this.#options
    const startedMs = clock.monotonicMs()
    let least = { bytes, atMs: startedMs }
    // A broker forgets the chosen disk if it restarts before it has created the replica.
    const isAstray = (shift: Shift, { broker, disk }: Replica): boolean => {
      const replica = this.#now.partitions.get(nameOf(shift))?.replicas.find((one) => one.broker === broker)
      return replica !== undefined && replica.disk.folder !== disk.folder
    }
    for (let pauseMs = FASTEST_POLL_MS; ; pauseMs = longer(pauseMs)) {
      await this.#look(pauseMs)
      const copies = this.#now.copies.filter(({ name }) => names.has(name))
      if (copies.length === 0 && !(await this.#chooseDisks(shifts, isAstray))) return
      const [missing, nowMs] = [missingBytesOf({ copies }), clock.monotonicMs()]
      const name = copies[0]?.name ?? [...names][0]!
      if (nowMs - startedMs > MOVE_TIMEOUT_MS)
        throw new NodeFailure(`${name} is still being copied after ${durationText(MOVE_TIMEOUT_MS / 1000)}.`)
      if (missing < least.bytes) least = { bytes: missing, atMs: nowMs }
      const isStalled = missing > 0 && nowMs - least.atMs > STALLED_MS
      this.#tell([
        this.#progressText(Math.max(0, bytes - missing)),
        ...(isStalled
          ? [`the copy of ${name} does not catch up. Stop with Ctrl+C, and pass a higher --throttle`]
          : []),
      ])
    }
  }

  /** "12 of 40 replicas moved, 3.1 GiB of 9.8 GiB, about 2 minutes left". `partBytes`: the progress of the present portion. */
  #progressText(partBytes: number): string {
    const [total, { replicas }, bytes] = [this.#total, this.tally, this.tally.bytes + partBytes]
    const text = `${replicas} of ${total.replicas} replicas moved, ${formatBytes(bytes)} of ${formatBytes(total.bytes)}`
    if (partBytes === 0) return text
    const seconds = (this.#options.clock.monotonicMs() - this.#startedMs) / 1000
    return `${text}, about ${durationText((seconds * (total.bytes - bytes)) / bytes)} left`
  }

  async #lead(leaders: readonly Shift[]): Promise<void> {
    if (leaders.length + misled(this.#now.image).size === 0) return
    const { progress, clock } = this.#options
    await progress.step('leaders', async (result) => {
      for (const some of inChunks(leaders, REORDERED_AT_ONCE)) {
        await this.#look()
        const due = this.#stillDue(some)
        this.#beforeChange()
        if (due.length > 0) await this.#brokers.reassign(byTopic(due.map(moveOf)))
      }
      const deadline = clock.monotonicMs() + ELECTION_TIMEOUT_MS
      for (let pauseMs = 0; ; pauseMs = longer(pauseMs)) {
        await this.#look(pauseMs)
        const due = misled(this.#now.image)
        if (due.size === 0) return result(`${this.tally.leaders} changed`)
        const [topic, [partition]] = [...due][0]!
        if (clock.monotonicMs() > deadline)
          throw new NodeFailure(`the preferred leader of ${topic}-${partition} was not elected.`)
        this.#beforeChange()
        await this.#brokers.electPreferred(due)
      }
    })
  }

  /** Surveys the cluster after a pause. Waits for a broker that restarts, and for a quorum that elects its leader. */
  async #look(pauseMs = 0): Promise<void> {
    const { clock } = this.#options
    const deadline = clock.monotonicMs() + pauseMs + AWAY_TIMEOUT_MS
    for (; ; pauseMs = longer(pauseMs)) {
      if (pauseMs > 0) await clock.sleep(pauseMs)
      this.#beforeChange()
      try {
        this.#now = await survey(this.#brokers)
        this.tally.leaders = otherLeaders(this.#first, this.#now)
        return
      } catch (error) {
        if (!(error instanceof ProvisionError)) throw error
        if (clock.monotonicMs() > deadline)
          throw new NodeFailure(error.message, [], {
            cause: error,
          })
        this.#tell([`waiting, because ${error.message.split('\n')[0]}`])
      }
    }
  }

  #beforeChange(): void {
    assertNotInterrupted()
    this.#options.assertLocked()
  }

  /** A topic that somebody else is reassigning keeps its lists of throttled replicas. */
  async #removeThrottle({ image, reassignments }: Survey): Promise<void> {
    if (!isRebalanceThrottle(image)) return
    const spared = reassignments.map(({ topic }) => topic)
    const topics = new Map([...image.topics].filter(([name]) => !spared.includes(name)))
    const changes = throttleChanges({ ...image, topics }, [], undefined)
    this.#options.assertLocked()
    for (const step of inSteps(changes, [])) await this.#brokers.alterSettings(step)
  }

  /** Removes the throttle unless replicas still move with it. Returns the error for the operator. */
  async #withWayOn(cause: unknown): Promise<unknown> {
    if (!(cause instanceof ProvisionError || cause instanceof InterruptedError)) return cause
    const isRemoved = await this.#removeIdleThrottle().catch(() => false)
    const rate = `${formatBytes(this.#bytesPerSecond)}/s`
    const throttle = isRemoved
      ? 'No replica of this run is moving, and the throttle is removed.'
      : `Replicas that are moving continue at ${rate}. The throttle stays until the next run of rebalance removes it.`
    if (cause instanceof InterruptedError) {
      // The audit adds the way on.
      return new InterruptedError(`${cause.message}. ${throttle.slice(0, -1)}`)
    }
    return new ProvisionError(`${cause.message}\n${throttle}\nTo finish: run this command again.`, {
      cause,
    })
  }

  async #removeIdleThrottle(): Promise<boolean> {
    const found = await survey(this.#brokers)
    const { image, copies, reassignments } = found
    const isMoving =
      reassignments.some((move) => isRebalanceMove(image, move)) ||
      (isRebalanceThrottle(image) && copies.some(({ isBetweenDisks }) => isBetweenDisks))
    if (!isMoving) await this.#removeThrottle(found)
    return !isMoving
  }
}

export function missingBytesOf({ copies }: Pick<Survey, 'copies'>): number {
  return sumOf(copies, ({ missingBytes }) => missingBytes)
}

function otherLeaders({ image: before }: Survey, { image: after }: Survey): number {
  return sumOf([...after.topics.values()], ({ name, partitions }) => {
    const changed = partitions.filter(({ index, leader, replicas }) => {
      const former = before.topics.get(name)?.partitions[index]
      return former !== undefined && (former.leader !== leader || former.replicas[0] !== replicas[0])
    })
    return changed.length
  })
}

function longer(pauseMs: number): number {
  return Math.min(Math.max(FASTEST_POLL_MS, pauseMs * 1.25), SLOWEST_POLL_MS)
}
