/** Holds tasks back while the config topic is mirrored. Its connectors run in the source cluster, and would deliver everything twice. */
import { addAbortListener } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'

import type { WorkerParts } from './worker-parts.ts'

const CHECK_MS = 2000

export const STANDBY_REASON =
  'This worker is a standby, because its config topic is mirrored from another cluster. It starts and changes no connector until: npm run provision -- mirror cut-over (or fail-over)'

export class Standby {
  /** The result of the last check. */
  isOn = false
  readonly #parts: WorkerParts

  constructor(parts: WorkerParts) {
    this.#parts = parts
  }

  /** Resolves when a task may start, or the signal is aborted. Each start asks, because a mirror may adopt the empty topic of a running worker. */
  wait(signal: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      const listener = addAbortListener(signal, () => resolve())
      void this.#poll(signal)
        .then(resolve, reject)
        .finally(() => listener[Symbol.dispose]())
    })
  }

  async #poll(signal: AbortSignal): Promise<void> {
    const { configs, loggers } = this.#parts
    for (let hasWaited = false; !signal.aborted; hasWaited = true) {
      const isMirrored = (await configs.log.isMirrored?.()) ?? false
      if (isMirrored && !this.isOn) loggers.say('WARN', STANDBY_REASON)
      this.isOn = isMirrored
      // The last copied records may have changed or removed the connector.
      if (!isMirrored) return hasWaited ? configs.log.readToEnd() : undefined
      await sleep(CHECK_MS, undefined, { signal }).catch(() => {})
    }
  }
}
