/** Tokens that prove access to the consoles' key, which only root can read on a host. `ui`, `silence` and `alert-test` make them. */
import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto'

/** `link`: a browser gives it to `session.log-in`, once. `command`: a verb sends it as `Authorization: Bearer TOKEN`. */
export interface Token {
  readonly use: 'link' | 'command'
  readonly who: string
  /** By the clock of the console's machine. */
  readonly untilMs: number
}

export function signToken(key: string, token: Token): string {
  const body = Buffer.from(
    JSON.stringify({ ...token, nonce: randomBytes(9).toString('base64url') }),
  ).toString('base64url')
  return `${body}.${signatureOf(key, body)}`
}

/** Undefined if the text is forged, too old, or for another use. */
export function readToken(key: string, text: string, use: Token['use'], nowMs: number): Token | undefined {
  const [body = ''] = text.split('.')
  const [given, right] = [Buffer.from(text), Buffer.from(`${body}.${signatureOf(key, body)}`)]
  if (given.length !== right.length || !timingSafeEqual(given, right)) return undefined
  const token = JSON.parse(Buffer.from(body, 'base64url').toString()) as Token
  return token.use === use && nowMs <= token.untilMs ? token : undefined
}

function signatureOf(key: string, body: string): string {
  return createHmac('sha256', key).update(`token ${body}`).digest('base64url')
}
