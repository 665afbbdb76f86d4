/** Everything that clients can read from a cluster, as plain data that does not depend on the release. */
import { ConsumerGroupDescribe } from '../../../common/protocol/apis/consumer-group-describe.ts'
import { DescribeClientQuotas } from '../../../common/protocol/apis/describe-client-quotas.ts'
import { DescribeConfigs } from '../../../common/protocol/apis/describe-configs.ts'
import { DescribeGroups } from '../../../common/protocol/apis/describe-groups.ts'
import { DescribeProducers } from '../../../common/protocol/apis/describe-producers.ts'
import { DescribeTransactions } from '../../../common/protocol/apis/describe-transactions.ts'
import { Fetch } from '../../../common/protocol/apis/fetch.ts'
import { ListGroups } from '../../../common/protocol/apis/list-groups.ts'
import { ListOffsets } from '../../../common/protocol/apis/list-offsets.ts'
import { ListTransactions } from '../../../common/protocol/apis/list-transactions.ts'
import { Metadata } from '../../../common/protocol/apis/metadata.ts'
import { OffsetFetch } from '../../../common/protocol/apis/offset-fetch.ts'
import { errorName } from '../../../common/protocol/errors.ts'
import { inMemory } from '../../../common/protocol/writer.ts'
import { type BatchView, splitBatches } from '../../../common/protocol/record-batch.ts'
import { decodeRecords } from '../../../common/protocol/record-codec.ts'
import type { WireClient } from '../../support/wire-client.ts'
import { atCoordinator } from './coordinator.ts'

const [TOPIC, BROKER, GROUP] = [2, 4, 32]
const LATEST = -1
/** The config sources in DescribeConfigs of values that were set for a topic, a broker, all brokers or a group. */
const SET_BY_PEOPLE: ReadonlySet<number> = new Set([1, 2, 3, 8])

export type View = Awaited<ReturnType<typeof viewOf>>

interface TopicView {
  readonly topicId: string
  readonly settings: Readonly<Record<string, string | null>>
  readonly partitions: readonly LogView[]
}

interface LogView {
  readonly end: number
  /** A compacted topic has the last value of each key instead. */
  readonly batches?: readonly object[]
  readonly producers: readonly object[]
}

export async function viewOf(client: WireClient) {
  const { clusterId } = await client.sendToAny(Metadata, 12, { topics: [] })
  const groups = await groupsOf(client)
  return {
    clusterId,
    topics: await topicsOf(client),
    groups,
    transactions: await transactionsOf(client),
    settings: await settingsOf(client, BROKER, '1'),
    quotas: await quotasOf(client),
  }
}

export async function topicsOf(client: WireClient): Promise<Record<string, TopicView>> {
  const { topics } = await client.sendToAny(Metadata, 12, { topics: null })
  const own = topics.filter(({ isInternal }) => !isInternal).toSorted((a, b) => order(a.name!, b.name!))
  const described: Record<string, TopicView> = {}
  for (const { name, topicId, partitions } of own) {
    await client.waitUntilServed(name!)
    const settings = await settingsOf(client, TOPIC, name!)
    const logs: LogView[] = []
    for (const { partitionIndex } of partitions.toSorted((a, b) => a.partitionIndex - b.partitionIndex))
      logs.push(await logOf(client, name!, partitionIndex, settings['cleanup.policy'] === 'compact'))
    described[name!] = { topicId, settings, partitions: logs }
  }
  return described
}

async function logOf(
  client: WireClient,
  topic: string,
  partition: number,
  isCompacted: boolean,
): Promise<LogView> {
  const address = await client.leaderAddress(topic, partition)
  const at = async (timestamp: number): Promise<number> => {
    const topics = [{ name: topic, partitions: [{ partitionIndex: partition, timestamp }] }]
    return (await client.send(address, ListOffsets, 7, { replicaId: -1, topics })).topics[0]!.partitions[0]!
      .offset
  }
  const end = await at(LATEST)
  const batches: BatchView[] = []
  let rest: object = {}
  for (let offset = await at(-2); offset < end;) {
    const { responses } = await client.send(address, Fetch, 12, {
      maxWaitMs: 0,
      minBytes: 0,
      isolationLevel: 1,
      topics: [{ topic, partitions: [{ partition, fetchOffset: offset, partitionMaxBytes: 10_000_000 }] }],
      forgottenTopicsData: [],
    })
    const { errorCode, records, abortedTransactions, logStartOffset, lastStableOffset } =
      responses[0]!.partitions[0]!
    if (errorCode !== 0) throw new Error(`${topic}-${partition} at ${offset}: ${errorName(errorCode)}`)
    rest = { start: logStartOffset, stableUpTo: lastStableOffset, aborted: abortedTransactions ?? [] }
    const found = splitBatches(inMemory(records ?? Buffer.alloc(0)))
    if (found.length === 0) break
    batches.push(...found)
    offset = found.at(-1)!.lastOffset + 1
  }
  return {
    ...rest,
    end,
    ...(isCompacted ? { lastValues: lastValues(batches) } : { batches: batches.map(describeBatch) }),
    producers: await producersOf(client, address, topic, partition),
  }
}

