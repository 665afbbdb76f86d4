/** Who calls, and what the caller may do. The brokers decide both: the registry logs in as the caller, and asks for the rights. */
import { createHmac, randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'

import { Cluster } from '../../client/cluster.ts'
import type { ClusterOptions } from '../../client/cluster-options.ts'
import { checked } from '../../client/errors.ts'
import { OPERATION_CODES, type Operation } from '../../common/protocol/acl-codes.ts'
import { DescribeCluster } from '../../common/protocol/apis/describe-cluster.ts'
import { Metadata } from '../../common/protocol/apis/metadata.ts'
import { KafkaError, shortened } from '../../common/protocol/errors.ts'
import type { ClientLogin, PasswordLogin } from '../../common/security/log-in.ts'
import { claimsOf } from '../../common/security/token-names.ts'
import { Refusal } from './refusal.ts'

export type Right = 'read' | 'write' | 'alter'

export interface Caller {
  readonly name: string
  /** Returns the subjects to which the caller has the right. */
  permitted(right: Right, subjects: readonly string[]): Promise<string[]>
  readonly altersCluster: boolean
}

export const ANYBODY: Caller = {
  name: 'ANONYMOUS',
  altersCluster: true,
  permitted: async (_, all) => [...all],
}

const bits = (...operations: Operation[]): number =>
  operations.reduce((sum, operation) => sum | (1 << OPERATION_CODES[operation]), 0)
/** DescribeConfigs lets a monitor see schemas, as it sees a topic's settings. */
const NEEDED: Readonly<Record<Right, number>> = {
  read: bits('read', 'write', 'alter', 'describeConfigs'),
  write: bits('write'),
  alter: bits('alter'),
}

const FRESH_MS = 30_000
/** A refused login and a missing right are asked for again after this time. */
const REFUSED_MS = 2000
/** While no broker answers, a login and its rights count for this long. */
const OUTAGE_MS = 3_600_000
/** A broker holds back the refusal of a login for 5 s after many wrong passwords. That must not look like an outage. */
const LOGIN_TIMEOUT_MS = 8000
const ASKING = { timeoutMs: 10_000 }
/** A known caller waits this long for the next check of the login. */
const PATIENCE_MS = 1000
const MAX_LOGINS = 1000
const MAX_LOGINS_AT_ONCE = 64
const MAX_KNOWN_TOPICS = 20_000
const TOPICS_AT_ONCE = 1000
const MAX_TOPIC_CHARACTERS = 249

/** `orders-key` and `orders-value` belong to the topic `orders`. Any other subject counts as a topic of its own name. */
function topicOf(subject: string): string {
  const topic = subject.replace(/(?<=.)-(key|value)$/, '').replaceAll(/[^\w.-]|^\.\.?$/g, '_')
  return topic.slice(0, MAX_TOPIC_CHARACTERS)
}

export async function demand(caller: Caller, right: Right, subject: string | null): Promise<void> {
  if (subject === null ? caller.altersCluster : (await caller.permitted(right, [subject])).length > 0) return
  throw lacksRight(caller, right, subject)
}

export function lacksRight(caller: Caller, right: Right, subject: string | null, advice = ''): Refusal {
  const needed =
    subject === null
      ? 'Alter on the cluster'
      : `${{ read: 'Read or Write', write: 'Write', alter: 'Alter' }[right]} on the topic ${topicOf(subject)}, for the subject ${subject}`
  return new Refusal(
    'forbidden',
    `The user ${caller.name} needs the permission ${needed}. ${advice}`.trimEnd(),
  )
}

export class Logins {
  readonly #kafka: ClusterOptions
  readonly #mechanism: PasswordLogin['mechanism']
  readonly #key = randomBytes(32)
  /** The least recently used comes first. */
  readonly #users = new Map<string, User>()
  #unconfirmed = 0

  constructor(kafka: ClusterOptions, mechanism: PasswordLogin['mechanism']) {
    this.#kafka = kafka
    this.#mechanism = mechanism
  }

  /** Takes the header Authorization. Rejects with a Refusal. */
  async callerOf(authorization = ''): Promise<Caller> {
    const key = createHmac('sha256', this.#key).update(authorization).digest('base64')
    const user = this.#users.get(key) ?? new User(this.#kafka, this.#loginOf(authorization))
    const isNew = !this.#users.has(key)
    if (isNew && this.#unconfirmed >= MAX_LOGINS_AT_ONCE)
      throw new Refusal('unavailable', 'Too many logins are under way. Try again.')
    this.#users.delete(key)
    this.#users.set(key, user)
    if (this.#users.size > MAX_LOGINS) this.#forgetOne()
    if (isNew) this.#unconfirmed += 1
    await user.confirm().finally(() => (this.#unconfirmed -= Number(isNew)))
    // The registry's own user can write the topic anyway. The verb `schemas` logs in as that user.
    const own = this.#kafka.login
    return typeof own === 'object' && 'user' in own && own.user === user.name
      ? { ...ANYBODY, name: user.name }
      : user
  }

  close(): void {
    for (const user of this.#users.values()) user.disconnect()
  }

  /** Wrong passwords must not push out the logins that an outage would need. */
  #forgetOne(): void {
    const all = [...this.#users].slice(0, -1)
    const [key, user] = all.find(([, one]) => !one.isConfirmed) ?? all[0]!
    this.#users.delete(key)
    user.disconnect()
  }

  #loginOf(authorization: string): ClientLogin {
    const [, scheme, given] = /^(Basic|Bearer) +(\S+)$/i.exec(authorization) ?? []
    if (scheme?.toLowerCase() === 'bearer') return { mechanism: 'OAUTHBEARER', token: given! }
    const [, user, password] = /^([^:]+):(.+)$/s.exec(Buffer.from(given ?? '', 'base64').toString()) ?? []
    if (user !== undefined) return { mechanism: this.#mechanism, user, password: password! }
    throw new Refusal(
      'noLogin',
      'The registry needs the name and password of a user of the cluster. Set basic.auth.credentials.source=USER_INFO and basic.auth.user.info=NAME:PASSWORD, or type: curl --user NAME',
    )
  }
}

class User implements Caller {
  readonly name: string
  altersCluster = false
  readonly #options: ClusterOptions
  readonly #expiresMs: number
  readonly #hasToken: boolean
  readonly #topics = new Map<string, { operations: number; askedMs: number }>()
  #cluster: Cluster | undefined
  #idle: NodeJS.Timeout | undefined
  #confirmedMs = -Infinity
  #check: { readonly result: Promise<void>; untilMs: number } | undefined
  #isOutage = false

  constructor(kafka: ClusterOptions, login: ClientLogin) {
    // The claims count only once a broker has accepted the token.
    const { sub, email = sub, exp } = 'token' in login ? claimsOf(login.token) : {}
    this.name =
      'user' in login
        ? login.user
        : `of this token${typeof email === 'string' ? ` (${shortened(email)})` : ''}`
    this.#hasToken = 'token' in login
    this.#expiresMs = typeof exp === 'number' ? exp * 1000 : Infinity
    this.#options = {
      ...kafka,
      login,
      connectTimeoutMs: LOGIN_TIMEOUT_MS,
      requestTimeoutMs: LOGIN_TIMEOUT_MS,
    }
  }

  get isConfirmed(): boolean {
    return performance.now() - this.#confirmedMs < OUTAGE_MS && Date.now() < this.#expiresMs
  }

  confirm(): Promise<void> {
    if (this.#check === undefined || performance.now() > this.#check.untilMs) {
      const check = { result: this.#logIn(), untilMs: Infinity }
      const keep = (ms: number) => () => (check.untilMs = performance.now() + ms)
      check.result.then(
        keep(this.#expiresMs - Date.now() < FRESH_MS ? REFUSED_MS : FRESH_MS),
        keep(REFUSED_MS),
      )
      this.#check = check
    }
    const { result, untilMs } = this.#check
    if (untilMs < Infinity || !this.isConfirmed) return result
    // While the brokers are away, the check takes long. A client that gives up first must still get its schema.
    const giveUp = (): void => void (this.#isOutage ||= this.#check?.untilMs === Infinity)
    return this.#isOutage ? Promise.resolve() : Promise.race([result, sleep(PATIENCE_MS).then(giveUp)])
  }

  /** It takes a new connection, because a broker may keep the connections of a user who was removed. */
  async #logIn(): Promise<void> {
    const cluster = new Cluster(this.#options)
    try {
      const request = { includeClusterAuthorizedOperations: true }
      const ask = async () => checked(await cluster.requestAny(DescribeCluster, request))
      const { clusterAuthorizedOperations } = await cluster.retry('The login', ask, ASKING)
      this.altersCluster = (clusterAuthorizedOperations & bits('alter')) !== 0
      this.#confirmedMs = performance.now()
      this.#isOutage = false
    } catch (error) {
      this.#bear(error, this.isConfirmed)
    } finally {
      cluster.close()
    }
  }

  /** Returns only if no broker has answered and the former answers are enough. */
  #bear(error: unknown, hasFormerAnswer: boolean): void {
    if (!(error instanceof KafkaError)) throw error
    if (/SASL/.test(error.error)) {
      this.#confirmedMs = -Infinity
      this.disconnect()
      // Only for a token does the broker give a reason.
      const reason = this.#hasToken ? ` ${error.text}` : ''
      throw new Refusal(
        'noLogin',
        `The cluster has rejected the credentials of the user ${this.name}.${reason}`,
      )
    }
    this.#isOutage = true
    if (!hasFormerAnswer)
      throw new Refusal('unavailable', `No broker can check the credentials. ${error.text}`)
  }

  async permitted(right: Right, subjects: readonly string[]): Promise<string[]> {
    if (this.#topics.size > MAX_KNOWN_TOPICS) this.#topics.clear()
    const has = (topic: string): boolean => ((this.#topics.get(topic)?.operations ?? 0) & NEEDED[right]) !== 0
    const ageMs = (topic: string): number =>
      performance.now() - (this.#topics.get(topic)?.askedMs ?? -Infinity)
    const grantedMs = this.#isOutage ? OUTAGE_MS : FRESH_MS
    const due = [...new Set(subjects.map(topicOf))].filter(
      (one) => ageMs(one) > (has(one) ? grantedMs : REFUSED_MS),
    )
    try {
      for (let at = 0; at < due.length; at += TOPICS_AT_ONCE)
        await this.#ask(due.slice(at, at + TOPICS_AT_ONCE))
    } catch (error) {
      this.#bear(
        error,
        due.every((topic) => ageMs(topic) < OUTAGE_MS),
      )
    }
    return subjects.filter((subject) => has(topicOf(subject)))
  }

  async #ask(names: readonly string[]): Promise<void> {
    const cluster = (this.#cluster ??= new Cluster(this.#options))
    clearTimeout(this.#idle)
    this.#idle = setTimeout(() => this.disconnect(), 2 * ASKING.timeoutMs).unref()
    const request = {
      topics: names.map((name) => ({ name })),
      allowAutoTopicCreation: false,
      includeTopicAuthorizedOperations: true,
    }
    const ask = async () => checked(await cluster.requestAny(Metadata, request))
    for (const { name, topicAuthorizedOperations } of (await cluster.retry('Metadata', ask, ASKING)).topics)
      this.#topics.set(name!, {
        operations: Math.max(0, topicAuthorizedOperations),
        askedMs: performance.now(),
      })
  }

  disconnect(): void {
    clearTimeout(this.#idle)
    this.#cluster?.close()
    this.#cluster = undefined
  }
}
