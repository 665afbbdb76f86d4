/**
 * Lets a Kafka user in while no broker can check a password. Each login leaves a hash, which is useless without the consoles' key.
 * While brokers answer, the console drops the hash as soon as the user's salt or ACLs on the cluster have changed.
 */
import { readFileSync, rm } from 'node:fs'
import path from 'node:path'

import { describeAcls, filterOf } from '../../client/admin/acls.ts'
import { Cluster } from '../../client/cluster.ts'
import type { ClusterOptions } from '../../client/cluster-options.ts'
import { repeat } from '../../common/runtime/repeat.ts'
import { replaceFileSync } from '../../common/runtime/replace-file.ts'
import type { ScramMechanism } from '../../common/security/scram.ts'
import { basisOf, isKafkaError } from '../changes/support.ts'
import { hashPassword, isPassword } from '../http/passwords.ts'
import { signature } from '../http/signed.ts'
import type { Changing, Context, Neighbours } from '../parts.ts'
import type { ClusterSnapshot } from '../snapshot/snapshot.ts'
import { isRefusedLogin, type KafkaLogin, lookTimeouts } from './kafka-login.ts'
import { saltOf } from './scram-salt.ts'

const REVIEW_MS = 20_000
const HOUR_MS = 3_600_000
/** How long a hash counts after the login, and after a broker last confirmed it. */
const [AFTER_LOGIN_MS, AFTER_CHECK_MS] = [90 * 24 * HOUR_MS, 72 * HOUR_MS]
const MOST_USERS = 50

export interface KnownLogin {
  readonly user: string
  readonly mechanism: ScramMechanism
  readonly hash: string
  readonly salt: string
  /** A digest of the user's ACLs on the cluster. */
  readonly acls: string
  readonly describesCluster: boolean
  readonly loginMs: number
  readonly checkedMs: number
}

export class KnownLogins {
  readonly #context: Context
  readonly #snapshot: Changing<ClusterSnapshot>
  readonly #file: string
  readonly #ofOthers: () => KnownLogin[]
  readonly #stopped = new AbortController()
  #own: readonly KnownLogin[]

