/** One HTTP request to a receiver. It follows no redirect, because the secret must go nowhere else. */
import type { IncomingMessage } from 'node:http'

import { http, https } from '../../../common/runtime/http.ts'
import { DeliveryError } from './channel.ts'

const MAX_REST_MS = 3_600_000

/** Posts `body` as JSON. Without a body, the request is a GET. */
export async function request(url: string | URL, body: unknown, signal: AbortSignal): Promise<void> {
  const target = new URL(url)
  const response = await new Promise<IncomingMessage>((resolve, reject) =>
    (target.protocol === 'https:' ? https : http)
      .request(target, {
        method: body === undefined ? 'GET' : 'POST',
        headers: {
          'user-agent': 'brokerkit',
          ...(body !== undefined && { 'content-type': 'application/json' }),
        },
        agent: false,
        signal,
      })
      .on('response', resolve)
      .on('error', reject)
      .end(body === undefined ? undefined : JSON.stringify(body)),
  )
  const status = response.statusCode!
  if (status >= 200 && status < 300) return void response.destroy()
  const word = await errorWordOf(response)
  const said = word === undefined || target.href.includes(word) ? '' : ` (${word})`
  const hint = status < 400 ? ', and alerts follow no redirect. Store the final URL as the secret' : ''
  throw new DeliveryError(`the receiver answered HTTP ${status}${said}${hint}`, restMsOf(response))
}

/** Slack names an error with words such as `channel_is_archived`. Any other answer might repeat the secret. */
async function errorWordOf(response: IncomingMessage): Promise<string | undefined> {
  try {
    for await (const chunk of response)
      return /^[a-z]{1,15}(_[a-z]{1,15}){1,5}$/.exec(String(chunk).trim())?.[0]
  } catch {
    // The status says enough.
  }
  return undefined
}

/** `Retry-After` has seconds, or a date by the receiver's clock. */
function restMsOf({ headers }: IncomingMessage): number {
  const text = headers['retry-after'] ?? ''
  const ms = /^\d+$/.test(text)
    ? Number(text) * 1_000
    : Date.parse(text) - (Date.parse(headers.date ?? '') || Date.now())
  return ms > 0 ? Math.min(ms, MAX_REST_MS) : 0
}
