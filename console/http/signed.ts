/** JSON with a signature, for tokens and cookies. A signature for one `use` is wrong for any other. */
import { createHmac, timingSafeEqual } from 'node:crypto'

export function signed(key: string, use: string, value: object): string {
  const body = Buffer.from(JSON.stringify(value)).toString('base64url')
  return `${body}.${signature(key, use, body)}`
}

/** Returns undefined if the signature is wrong. */
export function readSigned(key: string, use: string, text: string): unknown {
  const [body = ''] = text.split('.')
  const [given, right] = [Buffer.from(text), Buffer.from(`${body}.${signature(key, use, body)}`)]
  if (given.length !== right.length || !timingSafeEqual(given, right)) return undefined
  return JSON.parse(Buffer.from(body, 'base64url').toString())
}

export function signature(key: string, use: string, text: string): string {
  return createHmac('sha256', key).update(`${use} ${text}`).digest('base64url')
}