  constructor(context: Context, snapshot: Changing<ClusterSnapshot>, neighbours: Pick<Neighbours, 'share'>) {
    this.#context = context
    this.#snapshot = snapshot
    this.#file = path.join(context.settings.stateFolder, 'known-logins.json')
    this.#own = loginsIn(this.#file)
    const shared = neighbours.share('known-logins', () => this.#own)
    this.#ofOthers = () =>
      [...shared().values()].flatMap(({ value, heardMs }) =>
        context.clock.now() - heardMs < REVIEW_MS ? value : [],
      )
    const stopReviews = repeat(
      context.clock,
      () => REVIEW_MS,
      () => this.#review(),
    )
    this.#stopped.signal.addEventListener('abort', stopReviews)
    void this.#review()
  }

  /** True while no broker answers the console. */
  get isOutage(): boolean {
    const { unreachable, seenMs } = this.#snapshot.current
    return unreachable !== null || seenMs === null
  }

  /** Undefined while a broker answers. */
  of(user: string): KnownLogin | undefined {
    return this.isOutage ? this.#own.find((one) => one.user === user && this.#isRecent(one)) : undefined
  }

  /** It takes as long for an unknown user. */
  async check(user: string, password: string): Promise<KnownLogin | undefined> {
    const known = this.of(user)
    return (await isPassword(this.#keyed(user, password), known?.hash)) ? known : undefined
  }

  /** Never rejects. */
  async remember({ user, properties, describesCluster }: KafkaLogin, password: string): Promise<void> {
    const mechanism = properties['sasl.mechanism'] as ScramMechanism
    const loginMs = this.#context.clock.now()
    try {
      const [hash, salt, aclsOf] = await Promise.all([
        hashPassword(this.#keyed(user, password)),
        saltOf(this.#options, { mechanism, user, password }, this.#stopped.signal),
        this.#readAcls(),
      ])
      this.#keep([
        { user, mechanism, hash, salt, acls: aclsOf(user), describesCluster, loginMs, checkedMs: loginMs },
        ...this.#own,
      ])
    } catch (error) {
      // The outage may just be beginning, so the hash of the same password stays.
      const former = this.#own.find((one) => one.user === user)
      if (await isPassword(this.#keyed(user, password), former?.hash)) return
      this.#keep(this.#own.filter((one) => one !== former))
      this.#context.logger.warn({ user, error }, 'this login will not work while no broker answers')
    }
  }

  stop(): void {
    this.#stopped.abort()
  }

  /** It also takes over the neighbours' logins, because the node of a login may be the one that is down. */
  async #review(): Promise<void> {
    const all = newestOfEach([...this.#own, ...this.#ofOthers()])
    let acls: Promise<(user: string) => string> | undefined
    for (const known of all) {
      const isValid = async (): Promise<boolean> =>
        this.#context.clock.now() - known.loginMs < AFTER_LOGIN_MS &&
        known.salt === (await saltOf(this.#options, known, this.#stopped.signal)) &&
        known.acls === (await (acls ??= this.#readAcls()))(known.user)
      const verdict = await isValid().catch((error: unknown) => (isRefusedLogin(error) ? false : undefined))
      // No broker has answered. If only the question for the ACLs fails, the salts of the other users still count.
      if (verdict === undefined && acls === undefined) return
      const checkedMs = this.#context.clock.now()
      if (verdict === false)
        this.#keep(this.#own.filter(({ user, loginMs }) => user !== known.user || loginMs > known.loginMs))
      else if (verdict && (!this.#own.includes(known) || checkedMs - known.checkedMs > HOUR_MS))
        this.#keep([{ ...known, checkedMs }, ...this.#own])
    }
  }

  async #readAcls(): Promise<(user: string) => string> {
    const cluster = new Cluster(this.#options)
    const acls = await describeAcls(cluster, filterOf({ resourceType: 'Cluster' }), this.#stopped)
      .catch((error: unknown) => {
        if (isKafkaError(error, 'SECURITY_DISABLED')) return []
        throw error
      })
      .finally(() => cluster.close())
    return (user) =>
      basisOf(
        acls
          .flatMap((acl) => ([`User:${user}`, 'User:*'].includes(acl.principal) ? [JSON.stringify(acl)] : []))
          .sort(),
      )
  }

  get #options(): ClusterOptions {
    return { ...this.#context.kafka, ...lookTimeouts(this.#snapshot.current) }
  }

  #isRecent({ loginMs, checkedMs }: KnownLogin): boolean {
    return this.#context.clock.now() < Math.min(loginMs + AFTER_LOGIN_MS, checkedMs + AFTER_CHECK_MS)
  }

  #keyed(user: string, password: string): string {
    return signature(this.#context.secrets.key, 'known-login', JSON.stringify([user, password]))
  }

  #keep(logins: readonly KnownLogin[]): void {
    if (this.#stopped.signal.aborted) return
    this.#own = newestOfEach(logins)
    try {
      replaceFileSync(this.#file, JSON.stringify(this.#own), { mode: 0o600 })
    } catch (error) {
      this.#context.logger.warn({ error }, 'logins for outages are remembered only until a restart')
      // A full disk must not keep the hash of a former password.
      rm(this.#file, () => {})
    }
  }
}

function newestOfEach(logins: readonly KnownLogin[]): KnownLogin[] {
  const byUser = Map.groupBy(
    logins.toSorted((a, b) => b.loginMs - a.loginMs),
    ({ user }) => user,
  )
  return Array.from(byUser.values(), ([newest]) => newest!).slice(0, MOST_USERS)
}

function loginsIn(file: string): KnownLogin[] {
  try {
    return (JSON.parse(readFileSync(file, 'utf8')) as KnownLogin[]).filter(
      ({ user, hash }) => typeof user === 'string' && typeof hash === 'string',
    )
  } catch {
    return []
  }
}
