/** `alerts` of cluster.yaml. */
import type { Severity } from '../../diagnosis/finding.ts'

export interface AlertSettings {
  readonly channels: Readonly<Record<string, ChannelSettings>>
  /** What differs from the defaults, by the name of the rule. */
  readonly rules: Readonly<Record<string, RuleSettings>>
}

export const CHANNEL_KINDS = ['webhook', 'slack', 'pagerduty', 'email', 'alertmanager', 'heartbeat'] as const

export interface ChannelSettings {
  readonly kind: (typeof CHANNEL_KINDS)[number]
  /** The name of the secret: the routing key for `pagerduty`, and a URL for all others (`smtp://user:password@host:587` for `email`). */
  readonly secret: string
  /** The channel gets only alerts that are at least this severe. Default: `warning`. */
  readonly severity?: Exclude<Severity, 'notice'>
  /** For `pagerduty`, if the account is not in the US region. */
  readonly url?: string
  /** For `email`. */
  readonly from?: string
  readonly to?: readonly string[]
}

/** Durations are texts such as `30s`, `5m` or `2h`. */
export interface RuleSettings {
  readonly enabled?: boolean
  /** How long the problem must last before the alert is sent. */
  readonly after?: string
  readonly severity?: Exclude<Severity, 'notice'>
  /** For `group-late`: how far behind a group may be. */
  readonly behind?: string
  /** For the rules about groups: the groups to leave out. `*` stands for any text. */
  readonly except?: readonly string[]
}
