/** The process as a member of its group. It keeps its membership while one shift follows another. */
import os from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'

import {
  Consumer,
  fenceProducer,
  KafkaError,
  NoPositionError,
  removeGroupMembers,
  type TopicPartition,
} from '../../client/api.ts'
import { placeText, reasonOf, StreamsError, timeText } from '../errors.ts'
import { DamagedStateError } from '../state/sqlite.ts'
import { deleteStateFile } from '../state/state-file.ts'
import { assignorOf, type Outcome, type Peer } from './assignor.ts'
import { explained, passes } from './failures.ts'
import { IdleFiles } from './idle-files.ts'
import { Shift } from './shift.ts'
import type { StreamsContext } from './context.ts'
import type { TaskSet } from './task-set.ts'
import { transactionalIdOf } from './writer.ts'

const CHORES_MS = 1000
const DELAY_WARNING_MS = 60_000
const STRAGGLER_WARNING_MS = 600_000
const MAX_BACKOFF_MS = 5000
/** For calls that only save others a timeout. */
const COURTESY = { timeoutMs: 3000 }
/** Java's Streams does not leave its group when it stops. Its session lasts 45 s. */
const TAKE_OVER_MS = 60_000

export class Worker {
  /** All processes, by the latest rebalance. */
  peers: readonly Peer[] = []
  readonly #context: StreamsContext
  readonly #consumer: Consumer
  readonly #idleFiles: IdleFiles
  #shift: Shift | undefined
  #processedBefore = 0
  #isSubscribed = false
  #warmups: readonly string[] = []
  #choresAtMs = 0
  #delayWarnedMs = -Infinity
  #stragglerWarnedMs = -Infinity
  #isChecking = false
  #refusedSinceMs: number | undefined

