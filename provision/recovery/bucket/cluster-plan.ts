/** Decides which topics a restored cluster has, and what its quorum gets. All is pure. */
import { METADATA_KEY, SECRETS_KEY } from '../../../broker/bucket/layout.ts'
import type { StoredTopic } from '../../../broker/bucket/restore/survey.ts'
import { isKeyFile } from '../../../broker/encryption/key-file.ts'
import type { PlaceableBroker } from '../../../broker/metadata/assignment.ts'
import * as keys from '../../../broker/metadata/keys.ts'
import { EPOCH_MARGIN, PRODUCER_ID_MARGIN } from '../../../broker/metadata/margins.ts'
import type { KeyValue } from '../../../broker/metadata/snapshot.ts'
import { versionsIn } from '../../cluster/topic-keys.ts'
import type { SecurityMode } from '../../cluster-file/security.ts'
import type { Secrets } from '../../secrets/merge.ts'
import { type Known, knownFrom, readable } from '../known-topics.ts'
import { restoredAccess } from '../restored-access.ts'
import { plannedFrom } from './deleted-topics.ts'
import type { OpenedBackup } from './open-backup.ts'
import {
  dataKeysOf,
  entriesOf,
  isLeftOut,
  lossesOf,
  nothingStored,
  placed,
  type PlacedTopic,
  type PlannedTopic,
} from './planned-topic.ts'
import { type Findings, findingsText, paragraphs, summaryOf, timeText } from './report.ts'

export interface ClusterPlan {
  readonly topics: readonly PlannedTopic[]
  /** Without those of the topics' objects. */
  readonly losses: readonly string[]
  readonly remarks: readonly string[]
}

export interface BackupFindings extends Findings {
  /** The last write of the old cluster. */
  readonly writtenAt: string
  readonly metadataAt: string | null
}

/** `own` has the secrets that the operator has besides those in the bucket. */
export function planCluster(backup: OpenedBackup, own: Secrets = new Map()): ClusterPlan {
  const { snapshot, shared, stored } = backup
  const known = knownFrom(snapshot)
  const takenMs = snapshot === undefined ? 0 : Date.parse(snapshot.takenAt)
  const byId = new Map(stored.map((each) => [each.id, { topic: plannedFrom(each), inSnapshotMs: 0 }]))
  for (const [name, { id }] of known.topics) {
    const topic = fromSnapshot(name, known, byId.get(id)?.topic.stored ?? nothingStored(id), takenMs)
    byId.set(id, { topic, inSnapshotMs: takenMs })
  }
  const all = [...byId.values()].filter(({ topic }) => !isLeftOut(topic.name))
  // If a deletion has left no mark, two topics can have one name. The one that was seen last gets it.
  const alive = all
    .filter(({ topic, inSnapshotMs }) => !isDeleted(topic.stored, inSnapshotMs))
    .map(({ topic, inSnapshotMs }) => ({ topic, seenMs: Math.max(inSnapshotMs, topic.stored.updatedMs) }))
    .sort((a, b) => a.seenMs - b.seenMs)
  const byName = new Map(alive.map(({ topic }) => [topic.name, topic]))
  const topics = [...byName.values()].sort((a, b) => (a.name < b.name ? -1 : 1))
  const services = new Set(
    topics.flatMap(dataKeysOf).flatMap(({ master }) => (isKeyFile(master) ? [] : master)),
  )
  return {
    topics,
    losses: [
      ...(snapshot
        ? []
        : [`users, ACLs, quotas and the settings of brokers: ${METADATA_KEY} is missing or damaged`]),
      ...(shared || own.size > 0
        ? []
        : [`the authorities and master keys: ${SECRETS_KEY} is missing or damaged`]),
      ...topics.flatMap((topic) => lackingKeys(topic, [shared?.secrets ?? new Map(), own])),
    ],
    remarks: [
      ...[...services].map((master) => `the brokers need the key service for ${master}. It was not asked`),
      ...all.flatMap(({ topic, inSnapshotMs }) => {
        const { name, id } = topic
        if (byName.get(name) !== topic)
          return `${name} (${id}) stays deleted. restore --topic can bring it back`
        return snapshot && inSnapshotMs === 0
          ? `${name} is not in ${METADATA_KEY}. It has the settings of its manifests`
          : []
      }),
    ],
  }
}

/** A topic keeps its marks until its restore has ended. A later snapshot shows that it is back. */
function isDeleted({ deletedMs = -1, partitions }: StoredTopic, inSnapshotMs: number): boolean {
  if (deletedMs >= 0) return deletedMs >= inSnapshotMs
  return partitions.some(({ state, updatedMs }) => state !== 'live' && updatedMs >= inSnapshotMs)
}

