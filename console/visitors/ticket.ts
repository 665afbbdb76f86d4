/** What a session's cookie says. It is signed with the cluster's key, so each node accepts it, also after a restart. It has no password. */
import { readSigned, signature, signed } from '../http/signed.ts'

export interface Ticket {
  readonly id: string
  readonly who: string
  /** How the visitor has got in. The role follows from this and from the settings of today. */
  readonly by: 'anonymous' | 'link' | 'command' | 'account' | 'kafka' | 'outage' | 'sign-on'
  readonly untilMs: number
  readonly changesUntilMs: number
  /** Only `account` and `outage` have a stamp. A new password changes the stamp, and so ends the sessions. */
  readonly stamp?: string
  /** Only for `sign-on`: the visitor's teams that have a role. */
  readonly teams?: readonly string[]
}

/** Such a session needs a Kafka login, and sees only what that user may. */
export function actsAsKafkaUser({ by }: Ticket): boolean {
  return by === 'kafka' || by === 'sign-on'
}

export function signTicket(key: string, ticket: Ticket): string {
  return signed(key, 'session', ticket)
}

/** Undefined if the text is forged or too old. */
export function readTicket(key: string, text: string, nowMs: number): Ticket | undefined {
  const ticket = readSigned(key, 'session', text) as Ticket | undefined
  return ticket && nowMs < ticket.untilMs ? ticket : undefined
}

/** Browsers share cookies between all ports of localhost, so each cluster has another name for its cookie. */
export function cookieName(key: string): string {
  return `brokerkit-${signature(key, 'cookie', '').slice(0, 8)}`
}

export function stampOf(key: string, passwordHash: string): string {
  return signature(key, 'stamp', passwordHash).slice(0, 12)
}
