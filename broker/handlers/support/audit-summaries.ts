/**
 * Says what an administrative request has changed, for the audit log. A change that timed out may still happen, so it
 * is listed as unconfirmed. The authorizer logs refused requests.
 */
import { isGroupKey } from '../../config/group-keys.ts'
import { rowOfSetting } from '../../config/listener-keys.ts'
import { isTopicKey } from '../../config/topic-keys.ts'
import type { AlterConfigs } from '../../../common/protocol/apis/alter-configs.ts'
import type { AlterReplicaLogDirs } from '../../../common/protocol/apis/alter-replica-log-dirs.ts'
import type { CreatePartitions } from '../../../common/protocol/apis/create-partitions.ts'
import type { CreateTopics } from '../../../common/protocol/apis/create-topics.ts'
import type { DeleteGroups } from '../../../common/protocol/apis/delete-groups.ts'
import type { DeleteRecords } from '../../../common/protocol/apis/delete-records.ts'
import type { DeleteTopics } from '../../../common/protocol/apis/delete-topics.ts'
import type { ElectLeaders } from '../../../common/protocol/apis/elect-leaders.ts'
import type { IncrementalAlterConfigs } from '../../../common/protocol/apis/incremental-alter-configs.ts'
import type { OffsetDelete } from '../../../common/protocol/apis/offset-delete.ts'
import { errorCode } from '../../../common/protocol/errors.ts'
import type { AnyApi, RequestOf, ResponseOf } from '../../../common/protocol/schema.ts'
import type { RequestContext } from '../context.ts'
import { RESOURCE } from './config-resources.ts'

/** A request may change 100,000 things, so each is described only when its line is written. */
export type Changes = Iterable<object>

/** Returns what has changed, without secrets. */
export type Audit<A extends AnyApi> = (request: RequestOf<A>, response: ResponseOf<A>) => Changes

/** Writes changes into the audit log, with the client as their author. */
export function auditChanges(context: RequestContext, api: string, changed: Changes): void {
  const { security, identity, clientHost, listener, clientId } = context
  const author = { client: clientHost, listener, clientId, principal: `User:${identity.user}` }
  security.audit.recordChanges({ ...author, api }, changed)
}

const TIMED_OUT = errorCode('REQUEST_TIMED_OUT')

/** Describes each result that has changed something, or may still change something. */
export function* changes<Result extends { readonly errorCode: number }>(
  results: readonly Result[],
  describe: (result: Result, index: number) => object,
): Changes {
  for (let index = 0; index < results.length; index += 1) {
    const result = results[index]!
    if (result.errorCode === 0) yield describe(result, index)
    else if (result.errorCode === TIMED_OUT) yield { ...describe(result, index), unconfirmed: true }
  }
}

/** Like `changes`, for the partitions of topics. */
export function* partitionChanges<
  Result extends { readonly partitionIndex: number; readonly errorCode: number },
>(
  topics: Iterable<{ readonly name: string; readonly partitions: readonly Result[] }>,
  details: (topic: string, result: Result) => object,
): Changes {
  for (const { name, partitions } of topics) {
    yield* changes(partitions, (result) => ({
      topic: name,
      partition: result.partitionIndex,
      ...details(name, result),
    }))
  }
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
  if (validateOnly) return []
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
  if (validateOnly) return []
  let counts: Map<string, number> | undefined
  return changes(results, ({ name }) => {
    counts ??= new Map(topics.map((topic) => [topic.name, topic.count]))
    return { topic: name, partitions: counts.get(name) }
  })
}

/** Returns a function that finds the last value for a partition. It reads `values` when it is first called. */
function lastOf<Value>(
  values: () => Iterable<readonly [topic: string, partition: number, value: Value]>,
): (topic: string, partition: number) => Value | undefined {
  let byName: Map<string, Value> | undefined
  return (topic, partition) => {
    byName ??= new Map(Iterator.from(values()).map(([name, index, value]) => [`${name}-${index}`, value]))
    return byName.get(`${topic}-${partition}`)
  }
}

export const deletedRecords: Audit<typeof DeleteRecords> = ({ topics }, response) => {
  const offsetOf = lastOf(() =>
    topics.flatMap(({ name, partitions }) =>
      partitions.map(({ partitionIndex, offset }) => [name, partitionIndex, offset] as const),
    ),
  )
  return partitionChanges(response.topics, (topic, { partitionIndex }) => ({
    beforeOffset: offsetOf(topic, partitionIndex),
  }))
}

export const replacedSettings: Audit<typeof AlterConfigs> = ({ resources, validateOnly }, { responses }) => {
  if (validateOnly) return []
  return changes(responses, (result, index) => ({
    ...ownerOf(result),
    settings: settingsOf(resources[index]!.configs),
  }))
}

/** By their codes in the protocol. */
const CONFIG_OPERATIONS = ['set', 'delete', 'append', 'subtract']

export const alteredSettings: Audit<typeof IncrementalAlterConfigs> = (request, { responses }) => {
  if (request.validateOnly) return []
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

export const electedLeaders: Audit<typeof ElectLeaders> = function* (
  { electionType },
  { replicaElectionResults },
) {
  const election = electionType === 0 ? 'preferred' : 'unclean'
  for (const { topic, partitionResult } of replicaElectionResults) {
    yield* changes(partitionResult, ({ partitionId }) => ({ topic, partition: partitionId, election }))
  }
}

export const movedReplicas: Audit<typeof AlterReplicaLogDirs> = ({ dirs }, { results }) => {
  const directoryOf = lastOf(() =>
    dirs.flatMap(({ path, topics }) =>
      topics.flatMap(({ name, partitions }) => partitions.map((index) => [name, index, path] as const)),
    ),
  )
  return partitionChanges(
    results.map(({ topicName, partitions }) => ({ name: topicName, partitions })),
    (topic, { partitionIndex }) => ({ directory: directoryOf(topic, partitionIndex) }),
  )
}
