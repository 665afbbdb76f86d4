/** Has the nodes download all replicas of some topics, whose manifests are taken. */
import type { Depth } from '../../../broker/bucket/restore/survey.ts'
import { nodeOfBroker } from '../../../common/broker-ids.ts'
import { formatBytes } from '../../../common/units.ts'
import type { Repairs } from '../../on-host/restore/bucket-jobs.ts'
import type { Order, Replica } from '../../on-host/restore/disk-jobs.ts'
import { ProvisionError } from '../../operator/provision-error.ts'
import { isMirrored } from './mirrored-topics.ts'
import { lossesOf, nothingStored, type PlacedTopic, sumOf, withoutManifest } from './planned-topic.ts'
import { type Corrections, refuseLosses } from './report.ts'
import { onAllNodes, type Site, tellBytes } from './site.ts'

const ROUNDS = 3

export interface Staging {
  readonly clusterId: string
  readonly acceptLoss: boolean
  /** Only for the restore of one topic. */
  readonly topicId?: string
}

export interface Staged extends Corrections {
  /** Each partition has a manifest now. */
  readonly topics: readonly PlacedTopic[]
  readonly losses: readonly string[]
}

/** Throws ProvisionError if a node has too little disk. */
export async function checkRoom(
  site: Site,
  topics: readonly PlacedTopic[],
  asIfEmpty = false,
): Promise<void> {
  await onAllNodes(site, ({ id, ask }) =>
    ask('checkRoom', { replicas: replicasOn(site, id, topics), asIfEmpty }),
  )
}

/** `planned` must be from a survey after the manifests were taken. Resolves when every replica is on its disk. */
export async function stage(site: Site, planned: readonly PlacedTopic[], staging: Staging): Promise<Staged> {
  let topics = planned
  const losses: string[] = []
  for (let round = 0; round < ROUNDS; round++) {
    const lossy = topics.filter((topic) => lossesOf(topic).length > 0)
    if (lossy.length > 0) {
      losses.push(...lossy.flatMap(lossesOf))
      refuseLosses(losses, staging)
      await site.progress.step('repair', () =>
        site.ask('acceptLoss', repairsOf(lossy, staging), tellBytes(site)),
      )
      topics = await surveyed(
        site,
        topics,
        lossy.map(({ id }) => id),
        'manifests',
      )
    }
    if (topics.some((topic) => withoutManifest(topic).length > 0)) continue
    const { damaged, ...corrections } = await download(site, topics, staging)
    if (damaged.length === 0) return { topics, losses, ...corrections }
    topics = await site.progress.step('verify', () => surveyed(site, topics, damaged, 'content'))
  }
  throw new ProvisionError(
    `${site.url} has returned damaged objects in ${ROUNDS} downloads. Check the store, and run this again`,
  )
}

/** Reads again what the bucket has of some of the topics. */
export async function surveyed(
  site: Site,
  topics: readonly PlacedTopic[],
  topicIds: readonly string[],
  depth: Depth,
): Promise<PlacedTopic[]> {
  const found = new Map(topicIds.map((id) => [id, nothingStored(id)]))
  for (const stored of await site.ask('survey', { topicIds, depth }, tellBytes(site)))
    found.set(stored.id, stored)
  return topics.map((topic) => ({ ...topic, stored: found.get(topic.id) ?? topic.stored }))
}

export function download(
  site: Site,
  topics: readonly PlacedTopic[],
  { topicId, copies }: Pick<Order, 'topicId' | 'copies'>,
): Promise<Corrections & { damaged: string[] }> {
  const all = site.nodes.flatMap(({ id }) => replicasOn(site, id, topics))
  const totalBytes = sumOf(all, ({ sizeBytes }) => sizeBytes)
  const ends = topics.map(({ name, id, stored }) => ({
    name,
    id,
    ends: stored.partitions.map(({ endOffset }) => endOffset),
  }))
  return site.progress.step('download', async (result) => {
    const onBytes = tellBytes(site, totalBytes)
    const answers = await onAllNodes(site, ({ id, ask }) =>
      ask('download', { replicas: replicasOn(site, id, topics), topicId, ends, copies }, onBytes),
    )
    const replicas = answers.flatMap(({ staged }) => staged)
    const logs = [...new Map(replicas.map((log) => [`${log.topic}-${log.partition}`, log])).values()]
    result(`${replicas.length} of ${all.length} replicas, ${formatBytes(totalBytes)}`)
    return {
      damaged: [...new Set(answers.flatMap(({ damaged }) => damaged))],
      aborted: logs.flatMap(({ topic, partition, aborted }) =>
        aborted.map((each) => ({ topic, partition, ...each })),
      ),
      lowered: logs.flatMap(({ lowered }) => lowered),
    }
  })
}

function replicasOn({ nodes }: Site, node: number, topics: readonly PlacedTopic[]): Replica[] {
  const ids = nodes.map(({ id }) => id)
  return topics.flatMap(({ name, id: topicId, assignment, stored, configs }) =>
    stored.partitions.flatMap(({ partition, sequence, downloadBytes: sizeBytes }) =>
      assignment[partition]!.flatMap((broker) =>
        nodeOfBroker(broker, ids) === node
          ? { name, topicId, partition, broker, sequence, sizeBytes, isMirrored: isMirrored({ configs }) }
          : [],
      ),
    ),
  )
}

function repairsOf(topics: readonly PlacedTopic[], { clusterId }: Staging): Repairs {
  return {
    segments: topics
      .flatMap(({ stored }) => stored.partitions)
      .filter(({ lost }) => lost.length > 0)
      .map(({ topicId, partition, lost }) => ({
        topicId,
        partition,
        clusterId,
        lost,
      })),
    manifests: topics.flatMap((planned) => {
      const { id: topicId, stored, assignment: _assignment, ...described } = planned
      const topic = { ...described, name: stored.name ?? described.name }
      const leaderEpoch = stored.partitions.reduce((most, each) => Math.max(most, each.leaderEpoch), 0)
      const known = { topicId, clusterId, topic, leaderEpoch, updatedMs: stored.updatedMs }
      return withoutManifest(planned).map((partition) => ({ ...known, partition }))
    }),
  }
}
