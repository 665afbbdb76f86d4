/** One HTTP request to a receiver. It follows no redirect, because the secret must go nowhere else. */
import type { IncomingMessage } from 'node:http'

import { retryAfterMs, send } from '../../../common/http/call.ts'
import { agentFor, type ProxySettings } from '../../../common/http/proxy.ts'
import { DeliveryError } from './channel.ts'

const MAX_REST_MS = 3_600_000

/** Posts `body` as JSON. Without a body, the request is a GET. */
export async function request(
  url: string | URL,
  body: unknown,
  signal: AbortSignal,
  proxy?: ProxySettings,
): Promise<void> {
  const target = new URL(url)
  const response = await send(target, {
    headers: { 'user-agent': 'brokerkit', ...(body !== undefined && { 'content-type': 'application/json' }) },
    body: JSON.stringify(body),
    agent: agentFor(target, proxy),
    signal,
  })
  const status = response.statusCode!
  if (status >= 200 && status < 300) return void response.destroy()
  const word = await errorWordOf(response)
  const said = word === undefined || target.href.includes(word) ? '' : ` (${word})`
  const hint = status < 400 ? ', and alerts follow no redirect. Store the final URL as the secret' : ''
  throw new DeliveryError(
    `the receiver answered HTTP ${status}${said}${hint}`,
    Math.min(retryAfterMs(response.headers), MAX_REST_MS),
  )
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
