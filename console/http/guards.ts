/** Keeps other sites from using a visitor's browser against the console, and bounds what a request may bring. */
import type { IncomingMessage } from 'node:http'

import { readBody, TooLongError } from '../../common/http/body.ts'
import { askedName } from '../../common/http/host.ts'
import type { ConsoleSettings } from '../settings.ts'
import { isKnownName, namesOf } from '../web-address.ts'
import { Refusal } from './handler.ts'

/** Each answer has these headers. Only the page's files replace Cache-Control. */
export const HEADERS: ReadonlyMap<string, string> = new Map([
  [
    'Content-Security-Policy',
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self' data:; form-action 'self'; " +
      "base-uri 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'",
  ],
  ['X-Content-Type-Options', 'nosniff'],
  ['Referrer-Policy', 'same-origin'],
  ['Cross-Origin-Resource-Policy', 'same-origin'],
  ['Cache-Control', 'no-store'],
  ['Vary', 'Accept-Encoding'],
])

export function checkHost({ web, place }: ConsoleSettings, { headers }: IncomingMessage): void {
  const name = askedName(headers)
  if (isKnownName(web, name)) return
  const setting = { hosts: 'ui.names in cluster.yaml', other: 'BROKERKIT_UI_NAMES', local: undefined }[place]
  throw new Refusal(
    'forbidden',
    `This console does not know the name ${name}. Use localhost or an IP address${setting ? `, or add the name to ${setting}` : ''}.`,
  )
}

/** Another port of localhost is the same site for a cookie, so SameSite is not enough. */
export function checkOrigin({ web }: ConsoleSettings, { headers, method }: IncomingMessage): void {
  const { 'sec-fetch-site': site, origin, host } = headers
  // Browsers leave Sec-Fetch-Site out for a page without TLS beyond localhost. A proxy may have replaced Host.
  const from = URL.parse(origin ?? '')
  const isOwn =
    site === undefined
      ? origin === undefined ||
        (from !== null &&
          (from.host === host || (from.hostname !== web.host && namesOf(web).includes(from.hostname))))
      : site === 'same-origin' || site === 'none'
  if (!isOwn) throw new Refusal('forbidden', 'The console accepts calls only from its own web UI.')
  // No form can send this type, and a script of another origin must ask first.
  if (method === 'POST' && !/^application\/json\s*(;|$)/i.test(headers['content-type'] ?? ''))
    throw new Refusal('invalid', 'A call needs the header Content-Type: application/json.')
}

export async function readJson(request: IncomingMessage, mostBytes: number): Promise<unknown> {
  const tooLong = (): Refusal =>
    new Refusal('invalid', `The input is too long. This call accepts ${mostBytes} bytes at most.`)
  if (Number(request.headers['content-length']) > mostBytes) throw tooLong()
  const body = await readBody(request.iterator({ destroyOnReturn: false }), mostBytes).catch(
    (error: unknown) => {
      throw error instanceof TooLongError ? tooLong() : new Refusal('invalid', 'The request was interrupted.')
    },
  )
  return parseJson(body.toString())
}

export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text === '' ? '{}' : text)
  } catch {
    throw new Refusal('invalid', 'The input is not JSON.')
  }
}
