/**
 * Moves a partition to other brokers in Kafka's way (KIP-455), as pure functions of the image.
 *
 *   before     replicas [1 2 3]
 *   begun      replicas [4 2 3 1], adding [4], removing [1]: 4 copies the log and joins the ISR as any follower does
 *   complete   once 4, 2 and 3 are in sync: replicas and ISR [4 2 3]; one of them takes over if 1 led
 *
 * A transaction that changes a partition's replicas also writes its state. So a concurrent change of the ISR, which was
 * decided on the old replicas, fails because the state has a new revision. The new revision also tells the replicas
 * about the change.
 */
import { KafkaError } from '../../common/protocol/errors.ts'
import {
  brokersWithReplica,
  type Decision,
  firstToLead,
  isCurrent,
  withLeader,
} from './controller-decisions.ts'
import type { MetadataImage, PartitionAssignment, PartitionImage, TopicImage } from './image.ts'
import { encodeTopic, partitionStateKey, type PartitionState, topicKey } from './keys.ts'
import { whyNotApart } from './nodes.ts'
import { cannotChange } from './readable-values.ts'
import { isIncomplete } from './unavailable-replicas.ts'

/**
 * Limit for one image, so that all decisions and the keys of their topics usually fit into one transaction. Two
 * transactions could not both write the same topic's key. The rest is decided on the next image.
 */
export const MAX_REASSIGNED_AT_ONCE = 40

/** Returns the decisions that complete reassignments whose future replicas are all in sync. Default: for all topics. */
export function decideReassignments(image: MetadataImage, topics?: Iterable<string>): Decision[] {
  const decisions: Decision[] = []
  for (const name of topics ?? image.topics.keys()) {
    const topic = image.topics.get(name)
    if (topic === undefined) continue
    for (const expected of topic.partitions) {
      if (!isReassigned(expected) || (topic.unreadableAt ?? expected.unreadableAt) !== undefined) continue
      const replicas = targetOf(expected)
      const broker = brokersWithReplica(image, topic.id, expected)
      const isInSync = (id: number): boolean => expected.isr.includes(id) && isCurrent(broker(id), expected)
      if (replicas.length === 0 || !replicas.every(isInSync)) continue
      // A replica that goes may have the last copy of the records that the others lack.
      const lacks = (id: number): boolean => isIncomplete(broker(id), topic.id, expected.index)
      if (replicas.every(lacks) && expected.removingReplicas.some(isInSync)) continue
      const leader = replicas.includes(expected.leader) ? expected.leader : firstToLead(replicas, broker)
      decisions.push({
        topic: topic.name,
        expected,
        next: fencing(expected, replicas, withLeader(expected, leader, replicas)),
        assignment: { replicas, addingReplicas: [], removingReplicas: [] },
      })
      if (decisions.length === MAX_REASSIGNED_AT_ONCE) return decisions
    }
  }
  return decisions
}

/**
 * Starts a reassignment to the replicas `target`, in place of one that is under way. If `target` is null, the present
 * one is cancelled. The replicas that an abandoned reassignment has added are removed at once, like in Apache Kafka.
 * Returns undefined if nothing has to change. Throws INVALID_REPLICA_ASSIGNMENT, NO_REASSIGNMENT_IN_PROGRESS,
 * LEADER_NOT_AVAILABLE, POLICY_VIOLATION.
 */
export function reassign(
  image: MetadataImage,
  topic: TopicImage,
  expected: PartitionImage,
  target: readonly number[] | null,
): Decision | undefined {
  if (expected.stateRevision === 0) {
    throw new KafkaError(
      'LEADER_NOT_AVAILABLE',
      `${nameOf(topic, expected)} is still being created; try again`,
    )
  }
  if (topic.unreadableAt !== undefined) throw cannotChange(topicKey(topic.name))
  if (expected.unreadableAt !== undefined) throw cannotChange(partitionStateKey(topic.name, expected.index))
  const origin = originOf(expected)
  if (target !== null) checkTarget(target, origin, image)
  else if (!isReassigned(expected)) {
    throw new KafkaError('NO_REASSIGNMENT_IN_PROGRESS', `${nameOf(topic, expected)} is not being reassigned`)
  }
  const wanted = target ?? origin
  const removingReplicas = origin.filter((id) => !wanted.includes(id))
  const replicas = [...wanted, ...removingReplicas]
  const assignment = {
    replicas,
    addingReplicas: replicas.filter((id) => !origin.includes(id)),
    removingReplicas,
  }
  if (isSameAssignment(assignment, expected)) return undefined
  return { topic: topic.name, expected, next: stateOn(replicas, image, topic, expected), assignment }
}

/** The broker of an existing replica may be down. A new replica needs a live broker. */
function checkTarget(target: readonly number[], origin: readonly number[], { brokers }: MetadataImage): void {
  const invalid = (detail: string): KafkaError => new KafkaError('INVALID_REPLICA_ASSIGNMENT', detail)
  if (target.length === 0) throw invalid('no replicas are given: a partition needs at least one')
  const most = new Set([...brokers.keys(), ...origin]).size
  if (target.length > most) {
    throw invalid(`${target.length} replicas: there are ${most} brokers, and each can have one`)
  }
  const list = `[${target.join(', ')}]`
  if (new Set(target).size !== target.length) throw invalid(`the replicas ${list} name a broker twice`)
  const together = whyNotApart(target, brokers)
  if (together !== undefined)
    throw invalid(
      `the replicas ${list}: ${together}; make the plan with brokerkit's kafka-reassign-partitions --generate, which knows the nodes`,
    )
  const unknown = target.find((id) => !brokers.has(id) && !origin.includes(id))
  if (unknown === undefined) return
  const alive = [...brokers.keys()].toSorted((a, b) => a - b).join(', ')
  throw invalid(`the replicas ${list} name broker ${unknown}; alive are [${alive}]`)
}