  /** `address` is where the process answers queries. */
  constructor(context: StreamsContext, address: string | undefined) {
    const { cluster, settings, topology, processId } = context
    this.#context = context
    this.#idleFiles = new IdleFiles(context)
    const assignor = assignorOf(
      topology,
      settings,
      () => ({
        processId,
        address,
        host: os.hostname(),
        copies: this.#idleFiles.beside(this.tasks?.copies() ?? {}),
      }),
      (outcome) => this.#onOutcome(outcome),
    )
    this.#consumer = new Consumer(cluster, {
      ...settings.consumer,
      groupId: settings.applicationId,
      assignors: [assignor],
    })
  }

  get tasks(): TaskSet | undefined {
    return this.#shift?.tasks
  }

  get processed(): number {
    return this.#processedBefore + (this.#shift?.processed ?? 0)
  }

  get state(): 'joining' | 'restoring' | 'running' | 'disconnected' {
    if (
      performance.now() - this.#context.topics.heardAtMs >
      this.#consumer.settings.sessionTimeoutMs + CHORES_MS
    )
      return 'disconnected'
    const { tasks } = this
    if (tasks === undefined || tasks.isRestoring) return 'restoring'
    if (this.#context.topics.sources.length === 0) return 'running'
    return this.#own?.active.every((id) => tasks.stateOf(id)) ? 'running' : 'joining'
  }

  get #own(): Peer | undefined {
    return this.peers.find(({ processId }) => processId === this.#context.processId)
  }

  /** Works until `stop`, and then commits and leaves the group. */
  async run(stop: AbortSignal, afterStep: () => void): Promise<void> {
    const { folder, settings, topics, schemas } = this.#context
    stop.addEventListener('abort', () => this.#shift?.wake())
    const checks = setInterval(() => this.#checkTopics(), CHORES_MS)
    try {
      await this.#buryPredecessor()
      for (let [failures, sinceMs] = [0, 0]; !stop.aborted;) {
        const beganMs = performance.now()
        try {
          await this.#work(stop, afterStep)
        } catch (error) {
          if (this.#shift?.hasProgressed || performance.now() - beganMs > settings.giveUpMs) failures = 0
          if (failures++ === 0) sinceMs = performance.now()
          const mayPass = passes(error) || schemas.hasMissed
          if (stop.aborted || !mayPass || performance.now() - sinceMs >= settings.giveUpMs) throw error
          settings.warn(
            `${reasonOf(explained(error, settings.applicationId))} The application continues from its last commit in Kafka.`,
          )
          await this.#endShift()
          if (error instanceof DamagedStateError) deleteStateFile(error.file)
          await schemas.fetchMissed()
          await sleep(Math.min(MAX_BACKOFF_MS, 25 * 2 ** failures), undefined, { signal: stop }).catch(
            () => {},
          )
        }
      }
      folder.leaveNote({ changelogs: [...topics.changelogs.keys()] })
    } finally {
      clearInterval(checks)
      await this.#endShift()
      await this.#consumer.close(COURTESY)
    }
  }

  /** Ends the shift without a commit. */
  interrupt(error: unknown): void {
    this.#shift?.fail(error)
  }

  async #work(stop: AbortSignal, afterStep: () => void): Promise<void> {
    const shift = (this.#shift = new Shift(this.#context, this.#consumer))
    shift.tasks.followGlobals()
    await shift.writer.begin()
    this.#arrange(shift)
    while (!stop.aborted) {
      // A process that still loads its global tables would only hold up its tasks.
      if (!this.#isSubscribed && shift.tasks.globals !== undefined) this.#subscribe()
      try {
        await shift.step()
      } catch (error) {
        if (error instanceof NoPositionError && this.#context.topics.tables.get(error.topic) === 'captured')
          throw await shift.tasks.tableInputs.lossIn(error.topic)
        if (!this.#waitsForTakeOver(error)) throw error
      }
      if (performance.now() >= this.#choresAtMs) this.#doChores(shift)
      afterStep()
    }
    await shift.commit({ withFiles: true })
    // A transaction's offsets show a moment after its commit, and the next deploy checks its topology against them.
    const shown = this.#consumer.committed(shift.tasks.running.flatMap(({ task }) => task.inputs))
    await Promise.race([shown.catch(() => {}), sleep(COURTESY.timeoutMs, undefined, { ref: false })])
    this.#reportStraggler(shift)
    if (this.peers.length === 1 && shift.tasks.running.some(({ isAheadOfOffsets }) => isAheadOfOffsets))
      this.#context.settings.warn(
        'Stopping. Some records still wait for their turn, and the next start takes them. Java would repeat the records after them. Before you change to Java, stop the producers of its input, and run it until its lag is 0.',
      )
  }

  async #endShift(): Promise<void> {
    const shift = this.#shift
    this.#processedBefore = this.processed
    this.#shift = undefined
    this.#consumer.pause()
    shift?.tasks.close()
    await shift?.writer.producer.close(COURTESY).catch(() => {})
  }

  #subscribe(): void {
    const { topics, settings } = this.#context
    this.#isSubscribed = true
    if (topics.sources.length === 0) return
    this.#consumer.subscribe(topics.sources, {
      onRevoked: (partitions) => this.#hand(partitions),
      onAssigned: (partitions) => {
        this.#consumer.pause(partitions)
        return this.#hand(partitions, (shift) => this.#arrange(shift))
      },
      onLost: () => {
        this.peers = []
        const why = `Group ${settings.applicationId} has continued without this process. It was cut off, or blocked for longer than session.timeout.ms.`
        this.interrupt(new KafkaError('UNKNOWN_MEMBER_ID', why))
      },
    })
  }

  /** A task that loses or gains a partition commits and stops. The other tasks go on. */
  async #hand(partitions: readonly TopicPartition[], then?: (shift: Shift) => void): Promise<void> {
    const shift = this.#shift
    if (shift === undefined) return
    try {
      await shift.commit()
      shift.tasks.stop(partitions)
      then?.(shift)
      shift.wake()
    } catch (error) {
      shift.fail(error)
    }
  }

  /** An active task is a standby until its former owner has given it up. */
  #arrange({ tasks }: Shift): void {
    const { active = [], warmups = [], standbys = [] } = this.#own ?? {}
    tasks.arrange([...active, ...warmups, ...standbys])
  }

  #onOutcome(outcome: Outcome): void {
    if ('refusal' in outcome) return this.interrupt(new StreamsError(outcome.refusal))
    const { folder, processId, topics } = this.#context
    const stays = (peer: Peer): boolean => outcome.peers.some((other) => other.processId === peer.processId)
    // One of the processes that stay aborts the transactions of the processes that are gone.
    if (this.peers.find(stays)?.processId === processId)
      for (const peer of this.peers) if (!stays(peer)) void this.#fence(peer.processId)
    this.peers = outcome.peers
    this.#warmups = this.#own?.warmups ?? []
    folder.leaveNote({
      changelogs: [...topics.changelogs.keys()],
      processId,
      memberId: this.#consumer.groupMetadata().memberId,
    })
    // A static member gets the share of its predecessor without a rebalance.
    if (this.#own === undefined) this.#consumer.enforceRebalance()
  }

  #doChores(shift: Shift): void {
    const copies = shift.tasks.copies()
    this.#choresAtMs = performance.now() + CHORES_MS
    if (this.#warmups.some((id) => copies[id]?.isWarm)) {
      this.#warmups = []
      this.#consumer.enforceRebalance()
    }
    if (this.state === 'running') this.#idleFiles.sweep(copies)
    shift.tasks.followGlobals()
    shift.tasks.checkCaptured()
    this.#reportLoad(shift)
    this.#reportDelay(shift)
    this.#reportStraggler(shift)
  }

  #reportStraggler({ tasks }: Shift): void {
    const place = tasks.running.find(({ straggler }) => straggler)?.straggler
    if (place === undefined || performance.now() < this.#stragglerWarnedMs + STRAGGLER_WARNING_MS) return
    this.#stragglerWarnedMs = performance.now()
    for (const running of tasks.running) running.straggler = undefined
    this.#context.settings.warn(
      `The record at ${placeText(place)} has come after its turn, because its input had been idle or far behind. It is processed, but a replay may give other results. To wait longer for idle inputs, raise max.task.idle.ms.`,
    )
  }

  #reportLoad({ tasks }: Shift): void {
    const wait = tasks.running.find(({ awaitsLoad }) => awaitsLoad)?.awaitsLoad
    if (wait === undefined || performance.now() < this.#delayWarnedMs + DELAY_WARNING_MS) return
    this.#delayWarnedMs = performance.now()
    this.#context.settings.warn(
      `The record at ${placeText(wait.record)} has no row to join yet, and topic ${wait.table} keeps getting new keys with old times. This record and the ones after it wait until its row comes or that load ends. To join only the rows that have arrived, set max.task.idle.ms=0.`,
    )
  }

  #reportDelay({ tasks }: Shift): void {
    const { task, delay } = tasks.running.find((one) => (one.delay?.forMs ?? 0) > DELAY_WARNING_MS) ?? {}
    if (delay === undefined || performance.now() < this.#delayWarnedMs + DELAY_WARNING_MS) return
    this.#delayWarnedMs = performance.now()
    const where = delay.timeMs < 0 ? 'has not begun' : `is at ${timeText(delay.timeMs)}`
    this.#context.settings.warn(
      `A record of task ${task!.id} has waited for ${Math.round(delay.forMs / 1000)} s, because topic ${delay.topic}, partition ${delay.partition}, ${where}. Check the process that has this partition, and the timestamps and open transactions of its producer.`,
    )
  }

  #checkTopics(): void {
    if (this.#isChecking) return
    this.#isChecking = true
    void this.#context.topics
      .check()
      .catch((error: unknown) => passes(error) || this.interrupt(error))
      .finally(() => (this.#isChecking = false))
  }

  #waitsForTakeOver(error: unknown): boolean {
    if (!(error instanceof KafkaError && error.error === 'INCONSISTENT_GROUP_PROTOCOL')) return false
    const { warn, applicationId, giveUpMs } = this.#context.settings
    const limitMs = Math.min(TAKE_OVER_MS, giveUpMs)
    if (this.#refusedSinceMs === undefined)
      warn(`${reasonOf(explained(error, applicationId))} Waiting for up to ${limitMs / 1000} s.`)
    return performance.now() - (this.#refusedSinceMs ??= performance.now()) < limitMs
  }

  /** This process has the folder's lock, so the process that has left the note is dead. */
  async #buryPredecessor(): Promise<void> {
    const { cluster, settings, folder } = this.#context
    const { processId, memberId } = folder.formerNote
    if (processId !== undefined) await this.#fence(processId)
    if (memberId && settings.consumer.groupInstanceId === undefined)
      await removeGroupMembers(cluster, settings.applicationId, [{ memberId }], COURTESY).catch(() => {})
  }

  async #fence(processId: string): Promise<void> {
    const { cluster, settings } = this.#context
    if (settings.isExactlyOnce)
      await fenceProducer(cluster, transactionalIdOf(settings.applicationId, processId), COURTESY).catch(
        () => {},
      )
  }
}
