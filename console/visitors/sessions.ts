/** Lets visitors in, and says who they are. Only Kafka logins and open calls are in memory: the rest of a session is its ticket. */
import { randomBytes } from 'node:crypto'

import { KafkaError } from '../../common/protocol/errors.ts'
import { repeat } from '../../common/runtime/repeat.ts'
import type { SignedOn } from '../../common/security/identity-provider.ts'
import type { Role } from '../api/rights.ts'
import { Refusal } from '../http/handler.ts'
import { isPassword } from '../http/passwords.ts'
import { readRefusal, readToken } from '../http/tokens.ts'
import type { Changing, Context, Neighbours } from '../parts.ts'
import type { ClusterSnapshot } from '../snapshot/snapshot.ts'
import { isLoopback } from '../../common/runtime/loopback.ts'
import { reasonOf } from '../reasons.ts'
import { isRefusedLogin, KafkaLogin } from './kafka-login.ts'
import { KnownLogins } from './known-logins.ts'
import { Quota } from './quota.ts'
import { SignOn } from './sign-on.ts'
import { Spent } from './spent.ts'
import { actsAsKafkaUser, readTicket, stampOf, type Ticket } from './ticket.ts'

const SESSION_MS = 12 * 3_600_000
const REVIEW_MS = 5000
/** The most Kafka logins in all, and of one user. A further login ends the least recently used one. */
const [MOST_LOGINS, MOST_LOGINS_OF_USER] = [200, 20]
/** Calls and streams that are open at one time. */
const [MOST_CALLS, MOST_CALLS_OF_SESSION] = [256, 64]
/** The most wrong passwords a minute from one address. Behind a proxy, all visitors share an address. */
const [MOST_TRIES_FOR_NAME, MOST_TRIES] = [5, 30]
/** Each check of a password takes a thread and 16 MiB, or a connection to a broker. */
const MOST_CHECKS = 8

const WHY_ENDED = {
  old: `A session lasts ${SESSION_MS / 3_600_000} hours.`,
  refused: 'Kafka no longer accepts your password. It was changed, or the user was removed.',
  crowded: 'The console had too many sessions, and yours was the least recently used.',
  lost: 'The console has restarted, or another node has answered. A console keeps your password only in its memory.',
  account: 'Your account was removed, or has a new password.',
  outage: 'That login counted only while no broker answered.',
} as const

export interface Visitor {
  readonly ticket: Ticket
  readonly role: Role
  readonly kafka: KafkaLogin | undefined
  /** For a ticket by `outage`: whether the user had Describe on the cluster. */
  readonly describedCluster?: boolean
}

/** What a request brings. */
export interface Proof {
  readonly cookie: string | undefined
  readonly bearer: string | undefined
  readonly address: string
}

export class Sessions {
  /** Set if the console offers single sign-on. */
  readonly signOn: SignOn | undefined
  readonly #context: Context
  readonly #snapshot: Changing<ClusterSnapshot>
  readonly #spent: Spent
  /** Set if visitors log in to Kafka. */
  readonly #known: KnownLogins | undefined
  readonly #triesForName: Quota
  readonly #tries: Quota
  /** The key is the id of the session. The most recently used login comes last. */
  readonly #logins = new Map<string, { readonly login: KafkaLogin; readonly untilMs: number }>()
  /** Why the latest Kafka logins have ended, by the id of the session. */
  readonly #ended = new Map<string, keyof typeof WHY_ENDED>()
  readonly #calls = new Map<AbortController, Ticket>()
  readonly #stopReviews: () => void
  #checks = 0

