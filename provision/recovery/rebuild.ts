/**
 * Rebuilds the metadata of a cluster from what its nodes have. This is a pure function. Topics and their settings come from the
 * snapshot, if there is one. The logs decide which replicas have the records, and in which epoch (best-logs.ts). Topics and
 * partitions that are only in the logs are kept, so that no record is left out.
 *
 * Each partition starts without a leader, in an epoch above all earlier ones. Its in-sync replicas are those that have all
 * acknowledged records. The controller elects one of them as soon as it is back.
 */
import { isBrokerOf, nodeOfBroker } from '../../common/broker-ids.ts'
import { encodeConfigs } from '../../broker/metadata/json-values.ts'
import * as keys from '../../broker/metadata/keys.ts'
import { EPOCH_MARGIN, PRODUCER_ID_MARGIN } from '../../broker/metadata/margins.ts'
import { largerOwnId, SOURCE_KEY } from '../../common/mirror.ts'
import type { KeyValue } from '../../broker/metadata/snapshot.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { bestLogs, type BestLogs } from './best-logs.ts'
import type { Evidence, NodeEvidence, Replica } from '../on-host/evidence.ts'
import {
  isInternal,
  knownFrom,
  reservedIdEntries,
  safeSettings,
  settingsKnownIn,
  type Known,
} from './known-topics.ts'
import { Placement } from './placement.ts'
import { kafkaDirectoryText, MOVE_IN_ADVICE } from '../../broker/storage/directories/kafka-directories.ts'

export interface RebuiltPartition {
  readonly index: number
  readonly replicas: readonly number[]
  /** The replicas whose logs have all acknowledged records. */
  readonly isr: readonly number[]
  readonly leaderEpoch: number
  readonly startOffset: number
  readonly endOffset: number
}

export interface RebuiltTopic {
  readonly name: string
  readonly id: string
  /** If false, the topic keeps all its records. */
  readonly settingsKnown: boolean
  readonly partitions: readonly RebuiltPartition[]
}

export interface Rebuilt {
  readonly clusterId: string
  readonly topics: readonly RebuiltTopic[]
  /** The keys of the new quorum. The cluster's id is the last one, because brokers refuse a quorum without it. */
  readonly entries: readonly KeyValue[]
  /** Records that are lost or may be lost, in words. */
  readonly losses: readonly string[]
  /** Other things that the operator should know. */
  readonly remarks: readonly string[]
}

const NO_LEADER = -1

/** Throws ProvisionError if the nodes contradict each other or have no data. */
export function rebuild(evidence: Evidence): Rebuilt {
  const clusterId = clusterIdOf(evidence)
  const known = knownFrom(evidence.snapshot)
  const logs = logsByTopic(evidence.nodes)
  const placement = new Placement(evidence.nodes)
  const told = { losses: unread(evidence.nodes), remarks: [] as string[] }
  const names = [...new Set([...known.topics.keys(), ...logs.keys()])].toSorted()
  const topics = names.flatMap((name) => {
    const topic = rebuildTopic(name, logs.get(name) ?? [], known, evidence, placement, told)
    return topic === undefined ? [] : [topic]
  })
  told.losses.push(...unasked(topics, evidence.nodes, placement))
  const strays = evidence.nodes.flatMap(({ directories }) => directories).reduce((n, d) => n + d.strays, 0)
  if (strays > 0) told.remarks.push(`${strays} logs were set aside earlier (*-stray) and are left alone`)
  return { clusterId, topics, entries: entriesOf(clusterId, topics, known, evidence, logs), ...told }
}

interface Told {
  readonly losses: string[]
  readonly remarks: string[]
}

function clusterIdOf({ nodes, snapshot }: Evidence): string {
  const found = new Map<string, string>()
  if (snapshot !== undefined) found.set(snapshot.clusterId, 'the snapshot')
  for (const { node, directories } of nodes) {
    for (const { path, broker = node, nodeId, clusterId, isKafkas } of directories) {
      // Its topics would come back without their settings, and the default retention would delete records.
      if (isKafkas) throw new ProvisionError(`node ${node}: ${kafkaDirectoryText(path)}. ${MOVE_IN_ADVICE}`)
      if (nodeId !== undefined && nodeId !== broker) {
        throw new ProvisionError(
          broker === node && !isBrokerOf(node, nodeId)
            ? `${path} of node ${node} has the records of node ${nodeId} (meta.properties): give each node its own disk back first`
            : `${path} of node ${node} has the records of broker ${nodeId} (meta.properties): give each broker its own folder back first`,
        )
      }
      if (clusterId !== undefined && !found.has(clusterId)) found.set(clusterId, `${path} of node ${node}`)
    }
  }
  if (found.size === 0) {
    throw new ProvisionError(
      'the metadata cannot be rebuilt: there is no snapshot, and no log directory names its cluster (meta.properties)',
    )
  }
  if (found.size === 1) return [...found.keys()][0]!
  const places = [...found].map(([id, place]) => `${place} (cluster ${id})`)
  throw new ProvisionError(
    `these belong to different clusters: ${places.join(', ')}. Nothing was changed. Move the wrong one away and run this again`,
  )
}

