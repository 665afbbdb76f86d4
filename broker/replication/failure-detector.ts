/**
 * Notices when other brokers die, and removes their registrations before their sessions end. If this broker hears from no
 * other node, it may be cut off itself.
 */
import type { Duplex } from 'node:stream'

import { usesSasl, usesTls } from '../config/listeners.ts'
import type { ClusterMetadata } from '../metadata/cluster-metadata.ts'
import type { BrokerRegistration, Endpoint } from '../metadata/image.ts'
import { type Network, tcp } from '../network/network.ts'
import type { Clock } from '../../common/runtime/clock.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import { ApiVersions } from '../../common/protocol/apis/api-versions.ts'
import { finishFrame, startFrame } from '../../common/protocol/frame.ts'
import { encodeRequestHeader } from '../../common/protocol/headers.ts'

interface FailureDetectorOptions {
  readonly brokerId: number
  readonly nodeId: number
  /** The address at which this broker reaches another. */
  readonly endpointOf: (broker: BrokerRegistration) => Endpoint | undefined
  readonly sessionTimeoutMs: number
  readonly metadata: ClusterMetadata
  /** Called again and again while this broker is cut off. */
  readonly onCutOff: () => void
  /** TCP by default. */
  readonly network?: Network
  readonly clock: Clock
  readonly logger: Logger
}

export class FailureDetector {
  readonly #options: FailureDetectorOptions
  readonly #watch: PeerWatch
  /** When this broker was last seen to be cut off. */
  #cutOffAtMs = -Infinity

  constructor(options: FailureDetectorOptions) {
    this.#options = options
    const gone = new DeadRegistrations(options)
    this.#watch = new PeerWatch({
      ...options,
      gone: (broker) => void gone.remove(broker),
      silent: (broker) => {
        void gone.removeIfNeglected(broker)
        if (!this.areOutOfReach) return
        this.#cutOffAtMs = options.clock.monotonicMs()
        options.onCutOff()
      },
    })
  }

  /** Watches exactly these brokers, each in its present registration. */
  update(brokers: ReadonlyMap<number, BrokerRegistration>): void {
    this.#watch.update(brokers)
  }

  /** Brokers that died a moment ago, or seem to have: by broker id, the milliseconds until the doubt ends. */
  inDoubt(): ReadonlyMap<number, number> {
    return this.#watch.inDoubt()
  }

  /**
   * Whether this broker has heard neither from the quorum nor from any other node for so long that others
   * may have removed it and lead in its place.
   */
  get areOutOfReach(): boolean {
    const { metadata, sessionTimeoutMs } = this.#options
    return this.#watch.hearsNobody && metadata.silentMs() > neglectedAfterMs(sessionTimeoutMs)
  }

  /**
   * Whether this broker was cut off within the last session. After a cut, the other brokers and the quorum answer
   * again before the watch has caught up.
   */
  get wasCutOff(): boolean {
    const { sessionTimeoutMs, clock } = this.#options
    return clock.monotonicMs() - this.#cutOffAtMs < sessionTimeoutMs
  }

  /** Whether the others may have gone on without this broker, and its metadata do not show that yet. */
  get mayBeBehind(): boolean {
    const { metadata, sessionTimeoutMs } = this.#options
    return this.wasCutOff || metadata.silentMs() > neglectedAfterMs(sessionTimeoutMs)
  }

  close(): void {
    this.#watch.close()
  }
}

const FIRST_RETRY_MS = 20
const MAX_RETRY_MS = 1000
/** A broker is gone when it has refused this many connections in a row. */
const REFUSALS_OF_THE_GONE = 2
const TICK_MS = 500
/** Ticks between an answer and the next request. */
const TICKS_BETWEEN_QUESTIONS = 2
/**
 * A broker is silent after this many ticks without an answer. Its connection is then replaced, and again
 * after each further SILENT_TICKS.
 */
const SILENT_TICKS = 4

/** A SASL listener closes a connection without a login after 10 s. So it is replaced after this many answers. */
const ANSWERS_WITHOUT_LOGIN = 4

/**
 * How long a broker is in doubt. Within this time a dead broker is noticed and others lead in its place, even
 * if the quorum had to elect its own leader first.
 */
