/**
 * Lets long calls end cleanly at SIGTERM and SIGINT. A listener keeps Node from ending the process. So unless the application listens
 * too, the signal takes its usual effect at a second signal, or some time after the last call has ended.
 */
import { setMaxListeners } from 'node:events'

export interface StopOptions {
  /** Ends the call cleanly. Without this option, SIGTERM and SIGINT do. */
  readonly signal?: AbortSignal | undefined
  /** The time for the work in hand and the last commit, once the call is to end. Default: 30 s. */
  readonly stopTimeoutMs?: number | undefined
}

export const STOP_KINDS = { signal: 'signal', stopTimeoutMs: 'number' } as const
export const STOP_TIMEOUT_MS = 30_000

const SIGNALS = ['SIGTERM', 'SIGINT'] as const
/** npm passes on the Ctrl+C that the process has got already. */
const ECHO_MS = 500
/** The time in which the application can clean up and end by itself. */
const GRACE_MS = 5000

/** The listener that all running calls share. */
class ProcessSignals {
  calls = 0
  readonly stop = new AbortController()
  #first: { readonly name: NodeJS.Signals; readonly atMs: number; readonly isHandled: boolean } | undefined

  constructor() {
    setMaxListeners(0, this.stop.signal)
    // At the front, it still counts a listener that the application has added with `once`.
    for (const name of SIGNALS) process.prependListener(name, this.#onSignal)
  }

  end(): void {
    const first = this.#first
    if (first === undefined || first.isHandled) this.#stopListening()
    else setTimeout(() => this.#raise(first.name), GRACE_MS).unref()
  }

  readonly #onSignal = (name: NodeJS.Signals): void => {
    this.#first ??= { name, atMs: performance.now(), isHandled: isHandled(name) }
    if (performance.now() - this.#first.atMs > ECHO_MS && !isHandled(name)) this.#raise(name)
    this.stop.abort()
  }

  #raise(name: NodeJS.Signals): void {
    this.#stopListening()
    // The application may have begun a new call since the signal, in a loop that restarts it.
    if (shared !== undefined) shared.#stopListening()
    process.kill(process.pid, name)
  }

  #stopListening(): void {
    for (const name of SIGNALS) process.off(name, this.#onSignal)
  }
}

/**
 * Whether the application listens too. The listeners of the package signal-exit, which many libraries load, do not count: they leave
 * the signal to any other listener. Its versions 4 and 3 publish their number for this purpose.
 */
function isHandled(name: NodeJS.Signals): boolean {
  const hooks: ({ count?: number } | undefined)[] = [
    Reflect.get(globalThis, Symbol.for('signal-exit emitter')),
    Reflect.get(process, '__signal_exit_emitter__'),
  ]
  return process.listenerCount(name) > hooks.reduce((ours, hook) => ours + (hook?.count ?? 0), 1)
}

let shared: ProcessSignals | undefined

/** Runs `work`, and calls `onStop` when it is to end. */
export async function withStop(
  given: AbortSignal | undefined,
  onStop: () => void,
  work: () => Promise<void>,
): Promise<void> {
  const signals = given === undefined ? (shared ??= new ProcessSignals()) : undefined
  const signal = given ?? signals!.stop.signal
  if (signals !== undefined) signals.calls += 1
  if (signal.aborted) onStop()
  signal.addEventListener('abort', onStop)
  try {
    await work()
  } finally {
    signal.removeEventListener('abort', onStop)
    if (signals !== undefined && (signals.calls -= 1) === 0) {
      shared = undefined
      signals.end()
    }
  }
}
