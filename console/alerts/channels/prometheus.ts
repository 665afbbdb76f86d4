/** The two channels in Prometheus' formats: the body of Alertmanager's webhook, and the API through which Alertmanager takes alerts. */
import { createHash } from 'node:crypto'

import { ruleOfKind } from '../rules.ts'
import { bodyOf, oneLine, titleOf, wordsOf } from '../words.ts'
import type { ChannelKind, Destination, Message } from './channel.ts'
import { request } from './request.ts'

/** Alertmanager's webhook has this as the end of an alert that is open. */
const NO_END = '0001-01-01T00:00:00Z'
/** Alertmanager ends an alert by itself if it is not repeated for this long. */
const VALID_MS = 15 * 60_000
/** Longer than Alertmanager waits before its first notification. */
const TEST_VALID_MS = 2 * 60_000

export const webhook: ChannelKind = {
  send(message, { name, secret, signal, proxy }) {
    const { news, cluster, key, endedMs, link } = message
    const status = news === 'over' ? 'resolved' : 'firing'
    const alert = alertOf(message)
    const { severity: _severity, ...groupLabels } = alert.labels
    const body = {
      version: '4',
      groupKey: `${cluster}/${key}`,
      truncatedAlerts: 0,
      status,
      receiver: name,
      groupLabels,
      commonLabels: alert.labels,
      commonAnnotations: alert.annotations,
      externalURL: link ?? '',
      alerts: [
        {
          status,
          ...alert,
          endsAt: news === 'over' ? timeOf(endedMs!) : NO_END,
          generatorURL: link ?? '',
          fingerprint: createHash('sha256').update(`${cluster}/${key}`).digest('hex').slice(0, 16),
        },
      ],
    }
    return request(secret, body, signal, proxy)
  },
}

export const alertmanager: ChannelKind = {
  send: (message, to) => post([message], to),
  repeat: post,
}

function post(messages: readonly Message[], { secret, signal, proxy }: Destination): Promise<void> {
  const url = new URL(secret)
  url.pathname = url.pathname.replace(/(\/api\/v2\/alerts)?\/*$/, '/api/v2/alerts')
  return request(url, messages.flatMap(postableAlerts), signal, proxy)
}

/** Alertmanager knows an alert by its labels. So when a warning becomes critical, the warning ends. */
function postableAlerts(message: Message): object[] {
  const { news, severity, firstSeverity, sinceMs, endedMs, toldMs, nowMs, link } = message
  const alert = { ...alertOf(message), ...(link !== null && { generatorURL: link }) }
  // Alertmanager refuses an alert that ends before it starts.
  const ending = (ms: number): { endsAt: string } => ({ endsAt: timeOf(Math.max(ms, sinceMs)) })
  const validMs = news === 'test' ? TEST_VALID_MS : VALID_MS
  const former = {
    ...alert,
    labels: { ...alert.labels, severity: firstSeverity },
    ...ending(endedMs ?? toldMs),
  }
  return [
    ...(firstSeverity === severity ? [] : [former]),
    { ...alert, ...ending(news === 'over' ? endedMs! : nowMs + validMs) },
  ]
}

function alertOf(message: Message): {
  labels: Record<string, string>
  annotations: Record<string, string>
  startsAt: string
} {
  const { rule, cluster, severity, finding, sinceMs } = message
  const { each } = ruleOfKind(finding.kind)
  const about = each === 'kind' ? finding.kind : finding.about
  const words = wordsOf(message)
  return {
    labels: {
      alertname: rule,
      cluster,
      severity,
      ...(finding.node !== null && { node: String(finding.node) }),
      ...(each !== undefined && about !== undefined && message.news !== 'test' && { [each]: oneLine(about) }),
    },
    annotations: {
      summary: titleOf(words),
      description: bodyOf(words, null),
      ...(words.command !== null && { command: words.command }),
    },
    startsAt: timeOf(sinceMs),
  }
}

function timeOf(ms: number): string {
  return new Date(ms).toISOString()
}
