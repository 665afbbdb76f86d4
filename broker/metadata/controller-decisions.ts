/**
 * Decides what the controller changes in the states of partitions, as a pure function of the image.
 *
 * Four words describe a replica:
 *
 * - A member of the ISR is *current* if its broker is alive and had registered before `isrRevision`, the last revision
 *   at which all members were certainly in sync. A broker that registered later was restarted, and may have lost
 *   records that it had not flushed.
 * - A member of the ISR is *complete* if its broker vouches that it has lost nothing since `isrRevision`.
 * - An eligible replica (eligible-replicas.ts) is complete if its broker vouches for the time since that replica was in
 *   sync.
 * - Either is *synced* if its log has `flush.messages=1`, and its broker vouches for the acknowledged records of such logs.
 *   That survives a power cut.
 *
 *   leader current                        stays; members that are not current leave the ISR (same leader epoch)
 *   leader not current, or shutting down  the first current member in assignment order leads, at leader epoch + 1
 *   no current member                     the first complete one leads, or else the first complete eligible replica.
 *   none of these is complete             the one whose log goes furthest, once all are back. If one is synced, it is
 *                                         enough that two are back, or that it has waited for the only other one
 *   all of these are outdated             once all replicas are back, the one whose log goes furthest
 *   no such member                        leader -1, ISR kept: a member that returns leads. Only where the topic says
 *                                         unclean.leader.election.enable=true does any live replica lead, one that was in
 *                                         the ISR rather than another: records may be lost
 *
 * A broker that is short of disk space refuses the records of clients. So it leads a partition only if no other replica
 * can. Among the rest, a replica that lacks earlier records (`incomplete_replicas`) leads only if no intact one can.
 *
 * Brokers whose disks stall leave the ISR, but only if `min.insync.replicas` others stay. Otherwise clients that wait
 * would be refused instead.
 *
 * A replica whose log directory failed counts like one whose broker is dead. A member that came back without its
 * replica (an empty disk) counts as back, but does not lead. So does one that is *outdated*: its disk has returned to an
 * older copy. An eligible replica on a disk that may be another one does not lead by itself.
 * The ISR never becomes empty.
 */
import { hasKeptDisk, holdersOf, NONE_ELIGIBLE } from './eligible-replicas.ts'
import type {
  BrokerRegistration,
  LogEnd,
  MetadataImage,
  PartitionAssignment,
  PartitionImage,
  TopicImage,
} from './image.ts'
import type { PartitionState } from './keys.ts'
import { countNodes } from './nodes.ts'
import { hasReplica, isIncomplete, isOutdated } from './unavailable-replicas.ts'
import { uncleanElectionOf } from './unclean-election.ts'

export interface Decision {
  readonly topic: string
  readonly expected: PartitionImage
  readonly next: PartitionState
  /** The partition's new replicas, if they change. */
  readonly assignment?: PartitionAssignment
  /** True if the partition's leader decided this, not the controller. */
  readonly isOfLeader?: boolean
}

export interface TopicPartition {
  readonly topic: string
  readonly index: number
}

export interface DecisionOptions {
  /** The broker's `unclean.leader.election.enable`, for topics without a value of their own. */
  readonly uncleanElection: boolean
  /** Default: 1 for all topics. */
  readonly minInSyncReplicas?: (topic: TopicImage) => number
  /** Brokers with an epoch up to this one have waited long enough for a machine that boots more slowly. Default: none. */
  readonly waitedEpoch?: number
}

/** Returns the changes that partitions need, given the brokers that are alive. Default: partitions of all topics. */
export function decide(
  image: MetadataImage,
  options: DecisionOptions,
  topics?: Iterable<string>,
): Decision[] {
  return [...decideEach(image, options, topics)]
}

/** Like `decide`, but makes each decision only when the caller takes it. */
export function* decideEach(
  image: MetadataImage,
  options: DecisionOptions,
  topics?: Iterable<string>,
): Generator<Decision> {
  for (const name of topics ?? image.topics.keys()) {
    const topic = image.topics.get(name)
    if (topic === undefined) continue
    const unclean = allowsUncleanElection(topic, options)
    for (const expected of topic.partitions) {
      if (isSettled(image, topic.id, expected)) continue
      const next = nextState(
        expected,
        replicasOf(image, topic.id, expected, options.waitedEpoch),
        unclean,
        options.minInSyncReplicas?.(topic),
      )
      yield* decision(name, expected, next)
    }
  }
}

/**
 * Whether nothing needs to change: all in-sync replicas are current and stay, and one with disk space leads. This quick
 * test settles nearly all partitions.
 */