const DOUBT_MS = 1000

interface PeerWatchOptions {
  readonly brokerId: number
  /** The node of this broker. Default: a node of its own. */
  readonly nodeId?: number
  /** The address at which this broker reaches another. */
  readonly endpointOf: (broker: BrokerRegistration) => Endpoint | undefined
  readonly gone: (broker: BrokerRegistration) => void
  readonly silent: (broker: BrokerRegistration) => void
  /** TCP by default. */
  readonly network?: Network
  readonly clock: Clock
}

interface Watched {
  readonly registration: BrokerRegistration
  /** Whether the broker gets a request from time to time. */
  readonly isQuestioned: boolean
  socket: Duplex | undefined
  cancelRetry: () => void
  wasReached: boolean
  refusals: number
  retryMs: number
  /** Ticks since the last answer, or since the request that has no answer yet. */
  ticks: number
  asked: boolean
}

/**
 * Keeps one connection to every other broker, to notice soon when its process is gone or frozen.
 *
 *   gone    The connection breaks, and the host refuses new ones to a port that it accepted before. Reported at once.
 *   silent  The broker has not answered a request for SILENT_TICKS. The process is frozen, the host has no power, or
 *           the cable is unplugged. Reported with every tick while it lasts. It is only a suspicion, which
 *           DeadRegistrations compares with what the quorum knows.
 *
 * Brokers of the same node do not question each other, which would be most of the work of an idle node. Only a broker
 * of another node can lead in place of a silent one, and it notices the silence itself.
 *
 * A broker whose connection broke is in doubt until one of the two is clear. Some answers to clients wait for that
 * (handlers/support/settled-leaders.ts).
 *
 * Time is counted in ticks of this process. So if this broker was frozen itself, it does not count that time as
 * silence of the others. Only an address that was reached under the same registration counts. If an address was never
 * reached (a wrong advertised listener, a firewall), that proves nothing, and the broker's session decides.
 */
export class PeerWatch {
  readonly #options: PeerWatchOptions
  readonly #watched = new Map<number, Watched>()
  /** For each broker id, when the connection to it broke. A broker that was reached since has no entry. */
  readonly #brokenAtMs = new Map<number, number>()
  readonly #question: Buffer
  /** Undefined while no broker is questioned. */
  #cancelTick: (() => void) | undefined

  constructor(options: PeerWatchOptions) {
    this.#options = options
    this.#question = questionOf(options.brokerId)
  }

