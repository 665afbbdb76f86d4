/** The rules of the alerts. The row of each kind of finding names its rule, and all findings of a rule and a node are one alert. */

export interface Rule {
  readonly name: string
  readonly summary: string
  readonly after: string
  /** A recovery counts only after this time, because one good answer shows little. */
  readonly settleMs?: number
  /** Its findings are about the whole cluster. */
  readonly hasNoNode?: true
  /** With this, each group, broker, connector or channel gets its own alert. */
  readonly each?: 'group' | 'broker' | 'connector' | 'channel' | 'transaction' | 'refusal' | 'quota' | 'kind'
  /** The finding reports something that happened, and goes away by itself. */
  readonly isEvent?: true
  /** Planned work explains the finding: work on the finding's node, or work on at least half of the nodes. */
  readonly planned?: 'node' | 'half'
  /** Only the console on a host has the facts. */
  readonly needsHosts?: true
}

const OF_CONNECTOR = { after: '30s', hasNoNode: true, each: 'connector', needsHosts: true } as const

const TABLE = [
  { name: 'node-gone', summary: 'A node is gone', after: '0s', planned: 'node' },
  {
    name: 'node-cut-off',
    summary: 'A node reaches no other node',
    after: '0s',
    planned: 'half',
    needsHosts: true,
  },
  { name: 'no-broker-answers', summary: 'No broker answers', after: '2s', hasNoNode: true, planned: 'half' },
  {
    name: 'extra-broker-missing',
    summary: 'One of the extra brokers of a node is missing',
    after: '2s',
    each: 'broker',
    planned: 'node',
  },
  {
    name: 'broker-silent',
    summary: 'A broker is registered, but does not answer',
    settleMs: 60_000,
    after: '1m',
    each: 'broker',
    planned: 'node',
  },
  { name: 'partitions-offline', summary: 'Partitions have no leader', after: '2s', hasNoNode: true },
  {
    name: 'under-min-isr',
    summary: 'Partitions have fewer in-sync replicas than min.insync.replicas',
    after: '2s',
    hasNoNode: true,
  },
  {
    name: 'replicas-behind',
    summary: 'Replicas are behind, and no cause is known',
    after: '5s',
    hasNoNode: true,
  },
  {
    name: 'canary-fails',
    summary: 'The canary cannot connect, log in, write, read or commit',
    after: '0s',
    planned: 'node',
  },
  { name: 'canary-slow', summary: 'A broker answers the canary slowly', after: '0s', planned: 'node' },
  {
    name: 'clients-refused',
    summary: 'Brokers keep refusing clients',
    // After an election, the new leader must count for a minute or more.
    settleMs: 180_000,
    after: '0s',
    hasNoNode: true,
    each: 'refusal',
  },
  {
    name: 'clients-throttled',
    summary: 'A quota blocks clients',
    after: '0s',
    hasNoNode: true,
    each: 'quota',
  },
  { name: 'heap-fills', summary: 'The heap of a broker is nearly full', after: '30s' },
  {
    name: 'state-nearly-full',
    summary: 'A broker is near its limit of ids, groups or segments',
    after: '30s',
    hasNoNode: true,
  },
  {
    name: 'state-topic-deletes',
    summary: 'Retention deletes commits or transactions',
    after: '10s',
    hasNoNode: true,
  },
  {
    name: 'leaders-changed',
    summary: 'A node lost its leaders, and no cause is known',
    after: '2s',
    isEvent: true,
    planned: 'node',
  },
  {
    name: 'unclean-election',
    summary: 'A replica that was behind became the leader',
    after: '0s',
    hasNoNode: true,
    isEvent: true,
  },
  {
    name: 'no-controller',
    summary: 'The cluster has no controller',
    after: '5s',
    hasNoNode: true,
    planned: 'half',
  },
  {
    name: 'quorum-lost',
    summary: 'The quorum has no majority',
    after: '5s',
    hasNoNode: true,
    planned: 'half',
    needsHosts: true,
  },
  {
    name: 'quorum-full',
    summary: "The quorum's database is full",
    after: '5s',
    hasNoNode: true,
    needsHosts: true,
  },
  {
    name: 'quorum-member-lost',
    summary: 'A member of the quorum is lost',
    after: '3s',
    planned: 'node',
    needsHosts: true,
  },
  { name: 'disk-space', summary: 'A disk is 85 % full, or reaches its reserve within 14 days', after: '5s' },
  { name: 'disk-damages', summary: 'A disk has damaged records', after: '0s', isEvent: true },
  { name: 'records-damaged', summary: 'A broker cannot repair damaged records', after: '10s' },
  {
    name: 'records-lost',
    summary: 'Acknowledged records are lost',
    after: '0s',
    hasNoNode: true,
    isEvent: true,
  },
  {
    name: 'records-set-aside',
    summary: 'Records that may have been acknowledged are set aside',
    after: '0s',
    hasNoNode: true,
    isEvent: true,
  },
  { name: 'replica-incomplete', summary: 'Files were removed from a replica', after: '30s', hasNoNode: true },
  { name: 'disk-offline', summary: 'A log directory is offline', after: '0s' },
  {
    name: 'disk-stalled',
    summary: 'A disk completed no writes for several seconds',
    after: '0s',
    needsHosts: true,
  },
  { name: 'certificate', summary: 'A certificate expires within 30 days, or has expired', after: '0s' },
  {
    name: 'key-missing',
    summary: 'A node lacks the master key of an encrypted topic',
    after: '5s',
    needsHosts: true,
  },
  {
    name: 'backup-old',
    summary: 'A node has missed its hourly backups of the metadata',
    after: '1m',
    needsHosts: true,
  },
  {
    name: 'host',
    summary: 'The checks of a host find a problem with its files, units or quorum member',
    after: '10s',
    each: 'kind',
    planned: 'node',
    needsHosts: true,
  },
  // The hosts are checked at different times, so their results differ for some minutes after an upgrade.
  {
    name: 'releases-mixed',
    summary: 'The nodes use different releases',
    after: '10m',
    hasNoNode: true,
    needsHosts: true,
  },
  {
    name: 'patches',
    summary: 'A reboot is due, or the release is 180 days old',
    after: '10m',
    each: 'kind',
    hasNoNode: true,
    needsHosts: true,
  },
  {
    name: 'bucket',
    summary: 'The backup in the bucket fails, is behind, or has lost records',
    after: '1m',
    hasNoNode: true,
  },
  {
    name: 'clocks-apart',
    summary: "The nodes' clocks differ",
    after: '1m',
    hasNoNode: true,
    needsHosts: true,
  },
  { name: 'restarts', summary: 'A service restarted 3 times in an hour', after: '1m', needsHosts: true },
  {
    name: 'console-down',
    summary: 'The console of a node does not answer, but its brokers do',
    after: '5m',
    planned: 'node',
    needsHosts: true,
  },
  {
    name: 'worker-down',
    summary: "A node's Connect worker is not ready",
    after: '1m',
    planned: 'node',
    needsHosts: true,
  },
  {
    name: 'service-down',
    summary: 'Another service of a node is not ready',
    after: '1m',
    planned: 'node',
    needsHosts: true,
  },
  { name: 'connector-failed', summary: 'A task of a connector fails', ...OF_CONNECTOR },
  { name: 'connector-drift', summary: 'A copy may differ from its source', ...OF_CONNECTOR },
  { name: 'connector-stalled', summary: 'A task of a connector makes no progress', ...OF_CONNECTOR },
  { name: 'connector-bad-records', summary: 'A connector leaves out bad records', ...OF_CONNECTOR },
  { name: 'connector-retains-log', summary: "A connector's slot retains a lot of WAL", ...OF_CONNECTOR },
  { name: 'mirror', summary: 'The mirror cannot copy, or is a minute behind', after: '2m', hasNoNode: true },
  {
    name: 'mirror-late-writes',
    summary: 'After a cut-over or a fail-over, the source has records that are not here',
    after: '0s',
    hasNoNode: true,
  },
  {
    name: 'group-still',
    summary: 'Records wait, and a group has not committed for longer than it usually pauses',
    after: '1m',
    hasNoNode: true,
    each: 'group',
  },
  {
    name: 'group-late',
    summary: 'A group is too far behind, and its lag grows',
    after: '2m',
    hasNoNode: true,
    each: 'group',
  },
  {
    name: 'group-retention',
    summary: 'Retention will soon delete records that a group has not read, or has done so',
    after: '0s',
    hasNoNode: true,
    each: 'group',
  },
  {
    name: 'group-beyond-end',
    summary: 'A group has committed beyond the end of a log',
    after: '30s',
    hasNoNode: true,
    each: 'group',
  },
  {
    name: 'queue-blocked',
    summary: 'Failed jobs fill the window of a share group, or its dead letters cannot be written',
    after: '1m',
    hasNoNode: true,
    each: 'group',
  },
  {
    name: 'queue-dead-letters',
    summary: 'Dead letters of a share group wait for a person',
    after: '0s',
    hasNoNode: true,
    each: 'group',
  },
  {
    name: 'transaction-open',
    summary: 'An open transaction blocks a group',
    after: '1m',
    hasNoNode: true,
    each: 'transaction',
  },
  {
    name: 'check-failed',
    summary: 'The console cannot check or read something',
    after: '30s',
    planned: 'node',
  },
  {
    name: 'channel-failing',
    summary: 'A channel does not accept alerts',
    after: '1m',
    hasNoNode: true,
    each: 'channel',
  },
  { name: 'other', summary: 'Any other warning or critical problem', after: '5m', each: 'kind' },
] as const satisfies readonly Rule[]

export type RuleName = (typeof TABLE)[number]['name']
export const RULES: readonly Rule[] = TABLE