/**
 * Returns the partition's state with these replicas. It keeps `isrRevision`, because the change learns nothing new
 * about who is in sync. Throws INVALID_REPLICA_ASSIGNMENT if a member of the ISR would be removed and no member that
 * can lead would stay: the removed one may be the only replica with every record.
 */
function stateOn(
  replicas: readonly number[],
  image: MetadataImage,
  topic: TopicImage,
  expected: PartitionImage,
): PartitionState {
  const { leader, isr: before, isrRevision } = expected
  const isr = before.filter((id) => replicas.includes(id))
  const broker = brokersWithReplica(image, topic.id, expected)
  const candidates = replicas.filter((id) => isr.includes(id) && isCurrent(broker(id), expected))
  if (isr.length < before.length && candidates.length === 0) {
    throw new KafkaError(
      'INVALID_REPLICA_ASSIGNMENT',
      `${nameOf(topic, expected)}: none of the replicas [${replicas.join(', ')}] that would be left is in sync and alive, ` +
        `only [${before.join(', ')}] are in sync; keep those, or wait until another one is`,
    )
  }
  const next = leader === -1 || replicas.includes(leader) ? leader : firstToLead(candidates, broker)
  return fencing(expected, replicas, { ...withLeader(expected, next, isr), isrRevision })
}

/**
 * Begins a new leader epoch if a replica goes. Until its broker hears of that, it still fetches with the log that it is
 * about to delete. If the next reassignment adds it again, these fetches must not make it an in-sync replica.
 */
function fencing(
  expected: PartitionImage,
  replicas: readonly number[],
  next: PartitionState,
): PartitionState {
  return losesReplica(expected, replicas) ? { ...next, leaderEpoch: expected.leaderEpoch + 1 } : next
}

/** Whether `replicas` lack one of the replicas that the partition had before. */
export function losesReplica(before: PartitionAssignment, replicas: readonly number[]): boolean {
  return before.replicas.some((id) => !replicas.includes(id))
}

/**
 * The state may name brokers that the assignment lacks: the quorum was restored, or a leader could not read the
 * assignment. They may be the only ones with all records. So they are replicas that a reassignment removes.
 */
export function withNamedReplicas(partition: PartitionImage): PartitionImage {
  const { replicas, removingReplicas, isr, eligible } = partition
  const named = eligible === undefined ? isr : [...new Set([...isr, ...eligible.keys()])]
  if (named.every((id) => replicas.includes(id))) return partition
  const others = named.filter((id) => !replicas.includes(id))
  return {
    ...partition,
    replicas: [...replicas, ...others],
    removingReplicas: [...removingReplicas, ...others],
  }
}

export function isSameAssignment(a: PartitionAssignment, b: PartitionAssignment): boolean {
  const text = ({ replicas, addingReplicas, removingReplicas }: PartitionAssignment): string =>
    [replicas, addingReplicas, removingReplicas].join(';')
  return text(a) === text(b)
}

function nameOf({ name }: TopicImage, { index }: PartitionImage): string {
  return `${name}-${index}`
}

export function isReassigned({ addingReplicas, removingReplicas }: PartitionAssignment): boolean {
  return addingReplicas.length > 0 || removingReplicas.length > 0
}

/** The replicas after the reassignment. */
export function targetOf({ replicas, removingReplicas }: PartitionAssignment): number[] {
  return replicas.filter((id) => !removingReplicas.includes(id))
}

/** The replicas before the reassignment. */
export function originOf({ replicas, addingReplicas }: PartitionAssignment): number[] {
  return replicas.filter((id) => !addingReplicas.includes(id))
}

/** A topic's key, the revision that is replaced, and the new value. */
export interface TopicChange {
  readonly key: string
  readonly modRevision: number
  readonly value: string
}

/** Returns the new values of the topics' keys for those decisions that change replicas. */
export function topicChanges(image: MetadataImage, decisions: readonly Decision[]): TopicChange[] {
  const byTopic = Map.groupBy(
    decisions.filter(({ assignment }) => assignment !== undefined),
    ({ topic }) => topic,
  )
  return [...byTopic].flatMap(([name, changes]): TopicChange[] => {
    const topic = image.topics.get(name)
    if (topic === undefined) return []
    const changed = new Map(changes.map(({ expected, assignment }) => [expected.index, assignment!]))
    const value = encodeAssignments(topic, (index) => changed.get(index))
    return [{ key: topicKey(name), modRevision: topic.revision, value }]
  })
}

/** Returns the value of the topic's key with the replicas that `changed` returns, and with the `added` partitions. */
export function encodeAssignments(
  { id, partitions }: TopicImage,
  changed: (index: number) => PartitionAssignment | undefined,
  added: readonly (readonly number[])[] = [],
): string {
  const next = partitions.map((partition) => changed(partition.index) ?? partition)
  const reassigned = next.flatMap((assignment, index) =>
    isReassigned(assignment) ? [[index, assignment] as const] : [],
  )
  return encodeTopic({
    id,
    assignment: [...next.map(({ replicas }) => replicas), ...added],
    reassignments: new Map(reassigned),
  })
}