  constructor(context: Context, snapshot: Changing<ClusterSnapshot>, neighbours: Pick<Neighbours, 'share'>) {
    this.#context = context
    this.#snapshot = snapshot
    this.#spent = new Spent(context, neighbours)
    this.#known = context.settings.visitorsLogIn ? new KnownLogins(context, snapshot, neighbours) : undefined
    const { visitorsLogIn, web } = context.settings
    this.signOn = visitorsLogIn && web.signOn ? new SignOn(context, web.signOn) : undefined
    this.#triesForName = new Quota(context.clock, MOST_TRIES_FOR_NAME)
    this.#tries = new Quota(context.clock, MOST_TRIES)
    this.#stopReviews = repeat(
      context.clock,
      () => REVIEW_MS,
      () => this.#review(),
    )
  }

  /** Undefined if the visitor must log in. */
  async identify({ cookie, bearer, address }: Proof): Promise<Visitor | undefined> {
    const { secrets, clock } = this.#context
    if (bearer !== undefined) return this.#command(bearer)
    const ticket = readTicket(secrets.key, cookie ?? '', clock.now())
    if (ticket === undefined || this.#spent.has(ticket.id)) return this.anonymous(address)
    await this.#logins.get(ticket.id)?.login.review()
    return this.visitorOf(ticket) ?? this.anonymous(address)
  }

  /** Whether the cookie is that of a single sign-on whose tokens are gone: after a restart, on another node, or at their end. */
  isLost(cookie: string | undefined): boolean {
    const ticket = readTicket(this.#context.secrets.key, cookie ?? '', this.#context.clock.now())
    return ticket?.by === 'sign-on' && !this.#spent.has(ticket.id) && !this.#logins.has(ticket.id)
  }

  /** For a cookie that lets nobody in. Undefined after a logout, and for single sign-on, which resumes by itself. */
  whyEnded(cookie: string | undefined): string | undefined {
    const ticket = readTicket(this.#context.secrets.key, cookie ?? '', -Infinity)
    if (ticket === undefined || this.#spent.has(ticket.id)) return undefined
    if (this.#context.clock.now() >= ticket.untilMs) return WHY_ENDED.old
    if (ticket.by === 'outage') return WHY_ENDED.outage
    if (this.#roleOf(ticket) === undefined) return WHY_ENDED.account
    return ticket.by === 'kafka' ? WHY_ENDED[this.#ended.get(ticket.id) ?? 'lost'] : undefined
  }

  /** The visitor who has not logged in, if the settings have a role for one. */
  anonymous(address: string): Visitor | undefined {
    return this.visitorOf({ ...this.#ticket('anonymous', 'anonymous'), id: `anonymous ${address}` })
  }

  /** Undefined if the ticket is no longer valid. */
  visitorOf(ticket: Ticket): Visitor | undefined {
    const entry = this.#logins.get(ticket.id)
    if (entry !== undefined && this.#logins.delete(ticket.id)) this.#logins.set(ticket.id, entry)
    const role = this.#roleOf(ticket)
    if (role === undefined || (actsAsKafkaUser(ticket) && entry === undefined)) return undefined
    const known = ticket.by === 'outage' && this.#known?.of(ticket.who)
    return { ticket, role, kafka: entry?.login, ...(known && { describedCluster: known.describesCluster }) }
  }

  logInByLink(link: string): Ticket {
    const refusal = readRefusal(this.#context.secrets.key, link)
    if (refusal !== undefined) throw new Refusal('login', refusal)
    const token = readToken(this.#context.secrets.key, link, 'link', this.#context.clock.now())
    if (token === undefined || this.#spent.has(link))
      throw new Refusal(
        'login',
        'This link was used already, is too old, or is for another cluster. For a new link, ' +
          (this.#context.settings.place === 'other'
            ? 'start the console again.'
            : 'run: npm run provision -- ui'),
      )
    this.#spent.add('link', link, token.untilMs)
    return this.#ticket('link', token.who)
  }

  /** A visitor who came by a link stays in that session, and gets a Kafka user. */
  async logIn(user: string, password: string, address: string, present?: Visitor): Promise<Ticket> {
    const name = `${address} ${user}`
    const waitMs = Math.max(this.#tries.waitMs(address), this.#triesForName.waitMs(name))
    if (waitMs > 0)
      throw new Refusal('busy', `Too many wrong passwords. Try again in ${Math.ceil(waitMs / 1000)} seconds.`)
    if (this.#checks >= MOST_CHECKS) throw new Refusal('busy', 'Too many logins at once. Try again.')
    // A try counts before it is checked, or many tries at once would all pass the limit.
    const counted = [this.#tries.count(address), this.#triesForName.count(name)]
    this.#checks += 1
    let isWrong = false
    try {
      const ticket = this.#context.settings.visitorsLogIn
        ? await this.#logInToKafka(user, password, present)
        : await this.#logInToAccount(user, password)
      isWrong = ticket === undefined
      if (ticket !== undefined) return ticket
      throw new Refusal('login', 'The user or the password is wrong, or the user has no web UI account.')
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error
      // A visitor who is in already asks for a Kafka user, and would gain nothing.
      if (present !== undefined && present.ticket.by !== 'outage') throw error
      const isOutage = this.#known?.isOutage === true
      const ticket = isOutage ? await this.#logInDuringOutage(user, password) : undefined
      if (ticket !== undefined) return ticket
      isWrong = isOutage
      throw this.#unchecked(error, isOutage)
    } finally {
      this.#checks -= 1
      if (!isWrong) for (const takeBack of counted) takeBack()
    }
  }

  /** `finish` gets the visitor's tokens from the identity provider. */
  async signOnWith(finish: () => Promise<SignedOn>): Promise<Ticket> {
    if (this.#checks >= MOST_CHECKS) throw new Refusal('busy', 'Too many logins at once. Try again.')
    this.#checks += 1
    try {
      const { user, teams, token } = this.signOn!.personOf(await finish())
      const context = { ...this.#context, snapshot: this.#snapshot }
      const login = await KafkaLogin.withToken(context, user, token, () => this.#known!.isOutage)
      return this.#keep({ ...this.#ticket('sign-on', user), teams }, login)
    } catch (error) {
      if (!isRefusedLogin(error)) throw error
      throw new Refusal('login', `The brokers have refused your token. ${reasonOf(error)}`)
    } finally {
      this.#checks -= 1
    }
  }

  logOut({ id, by, untilMs }: Ticket): void {
    if (by === 'anonymous' || by === 'command') return
    this.#spent.add('session', id, untilMs)
    this.#end(id)
  }

  /** Registers a call. `call` is aborted when the session ends. The returned function says that the call is over. */
  enter(ticket: Ticket, call: AbortController): () => void {
    const own = [...this.#calls.values()].filter(({ id }) => id === ticket.id).length
    // A command is let in always, so that a crowd cannot keep an administrator from silencing an alert.
    if (own >= MOST_CALLS_OF_SESSION || (this.#calls.size >= MOST_CALLS && ticket.by !== 'command'))
      throw new Refusal('busy', 'The console has too many open calls. Close some of its tabs, and try again.')
    this.#calls.set(call, ticket)
    return () => void this.#calls.delete(call)
  }

  stop(): void {
    this.#stopReviews()
    this.#known?.stop()
    for (const { login } of this.#logins.values()) login.cluster.close()
    this.#logins.clear()
  }

  #command(bearer: string): Visitor {
    const token = readToken(this.#context.secrets.key, bearer, 'command', this.#context.clock.now())
    if (token === undefined)
      throw new Refusal(
        'login',
        'The console does not accept the token of this command: it is too old, or the console has another key.',
      )
    return this.visitorOf({ ...this.#ticket('command', token.who), changesUntilMs: token.untilMs })!
  }

  #ticket(by: Ticket['by'], who: string): Ticket {
    const untilMs = this.#context.clock.now() + SESSION_MS
    return { id: randomBytes(12).toString('base64url'), who, by, untilMs, changesUntilMs: 0 }
  }

  #roleOf({ by, who, stamp, teams }: Ticket): Role | undefined {
    const { web, visitorsLogIn } = this.#context.settings
    if (by === 'link' || by === 'command') return 'administrator'
    if (by === 'anonymous') return web.anonymous
    if (by === 'sign-on') return this.signOn?.roleOf(who, teams)
    const role = web.accounts.find(({ name }) => name === who)?.role
    // Without accounts, Kafka's ACLs alone decide for the people who can reach this machine's loopback.
    const ofKafkaUser = web.accounts.length === 0 && isLoopback(web.host) ? 'administrator' : role
    if (by === 'kafka') return ofKafkaUser
    if (by === 'outage') {
      const known = this.#known?.of(who)
      return ofKafkaUser && known && stamp === stampOf(this.#context.secrets.key, known.hash)
        ? 'viewer'
        : undefined
    }
    const hash = this.#hashOf(who)
    return !visitorsLogIn && hash && stamp === stampOf(this.#context.secrets.key, hash) ? role : undefined
  }

  #hashOf(account: string): string | undefined {
    const hashes = this.#context.secrets.passwordHashes ?? {}
    return Object.hasOwn(hashes, account) ? hashes[account] : undefined
  }

  async #logInToAccount(user: string, password: string): Promise<Ticket | undefined> {
    const hash = this.#hashOf(user)
    if (!(await isPassword(password, hash))) return undefined
    const ticket = { ...this.#ticket('account', user), stamp: stampOf(this.#context.secrets.key, hash!) }
    return this.#roleOf(ticket) && ticket
  }

  async #logInDuringOutage(user: string, password: string): Promise<Ticket | undefined> {
    const known = await this.#known?.check(user, password)
    const ticket = known && {
      ...this.#ticket('outage', user),
      stamp: stampOf(this.#context.secrets.key, known.hash),
    }
    return ticket && this.#roleOf(ticket) && ticket
  }

  #unchecked(error: KafkaError, isOutage: boolean): Refusal {
    const sentences = [
      'No broker can check the password.',
      isOutage && 'The console does not know this user and password from an earlier login.',
      this.#context.settings.place !== 'other' &&
        'The command "npm run provision -- ui" prints a link that needs no broker.',
      reasonOf(error),
    ]
    return new Refusal('kafka', sentences.filter(Boolean).join(' '))
  }

  async #logInToKafka(user: string, password: string, present?: Visitor): Promise<Ticket | undefined> {
    const ticket = present?.ticket.by === 'link' ? present.ticket : this.#ticket('kafka', user)
    // Kafka is asked also for a user without an account, so that the time does not show which accounts exist.
    const login = await KafkaLogin.open({ ...this.#context, snapshot: this.#snapshot }, user, password)
    if (login === undefined || this.#roleOf(ticket) === undefined) return undefined
    if (this.#roleOf({ ...ticket, by: 'kafka', who: user })) await this.#known?.remember(login, password)
    if (present?.kafka !== undefined) this.#end(present.ticket.id)
    return this.#keep(ticket, login)
  }

  #keep(ticket: Ticket, login: KafkaLogin): Ticket {
    const ofUser = [...this.#logins].filter(([, entry]) => entry.login.user === login.user)
    if (ofUser.length >= MOST_LOGINS_OF_USER) this.#end(ofUser[0]![0], 'crowded')
    if (this.#logins.size >= MOST_LOGINS) this.#end(this.#logins.keys().next().value!, 'crowded')
    this.#logins.set(ticket.id, { login, untilMs: ticket.untilMs })
    void login.revoked.then(
      () => this.#logins.get(ticket.id)?.login === login && this.#end(ticket.id, 'refused'),
    )
    return ticket
  }

  /** Forgets the session's password or tokens, and ends its open calls. */
  #end(id: string, why?: keyof typeof WHY_ENDED): void {
    if (why !== undefined) this.#ended.set(id, why)
    if (this.#ended.size > MOST_LOGINS) this.#ended.delete(this.#ended.keys().next().value!)
    for (const [call, ticket] of this.#calls)
      if (ticket.id === id) call.abort(new Refusal('login', 'Your session has ended. Log in again.'))
    this.#logins.get(id)?.login.cluster.close()
    this.#logins.delete(id)
  }

  /** A stream makes no further request, so this finds the sessions that have ended while one is open. */
  #review(): void {
    const nowMs = this.#context.clock.now()
    for (const [id, { untilMs }] of this.#logins) if (nowMs >= untilMs) this.#end(id)
    for (const ticket of this.#calls.values()) {
      const { id, by, untilMs } = ticket
      if (by !== 'anonymous' && (nowMs >= untilMs || this.#spent.has(id) || !this.#roleOf(ticket)))
        this.#end(id)
      else void this.#logins.get(id)?.login.review()
    }
  }
}
