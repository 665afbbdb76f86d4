/**
 * Says what an administrative request has changed, for the audit log. A change that timed out may still happen, so it
 * is listed as unconfirmed. The authorizer logs refused requests.
 */
import { isGroupKey } from '../../config/group-keys.ts'
import { rowOfSetting } from '../../config/listener-keys.ts'
import { isTopicKey } from '../../config/topic-keys.ts'
import type { AlterConfigs } from '../../protocol/apis/alter-configs.ts'
import type { AlterPartitionReassignments } from '../../protocol/apis/alter-partition-reassignments.ts'
import type { AlterReplicaLogDirs } from '../../protocol/apis/alter-replica-log-dirs.ts'
import type { CreatePartitions } from '../../protocol/apis/create-partitions.ts'
import type { CreateTopics } from '../../protocol/apis/create-topics.ts'
import type { DeleteGroups } from '../../protocol/apis/delete-groups.ts'
import type { DeleteRecords } from '../../protocol/apis/delete-records.ts'
import type { DeleteTopics } from '../../protocol/apis/delete-topics.ts'
import type { ElectLeaders } from '../../protocol/apis/elect-leaders.ts'
import type { IncrementalAlterConfigs } from '../../protocol/apis/incremental-alter-configs.ts'
import type { OffsetDelete } from '../../protocol/apis/offset-delete.ts'
import { errorCode } from '../../protocol/errors.ts'
import type { AnyApi, RequestOf, ResponseOf } from '../../protocol/schema.ts'
import type { RequestContext } from '../context.ts'
import { RESOURCE } from './config-resources.ts'
import { byPartition } from './each-partition.ts'

export interface Changes {
  readonly changes: readonly object[]
}

/** Returns what has changed, without secrets. Returns undefined if nothing has changed. */
export type Audit<A extends AnyApi> = (request: RequestOf<A>, response: ResponseOf<A>) => Changes | undefined

/** Writes changes into the audit log, with the client as their author. */
export function auditChanges(context: RequestContext, api: string, changed: readonly object[]): void {
  const { security, identity, clientHost, listener, clientId } = context
  const author = { client: clientHost, listener, clientId, principal: `User:${identity.user}` }
  security.audit.recordChanges({ ...author, api }, changed)
}

const TIMED_OUT = errorCode('REQUEST_TIMED_OUT')

/** Describes each result that has changed something, or may still change something. */
export function changes<Result extends { readonly errorCode: number }>(
  results: readonly Result[],
  describe: (result: Result, index: number) => object,
): Changes | undefined {
  const changed = results.flatMap((result, index) => {
    if (result.errorCode === TIMED_OUT) return { ...describe(result, index), unconfirmed: true }
    return result.errorCode === 0 ? describe(result, index) : []
  })
  return changed.length === 0 ? undefined : { changes: changed }
}

interface TopicResult {
  readonly name: string
  readonly partitions: readonly { readonly partitionIndex: number; readonly errorCode: number }[]
}

function partitionChanges(
  topics: readonly TopicResult[],
  details: (topic: string, partition: number) => object,
): Changes | undefined {
  const results = topics.flatMap(({ name, partitions }) => partitions.map((result) => ({ ...result, name })))
  return changes(results, ({ name, partitionIndex }) => ({
    topic: name,
    partition: partitionIndex,
    ...details(name, partitionIndex),
  }))
}

/** Hides passwords. An unknown key may belong to a plug-in and hold one too. */
function shownValue(key: string, value: string | null): string | null {
  const row = rowOfSetting(key)
  const isPublic = row === undefined ? isTopicKey(key) || isGroupKey(key) : row.type !== 'password'
  return isPublic || value === null ? value : '(hidden)'
}

function settingsOf(configs: readonly { readonly name: string; readonly value: string | null }[]): object {
  return Object.fromEntries(configs.map(({ name, value }) => [name, shownValue(name, value)]))
}

