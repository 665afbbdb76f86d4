/**
 * Ends the wait for a broker that is frozen or cut off. Such a broker closes no connection, so requests would wait for their timeouts.
 *
 * While an answer is overdue, the watch asks another broker, the witness, which brokers the cluster has. It never gives up a broker
 * that the cluster still lists, so a slow broker keeps its time. An address that is not listed may be a second name of a healthy
 * broker. The watch gives it up if the cluster has just lost a broker, or if the address is silent on another connection too.
 */
import { setTimeout as sleep } from 'node:timers/promises'

import { Metadata } from '../common/protocol/apis/metadata.ts'
import { KafkaError } from '../common/protocol/errors.ts'
import type { DecodedResponse } from '../common/protocol/schema.ts'
import { type Address, addressText } from './address.ts'
import type { Connection } from './connection.ts'

type Brokers = Readonly<DecodedResponse<typeof Metadata>['brokers']>

/** What the watch needs of its Cluster. */
interface Watched {
  /** The open ones. */
  connections(): Connection[]
  /** All known addresses. */
  candidates(): Address[]
  connection(address: Address, lane: string): Connection
  /** Returns the brokers that were known until now. */
  replaceBrokers(brokers: Brokers): Brokers
  /** A silent broker is given up. The next requests should begin at this address. */
  turnTo(address: Address): void
}

const OVERDUE_MS = 1000
const CHECK_MS = 500
const LANE = 'watch'

export class SilenceWatch {
  readonly #cluster: Watched
  readonly #ownConnections = new WeakSet<Connection>()
  /** The unanswered questions, by address. */
  readonly #questions = new Map<string, Promise<Brokers>>()
  /** The broker that has answered the latest question. */
  #witness: Address | undefined
  #turn = 0
  #timer: NodeJS.Timeout | undefined

  constructor(cluster: Watched) {
    this.#cluster = cluster
  }

  /** The watch stops by itself when no connection is left. */
  start(): void {
    this.#timer ??= setInterval(() => this.#check(), CHECK_MS).unref()
  }

  stop(): void {
    clearInterval(this.#timer)
    this.#timer = undefined
  }

  #check(): void {
    if (this.#cluster.connections().length === 0) return this.stop()
    const candidates = this.#overdue().size === 0 ? [] : this.#cluster.candidates()
    if (candidates.length < 2) return
    const witnesses = this.#witness ? [this.#witness] : this.#someOf(candidates)
    this.#witness = undefined
    for (const witness of witnesses) void this.#consult(witness)
  }

  /** Several, because the brokers of one machine go silent together. */
  #someOf(candidates: readonly Address[]): Address[] {
    const free = candidates.filter((address) => !this.#questions.has(addressText(address)))
    const first = (this.#turn += 3) % free.length
    return [...free.slice(first), ...free.slice(0, first)].slice(0, 3)
  }

  async #consult(witness: Address): Promise<void> {
    const brokers = await this.#ask(witness)
    if (brokers.length === 0) return
    this.#witness = witness
    const listed = new Set(brokers.map(addressText))
    const hasLostOne = this.#cluster
      .replaceBrokers(brokers)
      .some((former) => !listed.has(addressText(former)))
    const suspects = [...this.#overdue()].filter(([name]) => !listed.has(name))
    await Promise.all(
      suspects.map(async ([name, address]) => {
        if (hasLostOne || (await this.#isSilent(address))) this.#giveUp(name, witness)
      }),
    )
  }

  #isSilent(address: Address): Promise<boolean> {
    return Promise.race([this.#ask(address).then(() => false), sleep(OVERDUE_MS, true, { ref: false })])
  }

  #giveUp(name: string, witness: Address): void {
    if (!this.#overdue().has(name)) return
    this.#cluster.turnTo(witness)
    const reason = new KafkaError(
      'REQUEST_TIMED_OUT',
      `The broker at ${name} does not answer, but ${addressText(witness)} does.`,
    )
    for (const connection of this.#cluster.connections())
      if (addressText(connection.address) === name) connection.close(reason)
  }

  #overdue(): Map<string, Address> {
    const late = this.#cluster
      .connections()
      .filter((one) => one.silentMs > OVERDUE_MS && !this.#ownConnections.has(one))
    return new Map(late.map(({ address }) => [addressText(address), address]))
  }

  /** Resolves with no brokers after a failure. */
  #ask(address: Address): Promise<Brokers> {
    const name = addressText(address)
    const send = async (): Promise<Brokers> => {
      const connection = this.#cluster.connection(address, LANE)
      this.#ownConnections.add(connection)
      return (await connection.request(Metadata, { topics: [], allowAutoTopicCreation: false })).brokers
    }
    const question =
      this.#questions.get(name) ??
      send()
        .catch(() => [])
        .finally(() => this.#questions.delete(name))
    this.#questions.set(name, question)
    return question
  }
}
