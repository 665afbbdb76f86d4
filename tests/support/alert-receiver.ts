/** An HTTP server that takes alerts as a webhook, Slack, PagerDuty or Alertmanager would, and keeps them. */
import { createServer, type IncomingHttpHeaders } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'

import { waitUntil } from './wait-until.ts'

export interface Received {
  readonly method: string
  readonly path: string
  readonly headers: IncomingHttpHeaders
  readonly body: string
  /** By `Date.now()`. */
  readonly atMs: number
}

/** One alert of a `webhook` channel. The labels have `alertname` (the rule), `severity`, `cluster`, and maybe `node` or `group`. */
export interface ReceivedAlert {
  readonly status: 'firing' | 'resolved'
  readonly labels: Readonly<Record<string, string>>
  readonly annotations: Readonly<Record<string, string>>
  readonly atMs: number
}

/** `silence` never answers, and `close` drops the connection. */
export type Reply =
  | number
  | { readonly status: number; readonly headers?: Record<string, string>; readonly body?: string }
  | 'silence'
  | 'close'

export interface AlertReceiver {
  /** Without a path. */
  readonly url: string
  readonly received: readonly Received[]
  /** The replies to the next requests. After them, the reply is 200. */
  readonly replies: Reply[]
  alerts(): ReceivedAlert[]
  /** Waits for the first alert of a `webhook` channel with this rule and status. */
  alert(rule: string, status?: ReceivedAlert['status'], timeoutMs?: number): Promise<ReceivedAlert>
  close(): Promise<void>
}

export async function startAlertReceiver(host = '127.0.0.1'): Promise<AlertReceiver> {
  const received: Received[] = []
  const replies: Reply[] = []
  const server = createServer((request, response) => {
    text(request).then(
      (body) => {
        received.push({
          method: request.method!,
          path: request.url!,
          headers: request.headers,
          body,
          atMs: Date.now(),
        })
        const reply = replies.shift() ?? 200
        if (reply === 'close') response.destroy()
        else if (typeof reply === 'number') response.writeHead(reply).end()
        else if (reply !== 'silence') response.writeHead(reply.status, reply.headers).end(reply.body)
      },
      () => response.destroy(),
    )
  })
  await new Promise<void>((resolve, reject) => server.once('error', reject).listen(0, host, resolve))
  const alerts = (): ReceivedAlert[] =>
    received.flatMap(({ body, atMs }) =>
      ((JSON.parse(body || '{}') as { alerts?: ReceivedAlert[] }).alerts ?? []).map((alert) => ({
        ...alert,
        atMs,
      })),
    )
  return {
    url: `http://${host}:${(server.address() as AddressInfo).port}`,
    received,
    replies,
    alerts,
    async alert(rule, status = 'firing', timeoutMs) {
      const find = (): ReceivedAlert | undefined =>
        alerts().find((alert) => alert.labels['alertname'] === rule && alert.status === status)
      await waitUntil(() => find() !== undefined, `the alert ${rule} is ${status}`, timeoutMs)
      return find()!
    },
    async close() {
      const closed = new Promise((resolve) => server.close(resolve))
      server.closeAllConnections()
      await closed
    },
  }
}