/** Only last values count, because the cleaner may remove older values at any time. */
function lastValues(batches: readonly BatchView[]): Record<string, string> {
  const values = new Map<string, string>()
  for (const batch of batches)
    for (const { key, value } of decodeRecords(batch)) {
      if (value === null) values.delete(String(key))
      else values.set(String(key), String(value))
    }
  return Object.fromEntries(values)
}

function describeBatch(batch: BatchView): object {
  return {
    codec: batch.codec,
    leaderEpoch: batch.leaderEpoch,
    timestamps: batch.timestampType,
    ...(batch.producerId >= 0 && {
      producer: `${batch.producerId} in epoch ${batch.producerEpoch}, from ${batch.baseSequence}`,
    }),
    ...(batch.isTransactional && { isTransactional: true }),
    ...(batch.isControl
      ? { marker: batch.recordBytes.toString('hex'), offset: batch.baseOffset }
      : { records: decodeRecords(batch).map(describeRecord) }),
  }
}

function describeRecord({
  offset,
  timestamp,
  key,
  value,
  headers,
}: ReturnType<typeof decodeRecords>[number]): string {
  const more = headers.map((header) => `, ${header.key}:${header.value?.toString('hex') ?? 'null'}`).join('')
  return `${offset} at ${timestamp}: ${key?.toString() ?? 'null'}=${value?.toString() ?? 'null'}${more}`
}

async function producersOf(
  client: WireClient,
  address: string,
  name: string,
  index: number,
): Promise<object[]> {
  const { topics } = await client.send(address, DescribeProducers, 0, {
    topics: [{ name, partitionIndexes: [index] }],
  })
  return topics[0]!.partitions[0]!.activeProducers.toSorted((a, b) => a.producerId - b.producerId)
}

async function groupsOf(client: WireClient): Promise<Record<string, object>> {
  const groups: Record<string, object> = {}
  for (const groupId of ['classic', 'consumer', 'of transactions', 'without members'])
    await atCoordinator(client, 'group', groupId, async (address) => {
      const all = await client.send(address, ListGroups, 5, { statesFilter: [], typesFilter: [] })
      const listed = all.groups.find((group) => group.groupId === groupId)
      const request = { groups: [{ groupId, topics: null }] }
      const offsets = (await client.send(address, OffsetFetch, 8, request)).groups[0]!
      const members = await (listed?.groupType === 'consumer'
        ? client.send(address, ConsumerGroupDescribe, 1, {
            groupIds: [groupId],
            includeAuthorizedOperations: false,
          })
        : client.send(address, DescribeGroups, 6, { groups: [groupId] }))
      groups[groupId] = readable({
        listed,
        offsets: offsets.topics,
        described: members.groups[0]!,
        settings: await settingsOf(client, GROUP, groupId),
      })
      return all.errorCode || offsets.errorCode || members.groups[0]!.errorCode
    })
  return groups
}

async function transactionsOf(client: WireClient): Promise<Record<string, object>> {
  const transactions: Record<string, object> = {}
  for (const id of ['aborted', 'committed', 'open'])
    await atCoordinator(client, 'transaction', id, async (address) => {
      const listed = await client.send(address, ListTransactions, 1, {
        stateFilters: [],
        producerIdFilters: [],
      })
      const request = { transactionalIds: [id] }
      const [state] = (await client.send(address, DescribeTransactions, 0, request)).transactionStates
      transactions[id] = state!
      return listed.errorCode || state!.errorCode
    })
  return transactions
}

async function settingsOf(
  client: WireClient,
  resourceType: number,
  resourceName: string,
): Promise<Record<string, string | null>> {
  const resources = [{ resourceType, resourceName, configurationKeys: null }]
  const { results } = await client.sendToAny(DescribeConfigs, 4, { resources })
  const { errorCode, configs } = results[0]!
  if (errorCode !== 0) throw new Error(`settings of ${resourceName}: ${errorName(errorCode)}`)
  const set = configs.filter(({ configSource }) => SET_BY_PEOPLE.has(configSource))
  return Object.fromEntries(set.map(({ name, value }) => [name, value]))
}

async function quotasOf(client: WireClient): Promise<object[]> {
  const request = { components: [], strict: false }
  const { entries } = await client.sendToAny(DescribeClientQuotas, 1, request)
  return (entries ?? []).toSorted((a, b) => order(JSON.stringify(a), JSON.stringify(b)))
}

/** Replaces bytes by their text. */
function readable(value: object): object {
  const text = JSON.stringify(value, (_key, inner: unknown) => {
    const bytes = inner as { readonly type?: string; readonly data?: number[] } | null
    return bytes?.type === 'Buffer' ? Buffer.from(bytes.data!).toString() : inner
  })
  return JSON.parse(text) as object
}

function order(a: string, b: string): number {
  return a < b ? -1 : 1
}
