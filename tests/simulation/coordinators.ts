/** Finds the coordinators of groups and transactional ids as clients do, by asking any broker. */
import { FindCoordinator } from '../../common/protocol/apis/find-coordinator.ts'
import { type ErrorName, errorName } from '../../common/protocol/errors.ts'
import type { AnyApi, DecodedResponse, RequestToSend } from '../../common/protocol/schema.ts'
import type { Client } from './client.ts'
import { pick } from './random.ts'
import type { Story } from './story.ts'
import type { World } from './world.ts'

const KEY_TYPES = { group: 0, transaction: 1 } as const

/** The only errors that a search for a coordinator may return, whatever faults the brokers have. */
const PASSING = new Set<ErrorName>(['COORDINATOR_NOT_AVAILABLE', 'COORDINATOR_LOAD_IN_PROGRESS'])

export interface CoordinatorOptions {
  readonly world: World
  readonly client: Client
  readonly story: Story
  readonly kind: keyof typeof KEY_TYPES
  /** The group id or the transactional id. */
  readonly key: string
  /** The lane of the client's connections to the coordinator. */
  readonly lane: string
}

/** The coordinator of one group or transactional id, for one client. */
export class Coordinator {
  readonly #o: CoordinatorOptions
  #brokerId: number | undefined

  constructor(options: CoordinatorOptions) {
    this.#o = options
  }

  /** Undefined if no answer came or no coordinator was found. The coordinator may still have carried out the request. */
  async ask<A extends AnyApi>(
    api: A,
    version: number,
    request: RequestToSend<A>,
    timeoutMs?: number,
  ): Promise<DecodedResponse<A> | undefined> {
    const { client, lane } = this.#o
    this.#brokerId ??= await this.find()
    if (this.#brokerId === undefined) return undefined
    const response = await client.send(lane, this.#brokerId, api, version, request, timeoutMs)
    if (response === undefined) this.#brokerId = undefined
    return response
  }

  /** Takes note of the coordinator's answer. Some errors mean that the next request must look for the coordinator again. */
  told(error: ErrorName): void {
    if (error === 'NOT_COORDINATOR' || error === 'COORDINATOR_NOT_AVAILABLE') this.#brokerId = undefined
  }

  /** Undefined if no answer came, or if the broker knows no coordinator. */
  async find(): Promise<number | undefined> {
    const { world, client, story, kind, key, lane } = this.#o
    const request = { keyType: KEY_TYPES[kind], coordinatorKeys: [key] }
    const asked = pick(world.random, client.brokerIds)
    const response = await client.send(lane, asked, FindCoordinator, 6, request)
    const found = response?.coordinators[0]
    if (found === undefined) return undefined
    const error = errorName(found.errorCode)
    if (error === 'NONE') return found.nodeId
    if (!PASSING.has(error)) story.violation(`the coordinator of ${key}: ${error} from broker ${asked}`)
    return undefined
  }
}
