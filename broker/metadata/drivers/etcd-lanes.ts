/**
 * Commits transactions with an exact outcome. A reply can be lost after its transaction was applied. A frozen member
 * can even apply a transaction long after its caller gave up.
 *
 * So each transaction also writes a unique value to a *lane*. That is a key that only this client writes. The
 * transaction fails if the lane is not as the client left it.
 *
 *   reply lost → if the lane holds the unique value, the transaction was applied, at the lane's revision;
 *                otherwise the same step writes the lane again, so the lost transaction can never apply
 *
 * A lane carries one transaction at a time, so there are several lanes. Their keys are deleted when the client's lease
 * ends.
 */
import { randomUUID } from 'node:crypto'
import type { Clock } from '../../../common/runtime/clock.ts'
import { StoreUnavailableError, type CommitResult, type Lease, type Transaction } from '../store.ts'
import { AttemptError, EtcdError, type Deadline, type EtcdGateway } from './etcd-gateway.ts'
import {
  compareRevision,
  compareValue,
  get,
  put,
  type EtcdTree,
  type Header,
  type KeyValue,
} from './etcd-tree.ts'

const LANES = 8
const MAX_WAITING = 1_000
const NOT_FOUND = 5

interface TxnReply {
  readonly header: Header
  readonly succeeded?: boolean
  readonly responses?: readonly { readonly response_range?: { readonly kvs?: readonly KeyValue[] } }[]
}

interface Lane {
  readonly key: string
  /**
   * Revision of the lane's last write, or 0 if it was never written. Undefined if the outcome of its last transaction
   * is unknown.
   */
  revision: number | undefined
}

export interface LaneOptions {
  readonly gateway: EtcdGateway
  readonly tree: EtcdTree
  readonly client: string
  readonly clock: Clock
  /** Returns the lease for the lanes' keys. It is a new one if the last lease was lost or dropped. */
  readonly lease: (deadline: Deadline) => Promise<Lease>
  readonly dropLease: (lease: Lease) => void
}

export class EtcdLanes {
  readonly #options: LaneOptions
  readonly #free: Lane[]
  readonly #waiting = new Set<(lane: Lane) => void>()

  constructor(options: LaneOptions) {
    this.#options = options
    this.#free = Array.from({ length: LANES }, (_, i) => ({
      key: options.tree.clientKey(options.client, `lane-${i}`),
      revision: 0,
    }))
  }

  /** Rejects with StoreUnavailableError if the outcome is still unknown at the deadline. */
  async commit(transaction: Transaction, deadline: Deadline): Promise<CommitResult> {
    const lane = await this.#take(deadline)
    try {
      return await this.#commitOn(lane, transaction, deadline)
    } finally {
      const [next] = this.#waiting
      if (next === undefined) this.#free.push(lane)
      else next(lane)
    }
  }

  #take({ atMs, timeoutMs }: Deadline): Promise<Lane> {
    const { clock } = this.#options
    const lane = this.#free.pop()
    if (lane !== undefined) return Promise.resolve(lane)
    if (this.#waiting.size >= MAX_WAITING) {
      return Promise.reject(
        new StoreUnavailableError(`${MAX_WAITING} metadata transactions are waiting already`),
      )
    }
    return new Promise((resolve, reject) => {
      const cancel = clock.after(atMs - clock.monotonicMs(), () => {
        this.#waiting.delete(take)
        reject(
          new StoreUnavailableError(
            `${LANES} metadata transactions are waiting for the quorum for ${timeoutMs} ms`,
          ),
        )
      })
      const take = (free: Lane): void => {
        cancel()
        this.#waiting.delete(take)
        resolve(free)
      }
      this.#waiting.add(take)
    })
  }

  async #commitOn(lane: Lane, transaction: Transaction, deadline: Deadline): Promise<CommitResult> {
    const { gateway } = this.#options
    for (let attempt = 1; ; attempt++) {
      const lease = await this.#options.lease(deadline)
      if (lane.revision === undefined) await this.#resolve(lane, randomUUID(), lease, deadline)
      const unique = randomUUID()
      try {
        const result = await this.#once(lane, transaction, unique, lease, deadline)
        if (result !== undefined) return result
      } catch (error) {
        if (error instanceof EtcdError && error.code === NOT_FOUND) {
          // One of the leases has ended. If it is the lanes' lease, the next attempt gets a new one. Otherwise it is
          // the caller's.
          if (!(await this.#isAlive(lease, deadline))) continue
          return { committed: false }
        }
        if (error instanceof AttemptError && error.applied === 'unknown') {
          lane.revision = undefined
          await gateway.pauseOrGiveUp(error, attempt, deadline)
          const revision = await this.#resolve(lane, unique, lease, deadline)
          if (revision !== undefined) return { committed: true, revision }
        } else {
          await gateway.pauseOrGiveUp(error, attempt, deadline)
        }
      }
    }
  }

  /**
   * Returns undefined if only the lane's own condition failed. Then nothing was applied, and the lane's revision is
   * known again.
   */
  async #once(
    lane: Lane,
    { conditions, changes }: Transaction,
    unique: string,
    lease: Lease,
    deadline: Deadline,
  ): Promise<CommitResult | undefined> {
    const { gateway, tree } = this.#options
    const expected = lane.revision ?? 0
    const reply = await gateway.once<TxnReply>(
      '/v3/kv/txn',
      {
        compare: [
          compareRevision(lane.key, expected),
          ...conditions.map((condition) => tree.compare(condition)),
        ],
        success: [put(lane.key, unique, lease.id), ...changes.map((change) => tree.operation(change))],
        failure: [get(lane.key)],
      },
      deadline,
    )
    if (reply.succeeded) {
      lane.revision = Number(reply.header.revision)
      return { committed: true, revision: lane.revision }
    }
    lane.revision = laneRevision(reply)
    return lane.revision === expected ? { committed: false } : undefined
  }

  /**
   * Finds out whether the transaction that wrote `unique` was applied. Returns its revision, or undefined if it was not
   * applied and never will be. May be repeated. Afterwards the lane's revision is known.
   */
  async #resolve(lane: Lane, unique: string, lease: Lease, deadline: Deadline): Promise<number | undefined> {
    const reply = await this.#options.gateway.call<TxnReply>(
      '/v3/kv/txn',
      {
        compare: [compareValue(lane.key, unique)],
        success: [get(lane.key)],
        failure: [put(lane.key, `fence ${randomUUID()}`, lease.id)],
      },
      deadline,
    )
    lane.revision = reply.succeeded ? laneRevision(reply) : Number(reply.header.revision)
    return reply.succeeded ? lane.revision : undefined
  }

  async #isAlive(lease: Lease, deadline: Deadline): Promise<boolean> {
    const reply = await this.#options.gateway.call<{ TTL?: string }>(
      '/v3/lease/timetolive',
      { ID: lease.id },
      deadline,
    )
    const alive = Number(reply.TTL ?? 0) > 0
    if (!alive) this.#options.dropLease(lease)
    return alive
  }
}

/** Returns 0 if the lane's key does not exist, because it was never written or its lease has ended. */
function laneRevision(reply: TxnReply): number {
  return Number(reply.responses?.[0]?.response_range?.kvs?.[0]?.mod_revision ?? 0)
}
