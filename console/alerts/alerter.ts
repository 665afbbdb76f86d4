/**
 * The alerts of one console. Four times a second it merges the neighbours' ledgers and follows the findings. If it is the speaker, it
 * records the news. Clock, disk, neighbours and channels are handed in.
 */
import type { Logger } from '../../common/runtime/logger.ts'
import { repeat } from '../../common/runtime/repeat.ts'
import type { Finding } from '../../diagnosis/finding.ts'
import type { Context, Neighbours } from '../parts.ts'
import type { ChannelKinds } from './channels/kinds.ts'
import { Courier, type Office } from './courier.ts'
import { activeSilences, EMPTY_LEDGER, merged, pruned, type Ledger } from './ledger.ts'
import { newsOf } from './news.ts'
import { elect, type Election, type Standing } from './speaker.ts'
import { Troubles } from './troubles.ts'

const STEP_MS = 250
/** A console listens to its neighbours for this time before it speaks. It does so after its start, and after a pause of this length. */
const LEARN_MS = 3_000
const HEARD_WITHIN_MS = 1_500
/** A slow disk or neighbour delays an alert by no more than this. */
const SECURE_WITHIN_MS = 250
/** Findings lag behind the cluster, so planned work counts a little longer than its file. */
const AFTER_WORK_MS = 5_000
const STOP_WITHIN_MS = 2_000

/** Planned work, with the time for which it still counts. */
export interface Work {
  readonly nodes: readonly number[]
  readonly leftMs: number
}

export interface AlerterParts {
  findings(): readonly Finding[]
  canSee(finding: Finding): boolean
  isGone?(finding: Finding): boolean
  isBooting(): boolean
  /** Gets the findings that the watch lacks: failing channels, and open alerts whose facts are missing. */
  show(findings: readonly Finding[]): void
  readonly neighbours: Pick<Neighbours, 'answering' | 'share'> & { announce?(): Promise<void> }
  readonly kinds: ChannelKinds
  /** What this node's file says. */
  work(): Work | null
  readonly stored: Ledger
  /** It never rejects. */
  store(ledger: Ledger): Promise<void>
}

/** What a console says of itself. */
interface Presence extends Standing {
  /** The channels to which it is delivering. */
  readonly busy: readonly string[]
  readonly work: Work | null
}

type Heard<T> = () => ReadonlyMap<number, { readonly value: T; readonly heardMs: number }>

export class Alerter implements Office {
  readonly node: number
  readonly troubles: Troubles
  readonly couriers: readonly Courier[]
  readonly #context: Context
  readonly #parts: AlerterParts
  readonly #logger: Logger
  readonly #otherNodes: number
  readonly #presences: Heard<Presence>
  readonly #ledgers: Heard<Ledger>
  readonly #mergedLedgers = new WeakSet<Ledger>()
  /** Until when each node is worked on, by the monotonic clock. */
  readonly #plannedUntilMs = new Map<number, number>()
  readonly #stopSteps: () => void
  #ledger = EMPTY_LEDGER
  #ledgerJson = ''
  #storing: Promise<void> = Promise.resolve()
  #announcing: Promise<void> | null = null
  #hasNews = false
  #standing: Standing
  #election: Election
  #peers: readonly Presence[] = []
  #readyAtMs: number
  #steppedMs: number
  #isStopping = false

