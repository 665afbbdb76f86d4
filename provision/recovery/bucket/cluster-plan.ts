/** Decides which topics a restored cluster has, and what its quorum gets. All is pure. */
import { METADATA_KEY, SECRETS_KEY } from '../../../broker/bucket/layout.ts'
import type { RestorePoint } from '../../../broker/bucket/points/restore-point.ts'
import { largerOwnId } from '../../../common/mirror.ts'
import type { StoredTopic } from '../../../broker/bucket/restore/survey.ts'
import { isKeyFile } from '../../../broker/config/keys/broker-encryption.ts'
import type { PlaceableBroker } from '../../../broker/metadata/assignment.ts'
import { decodeConfigs } from '../../../broker/metadata/json-values.ts'
import * as keys from '../../../broker/metadata/keys.ts'
import { EPOCH_MARGIN, PRODUCER_ID_MARGIN } from '../../../broker/metadata/margins.ts'
import type { KeyValue } from '../../../broker/metadata/snapshot.ts'
import { versionsIn } from '../../cluster/topic-keys.ts'
import type { SecurityMode } from '../../cluster-file/security.ts'
import type { Secrets } from '../../secrets/merge.ts'
import { type Known, knownFrom, readable, reservedIdEntries, settingsKnownIn } from '../known-topics.ts'
import { restoredAccess } from '../restored-access.ts'
import { plannedFrom } from './deleted-topics.ts'
import { mirrorRemarks, withPausedMirror } from './mirrored-topics.ts'
import type { OpenedBackup } from './open-backup.ts'
import {
  dataKeysOf,
  entriesOf,
  hasSchemas,
  settingsStoredIn,
  isLeftOut,
  lossesOf,
  nothingStored,
  placed,
  type PlacedTopic,
  type PlannedTopic,
} from './planned-topic.ts'
import { type Findings, findingsText, paragraphs, summaryOf, timeText } from './report.ts'
import { onlyInherited } from '../../../broker/bucket/given-settings.ts'
import { UsageError } from '../../operator/provision-error.ts'
import { isoOf, momentFindings, momentRemarks } from './moment.ts'
import type { TopicKeys } from '../../on-host/restore/copies.ts'
import { RESERVED_KEY, SCHEMAS_TOPIC } from '../../../common/schemas-topic.ts'

/** The first schemas may be newer than the backup, and producers may still use their ids. */
const UNSEEN_SCHEMAS = [SCHEMAS_TOPIC, new Map([[RESERVED_KEY, '1']])] as const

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
  const { snapshot, shared, stored, moment, without = [] } = backup
  const known = knownFrom(snapshot)
  const takenMs = snapshot === undefined ? 0 : Date.parse(snapshot.takenAt)
  const ofSnapshot = snapshot?.brokerSettings && onlyInherited(snapshot.brokerSettings)
  const byId = new Map(stored.map((each) => [each.id, { topic: plannedFrom(each), inSnapshotMs: 0 }]))
  for (const [name, { id }] of known.topics) {
    const topic = fromSnapshot(name, known, byId.get(id)?.topic.stored ?? nothingStored(id), takenMs)
    const inherited = takenMs >= topic.stored.updatedMs ? ofSnapshot : (topic.inherited ?? ofSnapshot)
    byId.set(id, { topic: { ...topic, ...(inherited && { inherited }) }, inSnapshotMs: takenMs })
  }
  const all = [...byId.values()].filter(({ topic }) => !isLeftOut(topic.name))
  const inPoint = new Set(moment.point?.topics.map(({ id }) => id))
  // The cluster no longer had such a topic, although no broker has marked it.
  const isGone = ({ topic, inSnapshotMs }: (typeof all)[number]): boolean =>
    inSnapshotMs === 0 &&
    !inPoint.has(topic.id) &&
    topic.stored.partitions.length > 0 &&
    takenMs > topic.stored.updatedMs
  // If a deletion has left no mark, two topics can have one name. The one that was seen last gets it.
  const alive = all
    .filter(({ topic, inSnapshotMs }) => !isDeleted(topic.stored, inSnapshotMs))
    .filter((each) => !isGone(each))
    .map(({ topic, inSnapshotMs }) => ({ topic, seenMs: Math.max(inSnapshotMs, topic.stored.updatedMs) }))
    .sort((a, b) => a.seenMs - b.seenMs)
  const isPast = moment.atMs !== undefined
  const present = alive.map(({ topic }) => topic)
  // A topic with schemas that is newer than the point comes back too, for the records of newer topics.
  const chosen = isPast
    ? [...present.filter(hasSchemas), ...topicsAt(backup, (id) => byId.get(id)?.topic)].map(withPausedMirror)
    : present
  const byName = new Map(chosen.map((topic) => [topic.name, topic]))
  for (const name of new Set(without))
    if (!byName.delete(name)) throw new UsageError(`--without ${name}: the restore has no such topic`)
  const topics = [...byName.values()].sort((a, b) => (a.name < b.name ? -1 : 1))
  return {
    topics,
    losses: [
      ...(snapshot
        ? []
        : [`users, ACLs, quotas and the settings of brokers: ${METADATA_KEY} is missing or damaged`]),
      ...(shared || own.size > 0 ? [] : [`the CAs and master keys: ${SECRETS_KEY} is missing or damaged`]),
      ...topics.flatMap((topic) => lackingKeys(topic, [shared?.secrets ?? new Map(), own])),
    ],
    remarks: [
      ...momentRemarks(moment, topics),
      ...mirrorRemarks(topics),
      ...chosen
        .filter((topic) => hasSchemas(topic) && without.includes(topic.name))
        .slice(0, 1)
        .map(
          ({ name }) =>
            `WITHOUT ${name}, RECORDS LACK THEIR SCHEMAS. You can restore it until somebody registers a schema: restore --topic ${name}`,
        ),
      ...(isPast ? topics.filter(hasSchemas).flatMap((topic) => laterSchemas(topic, moment.point!)) : []),
      ...(isPast ? newerDefaults(moment.point!.inherited, ofSnapshot) : []),
      ...all.flatMap(({ topic, inSnapshotMs }) => {
        const { name, id } = topic
        const isLeft = without.includes(name) || (isPast && !isDeleted(topic.stored, inSnapshotMs))
        if (without.includes(name) && inPoint.has(id))
          return `${name} is left out. To restore it at the same point: restore --topic ${name} --at ${isoOf(moment.point!.takenMs)}`
        if (!topics.some((each) => each.id === id))
          return `${name} (${id}) ${isLeft ? 'is left out' : 'stays deleted'}. restore --topic can restore it`
        return snapshot && !isPast && inSnapshotMs === 0
          ? `${name} is not in ${METADATA_KEY}. It has the settings of its manifests`
          : []
      }),
    ],
  }
}

