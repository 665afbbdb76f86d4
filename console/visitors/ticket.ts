/** What a session's cookie says. It is signed with the cluster's key, so each node accepts it, also after a restart. It has no password. */
import { createHmac, timingSafeEqual } from 'node:crypto'

export interface Ticket {
  readonly id: string
  readonly who: string
  /** How the visitor has got in. The role follows from this and from the settings of today. */
  readonly by: 'anonymous' | 'link' | 'command' | 'account' | 'kafka'
  readonly untilMs: number
  readonly changesUntilMs: number
  /** For an account: changes with its password, so that a new password ends its sessions. */
  readonly stamp?: string
}

export function signTicket(key: string, ticket: Ticket): string {
  const body = Buffer.from(JSON.stringify(ticket)).toString('base64url')
  return `${body}.${signature(key, 'session', body)}`
}

/** Undefined if the text is forged or too old. */
export function readTicket(key: string, text: string, nowMs: number): Ticket | undefined {
  const [body = ''] = text.split('.')
  const [given, right] = [Buffer.from(text), Buffer.from(`${body}.${signature(key, 'session', body)}`)]
  if (given.length !== right.length || !timingSafeEqual(given, right)) return undefined
  const ticket = JSON.parse(Buffer.from(body, 'base64url').toString()) as Ticket
  return nowMs < ticket.untilMs ? ticket : undefined
}

/** Browsers share cookies between all ports of localhost, so each cluster has another name for its cookie. */
export function cookieName(key: string): string {
  return `brokerkit-${signature(key, 'cookie', '').slice(0, 8)}`
}

export function stampOf(key: string, passwordHash: string): string {
  return signature(key, 'stamp', passwordHash).slice(0, 12)
}

function signature(key: string, use: string, text: string): string {
  return createHmac('sha256', key).update(`${use} ${text}`).digest('base64url')
}