  constructor(context: Context, parts: AlerterParts) {
    const { settings, clock } = context
    this.#context = context
    this.#parts = parts
    this.#logger = context.logger
    this.node = settings.self?.id ?? 0
    this.#otherNodes =
      settings.self === undefined ? 0 : settings.nodes.filter(({ id }) => id !== this.node).length
    this.#steppedMs = clock.monotonicMs()
    this.#readyAtMs = this.#steppedMs + LEARN_MS
    this.#standing = { node: this.node, isReady: false, isMinority: true, claims: true }
    this.#election = elect(this.#standing, [])
    this.troubles = new Troubles(settings.alerts, settings.nodes.length, this.#steppedMs)
    this.couriers = Object.entries(settings.alerts.channels).map(
      ([name, channel]) => new Courier(name, channel, parts.kinds[channel.kind], context, this),
    )
    this.#merge(parts.stored)
    this.#ledgers = parts.neighbours.share('alerts.ledger', () => this.#ledger)
    this.#presences = parts.neighbours.share<Presence>('alerts.presence', () => ({
      ...this.#standing,
      busy: this.couriers.filter(({ trip }) => trip !== null).map(({ name }) => name),
      work: parts.work(),
    }))
    this.#stopSteps = repeat(
      clock,
      () => STEP_MS,
      () => this.step(),
    )
  }

  /** Null if there is only one console. */
  get speaker(): number | null {
    return this.#otherNodes === 0 ? null : this.#election.speaker
  }

  ledger(): Ledger {
    return this.#ledger
  }

  record(change: Partial<Ledger>): void {
    if (this.#merge({ ...EMPTY_LEDGER, ...change })) this.#announce()
  }

  secured(): Promise<void> {
    return this.#within(SECURE_WITHIN_MS, Promise.all([this.#storing, this.#announcing]))
  }

  others(): readonly number[] {
    return this.#peers.filter(({ isReady, isMinority }) => isReady && !isMinority).map(({ node }) => node)
  }

  step(): void {
    if (this.#isStopping) return
    try {
      this.#listen()
      this.#decide()
      for (const courier of this.couriers) courier.step(this.#isSender(courier))
    } catch (error) {
      this.#logger.error({ err: error }, 'cannot decide the alerts')
    }
  }

  /** Lets deliveries finish, and reports them to the neighbours, so that the next speaker does not repeat them. */
  async stop(): Promise<void> {
    this.#isStopping = true
    this.#stopSteps()
    this.#standing = { ...this.#standing, isReady: false, claims: false }
    const trips = Promise.all(this.couriers.flatMap(({ trip }) => trip ?? []))
    await this.#within(STOP_WITHIN_MS, trips)
    for (const courier of this.couriers) courier.abort()
    await trips
    this.#announce()
    await Promise.all([this.secured(), this.#within(STOP_WITHIN_MS, this.#storing)])
  }

  #listen(): void {
    const nowMs = this.#context.clock.monotonicMs()
    if (nowMs - this.#steppedMs > LEARN_MS) this.#readyAtMs = nowMs + LEARN_MS
    this.#steppedMs = nowMs
    for (const { value } of this.#ledgers().values()) {
      if (this.#mergedLedgers.has(value)) continue
      this.#mergedLedgers.add(value)
      this.#merge(value)
    }
    const answering = this.#parts.neighbours.answering()
    const presences = this.#presences()
    this.#peers = answering.flatMap((node) => presences.get(node)?.value ?? [])
    const own = {
      node: this.node,
      isReady: this.#otherNodes === 0 || nowMs >= this.#readyAtMs,
      isMinority: 2 * (answering.length + 1) < this.#otherNodes + 1,
    }
    const before = this.#election
    this.#election = elect(own, this.#peers)
    this.#standing = { ...own, claims: this.#election.claims }
    if (this.#election.claims !== before.claims) this.#announce()
    if (this.#election.speaks && !before.speaks && this.#otherNodes > 0)
      this.#logger.info({ isMinority: own.isMinority }, 'this console sends the alerts')
  }

  #decide(): void {
    const { clock, settings } = this.#context
    const [nowMs, wallMs] = [clock.monotonicMs(), clock.now()]
    const { isReady, isMinority } = this.#standing
    const ofChannels = this.couriers.flatMap((courier) => courier.findings())
    this.troubles.update({
      nowMs,
      wallMs,
      findings: [...this.#parts.findings(), ...ofChannels],
      canSee: (finding) => finding.kind === 'channel-failing' || this.#parts.canSee(finding),
      isGone: (finding) => this.#parts.isGone?.(finding) === true,
      ledger: this.#ledger,
      silences: activeSilences(this.#ledger, wallMs),
      plannedNodes: this.#plannedNodes(nowMs, wallMs),
      isReady,
    })
    this.#parts.show([...this.troubles.hiddenFindings(), ...ofChannels])
    if (!this.#election.speaks) return
    const { node, troubles } = this
    const episodes = newsOf(this.#ledger, {
      nowMs,
      wallMs,
      node,
      isMinority,
      settings: settings.alerts,
      troubles,
    })
    for (const { key, news, severity, finding } of episodes)
      this.#logger.info({ alert: key, news, severity, problem: finding.problem }, 'alert')
    if (episodes.length > 0) this.record({ episodes })
  }

  /** The file of a node that has gone silent still counts, because the node may be rebooting as planned. */
  #plannedNodes(nowMs: number, wallMs: number): Set<number> {
    const answering = this.#parts.neighbours.answering()
    const heard = [...this.#presences()].map(([node, { value, heardMs }]) => ({
      work: value.work,
      ageMs: answering.includes(node) ? 0 : Math.abs(wallMs - heardMs),
    }))
    for (const { work, ageMs } of [{ work: this.#parts.work(), ageMs: 0 }, ...heard])
      if (work !== null && work.leftMs > ageMs)
        for (const node of work.nodes) this.#plannedUntilMs.set(node, nowMs + AFTER_WORK_MS)
    if (this.#parts.isBooting())
      for (const { id } of this.#context.settings.nodes) this.#plannedUntilMs.set(id, nowMs + AFTER_WORK_MS)
    return new Set([...this.#plannedUntilMs].flatMap(([node, untilMs]) => (untilMs > nowMs ? [node] : [])))
  }

  #isSender({ name, lastTry: { sender } }: Courier): boolean {
    if (!this.#standing.isReady || this.#peers.some(({ busy }) => busy.includes(name))) return false
    // The speaker sends in this console's place until it hears that this console is ready.
    const isKnownAsReady = this.#steppedMs >= this.#readyAtMs + HEARD_WITHIN_MS
    if (sender === this.node && !this.#standing.isMinority && isKnownAsReady) return true
    return this.#election.speaks && (sender === null || !this.others().includes(sender))
  }

  /** Returns whether the ledger has changed. */
  #merge(other: Ledger): boolean {
    const next = pruned(merged(this.#ledger, other), this.#context.clock.now())
    const json = JSON.stringify(next)
    if (json === this.#ledgerJson) return false
    this.#ledger = Object.freeze(next)
    this.#ledgerJson = json
    this.#storing = this.#parts.store(next)
    return true
  }

  /** News of one moment share an announcement. */
  #announce(): void {
    if (this.#hasNews) return
    this.#hasNews = true
    this.#announcing = Promise.resolve().then(() => {
      this.#hasNews = false
      return this.#parts.neighbours.announce?.()
    })
  }

  async #within(limitMs: number, work: Promise<unknown>): Promise<void> {
    const { promise: isLate, resolve } = Promise.withResolvers<void>()
    const cancel = this.#context.clock.after(limitMs, resolve)
    await Promise.race([work, isLate])
    cancel()
  }
}