function logsByTopic(nodes: readonly NodeEvidence[]): ReadonlyMap<string, readonly Replica[]> {
  const replicas = nodes.flatMap(({ node, directories }) =>
    directories.flatMap(({ partitions, broker = node }) =>
      partitions.map((partition): Replica => ({ ...partition, node, broker })),
    ),
  )
  return Map.groupBy(replicas, ({ topic }) => topic)
}

function unread(nodes: readonly NodeEvidence[]): string[] {
  return nodes.flatMap(({ node, directories }) =>
    directories.flatMap(({ path, problem }) =>
      problem === undefined ? [] : [`node ${node}: ${path} could not be read: ${problem}`],
    ),
  )
}

/** Returns undefined for a deleted topic. */
function rebuildTopic(
  name: string,
  replicas: readonly Replica[],
  known: Known,
  { nodes, keepsAbsentTopics, usedEpochs }: Evidence,
  placement: Placement,
  told: Told,
): RebuiltTopic | undefined {
  const remembered = known.topics.get(name)
  const id = topicIdOf(name, replicas, remembered?.id, told)
  if (id === undefined) {
    if (remembered === undefined) return undefined
    if (!keepsAbsentTopics) {
      told.remarks.push(
        `${name} is in the snapshot, but no node has a log of it. It counts as deleted and is left out`,
      )
      return undefined
    }
    told.remarks.push(`${name} is in the snapshot, but no node has a log of it. It is created again, empty`)
  }
  const own = replicas.filter(({ topicId }) => topicId === id)
  const value = remembered?.id === (id ?? remembered?.id) ? remembered : undefined
  const count = Math.max(value?.assignment.length ?? 0, ...own.map(({ partition }) => partition + 1))
  const settingsKnown = value !== undefined || isInternal(name)
  if (!settingsKnown)
    told.remarks.push(`${name}: its settings are not known. It keeps all records until you set them`)
  if (value !== undefined && known.topicConfigs.get(name)?.includes(`"${SOURCE_KEY}"`))
    told.remarks.push(
      `${name} is mirrored in the snapshot, so clients cannot write to it. If it was cut over since: npm run provision -- mirror fail-over --topics ${name.replaceAll('.', String.raw`\\.`)}`,
    )
  const others = [...new Set(own.map(({ node }) => node))]
  const everybody = others.length > 0 ? others : nodes.map(({ node }) => node)
  const partitions = Array.from({ length: count }, (_, index) => {
    const place = `${name}-${index}`
    const logs = own.filter(({ partition }) => partition === index)
    const best = bestLogs(logs)
    if (id !== undefined) tellOf(place, logs, best, told)
    const assigned = value?.assignment[index]
    const replicas =
      assigned === undefined
        ? placement.fromLogs(logs, best, everybody)
        : id === undefined
          ? placement.withoutAbsent(assigned)
          : placement.from(assigned, logs, best, value?.reassignments?.has(index) === true)
    told.remarks.push(...setAside(place, logs, replicas))
    const epoch = Math.max(
      best.lastEpoch,
      known.states.get(name)?.get(index)?.leaderEpoch ?? 0,
      usedEpochs?.get(id ?? '')?.get(index) ?? 0,
    )
    return {
      index,
      replicas,
      isr: logs.length > 0 ? best.brokers.filter((broker) => replicas.includes(broker)) : replicas,
      leaderEpoch: epoch + EPOCH_MARGIN,
      startOffset: best.startOffset,
      endOffset: best.endOffset,
    }
  })
  return { name, id: id ?? remembered!.id, settingsKnown, partitions }
}

/**
 * Chooses the topic's id: the one in the snapshot if a log has it, otherwise the one of the newest log. Undefined if no log has
 * an id.
 */
function topicIdOf(
  name: string,
  replicas: readonly Replica[],
  remembered: string | undefined,
  { losses, remarks }: Told,
): string | undefined {
  for (const { node, partition } of replicas.filter(({ topicId }) => topicId === undefined)) {
    losses.push(
      `node ${node}: the log of ${name}-${partition} does not name its topic id (partition.metadata), so it is ignored`,
    )
  }
  const made = new Map<string, number>()
  for (const { topicId, madeMs } of replicas) {
    if (topicId !== undefined) made.set(topicId, Math.max(madeMs, made.get(topicId) ?? 0))
  }
  const latest = [...made].toSorted(([, a], [, b]) => b - a)[0]?.[0]
  const id = remembered !== undefined && made.has(remembered) ? remembered : latest
  for (const other of made.keys()) {
    if (other === id) continue
    const where = replicas.filter(({ topicId }) => topicId === other).map(({ node }) => node)
    remarks.push(
      `${name}: node ${[...new Set(where)].join(', ')} has logs of another topic with this name (${other}). They are set aside`,
    )
  }
  return id
}