function fromSnapshot(name: string, known: Known, stored: StoredTopic, takenMs: number): PlannedTopic {
  const fromManifests = plannedFrom({ ...stored, name })
  const assignment = settledAssignment(known.topics.get(name)!)
  const text = known.topicConfigs.get(name)
  const configs = text === undefined ? new Map<string, string>() : readable(text, keys.decodeConfigs)
  const isLater = configs !== undefined && takenMs >= stored.updatedMs
  return {
    ...fromManifests,
    ...(isLater && {
      name,
      configs: Object.fromEntries(configs),
      replicationFactor: assignment[0]?.length ?? 1,
    }),
    partitions: Math.max(assignment.length, fromManifests.partitions),
    dataKeys:
      fromManifests.dataKeys + (known.dataKeys.get(stored.id) ?? []).map(([, key]) => `${key}\n`).join(''),
  }
}

function settledAssignment({ assignment, reassignments }: keys.TopicValue): number[][] {
  return assignment.map((ids, index) =>
    ids.filter((id) => !reassignments?.get(index)?.removingReplicas.includes(id)),
  )
}

function lackingKeys(topic: PlannedTopic, copies: readonly Secrets[]): string[] {
  const lacks = dataKeysOf(topic).flatMap(({ master, masterVersion }) => {
    const files = copies.flatMap((secrets) =>
      ['key', 'retired'].flatMap((kind) => secrets.get(`master-keys/${master}.${kind}`) ?? []),
    )
    if (!isKeyFile(master) || files.some(({ text }) => versionsIn(Buffer.from(text)).has(masterVersion)))
      return []
    return `${topic.name} cannot be read: ${SECRETS_KEY} lacks the version ${masterVersion} of the master key ${master}`
  })
  return [...new Set(lacks)]
}

export function findingsOf(
  { snapshot, stored }: OpenedBackup,
  { topics, losses, remarks }: ClusterPlan,
): BackupFindings {
  const writtenMs = stored.reduce(
    (last, { updatedMs }) => Math.max(last, updatedMs),
    snapshot ? Date.parse(snapshot.takenAt) : 0,
  )
  return {
    writtenAt: new Date(writtenMs).toISOString(),
    metadataAt: snapshot?.takenAt ?? null,
    topics: topics.map(summaryOf),
    losses: [...losses, ...topics.flatMap(lossesOf)],
    remarks,
  }
}

export function backupText(found: BackupFindings, nowMs: number): string {
  const metadata =
    found.metadataAt === null ? '' : `\nUsers and ACLs are from ${timeText(found.metadataAt, nowMs)}.`
  return paragraphs(
    `The last upload was at ${timeText(found.writtenAt, nowMs)}.${metadata}`,
    findingsText(found),
  )
}

/** If the cluster has the same brokers as before, the replicas keep their places, because they did fit there. */
export function placeAll(
  { snapshot }: OpenedBackup,
  topics: readonly PlannedTopic[],
  brokers: readonly PlaceableBroker[],
): PlacedTopic[] {
  const former = new Map(
    knownFrom(snapshot)
      .topics.values()
      .map((topic) => [topic.id, settledAssignment(topic)]),
  )
  const formerIds = new Set([...former.values()].flat(2))
  const areSame = formerIds.size === brokers.length && brokers.every(({ id }) => formerIds.has(id))
  const nodes = new Set(brokers.map(({ node }) => node)).size
  return topics.map((topic) => {
    const assignment = former.get(topic.id)
    return areSame && assignment?.length === topic.partitions
      ? { ...topic, assignment }
      : placed(topic, brokers, nodes)
  })
}

/** The cluster's id is the last key, because brokers refuse a quorum without it. */
export function quorumEntries(
  { snapshot, stored }: OpenedBackup,
  topics: readonly PlacedTopic[],
  {
    clusterId,
    mode,
    nowMs,
  }: { readonly clusterId: string; readonly mode: SecurityMode; readonly nowMs: number },
): KeyValue[] {
  const known = knownFrom(snapshot)
  const partitions = [...stored, ...topics.map((topic) => topic.stored)].flatMap((each) => each.partitions)
  // As in rebuild.ts, the time is above all ids that an unknown cluster has handed out.
  const handedOut = snapshot === undefined ? nowMs : known.lastProducerId
  const last =
    partitions.reduce((most, { maxProducerId }) => Math.max(most, maxProducerId), handedOut) +
    PRODUCER_ID_MARGIN
  const entries: KeyValue[] = [
    [keys.CONTROLLER_EPOCH_KEY, JSON.stringify(known.controllerEpoch + EPOCH_MARGIN)],
    [keys.PRODUCER_ID_BLOCK_KEY, keys.encodeProducerIdBlock({ brokerId: -1, first: last, last })],
    ...known.others,
    ...topics.flatMap(entriesOf),
    [keys.CLUSTER_ID_KEY, keys.encodeClusterId(clusterId)],
  ]
  return restoredAccess(entries, { present: undefined, mode, keepUsers: false, nowMs }).entries
}
