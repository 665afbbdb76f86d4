/** Messages and destinations for the tests of channels. */
import type { Destination, Message } from '../../console/alerts/channels/channel.ts'
import type { ChannelSettings } from '../../console/alerts/settings.ts'

const SINCE_MS = Date.parse('2026-03-01T10:00:00Z')

export function alertMessage(more: Partial<Message> = {}): Message {
  const finding = {
    kind: 'node-gone',
    severity: 'critical',
    node: 2,
    problem: 'node 2 is gone',
    cause: 'its broker was killed.',
    why: 'partitions have one replica fewer.',
    command: "ssh ubuntu@node2 -- 'sudo systemctl start broker && echo ok'",
  } as const
  return {
    news: 'begun',
    cluster: 'shop',
    id: 'first',
    key: 'node-gone/2',
    rule: 'node-gone',
    severity: 'critical',
    firstSeverity: 'critical',
    finding,
    effects: [{ ...finding, kind: 'partitions-under-replicated', problem: '12 partitions lack a replica' }],
    isFlapping: false,
    isWatched: true,
    sinceMs: SINCE_MS,
    endedMs: null,
    toldMs: SINCE_MS + 1_000,
    nowMs: SINCE_MS + 1_000,
    link: 'https://kafka.example.com/',
    ...more,
  }
}

export const OVER = { news: 'over', endedMs: SINCE_MS + 90_000, effects: [] } as const

/** An alert about a group that a client has named so. */
export function aboutGroup(name: string): Message {
  const { finding } = alertMessage()
  return alertMessage({
    rule: 'group-still',
    key: 'group-still/cluster/#1',
    finding: {
      ...finding,
      kind: 'group-still',
      node: null,
      about: name,
      problem: `group ${name} stands still`,
      cause: name,
      command: `describe ${name}`,
    },
    effects: [{ ...finding, problem: name }],
  })
}

export function destination(
  secret: string,
  settings: Partial<ChannelSettings> = {},
  signal = new AbortController().signal,
): Destination {
  return { name: 'ops', settings: { kind: 'webhook', secret: 'ops', ...settings }, secret, signal }
}
