/** The requests with which provisioning changes settings, replicas and leaders. broker-admin.ts is their command line. */
import { AlterPartitionReassignments } from '../../common/protocol/apis/alter-partition-reassignments.ts'
import { ElectLeaders } from '../../common/protocol/apis/elect-leaders.ts'
import { IncrementalAlterConfigs } from '../../common/protocol/apis/incremental-alter-configs.ts'
import { errorName } from '../../common/protocol/errors.ts'
import { requestOfAny } from './broker-request.ts'
import type { Route } from './broker-route.ts'

/** Settings by key; null removes a setting. */
export type Settings = Readonly<Record<string, string | null>>

export interface SettingsToAlter {
  /** Settings of all brokers, changed while they run. */
  readonly brokers: Settings
  readonly topics: Readonly<Record<string, Settings>>
}

export const TIMEOUT_MS = 10_000
const PREFERRED = 0
const TOPIC_RESOURCE = 2
const BROKER_RESOURCE = 4
export const ALL_BROKERS = ''
const SET = 0
const DELETE = 1
/** Results that are no failures: the preferred replica already leads, or the caller waits for it and asks again. */
const NOT_FAILURES: ReadonlySet<string> = new Set([
  'NONE',
  'ELECTION_NOT_NEEDED',
  'PREFERRED_LEADER_NOT_AVAILABLE',
  'UNKNOWN_TOPIC_OR_PARTITION',
])

export async function electPreferred(
  route: Route,
  partitions: Readonly<Record<string, number[]>>,
): Promise<void> {
  const topicPartitions = Object.entries(partitions).map(([topic, indexes]) => ({
    topic,
    partitions: indexes,
  }))
  const request = { electionType: PREFERRED, topicPartitions, timeoutMs: TIMEOUT_MS }
  // The broker may wait for followers until the request's timeout, and answers only then.
  const { replicaElectionResults } = await requestOfAny(route, ElectLeaders, request, 1.5 * TIMEOUT_MS)
  for (const { topic, partitionResult } of replicaElectionResults) {
    for (const { partitionId, errorCode, errorMessage } of partitionResult) {
      if (NOT_FAILURES.has(errorName(errorCode))) continue
      throw new Error(`${topic}-${partitionId}: ${errorName(errorCode)}: ${errorMessage}`)
    }
  }
}

/** `value`: null removes the setting. */
export async function alter(route: Route, broker: string, key: string, value: string | null): Promise<void> {
  const configs = [{ name: key, configOperation: value === null ? DELETE : SET, value }]
  const resources = [{ resourceType: BROKER_RESOURCE, resourceName: broker, configs }]
  const request = { resources, validateOnly: false }
  const { responses } = await requestOfAny(route, IncrementalAlterConfigs, request, TIMEOUT_MS)
  const { errorCode, errorMessage } = responses[0]!
  if (errorCode !== 0) throw new Error(`${key}: ${errorName(errorCode)}: ${errorMessage}`)
}

/** Sends all changes in one request. Ignores topics that no longer exist. */
export async function alterMany(route: Route, { brokers, topics }: SettingsToAlter): Promise<void> {
  const resource = (resourceType: number, resourceName: string, settings: Settings) => ({
    resourceType,
    resourceName,
    configs: Object.entries(settings).map(([name, value]) => {
      return { name, configOperation: value === null ? DELETE : SET, value }
    }),
  })
  const resources = [
    resource(BROKER_RESOURCE, ALL_BROKERS, brokers),
    ...Object.entries(topics).map(([topic, settings]) => resource(TOPIC_RESOURCE, topic, settings)),
  ].filter(({ configs }) => configs.length > 0)
  const request = { resources, validateOnly: false }
  const { responses } = await requestOfAny(route, IncrementalAlterConfigs, request, TIMEOUT_MS)
  for (const { resourceName, errorCode, errorMessage } of responses) {
    if (errorCode === 0 || errorName(errorCode) === 'UNKNOWN_TOPIC_OR_PARTITION') continue
    throw new Error(`settings of ${resourceName || 'all brokers'}: ${errorName(errorCode)}: ${errorMessage}`)
  }
}

/** Broker ids by topic and partition, the preferred leader first. */
export type Replicas = Readonly<Record<string, Readonly<Record<string, readonly number[]>>>>

export async function reassign(route: Route, replicas: Replicas): Promise<void> {
  const topics = Object.entries(replicas).map(([name, partitions]) => ({
    name,
    partitions: Object.entries(partitions).map(([index, ids]) => {
      return { partitionIndex: Number(index), replicas: [...ids] }
    }),
  }))
  const request = { timeoutMs: TIMEOUT_MS, topics }
  const { errorCode, errorMessage, responses } = await requestOfAny(
    route,
    AlterPartitionReassignments,
    request,
    TIMEOUT_MS,
  )
  if (errorCode !== 0) throw new Error(`${errorName(errorCode)}: ${errorMessage}`)
  for (const { name, partitions } of responses) {
    for (const partition of partitions) {
      if (partition.errorCode === 0 || errorName(partition.errorCode) === 'UNKNOWN_TOPIC_OR_PARTITION')
        continue
      const reason = `${errorName(partition.errorCode)}: ${partition.errorMessage}`
      throw new Error(`${name}-${partition.partitionIndex}: ${reason}`)
    }
  }
}
