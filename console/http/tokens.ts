/** Tokens that prove access to the consoles' key, which only root can read on a host. `ui`, `silence` and `alert-test` make them. */
import { randomBytes } from 'node:crypto'

import { readSigned, signed } from './signed.ts'

/** `link`: a browser gives it to `session.log-in`, once. `command`: a verb sends it as `Authorization: Bearer TOKEN`. */
export interface Token {
  readonly use: 'link' | 'command'
  readonly who: string
  /** By the clock of the console's machine. */
  readonly untilMs: number
}

export function signToken(key: string, token: Token): string {
  return signed(key, 'token', { ...token, nonce: randomBytes(9).toString('base64url') })
}

/** Undefined if the text is forged, too old, or for another use. */
export function readToken(key: string, text: string, use: Token['use'], nowMs: number): Token | undefined {
  const token = readSigned(key, 'token', text) as Token | undefined
  return token?.use === use && nowMs <= token.untilMs ? token : undefined
}

/** A link that only shows why single sign-on has failed. The signature keeps other sites from putting their words on the page. */
export function signRefusal(key: string, message: string): string {
  return signed(key, 'refusal', { message })
}

export function readRefusal(key: string, text: string): string | undefined {
  return (readSigned(key, 'refusal', text) as { message: string } | undefined)?.message
}