/** The deletion of a schema may be the mistake that the restore is to undo. */
function laterSchemas({ id, name, stored }: PlannedTopic, { topics, takenMs }: RestorePoint): string[] {
  const { endOffset = 0, later = 0 } = stored.partitions[0] ?? {}
  if (later > 0) return [`${name} LACKS LATER SCHEMAS, so the records of newer topics may be unreadable`]
  if (endOffset <= (topics.find((topic) => topic.id === id)?.positions[0]?.[1] ?? Infinity)) return []
  return [
    `${name} keeps its later changes, so A SCHEMA THAT WAS DELETED SINCE STAYS DELETED. For the schemas of that time, add --without ${name}, and then run: restore --topic ${name} --at ${isoOf(takenMs)}`,
  ]
}

/** The quorum gets the newest settings of the brokers. One of them may be the mistake that the restore is to undo. */
function newerDefaults(then: Readonly<Record<string, string>>, newest = then): string[] {
  return Object.entries(newest)
    .filter(([key, value]) => then[key] !== value)
    .map(
      ([key, value]) =>
        `THE BROKERS GOT ${key}=${value} AFTER THAT TIME. Check it with kafka-configs, because new topics may still get it`,
    )
}

/** The topics of the point, with their names and settings of that time. A purged topic counts as lost. */
function topicsAt(
  { moment }: OpenedBackup,
  latest: (id: string) => PlannedTopic | undefined,
): PlannedTopic[] {
  const { topics, inherited } = moment.point!
  return topics
    .filter(({ name }) => !isLeftOut(name))
    .map(({ id, name, configs, positions }) => {
      const topic = latest(id) ?? { ...plannedFrom(nothingStored(id)), partitions: positions.length }
      return { ...topic, name, inherited, configs: topic.stored.description?.configs ?? configs }
    })
}

export function unaskedRemarks(topics: readonly TopicKeys[]): string[] {
  const masters = new Set(
    topics.flatMap((topic) => topic.keys.flatMap(({ master }) => (isKeyFile(master) ? [] : master))),
  )
  return Array.from(masters, (master) => `the brokers need the key service for ${master}. It was not asked`)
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
  const configs = text === undefined ? new Map<string, string>() : readable(text, decodeConfigs)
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
  { snapshot, stored, moment }: OpenedBackup,
  { topics, losses, remarks }: ClusterPlan,
): BackupFindings {
  const writtenMs = stored.reduce(
    (last, { updatedMs }) => Math.max(last, updatedMs),
    snapshot ? Date.parse(snapshot.takenAt) : 0,
  )
  return {
    writtenAt: new Date(writtenMs).toISOString(),
    metadataAt: snapshot?.takenAt ?? null,
    ...momentFindings(moment, topics),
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
    partitions.reduce((most, { maxProducerId }) => largerOwnId(most, maxProducerId), handedOut) +
    PRODUCER_ID_MARGIN
  const entries: KeyValue[] = [
    [keys.CONTROLLER_EPOCH_KEY, JSON.stringify(known.controllerEpoch + EPOCH_MARGIN)],
    [keys.PRODUCER_ID_BLOCK_KEY, keys.encodeProducerIdBlock({ brokerId: -1, first: last, last })],
    ...known.others,
    ...reservedIdEntries(
      [UNSEEN_SCHEMAS, ...settingsKnownIn(known), ...settingsStoredIn(stored)],
      topics,
    ).values(),
    ...topics.flatMap(entriesOf),
    [keys.CLUSTER_ID_KEY, keys.encodeClusterId(clusterId)],
  ]
  return restoredAccess(entries, { present: undefined, mode, keepUsers: false, nowMs }).entries
}
