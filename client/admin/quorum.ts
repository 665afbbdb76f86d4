/**
 * Describes the quorum that keeps a cluster's metadata. On Apache Kafka it also adds and removes voters (KIP-853). Our
 * brokers do not serve those two APIs, because provisioning changes their quorum.
 */
import { DescribeQuorum } from '../../common/protocol/apis/describe-quorum.ts'
import { defineApi, t } from '../../common/protocol/schema.ts'
import type { Address } from '../address.ts'
import type { Cluster } from '../cluster.ts'
import { checked } from '../errors.ts'
import { type AnyBrokerOptions, askAnyBroker } from './any-broker.ts'

export interface Voter {
  readonly id: number
  readonly directoryId: string
  readonly listeners: readonly (Address & { readonly name: string })[]
}

/** A time is -1 if the leader does not know it. */
export interface QuorumMember extends Voter {
  readonly logEndOffset: number
  readonly lastFetchTimeMs: number
  readonly lastCaughtUpTimeMs: number
}

export interface Quorum {
  readonly leaderId: number
  readonly leaderEpoch: number
  readonly highWatermark: number
  readonly voters: readonly QuorumMember[]
  readonly observers: readonly QuorumMember[]
}

const OUTCOME = { throttleTimeMs: t.int32, errorCode: t.int16, errorMessage: t.string.nullable() }

const AddRaftVoter = defineApi({
  key: 80,
  name: 'AddRaftVoter',
  versions: '0',
  flexible: '0+',
  request: {
    clusterId: t.string.nullable().default(null),
    timeoutMs: t.int32,
    id: t.int32,
    directoryId: t.uuid,
    listeners: t.array({ name: t.string, host: t.string, port: t.uint16 }),
  },
  response: OUTCOME,
})

const RemoveRaftVoter = defineApi({
  key: 81,
  name: 'RemoveRaftVoter',
  versions: '0',
  flexible: '0+',
  request: { clusterId: t.string.nullable().default(null), id: t.int32, directoryId: t.uuid },
  response: OUTCOME,
})

export function describeQuorum(cluster: Cluster, options: AnyBrokerOptions = {}): Promise<Quorum> {
  const topics = [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }]
  return askAnyBroker(cluster, DescribeQuorum, { topics }, options, (response) => {
    const { leaderId, leaderEpoch, highWatermark, currentVoters, observers } = checked(
      checked(response).topics[0]!.partitions[0]!,
    )
    const memberOf = (replica: (typeof observers)[number]): QuorumMember => ({
      id: replica.replicaId,
      directoryId: replica.replicaDirectoryId,
      listeners: response.nodes.find(({ nodeId }) => nodeId === replica.replicaId)?.listeners ?? [],
      logEndOffset: replica.logEndOffset,
      lastFetchTimeMs: replica.lastFetchTimestamp,
      lastCaughtUpTimeMs: replica.lastCaughtUpTimestamp,
    })
    return {
      leaderId,
      leaderEpoch,
      highWatermark,
      voters: currentVoters.map(memberOf),
      observers: observers.map(memberOf),
    }
  })
}

export async function addVoter(
  cluster: Cluster,
  voter: Voter,
  options: AnyBrokerOptions = {},
): Promise<void> {
  const request = { ...voter, timeoutMs: cluster.settings.requestTimeoutMs }
  await askAnyBroker(cluster, AddRaftVoter, request, options, checked)
}

export async function removeVoter(
  cluster: Cluster,
  voter: Pick<Voter, 'id' | 'directoryId'>,
  options: AnyBrokerOptions = {},
): Promise<void> {
  await askAnyBroker(cluster, RemoveRaftVoter, voter, options, checked)
}
