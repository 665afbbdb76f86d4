/** The kinds of channels. */
import type { ChannelSettings } from '../settings.ts'
import type { ChannelKind, Destination } from './channel.ts'
import { email } from './email.ts'
import { pagerduty } from './pagerduty.ts'
import { alertmanager, webhook } from './prometheus.ts'
import { request } from './request.ts'
import { slack } from './slack.ts'

export type ChannelKinds = Readonly<Record<ChannelSettings['kind'], ChannelKind>>

function beat(_news: unknown, { secret, signal, proxy }: Destination): Promise<void> {
  return request(secret, undefined, signal, proxy)
}

/** A heartbeat gets no alerts. Its receiver notices when the calls end. */
export const KINDS: ChannelKinds = {
  webhook,
  slack,
  pagerduty,
  email,
  alertmanager,
  heartbeat: { send: beat, repeat: beat },
}