function isSettled(image: MetadataImage, topicId: string, partition: PartitionImage): boolean {
  const { index, replicas, isr, leader } = partition
  for (const id of isr) {
    const broker = image.brokers.get(id)
    const isHere = hasReplica(broker, topicId, index) && isCurrent(broker, partition) && replicas.includes(id)
    if (!isHere || broker.shuttingDown || broker.stalled) return false
  }
  return isr.includes(leader) && !image.brokers.get(leader)?.shortOfSpace
}

/**
 * Returns the changes that give leadership back to preferred replicas, the first of each assignment, where they can
 * lead. Default: for all partitions.
 */
export function decidePreferred(image: MetadataImage, partitions?: Iterable<TopicPartition>): Decision[] {
  return chosen(image, partitions).flatMap(([{ name, id }, expected]) => {
    const preferred = expected.replicas[0]!
    const ready = canTakeOver(image, id, expected, preferred)
    return decision(name, expected, ready ? withLeader(expected, preferred, expected.isr) : expected)
  })
}

/** Returns the changes that take leaderships from incomplete replicas, where an intact one can lead. */
export function decideIntact(image: MetadataImage): Decision[] {
  const incomplete = [...image.brokers.values()].flatMap(({ id: broker, incompleteReplicas = [] }) =>
    [...incompleteReplicas].flatMap(([topicId, indexes]) => {
      const topic = image.topicNames.get(topicId) ?? ''
      const led = [...indexes].filter(
        (index) => image.topics.get(topic)?.partitions[index]?.leader === broker,
      )
      return led.map((index) => ({ topic, index }))
    }),
  )
  return chosen(image, incomplete).flatMap(([{ name, id }, expected]) => {
    const next = expected.replicas.find((replica) => canTakeOver(image, id, expected, replica))
    const isr = expected.isr.filter((member) => isCurrent(image.brokers.get(member), expected))
    return next === undefined ? [] : decision(name, expected, withLeader(expected, next, isr))
  })
}

function canTakeOver(image: MetadataImage, topicId: string, partition: PartitionImage, id: number): boolean {
  const broker = brokersWithReplica(image, topicId, partition)(id)
  const isHere = partition.isr.includes(id) && isCurrent(broker, partition)
  const isUnfit = broker?.shuttingDown || broker?.shortOfSpace || broker?.stalled
  return isHere && !isUnfit && !isIncomplete(broker, topicId, partition.index)
}

/**
 * Elects leaders for those of `partitions` that have no current leader, because a person asked for it. The topic's
 * setting does not matter. A member of the ISR that can lead is preferred. Otherwise the first live replica leads, and
 * records may be lost.
 */
export function decideUnclean(image: MetadataImage, partitions: Iterable<TopicPartition>): Decision[] {
  return chosen(image, partitions).flatMap(([{ name, id }, expected]) => {
    const those = replicasOf(image, id, expected)
    if (isCurrent(those.broker(expected.leader), expected)) return []
    return decision(name, expected, nextState(expected, those, true))
  })
}

/** Leaves out partitions that do not exist. */
function chosen(
  image: MetadataImage,
  partitions: Iterable<TopicPartition> | undefined,
): [TopicImage, PartitionImage][] {
  if (partitions === undefined) {
    return [...image.topics.values()].flatMap((topic) =>
      topic.partitions.map((partition): [TopicImage, PartitionImage] => [topic, partition]),
    )
  }
  return [...partitions].flatMap(({ topic: name, index }): [TopicImage, PartitionImage][] => {
    const topic = image.topics.get(name)
    const partition = topic?.partitions[index]
    return topic === undefined || partition === undefined ? [] : [[topic, partition]]
  })
}

/** Returns the broker if it is alive and its replica of the partition is not on a failed log directory. */
type BrokerWithReplica = (id: number) => BrokerRegistration | undefined

export function brokersWithReplica(
  image: MetadataImage,
  topicId: string,
  { index }: PartitionImage,
): BrokerWithReplica {
  return (id) => {
    const broker = image.brokers.get(id)
    return hasReplica(broker, topicId, index) ? broker : undefined
  }
}

/** What the registrations say about the replicas of one partition. */
interface Replicas {
  readonly broker: BrokerWithReplica
  /** Whether the broker came back without its replica. */
  readonly isMissing: (id: number) => boolean
  /** Whether the replica is eligible, but its disk may have been replaced since. Such a replica is never missing. */
  readonly isDoubtful: (id: number) => boolean
  readonly isIntact: (id: number) => boolean
  /** Whether the replica is from an older copy of its disk. */
  readonly isOld: (id: number) => boolean
  /** Where the replica's log ends, if its broker has registered that. */
  readonly logEnd: (id: number) => LogEnd | undefined
  readonly hasWaited: (id: number) => boolean
  readonly nodesOf: (ids: readonly number[]) => number
}