  /** Watches exactly these brokers, each in its present registration. */
  update(brokers: ReadonlyMap<number, BrokerRegistration>): void {
    for (const [id, watched] of this.#watched) {
      if (brokers.get(id)?.epoch !== watched.registration.epoch) this.#end(watched)
    }
    for (const registration of brokers.values()) {
      if (registration.id !== this.#options.brokerId && !this.#watched.has(registration.id)) {
        this.#begin(registration)
      }
    }
    if (this.#cancelTick === undefined) this.#tickLater()
  }

  /** Whether there are other nodes, and none of them has sent anything for some time. */
  get hearsNobody(): boolean {
    let hasOthers = false
    for (const watched of this.#watched.values()) {
      if (this.#isOfThisNode(watched.registration)) continue
      if (!isUnheard(watched)) return false
      hasOthers = true
    }
    return hasOthers
  }

  /** Brokers that died a moment ago, or seem to have: by broker id, the milliseconds until the doubt ends. */
  inDoubt(): ReadonlyMap<number, number> {
    const nowMs = this.#options.clock.monotonicMs()
    const inDoubt = new Map<number, number>()
    for (const [id, brokenAtMs] of this.#brokenAtMs) {
      const leftMs = brokenAtMs + DOUBT_MS - nowMs
      if (leftMs > 0) inDoubt.set(id, leftMs)
      else this.#brokenAtMs.delete(id)
    }
    return inDoubt
  }

  close(): void {
    this.#cancelTick?.()
    for (const watched of this.#watched.values()) this.#end(watched)
  }

  #isOfThisNode({ node }: BrokerRegistration): boolean {
    return node === (this.#options.nodeId ?? this.#options.brokerId)
  }

  #begin(registration: BrokerRegistration): void {
    const protocol = this.#options.endpointOf(registration)?.securityProtocol
    const watched: Watched = {
      registration,
      // The answers of a SASL listener tell when to replace the connection.
      isQuestioned: !this.#isOfThisNode(registration) || (protocol !== undefined && usesSasl(protocol)),
      socket: undefined,
      cancelRetry: () => {},
      wasReached: false,
      refusals: 0,
      retryMs: FIRST_RETRY_MS,
      ticks: 0,
      asked: false,
    }
    this.#watched.set(registration.id, watched)
    this.#connect(watched)
  }

  #end(watched: Watched): void {
    this.#watched.delete(watched.registration.id)
    watched.cancelRetry()
    watched.socket?.destroy()
  }

  #connect(watched: Watched): void {
    const endpoint = this.#options.endpointOf(watched.registration)
    if (endpoint === undefined) return
    let refused = false
    let wasConnected = false
    const socket = (this.#options.network ?? tcp).connect(endpoint)
    watched.socket = socket
    // With TLS, only an answer shows that both sides have accepted the certificates.
    const needsAnswer = usesTls(endpoint.securityProtocol)
    socket.once(needsAnswer ? 'data' : 'connect', () => {
      wasConnected = true
      watched.wasReached = true
      this.#brokenAtMs.delete(watched.registration.id)
      watched.retryMs = FIRST_RETRY_MS
    })
    socket.on('connect', () => {
      // If the last connection broke before the answer, the request is sent again.
      if (watched.asked || needsAnswer) socket.write(this.#question)
    })
    socket.on('error', (error: NodeJS.ErrnoException) => {
      refused = error.code === 'ECONNREFUSED'
    })
    // This broker closes silent connections itself, so their end says nothing about the other broker.
    const broke = (): void => {
      if (wasConnected && !isSilent(watched)) this.#broke(watched)
    }
    // `close` comes some turns of the event loop later, when clients may have asked already.
    socket.on('end', broke)
    socket.on('close', () => {
      broke()
      this.#lost(watched, refused)
    })
    let answersLeft = usesSasl(endpoint.securityProtocol) ? ANSWERS_WITHOUT_LOGIN : Infinity
    // The content does not matter, only that the broker answers.
    socket.on('data', () => {
      watched.asked = false
      watched.ticks = 0
      answersLeft -= 1
      if (answersLeft > 0) return
      wasConnected = false
      socket.destroy()
    })
  }

  #tickLater(): void {
    this.#cancelTick = undefined
    if (!this.#watched.values().some(({ isQuestioned }) => isQuestioned)) return
    this.#cancelTick = this.#options.clock.after(TICK_MS, () => {
      for (const watched of this.#watched.values()) this.#tick(watched)
      this.#tickLater()
    })
  }

  #tick(watched: Watched): void {
    if (!watched.wasReached || !watched.isQuestioned) return
    watched.ticks += 1
    if (!watched.asked) {
      if (watched.ticks >= TICKS_BETWEEN_QUESTIONS) this.#ask(watched)
      return
    }
    if (!isSilent(watched)) return
    // A new connection may work even if this one is stuck.
    if (watched.ticks % SILENT_TICKS === 0) watched.socket?.destroy()
    this.#options.silent(watched.registration)
  }

  #ask(watched: Watched): void {
    watched.asked = true
    watched.ticks = 0
    if (watched.socket?.destroyed === false) watched.socket.write(this.#question)
  }

  #broke(watched: Watched): void {
    const { id } = watched.registration
    if (this.#watched.get(id) !== watched || this.#brokenAtMs.has(id)) return
    this.#brokenAtMs.set(id, this.#options.clock.monotonicMs())
  }

  #lost(watched: Watched, refused: boolean): void {
    if (this.#watched.get(watched.registration.id) !== watched) return
    watched.refusals = refused ? watched.refusals + 1 : 0
    // Clients wait for the attempt that confirms a death, so it does not back off.
    const delayMs = watched.wasReached && watched.refusals === 1 ? FIRST_RETRY_MS : watched.retryMs
    watched.cancelRetry = this.#options.clock.after(delayMs, () => this.#connect(watched))
    watched.retryMs = Math.min(watched.retryMs * 2, MAX_RETRY_MS)
    if (watched.wasReached && watched.refusals === REFUSALS_OF_THE_GONE) {
      this.#options.gone(watched.registration)
    }
  }
}

