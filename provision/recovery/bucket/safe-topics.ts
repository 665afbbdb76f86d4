/**
 * Keeps the settings of restored topics as safe as they were. The new brokers may have other defaults, and the bucket follows
 * their retention. So a shorter one would delete the last copy of records. All is pure.
 */
import type { TopicConfig } from '../../../broker/config/topic-config.ts'
import type { ClusterFile } from '../../cluster-file/cluster-file.ts'
import {
  configOf,
  weakenings,
  withSaferTopics,
  type InEffect,
  type Settings,
  type Weakening,
} from '../../plan/weakening.ts'
import { withoutRetention, type PlacedTopic } from './planned-topic.ts'
import type { Consent } from './site.ts'

/** What the restored topics will meet. */
export interface RestoreContext extends Pick<Consent, 'acceptSettings' | 'keepRecords'> {
  /** Each set of settings with which a broker will work. */
  readonly brokers: readonly Settings[]
  /** The topics of cluster.yaml. Their settings are applied after the restore. */
  readonly desired?: ClusterFile['topics']
  /** The old brokers' settings in the quorum. A backup without `inherited` knows only these. */
  readonly overrides?: Settings | undefined
  readonly nowMs: number
}

export interface SafeTopic {
  readonly topic: PlacedTopic
  readonly kept: readonly Weakening[]
  /** The weakenings that happen all the same. */
  readonly left: readonly Weakening[]
  /** Those of them that `desired` causes. */
  readonly desired: readonly Weakening[]
  readonly remarks: readonly string[]
}

/** The operator needs time to read the report. */
const SOON_MS = 3_600_000
/** Retention begins with the first broker, long before `apply` reaches the topics. So these keys of cluster.yaml cannot wait. */
const REMOVING = /^(retention\.|cleanup\.policy|min\.compaction\.|delete\.retention\.)/

export function safeTopic(planned: PlacedTopic, context: RestoreContext): SafeTopic {
  const { brokers, acceptSettings, keepRecords, nowMs } = context
  const { name, assignment } = planned
  const request = mapOf(context.desired?.[name]?.settings ?? {})
  const side = (broker: Settings, ...own: Settings[]): InEffect => ({
    broker,
    topics: new Map([[name, merged(own)]]),
  })
  const configsWith = (own: Settings): TopicConfig[] =>
    brokers.map((broker) => configOf(broker).topic(merged([own, request])))
  let own = mapOf((keepRecords ? withoutRetention(planned) : planned).configs)
  const doubted = doubtedLimits(planned, configsWith(own), context)
  const before = side(
    planned.inherited ? mapOf(planned.inherited) : merged([brokers[0], context.overrides]),
    mapOf(planned.configs),
    new Map(doubted.map((key) => [key, '-1'])),
  )
  // With too few replicas, the former minimum would refuse all records.
  const may = ({ key, before: value }: Weakening): boolean =>
    !acceptSettings &&
    !request.has(key) &&
    (key !== 'min.insync.replicas' || Number(value) <= assignment[0]!.length)
  const kept = brokers.flatMap((broker) => {
    const found = withSaferTopics(before, side(broker, own, request), may).kept
    own = new Map([...own, ...found.map(({ key, before: value }) => [key, value] as const)])
    return found
  })
  const left = brokers
    .flatMap((broker) => weakenings(before, side(broker, own, request)))
    .filter(({ topic }) => topic === name)
  const lifted = keepRecords ? [] : doubted.filter((key) => own.get(key) === '-1')
  const isExpired = configsWith(own).some((config) => isTooOld(planned, config, nowMs))
  return {
    topic: {
      ...planned,
      configs: Object.fromEntries([...own, ...[...request].filter(([key]) => REMOVING.test(key))]),
    },
    kept,
    left,
    desired: left.filter(({ key }) => request.has(key)),
    remarks: [
      ...lifted.map(
        (key) =>
          `${name} GROWS UNTIL YOU SET ${key}. The backup does not say which value it had, and that of the brokers could delete its records at once`,
      ),
      ...(isExpired
        ? [
            `${name} HAS EXPIRED RECORDS. Retention deletes them at once. The bucket keeps them only for its grace period`,
          ]
        : []),
    ],
  }
}

/** The limits that would delete records at once, although the backup does not show them, or the operator wants the records. */
function doubtedLimits(
  topic: PlacedTopic,
  configs: readonly TopicConfig[],
  { overrides, keepRecords, nowMs }: RestoreContext,
): string[] {
  const isKnown = (key: string): boolean =>
    topic.inherited !== undefined || key in topic.configs || overrides?.has(`log.${key}`) === true
  return [
    ...(configs.some((config) => isTooOld(topic, config, nowMs + SOON_MS)) ? ['retention.ms'] : []),
    ...(configs.some((config) => isTooLarge(topic, config)) ? ['retention.bytes'] : []),
  ].filter((key) => keepRecords === true || !isKnown(key))
}

function isTooOld({ stored }: PlacedTopic, config: TopicConfig, atMs: number): boolean {
  const limitMs = limitOf(config, 'retention.ms')
  if (limitMs === Infinity) return false
  return stored.partitions.some(({ oldestMs }) => atMs - (oldestMs ?? Infinity) > limitMs)
}

function isTooLarge({ stored }: PlacedTopic, config: TopicConfig): boolean {
  return stored.partitions.some(({ sizeBytes }) => sizeBytes > limitOf(config, 'retention.bytes'))
}

function limitOf(config: TopicConfig, key: 'retention.ms' | 'retention.bytes'): number {
  return config.get('cleanup.policy').includes('delete') && config.get(key) >= 0 ? config.get(key) : Infinity
}

export function mapOf(settings: Readonly<Record<string, string | number | boolean | bigint>>): Settings {
  return new Map(Object.entries(settings).map(([key, value]) => [key, String(value)]))
}

/** Later values count. */
export function merged(all: readonly (Settings | undefined)[]): Settings {
  return new Map(all.flatMap((settings) => [...(settings ?? [])]))
}