function replicasOf(
  image: MetadataImage,
  topicId: string,
  partition: PartitionImage,
  waitedEpoch = 0,
): Replicas {
  return {
    broker: brokersWithReplica(image, topicId, partition),
    isMissing: (id) => image.brokers.get(id)?.missingReplicas.get(topicId)?.has(partition.index) === true,
    isDoubtful: (id) => !hasKeptDisk(image.brokers.get(id), partition.eligible?.get(id) ?? Infinity),
    isIntact: (id) => !isIncomplete(image.brokers.get(id), topicId, partition.index),
    isOld: (id) => isOutdated(image.brokers.get(id), topicId, partition.index),
    logEnd: (id) => image.brokers.get(id)?.logEnds?.get(topicId)?.get(partition.index),
    hasWaited: (id) => (image.brokers.get(id)?.epoch ?? Infinity) <= waitedEpoch,
    nodesOf: (ids) => countNodes(ids, image.brokers),
  }
}

function nextState(
  partition: PartitionImage,
  those: Replicas,
  unclean: boolean,
  minInSyncReplicas = 1,
): PartitionState {
  const { broker, isMissing, isDoubtful, isIntact, isOld, logEnd } = those
  const { replicas, isr, leader, stateRevision } = partition
  const alive = replicas.filter((id) => broker(id) !== undefined)
  const staying = alive.filter((id) => !broker(id)?.shuttingDown)
  const withRoom = alive.filter((id) => !broker(id)?.shortOfSpace)
  const first = (ids: readonly number[]): number =>
    firstOf(replicas, preferably(preferably(ids, withRoom), alive.filter(isIntact)))
  // The topic has more partitions than fit into the transaction that created it. This is the partition's first state.
  if (stateRevision === 0)
    return staying.length > 0 ? { leader: first(staying), leaderEpoch: 0, isr: staying } : partition

  const current = isr.filter((id) => isCurrent(broker(id), partition))
  const remaining = current.filter((id) => staying.includes(id))
  const writing = remaining.filter((id) => !broker(id)?.stalled)
  const candidates = writing.length >= minInSyncReplicas ? writing : remaining
  if (candidates.length > 0) {
    const stays = preferably(candidates, withRoom).includes(leader)
    return withLeader(partition, stays ? leader : first(candidates), candidates)
  }
  // A broker that is shutting down leads until it has gone, if no other replica can.
  if (current.length > 0)
    return withLeader(partition, current.includes(leader) ? leader : first(current), current)

  const holders = holdersOf(partition)
  const holding = [...holders.keys()].filter((id) => alive.includes(id) && !isMissing(id) && !isOld(id))
  const complete = holding.filter((id) => broker(id)!.completeSince <= holders.get(id)!)
  const completeInSync = complete.filter((id) => isr.includes(id))
  const returned = preferably(completeInSync.length > 0 ? completeInSync : complete, staying)
  if (returned.length > 0) return withNewLeader(partition, first(returned), returned)
  const compared = byLogEnds(partition, those, holding)
  if (compared !== undefined) return compared
  if (unclean && staying.length > 0) {
    // A replica that a reassignment has just added may still be empty.
    const settled = replicas.filter((id) => !partition.addingReplicas.includes(id))
    const withRecords = preferably(
      staying,
      alive.filter((id) => !isMissing(id) && !(isDoubtful(id) && !logEnd(id)?.offset)),
    )
    const anybody = firstOf(
      [...isr, ...settled],
      preferably(
        withRecords,
        settled.filter((id) => !isOld(id)),
      ),
    )
    const uncleanElection = uncleanElectionOf(partition, (id) => !alive.includes(id))
    return { ...withNewLeader(partition, anybody, [anybody]), eligible: NONE_ELIGIBLE, uncleanElection }
  }
  return { ...withLeader(partition, -1, isr), isrRevision: partition.isrRevision }
}

/**
 * Elects the furthest log if no replica is complete. `holding` has the in-sync and eligible replicas that are back with
 * their own logs. Returns undefined while a replica that is away, or a log end that is unknown, could matter.
 */
