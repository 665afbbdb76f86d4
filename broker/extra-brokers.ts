/**
 * Runs the extra brokers of a node as children of the first broker's process (docs/design/cores.md). The first broker
 * does for them what systemd does for it: it waits until they serve, starts one again that ends, and kills one that
 * hangs.
 *
 * A child gets its settings through the channel between the processes. So secrets stay out of its arguments, and an
 * edit of server.properties does not reach a broker before the whole node restarts.
 */
import { type ChildProcess, fork } from 'node:child_process'
import { availableParallelism } from 'node:os'
import path from 'node:path'
import type { Config } from './config/config.ts'
import { brokerIdsOf } from '../common/broker-ids.ts'
import { type BrokerSettings, configOf, processesOf, settingsOfBrokers } from './config/node-config.ts'
import type { Clock } from '../common/runtime/clock.ts'
import type { Logger } from '../common/runtime/logger.ts'
import { NODE_ARGUMENTS } from '../common/runtime/node-arguments.ts'
import { extraBrokersWithPartitions } from './storage/directories/broker-folders.ts'

/** The first argument of an extra broker's process. The second is its id, for people who read the list of processes. */
export const EXTRA_BROKER = '--extra-broker'
/** An extra broker that is silent for this long hangs. It is the time that broker.service gives the first broker. */
export const EXTRA_SILENCE_MS = 30_000
/** Silence is counted in checks. So a time in which this process was frozen itself does not count. */
const CHECKS_PER_SILENCE = 3
const FIRST_RESTART_MS = 500
const LATEST_RESTART_MS = 30_000

/** What an extra broker sends: a message of runtime/service-manager.ts, or why it cannot start. */
export type ExtraReport = string | { readonly cannotStart: string; readonly isFromSystem: boolean }

/** An extra broker did not get as far as serving. */
export class ExtraStartError extends Error {
  override readonly name = 'ExtraStartError'
  /** Whether a system call failed in the extra broker. */
  readonly isFromSystem: boolean

  constructor(message: string, isFromSystem: boolean) {
    super(message)
    this.isFromSystem = isFromSystem
  }
}

interface Context {
  readonly clock: Clock
  readonly logger: Logger
}

/** Divides a node into its brokers. The extra brokers are not started yet. Throws ConfigError. */
export function divideNode(config: Config, context: Context): { first: Config; extras: ExtraBroker[] } {
  const configured = brokerIdsOf(config.brokerId, processesOf(config, availableParallelism()))
  const beyond = extraBrokersWithPartitions(config.brokerId, config.logDirs).filter(
    (id) => !configured.includes(id),
  )
  for (const extraBrokerId of beyond)
    context.logger.warn(
      { extraBrokerId },
      'extra broker runs beyond broker.processes, because its folder has partitions',
    )
  const [first, ...extras] = settingsOfBrokers(config, [...configured, ...beyond])
  return { first: configOf(first!), extras: extras.map((settings) => new ExtraBroker(settings, context)) }
}

export class ExtraBroker {
  readonly #settings: BrokerSettings
  readonly #id: number
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #stopping = new AbortController()
  #present: Run | undefined

  constructor(settings: BrokerSettings, { clock, logger }: Context) {
    this.#settings = settings
    this.#id = settings.values.get('node.id') as number
    this.#clock = clock
    this.#logger = logger.child({ extraBrokerId: this.#id })
  }

  /** Resolves when the broker serves. Rejects with ExtraStartError. */
  async start(): Promise<void> {
    if (this.#stopping.signal.aborted) return
    const run = this.#run()
    const end = await Promise.race([run.serves, run.ended])
    if (end !== undefined)
      throw new ExtraStartError(`broker ${this.#id} of this node: ${end.reason}`, end.isFromSystem)
    void this.#keepRunning(run)
  }

  /** Resolves when the process has ended. The broker bounds the time for its stop. */
  async stop(): Promise<void> {
    this.#stopping.abort()
    this.#present?.child.kill('SIGTERM')
    await this.#present?.ended
  }

  /** Call this when this process ends. A broker that hangs would not notice that end. */
  kill(): void {
    this.#present?.child.kill('SIGKILL')
  }

  /** The pause before a start doubles while the broker ends again soon. */
  async #keepRunning(first: Run): Promise<void> {
    const { signal } = this.#stopping
    let delayMs = FIRST_RESTART_MS
    for (let run = first; ; run = this.#run()) {
      const sinceMs = this.#clock.monotonicMs()
      const { reason } = await run.ended
      if (signal.aborted) return
      if (this.#clock.monotonicMs() - sinceMs > LATEST_RESTART_MS) delayMs = FIRST_RESTART_MS
      this.#logger.error({ reason, delayMs }, 'extra broker ended; starting it again')
      await this.#clock.sleep(delayMs, signal).catch(() => {})
      if (signal.aborted) return
      delayMs = Math.min(delayMs * 2, LATEST_RESTART_MS)
    }
  }

  #run(): Run {
    const child = fork(path.join(import.meta.dirname, 'main.ts'), [EXTRA_BROKER, String(this.#id)], {
      execArgv: [...NODE_ARGUMENTS, ...process.execArgv.filter((option) => option.startsWith('--max-'))],
      serialization: 'advanced',
    })
    this.#present = watch(child, this.#clock, this.#logger)
    // Without file descriptors there is no channel. The child's `error` then says so.
    if (child.connected) child.send(this.#settings, () => {})
    return this.#present
  }
}

/** One process of an extra broker. */
interface Run {
  readonly child: ChildProcess
  readonly serves: Promise<undefined>
  readonly ended: Promise<End>
}

interface End {
  readonly reason: string
  readonly isFromSystem: boolean
}

function watch(child: ChildProcess, clock: Clock, logger: Logger): Run {
  const [serves, ended] = [Promise.withResolvers<undefined>(), Promise.withResolvers<End>()]
  let known: End | undefined
  let silentChecks = 0
  const check = (): void => {
    cancel = clock.after(EXTRA_SILENCE_MS / CHECKS_PER_SILENCE, check)
    silentChecks += 1
    if (silentChecks <= CHECKS_PER_SILENCE) return
    logger.error({ pid: child.pid, silentMs: EXTRA_SILENCE_MS }, 'extra broker hangs; killing it')
    child.kill('SIGKILL')
  }
  let cancel = clock.after(EXTRA_SILENCE_MS / CHECKS_PER_SILENCE, check)
  child.on('message', (report: ExtraReport) => {
    silentChecks = 0
    if (typeof report !== 'string') known = { reason: report.cannotStart, isFromSystem: report.isFromSystem }
    else if (report.startsWith('READY=1')) serves.resolve(undefined)
  })
  child.on('error', (error) => {
    known ??= { reason: `its process cannot be started: ${error.message}`, isFromSystem: true }
  })
  child.once('close', (code, signal) => {
    cancel()
    const reason = signal === null ? `it ended with exit code ${code}` : `it was ended by ${signal}`
    ended.resolve(known ?? { reason, isFromSystem: signal !== null })
  })
  return { child, serves: serves.promise, ended: ended.promise }
}