function ownerOf({ resourceType, resourceName }: { resourceType: number; resourceName: string }): object {
  if (resourceType === RESOURCE.topic) return { topic: resourceName }
  return resourceType === RESOURCE.group ? { group: resourceName } : { broker: resourceName || 'all' }
}

export const createdTopics: Audit<typeof CreateTopics> = ({ topics, validateOnly }, response) => {
  if (validateOnly) return undefined
  const asked = new Map(topics.map((topic) => [topic.name, topic]))
  return changes(response.topics, ({ name, numPartitions, replicationFactor }) => ({
    topic: name,
    partitions: numPartitions ?? asked.get(name)?.numPartitions,
    replicas: replicationFactor ?? asked.get(name)?.replicationFactor,
    settings: settingsOf(asked.get(name)?.configs ?? []),
  }))
}

export const deletedTopics: Audit<typeof DeleteTopics> = (_request, { responses }) =>
  changes(responses, ({ name, topicId }) => ({ topic: name, topicId }))

export const createdPartitions: Audit<typeof CreatePartitions> = ({ topics, validateOnly }, { results }) => {
  if (validateOnly) return undefined
  const counts = new Map(topics.map(({ name, count }) => [name, count]))
  return changes(results, ({ name }) => ({ topic: name, partitions: counts.get(name) }))
}

export const deletedRecords: Audit<typeof DeleteRecords> = (request, response) => {
  const asked = byPartition(request.topics)
  return partitionChanges(response.topics, (topic, partition) => ({
    beforeOffset: asked.get(topic)?.get(partition)?.at(-1)?.offset,
  }))
}

export const replacedSettings: Audit<typeof AlterConfigs> = ({ resources, validateOnly }, { responses }) => {
  if (validateOnly) return undefined
  return changes(responses, (result, index) => ({
    ...ownerOf(result),
    settings: settingsOf(resources[index]!.configs),
  }))
}

/** By their codes in the protocol. */
const CONFIG_OPERATIONS = ['set', 'delete', 'append', 'subtract']

export const alteredSettings: Audit<typeof IncrementalAlterConfigs> = (request, { responses }) => {
  if (request.validateOnly) return undefined
  return changes(responses, (result, index) => ({
    ...ownerOf(result),
    settings: request.resources[index]!.configs.map(({ name, configOperation, value }) => ({
      operation: CONFIG_OPERATIONS[configOperation],
      name,
      value: shownValue(name, value),
    })),
  }))
}

export const deletedGroups: Audit<typeof DeleteGroups> = (_request, { results }) =>
  changes(results, ({ groupId }) => ({ group: groupId }))

export const deletedOffsets: Audit<typeof OffsetDelete> = ({ groupId }, { topics }) =>
  partitionChanges(topics, () => ({ group: groupId }))

export const electedLeaders: Audit<typeof ElectLeaders> = ({ electionType }, { replicaElectionResults }) =>
  changes(
    replicaElectionResults.flatMap(({ topic, partitionResult }) =>
      partitionResult.map((result) => ({ ...result, topic })),
    ),
    ({ topic, partitionId }) => ({
      topic,
      partition: partitionId,
      election: electionType === 0 ? 'preferred' : 'unclean',
    }),
  )

export const reassignedPartitions: Audit<typeof AlterPartitionReassignments> = (request, { responses }) => {
  const asked = byPartition(request.topics)
  return partitionChanges(responses, (topic, partition) => {
    const replicas = asked.get(topic)?.get(partition)?.[0]?.replicas
    return replicas === null ? { cancelled: true } : { replicas }
  })
}

export const movedReplicas: Audit<typeof AlterReplicaLogDirs> = ({ dirs }, { results }) => {
  const directories = new Map(
    dirs.flatMap(({ path, topics }) =>
      topics.flatMap(({ name, partitions }) =>
        partitions.map((index) => [`${name}-${index}`, path] as const),
      ),
    ),
  )
  return partitionChanges(
    results.map(({ topicName, partitions }) => ({ name: topicName, partitions })),
    (topic, partition) => ({ directory: directories.get(`${topic}-${partition}`) }),
  )
}
