/**
 * A lease that is renewed on any member that answers. It is renewed six times in its time to live. A frozen member
 * delays each call, and without spare renewals that could cost the lease.
 *
 * The lease is lost when the quorum says so, not when the quorum is silent. Leases cannot end while the quorum is
 * silent, and a new leader of etcd gives each lease its full time to live again. So a broker keeps its keys when the
 * quorum was away.
 *
 * There is one danger. A leader of etcd that was frozen has seen no renewals. When it runs again, it ends every lease
 * it knows before it learns that it was deposed. So when etcd has a new leader (the raft term has grown), the keys are
 * moved to a new lease, which the former leader does not know.
 */
import { randomBytes } from 'node:crypto'
import type { Clock } from '../../../common/runtime/clock.ts'
import type { Logger } from '../../../common/runtime/logger.ts'
import type { Lease } from '../store.ts'
import { EtcdError, type Deadline, type EtcdGateway } from './etcd-gateway.ts'
import type { ReplyHeader } from './etcd-history.ts'

const RENEWALS = 6
const REVOKE_TIMEOUT_MS = 1_600
const EXISTS_ALREADY = /lease already exists/
const NOT_FOUND = 5

interface Options {
  readonly gateway: EtcdGateway
  readonly clock: Clock
  readonly logger: Logger
  readonly closing: AbortSignal
  /** Whether the keys are moved when etcd has a new leader. A move writes each key again with the same value. */
  readonly moves: boolean
}

interface KeepAliveReply {
  readonly result?: { readonly TTL?: string; readonly header?: ReplyHeader }
}

export class EtcdLease implements Lease {
  readonly ttlMs: number
  readonly #options: Options
  readonly #lost = new AbortController()
  /** The lease for keys that are written now. */
  #present: Granted
  /** Ids of former leases, whose keys still have to be moved. */
  readonly #former = new Set<string>()
  #ended = false

  private constructor(present: Granted, ttlMs: number, options: Options) {
    this.#present = present
    this.ttlMs = ttlMs
    this.#options = options
    this.#renewLater()
  }

  /** `ttlMs` is rounded up to seconds. etcd may grant more. Rejects with StoreUnavailableError. */
  static async grant(ttlMs: number, timeoutMs: number, options: Options): Promise<EtcdLease> {
    const seconds = Math.ceil(ttlMs / 1_000)
    return new EtcdLease(await granted(seconds, timeoutMs, options.gateway), seconds * 1_000, options)
  }

  get id(): string {
    return this.#present.id
  }

  get lost(): AbortSignal {
    return this.#lost.signal
  }

  async revoke(): Promise<void> {
    this.#ended = true
    await Promise.all([this.id, ...this.#former].map((id) => this.#revokeId(id)))
  }

  async #revokeId(id: string): Promise<void> {
    const { gateway, logger } = this.#options
    try {
      await gateway.call('/v3/lease/revoke', { ID: id }, gateway.deadline(REVOKE_TIMEOUT_MS))
    } catch (error) {
      if (error instanceof EtcdError && error.code === NOT_FOUND) return
      logger.warn({ error, lease: id }, 'cannot revoke a lease, it will expire')
    }
  }

  #renewLater(): void {
    const { clock, closing, logger } = this.#options
    clock.after(this.ttlMs / RENEWALS, () => {
      if (this.#ended || closing.aborted) return
      this.#renew()
        .catch((error: unknown) => logger.debug({ error, lease: this.id }, 'cannot renew a lease yet'))
        .finally(() => this.#renewLater())
    })
  }

  async #renew(): Promise<void> {
    const { moves } = this.#options
    const { isAlive, term } = await this.#keepAlive(this.id)
    if (this.#ended) return
    if (!isAlive) return this.#lose('it has expired')
    if (moves && term > this.#present.term) await this.#replace()
    for (const id of this.#former) await this.#moveFrom(id)
  }

  async #keepAlive(id: string): Promise<{ isAlive: boolean; term: number }> {
    const { gateway } = this.#options
    const { result } = await gateway.call<KeepAliveReply>(
      '/v3/lease/keepalive',
      { ID: id },
      gateway.deadline(this.ttlMs),
    )
    return { isAlive: Number(result?.TTL ?? 0) > 0, term: Number(result?.header?.raft_term ?? 0) }
  }

  async #replace(): Promise<void> {
    const next = await granted(this.ttlMs / 1_000, this.ttlMs, this.#options.gateway)
    if (this.#ended) return this.#revokeId(next.id)
    this.#former.add(this.id)
    this.#present = next
  }

  /** Renews a former lease until it has no keys left, then revokes it. */
  async #moveFrom(former: string): Promise<void> {
    const { gateway } = this.#options
    const deadline = gateway.deadline(this.ttlMs)
    if ((await this.#keepAlive(former)).isAlive) {
      const { keys = [] } = await gateway.call<{ keys?: readonly string[] }>(
        '/v3/lease/timetolive',
        { ID: former, keys: true },
        deadline,
      )
      if (keys.length > 0) {
        const compare = keys.map((key) => ({ key, target: 'LEASE', result: 'EQUAL', lease: former }))
        const success = keys.map((key) => ({ request_put: { key, lease: this.id, ignore_value: true } }))
        await gateway.call('/v3/kv/txn', { compare, success }, deadline)
        // Keys that were written under the former lease meanwhile are moved next time.
        return
      }
    }
    this.#former.delete(former)
    await this.#revokeId(former)
  }

  #lose(reason: string): void {
    this.#ended = true
    this.#lost.abort(new Error(`the lease ${this.id} is lost: ${reason}`))
  }
}

/**
 * Returns the longest time that the lease can still last, or undefined if it has ended. etcd reports whole seconds,
 * rounded down, so one second is added.
 */
export async function leaseLeftMs(
  id: string,
  gateway: EtcdGateway,
  deadline: Deadline,
): Promise<number | undefined> {
  // etcd ends a lease up to half a second late, and leaves out a TTL of 0.
  const { TTL = '0' } = await gateway.call<{ TTL?: string }>('/v3/lease/timetolive', { ID: id }, deadline)
  return Number(TTL) < 0 ? undefined : (Number(TTL) + 1) * 1_000
}

interface Granted {
  readonly id: string
  /** Raft term of the member that answered. 0 if the answer was lost. */
  readonly term: number
}

/** Chooses the lease's id itself. If a reply is lost, the repeated request finds the lease that the first one created. */
async function granted(seconds: number, timeoutMs: number, gateway: EtcdGateway): Promise<Granted> {
  const id = (randomBytes(8).readBigUInt64BE() >> 1n || 1n).toString()
  const deadline = gateway.deadline(timeoutMs)
  try {
    const request = { ID: id, TTL: String(seconds) }
    const { header } = await gateway.call<{ header: ReplyHeader }>('/v3/lease/grant', request, deadline)
    return { id, term: Number(header.raft_term ?? 0) }
  } catch (error) {
    if (error instanceof EtcdError && EXISTS_ALREADY.test(error.message)) return { id, term: 0 }
    throw error
  }
}
