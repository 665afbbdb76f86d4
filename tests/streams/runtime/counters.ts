/** Processes of the word count, for tests that kill them. */
import { once } from 'node:events'

import type { StreamsConfig } from '../../../streams/api.ts'
import { startClient } from '../../support/client-process.ts'
import { waitUntil } from '../../support/wait-until.ts'
import type { Tally } from './word-count.ts'

export const STEP_MS = 120_000

export class Counters {
  stderr = ''
  readonly #config: StreamsConfig
  readonly #running: ((signal: NodeJS.Signals) => Promise<unknown>)[] = []

  constructor(config: StreamsConfig) {
    this.#config = {
      'statestore.cache.max.bytes': 0,
      'session.timeout.ms': 6000,
      ...config,
    }
  }

  start(): void {
    const child = startClient(
      process.execPath,
      [`${import.meta.dirname}/word-count-main.ts`, JSON.stringify(this.#config)],
      ['ignore', 'ignore', 'pipe'],
    )
    const ended = once(child, 'close')
    child.stderr!.on('data', (chunk) => (this.stderr += chunk))
    this.#running.push(async (signal) => {
      child.kill(signal)
      const [code] = await ended
      if (code) throw new Error(`A process has ended with ${code}:\n${this.stderr}`)
    })
  }

  /** Kills the oldest process. */
  async kill(): Promise<void> {
    await this.#running.shift()!('SIGKILL')
  }

  async endAll(signal: NodeJS.Signals): Promise<void> {
    await Promise.all(this.#running.splice(0).map((end) => end(signal)))
  }
}

/** Waits until the lines so far are counted, and some more. */
export async function goesOn(tally: Tally, records = 300): Promise<void> {
  await tally.counted(STEP_MS)
  const goal = tally.seenRecords + records
  await waitUntil(() => tally.seenRecords >= goal, 'more counts come', STEP_MS)
}