function tellOf(place: string, logs: readonly Replica[], best: BestLogs, { losses, remarks }: Told): void {
  if (logs.length === 0) return void losses.push(`${place}: no node has its log`)
  const bestOnes = logs.filter(({ broker }) => best.brokers.includes(broker))
  if (best.endOffset < best.acknowledged) {
    const nodes = [...new Set(bestOnes.map(({ node }) => node))].toSorted((a, b) => a - b)
    losses.push(
      `${place}: records up to offset ${best.acknowledged - 1} were acknowledged, but the best log (node ${nodes.join(', ')}) ` +
        `ends before offset ${best.endOffset}`,
    )
  }
  for (const { node, problem } of bestOnes) {
    if (problem !== undefined) remarks.push(`${place}: node ${node}: ${problem}`)
  }
}

/** Reports the worse of two logs on one node, which the partition no longer uses. */
function setAside(place: string, logs: readonly Replica[], replicas: readonly number[]): string[] {
  return logs.flatMap(({ node, broker }) => {
    const kept = logs.find((other) => other.node === node && replicas.includes(other.broker))
    if (kept === undefined || replicas.includes(broker)) return []
    return `${place}: node ${node} has two logs. Broker ${kept.broker} has the replica, and the log of broker ${broker} is set aside`
  })
}

/** Reports nodes and brokers that have replicas but were not read. They may have more records than the others. */
function unasked(
  topics: readonly RebuiltTopic[],
  nodes: readonly NodeEvidence[],
  placement: Placement,
): string[] {
  const asked = nodes.map(({ node }) => node)
  const unread = topics
    .flatMap(({ partitions }) => partitions.flatMap(({ replicas }) => replicas))
    .filter((id) => !placement.wasRead(id))
  const absent = [...new Set(unread)].toSorted((a, b) => a - b)
  const groups = Map.groupBy(unread, (id) => {
    const node = nodeOfBroker(id, asked)
    if (node !== id) return `broker ${id} was not found on node ${node}`
    return `node ${absent.find((first) => isBrokerOf(first, id))} was not asked`
  })
  return [...groups].map(
    ([what, { length }]) =>
      `${what}, but has replicas of ${length} partitions. It may have more records than the others`,
  )
}

function entriesOf(
  clusterId: string,
  topics: readonly RebuiltTopic[],
  known: Known,
  { nowMs, snapshot }: Evidence,
  logs: ReadonlyMap<string, readonly Replica[]>,
): KeyValue[] {
  const controllerEpoch = known.controllerEpoch + EPOCH_MARGIN
  const used = [...logs.values()]
    .flat()
    .map((log) => log.maxProducerId)
    .reduce(largerOwnId, known.lastProducerId)
  // Without a snapshot, more ids may have been handed out than the logs show. The time in milliseconds is larger than all of
  // them: no cluster hands out an id each millisecond for 50 years.
  const lastProducerId = snapshot === undefined ? Math.max(used, nowMs) : used + PRODUCER_ID_MARGIN
  const block = { brokerId: NO_LEADER, first: lastProducerId, last: lastProducerId }
  return [
    [keys.CONTROLLER_EPOCH_KEY, JSON.stringify(controllerEpoch)],
    [keys.PRODUCER_ID_BLOCK_KEY, keys.encodeProducerIdBlock(block)],
    ...known.others,
    ...reservedIdEntries(settingsKnownIn(known), topics).values(),
    ...topics.flatMap((topic) => topicEntries(topic, known, controllerEpoch)),
    [keys.CLUSTER_ID_KEY, keys.encodeClusterId(clusterId)],
  ]
}

function topicEntries(
  { name, id, partitions }: RebuiltTopic,
  known: Known,
  controllerEpoch: number,
): KeyValue[] {
  const value = known.topics.get(name)
  const isKnown = value?.id === id
  const unchanged = (index: number): boolean =>
    isKnown && value.assignment[index]?.join() === partitions[index]?.replicas.join()
  const reassignments = new Map(
    [...((isKnown ? value.reassignments : undefined) ?? [])].filter(([index]) => unchanged(index)),
  )
  const assignment = partitions.map(({ replicas }) => replicas)
  const configs = isKnown ? known.topicConfigs.get(name) : encodeConfigs(safeSettings(name))
  return [
    [keys.topicKey(name), keys.encodeTopic({ id, assignment, reassignments })],
    ...(configs === undefined ? [] : [[keys.topicConfigKey(name), configs] as const]),
    ...(known.dataKeys.get(id) ?? []),
    ...partitions.map(({ index, leaderEpoch, isr }): KeyValue => [
      keys.partitionStateKey(name, index),
      keys.encodePartitionState({ leader: NO_LEADER, leaderEpoch, isr }, controllerEpoch),
    ]),
  ]
}
