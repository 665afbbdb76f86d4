/** A second client library under load: @platformatic/kafka writes with acks=all, and counts. */
import { setTimeout } from 'node:timers/promises'

import { Producer, stringSerializers, type BaseOptions } from '@platformatic/kafka'

import { PAUSE_MS, type Login } from './ledger.ts'

export function platformaticLogin(login: Login | undefined): Pick<BaseOptions, 'tls' | 'sasl'> {
  if (login === undefined) return {}
  const { user: username, password, authority: ca } = login
  return { tls: { ca }, sasl: { mechanism: 'SCRAM-SHA-256', username, password } }
}

export class SecondWriter {
  acknowledged = 0
  failedSends = 0
  readonly #producer: Producer<string, string, string, string>
  readonly #topic: string
  #stop = false
  #writing: Promise<void> = Promise.resolve()

  constructor(bootstrap: readonly string[], topic: string, login?: Login) {
    this.#topic = topic
    this.#producer = new Producer({
      clientId: 'second-writer',
      bootstrapBrokers: [...bootstrap],
      ...platformaticLogin(login),
      serializers: stringSerializers,
      connectTimeout: 2_000,
      requestTimeout: 5_000,
      timeout: 4_000,
      retries: 100,
      retryDelay: 100,
    })
  }

  start(): void {
    this.#writing = (async () => {
      while (!this.#stop) {
        await this.#send()
        await setTimeout(PAUSE_MS)
      }
    })()
  }

  async stop(): Promise<void> {
    this.#stop = true
    await this.#writing
    await this.#producer.close()
  }

  async #send(): Promise<void> {
    const messages = [{ topic: this.#topic, value: `record ${this.acknowledged}` }]
    try {
      await this.#producer.send({ acks: -1, idempotent: true, messages })
      this.acknowledged += 1
    } catch {
      this.failedSends += 1
    }
  }
}
