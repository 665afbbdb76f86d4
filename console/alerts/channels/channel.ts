/** What a channel gets, and how it fails. */
import type { ProxySettings } from '../../../common/http/proxy.ts'
import type { Finding } from '../../../diagnosis/finding.ts'
import type { AlertSeverity, Episode } from '../ledger.ts'
import type { ChannelSettings } from '../settings.ts'

export interface Message {
  readonly news: Episode['news'] | 'test'
  readonly cluster: string
  /** All messages of one alert have the same id. */
  readonly id: string
  readonly key: string
  readonly rule: string
  readonly severity: AlertSeverity
  readonly firstSeverity: AlertSeverity
  readonly finding: Finding
  readonly effects: readonly Finding[]
  readonly isFlapping: boolean
  /** False if the settings leave the finding out by now. */
  readonly isWatched: boolean
  /** The alert has ended because its subject is no longer there. */
  readonly isGone?: boolean | undefined
  readonly sinceMs: number
  readonly endedMs: number | null
  /** When the message was due. */
  readonly toldMs: number
  readonly nowMs: number
  /** The address of the page. */
  readonly link: string | null
}

export interface Destination {
  readonly name: string
  readonly settings: ChannelSettings
  readonly secret: string
  readonly proxy?: ProxySettings | undefined
  /** Ends the try. */
  readonly signal: AbortSignal
}

export interface ChannelKind {
  send(message: Message, to: Destination): Promise<void>
  /** For a receiver that must hear from the cluster every minute. It gets the alerts that it has already. */
  repeat?(known: readonly Message[], to: Destination): Promise<void>
  /** The least time between two messages. */
  readonly restMs?: number
}

/** Its message goes to logs, the page and the neighbours, so it has no part of a secret. */
export class DeliveryError extends Error {
  /** The receiver asks for this pause. */
  readonly restMs: number

  constructor(message: string, restMs = 0) {
    super(message)
    this.restMs = restMs
  }
}

const NETWORK_ERRORS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'the receiver refuses the connection',
  ECONNRESET: 'the receiver closed the connection',
  EPIPE: 'the receiver closed the connection',
  ENOTFOUND: "the receiver's name is not known",
  EAI_AGAIN: 'the name server does not answer',
  ENETUNREACH: 'there is no route to the receiver',
  EHOSTUNREACH: 'there is no route to the receiver',
  ETIMEDOUT: 'the receiver does not answer',
  ERR_PROXY_TUNNEL: 'the proxy does not connect to the receiver',
  EPROTO: 'the receiver does not speak TLS on this port',
}

/** The texts of Node and of libraries may have the URL, so only their code is passed on. */
export function deliveryErrorOf(error: unknown): DeliveryError {
  if (error instanceof DeliveryError) return error
  const { code } = (error ?? {}) as { code?: unknown }
  if (typeof code !== 'string' || !/^[A-Z_\d]{1,60}$/.test(code))
    return new DeliveryError('the message could not be sent')
  const what = /CERT|SIGNATURE/.test(code)
    ? "the receiver's certificate is not trusted"
    : NETWORK_ERRORS[code]
  return new DeliveryError(`${what ?? 'the message could not be sent'} (${code})`)
}
