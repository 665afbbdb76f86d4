/**
 * Reports a disk that stalls, and gets the broker's clients away from it (docs/design/stalled-disks.md).
 *
 *   the event loop hangs   hang-guard.ts closes the ports, and the other brokers remove this one
 *   only syncs hang        the registration says so, and the controller takes the broker out of the in-sync replicas
 */
import type { Clock } from '../../common/runtime/clock.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import type { Config } from '../config/config.ts'
import type { ClusterMetadata } from '../metadata/cluster-metadata.ts'
import type { Connections } from '../network/connections.ts'
import type { Listener } from '../network/listener.ts'
import { neglectedAfterMs } from '../replication/failure-detector.ts'
import type { ReplicaManager } from '../replication/replica-manager.ts'
import { type Files, nodeFiles } from '../storage/files.ts'
import { deviceWrites } from './device-writes.ts'
import { noteStall } from './guard-thread.ts'
import { HangGuard } from './hang-guard.ts'
import { type Stall, WatchedDisks } from './watched-disks.ts'

const LEAST_STALL_MS = 2_500
/** A stall is over when the disk has worked for this long. Otherwise a stuttering disk would rejoin after each sync. */
const RECOVERY_MS = 5_000
/** `doctor` looks for this message. */
export const STALLED = 'the disk of a log directory has stalled: other brokers take over where they can'

export interface StallsOptions {
  readonly config: Config
  readonly clock: Clock
  readonly logger: Logger
  readonly onFailure: (error: Error) => void
  readonly metricsFolder?: string | undefined
  readonly ownsProcess?: boolean
  readonly context?: { readonly files: Files; readonly deviceWrites?: typeof deviceWrites }
}

interface Serving {
  readonly metadata: ClusterMetadata
  readonly replicas: ReplicaManager
  readonly listeners: readonly Listener[]
  readonly connections: Connections
}

export class Stalls {
  /** Use these for everything in the log directories. */
  readonly files: Files
  /** By log directory, since the broker started. */
  readonly stalledSeconds: Map<string, number>
  readonly #options: StallsOptions
  readonly #stallMs: number
  readonly #noteFile: string | undefined
  readonly #disks: WatchedDisks
  /** The directories that stall. Each function cancels the timer that ends the stall. */
  readonly #stalled = new Map<string, () => void>()
  #serving: Serving | undefined
  #guard: HangGuard | undefined
  /** Set while the broker asks others to take over. */
  #stopLeaving: (() => void) | undefined

  constructor(options: StallsOptions) {
    const { config, clock, context, metricsFolder } = options
    const directories = config.logDirs
    this.#options = options
    this.#stallMs = Math.max(LEAST_STALL_MS, neglectedAfterMs(config.get('quorum.session.timeout.ms')))
    this.#noteFile = metricsFolder && `${metricsFolder}/stalled-${config.brokerId}`
    this.stalledSeconds = new Map(directories.map((directory) => [directory, 0]))
    this.#disks = new WatchedDisks({
      directories,
      stallMs: this.#stallMs,
      deviceWrites: context?.deviceWrites ?? deviceWrites,
      onStall: (stall) => this.#onStall(stall),
      clock,
    })
    this.files = this.#disks.watch(context?.files ?? nodeFiles)
  }

  /** Until this call, stalls are only reported. */
  start(serving: Serving): void {
    const { config, logger, ownsProcess, onFailure } = this.#options
    const { metadata, listeners } = serving
    this.#serving = serving
    if (!ownsProcess || process.platform !== 'linux') return
    const data = {
      writingTo: this.#disks.writingTo,
      directories: [...this.stalledSeconds.keys()],
      ports: listeners.map(({ port }) => port),
      noteFile: this.#noteFile,
      line: { brokerId: config.brokerId, msg: STALLED },
    }
    const onClosed = (): void => {
      logger.warn({}, 'the broker hung, and sent its clients to other brokers: it accepts connections again')
      for (const [index, listener] of listeners.entries())
        listener.reopen(data.ports[index]!).catch(onFailure)
    }
    this.#guard = new HangGuard({ ...this.#options, data, stallMs: this.#stallMs, metadata, onClosed })
  }

  async close(): Promise<void> {
    this.#serving = undefined
    this.#stopLeaving?.()
    for (const cancel of this.#stalled.values()) cancel()
    await this.#guard?.close()
  }

  #onStall({ directory, forMs, isOver }: Stall): void {
    const { clock, logger } = this.#options
    this.stalledSeconds.set(directory, this.stalledSeconds.get(directory)! + forMs / 1000)
    noteStall(this.#noteFile, directory)
    if (!this.#stalled.has(directory)) logger.error({ directory, forMs: Math.round(forMs) }, STALLED)
    this.#stalled.get(directory)?.()
    this.#stalled.set(
      directory,
      clock.after(RECOVERY_MS, () => this.#onRecovery(directory)),
    )
    if (!isOver && this.#serving !== undefined) this.#stopLeaving ??= leaveIfWritesWait(this.#serving)
  }

  #onRecovery(directory: string): void {
    this.#options.logger.info({ directory }, 'the disk of a log directory works again')
    this.#stalled.delete(directory)
    if (this.#stalled.size > 0 || this.#stopLeaving === undefined) return
    this.#stopLeaving()
    this.#stopLeaving = undefined
    void this.#serving?.metadata.registration?.setStalled(false)
  }
}

/** A sync in the background keeps no client waiting, so it is no reason to leave. The result ends the subscription. */
function leaveIfWritesWait({ metadata, replicas, connections }: Serving): (() => void) | undefined {
  if (![...replicas.partitions()].some(({ isWriting }) => isWriting)) return undefined
  void metadata.registration?.setStalled(true)
  return metadata.subscribe(() => {
    // Responses keep their order, so one that waits for the disk holds up its whole connection.
    if (replicas.resignWhereReplaced()) connections.destroyAll()
  })
}