function byLogEnds(
  partition: PartitionImage,
  { broker, isMissing, isDoubtful, isOld, logEnd, hasWaited, nodesOf }: Replicas,
  holding: readonly number[],
): PartitionState | undefined {
  const { replicas } = partition
  const holders = holdersOf(partition)
  const isAway = (id: number): boolean => broker(id) === undefined
  const away = [...holders.keys()].filter(isAway)
  const elect = (ids: readonly number[], isWorse: (id: number) => boolean): PartitionState => {
    const inOrder = replicas.filter((id) => ids.includes(id))
    const leader = furthest([...inOrder.filter((id) => !isWorse(id)), ...inOrder.filter(isWorse)], logEnd)
    return withNewLeader(partition, leader, [leader])
  }
  if (holding.length === 0) {
    if (!holders.keys().some(isOld) || away.length > 0 || replicas.some(isAway)) return undefined
    // A replica that fell behind, or was stopped first, may have more than the older copy.
    const withLogs = replicas.filter((id) => !isMissing(id))
    const isKnown = withLogs.length === 1 || (withLogs.length > 1 && withLogs.every(logEnd))
    return isKnown ? { ...elect(withLogs, isOld), eligible: NONE_ELIGIBLE } : undefined
  }
  if (holding.every(isDoubtful)) return undefined
  const elected = elect(holding, (id) => broker(id)!.shuttingDown)
  const isSynced = (id: number): boolean =>
    logEnd(id)?.isSynced === true && (broker(id)!.syncedSince ?? Infinity) <= holders.get(id)!
  // One synced replica would do, but its disk may have lost records unnoticed. So a second one must be back. If only one
  // machine could be that, it may never return, so the wait ends.
  if (holding.some(isSynced) && holding.every(logEnd)) {
    if (nodesOf(holding) > 1 || away.length === 0) return elected
    if (nodesOf(away) === 1 && holding.some(hasWaited))
      return { ...elected, passedOver: [...new Set([...(partition.passedOver ?? []), ...away])] }
  }
  const isEndToCome = (id: number): boolean => !logEnd(id) && broker(id)!.hasMoreLogEnds === true
  if (away.length > 0 || (holding.length > 1 && holding.some(isEndToCome))) return undefined
  // The other replicas may lack records that this one has.
  return { ...elected, eligible: NONE_ELIGIBLE }
}

export function isCurrent(broker: BrokerRegistration | undefined, partition: PartitionImage): boolean {
  return broker !== undefined && broker.epoch <= partition.isrRevision
}

/** Returns those of `ids` that are also in `better`, or all of `ids` if none is. */
function preferably(ids: readonly number[], better: readonly number[]): readonly number[] {
  const preferred = ids.filter((id) => better.includes(id))
  return preferred.length > 0 ? preferred : ids
}

/**
 * Returns the replica whose last record has the latest leader epoch. Among equals the longest log wins, then the first
 * id.
 */
function furthest(ids: readonly number[], logEnd: (id: number) => LogEnd | undefined): number {
  const NOWHERE = { epoch: -1, offset: -1 }
  return ids.reduce((best, id) => {
    const [a, b] = [logEnd(best) ?? NOWHERE, logEnd(id) ?? NOWHERE]
    return b.epoch > a.epoch || (b.epoch === a.epoch && b.offset > a.offset) ? id : best
  })
}

/**
 * Returns the first of `ids` whose broker stays and has disk space. If no broker meets both, staying counts more. `ids`
 * must not be empty.
 */
export function firstToLead(ids: readonly number[], broker: BrokerWithReplica): number {
  const staying = preferably(
    ids,
    ids.filter((id) => !broker(id)?.shuttingDown),
  )
  return staying.find((id) => !broker(id)?.shortOfSpace) ?? staying[0]!
}

/** Returns the first of `candidates` in the order of `replicas`. `candidates` must not be empty. */
function firstOf(replicas: readonly number[], candidates: readonly number[]): number {
  return replicas.find((id) => candidates.includes(id)) ?? candidates[0]!
}

export function withLeader(
  partition: PartitionImage,
  leader: number,
  isr: readonly number[],
): PartitionState {
  return { leader, isr, leaderEpoch: partition.leaderEpoch + (leader === partition.leader ? 0 : 1) }
}

/** Always begins a new leader epoch. Even the former leader may have lost what it wrote in the old one. */
function withNewLeader(partition: PartitionImage, leader: number, isr: readonly number[]): PartitionState {
  return { leader, isr, leaderEpoch: partition.leaderEpoch + 1 }
}

function decision(topic: string, expected: PartitionImage, next: PartitionState): Decision[] {
  const same =
    next.leader === expected.leader &&
    next.leaderEpoch === expected.leaderEpoch &&
    next.isr.length === expected.isr.length
  return same || expected.unreadableAt !== undefined ? [] : [{ topic, expected, next }]
}

function allowsUncleanElection(topic: TopicImage, { uncleanElection }: DecisionOptions): boolean {
  const own = topic.configs.get('unclean.leader.election.enable')
  return own === undefined ? uncleanElection : own === 'true'
}
