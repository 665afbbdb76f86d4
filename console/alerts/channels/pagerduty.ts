/** PagerDuty's Events API v2. All messages of an alert have one `dedup_key`, so they are one incident. */
import { cut, wordsOf } from '../words.ts'
import type { ChannelKind } from './channel.ts'
import { request } from './request.ts'

const EVENTS_URL = 'https://events.pagerduty.com/v2/enqueue'
const MAX_SUMMARY_CHARS = 1_024
/** With the key of an alert, this stays below PagerDuty's 255 characters. */
const MAX_CLUSTER_CHARS = 100

export const pagerduty: ChannelKind = {
  async send(message, { settings, secret, signal, proxy }) {
    const { news, cluster, key, rule, severity, finding, sinceMs, link } = message
    const post = (event: object): Promise<void> =>
      request(
        settings.url ?? EVENTS_URL,
        { routing_key: secret, dedup_key: `${cut(cluster, MAX_CLUSTER_CHARS)}/${key}`, ...event },
        signal,
        proxy,
      )
    if (news !== 'over') {
      const { subject, lines, command } = wordsOf(message)
      await post({
        event_action: 'trigger',
        payload: {
          summary: cut(subject, MAX_SUMMARY_CHARS),
          source: finding.node === null ? cluster : `${cluster} node ${finding.node}`,
          severity: news === 'test' ? 'info' : severity,
          timestamp: new Date(sinceMs).toISOString(),
          group: cluster,
          class: rule,
          custom_details: { details: lines.join('\n'), ...(command !== null && { command }) },
        },
        client: 'brokerkit',
        ...(link !== null && { client_url: link, links: [{ href: link, text: 'Open the web UI' }] }),
      })
    }
    if (news === 'over' || news === 'test') await post({ event_action: 'resolve' })
  },
}