function isSilent({ asked, ticks }: Watched): boolean {
  return asked && ticks >= SILENT_TICKS
}

/** A host that refuses connections is not silent, even if its broker has died. */
function isUnheard(watched: Watched): boolean {
  return isSilent(watched) && watched.refusals === 0
}

/** An ApiVersions request in version 0, which every broker answers. */
function questionOf(brokerId: number): Buffer {
  const writer = startFrame()
  const header = { apiVersion: 0, correlationId: 0, clientId: `broker-${brokerId}-watch` }
  encodeRequestHeader(ApiVersions, header, writer)
  ApiVersions.request.encode(0, {}, writer)
  return Buffer.concat(finishFrame(writer))
}

/**
 * How long the quorum must not have heard of a broker before others may remove it. That is the time of two of
 * the six renewals in a session.
 */
export function neglectedAfterMs(sessionTimeoutMs: number): number {
  return sessionTimeoutMs / 3
}

interface DeadRegistrationsOptions {
  readonly metadata: ClusterMetadata
  readonly sessionTimeoutMs: number
  readonly logger: Logger
}

/**
 * Removes the registrations of brokers that died, before their sessions end.
 *
 * The controller elects new leaders as soon as the registration of a dead broker is removed. If this class
 * fails to remove it, the end of the broker's session does. A live broker that is removed by mistake steps
 * down, and registers again with a new epoch.
 */
export class DeadRegistrations {
  readonly #options: DeadRegistrationsOptions
  /** Ids of brokers about which the quorum is being asked. */
  readonly #asking = new Set<number>()

  constructor(options: DeadRegistrationsOptions) {
    this.#options = options
  }

  /** Removes a broker whose host refuses connections to its port. Never rejects. */
  async remove(broker: BrokerRegistration): Promise<void> {
    const present = this.#present(broker)
    if (present !== undefined) await this.#remove(present, 'its port refuses connections')
  }

  /**
   * Removes a broker that does not answer this one, if the quorum has not heard of it for a while either. So
   * neither a broken connection between the two brokers nor a short pause is enough. Never rejects.
   */
  async removeIfNeglected(broker: BrokerRegistration): Promise<void> {
    const { metadata, sessionTimeoutMs, logger } = this.#options
    if (this.#present(broker) === undefined || this.#asking.has(broker.id)) return
    this.#asking.add(broker.id)
    try {
      const leftMs = await metadata.sessionLeftMs(broker.id)
      const present = this.#present(broker)
      if (leftMs === undefined || present === undefined) return
      if (sessionTimeoutMs - leftMs < neglectedAfterMs(sessionTimeoutMs)) return
      await this.#remove(
        present,
        `it answers neither this broker nor the quorum, ${leftMs} ms of its session are left`,
      )
    } catch (error) {
      const fields = { error, broker: broker.id, epoch: broker.epoch }
      logger.warn(fields, 'a broker does not answer, and the metadata quorum cannot be asked about it')
    } finally {
      this.#asking.delete(broker.id)
    }
  }

  /**
   * The broker's present registration. undefined if the broker has registered again, or if it is shutting
   * down: it closes its port before it ends its registration.
   */
  #present({ id, epoch }: BrokerRegistration): BrokerRegistration | undefined {
    const present = this.#options.metadata.image.brokers.get(id)
    return present?.epoch !== epoch || present.shuttingDown ? undefined : present
  }

  async #remove(present: BrokerRegistration, reason: string): Promise<void> {
    const { metadata, logger } = this.#options
    const fields = { broker: present.id, epoch: present.epoch, reason }
    try {
      if (await metadata.removeBroker(present)) logger.warn(fields, 'a broker is gone')
    } catch (error) {
      logger.warn(
        { error, ...fields },
        'a broker is gone, but its registration cannot be removed from the metadata quorum',
      )
    }
  }
}
