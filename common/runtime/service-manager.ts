/**
 * Reports the broker's state to the systemd that started it (Type=notify, docs/design/hosts.md). Between start and
 * stop, a timer of the event loop sends signs of life. If the loop hangs, they stop, and systemd kills and restarts
 * the broker.
 *
 *   starting   EXTEND_TIMEOUT_USEC=…   a start may take as long as it takes (a log to recover), while the loop turns
 *   serving    READY=1, WATCHDOG=1     both every time: the first READY may have been lost
 *   stopping   STOPPING=1              nothing more: a stop has a bound of its own
 */
import type { Clock } from './clock.ts'
import type { Logger } from './logger.ts'
import type { Notify } from './notify-socket.ts'

/** Signs of life per allowed silence, because single ones may be late or lost. */
const SIGNS_PER_SILENCE = 3
/** The allowed silence if no watchdog defines it. */
const DEFAULT_SILENCE_MS = 30_000
/**
 * Minimum duration of a failed start that systemd should retry without end. Shorter ones reach the start limit of
 * broker.service.
 */
export const FAILED_START_MS = 15_000

export interface ServiceManagerOptions {
  readonly notify: Notify
  /** After a longer silence, systemd assumes that the broker hangs. */
  readonly silenceMs: number
  readonly clock: Clock
  readonly logger: Logger
}

export class ServiceManager {
  readonly #options: ServiceManagerOptions
  #cancel = (): void => {}
  #isStopping = false

  constructor(options: ServiceManagerOptions) {
    this.#options = options
  }

  starting(): void {
    this.#repeat(`EXTEND_TIMEOUT_USEC=${this.#options.silenceMs * 1000}`)
  }

  /** Does nothing if the broker is already stopping. */
  serving(): void {
    if (!this.#isStopping) this.#repeat('READY=1\nWATCHDOG=1')
  }

  stopping(): void {
    this.#isStopping = true
    this.#cancel()
    this.#tell('STOPPING=1')
  }

  #repeat(message: string): void {
    const { clock, silenceMs } = this.#options
    this.#cancel()
    this.#tell(message)
    this.#cancel = clock.after(silenceMs / SIGNS_PER_SILENCE, () => this.#repeat(message))
  }

  /** Only logs a failure. systemd may be busy or may be restarting, and the next sign of life follows soon. */
  #tell(message: string): void {
    try {
      this.#options.notify(message)
    } catch (error) {
      this.#options.logger.warn({ err: error, message }, 'cannot notify the service manager')
    }
  }
}

/**
 * Returns WATCHDOG_USEC in milliseconds if it is meant for this process (sd_watchdog_enabled(3)), otherwise the
 * default.
 */
export function silenceAllowedMs(
  { WATCHDOG_USEC: usec, WATCHDOG_PID: forPid }: Readonly<Record<string, string | undefined>>,
  pid: number,
): number {
  const ms = Number(usec) / 1000
  const isOurs = forPid === undefined || forPid === String(pid)
  return isOurs && Number.isFinite(ms) && ms > 0 ? ms : DEFAULT_SILENCE_MS
}
