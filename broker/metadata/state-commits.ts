/**
 * Writes new states of many partitions in as few transactions as possible, several of them at the same time.
 *
 * A transaction changes nothing if one of its conditions fails. Then this code waits until the image shows what has
 * changed, leaves out the states concerned, and tries the others again. The caller decides about the omitted ones on
 * the new image.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { atOnce } from '../../common/runtime/at-once.ts'
import { brokersWithReplica, type Decision } from './controller-decisions.ts'
import { eligibleAfter, NONE_ELIGIBLE, passedOverAfter } from './eligible-replicas.ts'
import type { MetadataImage, TopicImage } from './image.ts'
import { brokerKey, encodePartitionState, type PartitionState, partitionStateKey } from './keys.ts'
import { countNodes } from './nodes.ts'
import { topicChanges } from './reassignment.ts'
import { isSameState } from './rewound.ts'
import { MAX_OPERATIONS, type Change, type Condition } from './store.ts'
import { uncleanElectionAfter } from './unclean-election.ts'

/** Transactions of one call at the same time. Other callers need the store as well. */
const IN_FLIGHT = 4
/** How long the image may take to show why a condition failed. */
const SHOWN_WITHIN_MS = 2_000

export interface StateCommitOptions {
  /** The part of ClusterMetadata that is used here. */
  readonly metadata: {
    readonly image: MetadataImage
    /** How many replicas must be in sync for acks=all. Default: 1. */
    readonly minInSyncReplicas?: (topic: TopicImage) => number
    commit(conditions: readonly Condition[], changes: readonly Change[]): Promise<number | undefined>
    waitFor(
      condition: (image: MetadataImage) => boolean,
      timeoutMs: number,
      signal?: AbortSignal,
    ): Promise<boolean>
  }
  /** Returns a condition for the next transaction. undefined stops the work: the caller may no longer commit. */
  readonly fence?: () => Condition | undefined
  readonly signal?: AbortSignal
}

/**
 * Commits `changes`, which were decided on `image`, and resolves to the committed ones. A change is committed only if
 * the partition's state is still the expected one, and all members of the new ISR still have their registrations from
 * `image`. Rejects if the outcome of a transaction is unknown, but only after all others have ended.
 */
export async function commitStates(
  image: MetadataImage,
  changes: readonly Decision[],
  options: StateCommitOptions,
): Promise<ReadonlySet<Decision>> {
  const committed = new Set<Decision>()
  const batches = batchesOf(image, changes)
  await atOnce(IN_FLIGHT, batches.entries(), async ([index, batch]) => {
    // To cut a long list takes milliseconds, and so does each of the first transactions. Each gets its own turn.
    if (batches.length > IN_FLIGHT && index < IN_FLIGHT) {
      for (let turn = 0; turn <= index; turn += 1) await nextTurn()
    }
    for (const change of await commitBatch(image, batch, options)) committed.add(change)
  })
  return committed
}

function batchesOf(image: MetadataImage, changes: readonly Decision[]): Decision[][] {
  // The 1 is for the fence.
  const others = 1 + memberConditions(image, changes).length + topicChanges(image, changes).length
  const size = Math.max(1, MAX_OPERATIONS - others)
  return Array.from({ length: Math.ceil(changes.length / size) }, (_, at) =>
    changes.slice(at * size, (at + 1) * size),
  )
}

/** Returns the changes of the batch that were committed. */
async function commitBatch(
  image: MetadataImage,
  batch: readonly Decision[],
  options: StateCommitOptions,
): Promise<readonly Decision[]> {
  const { metadata, fence, signal } = options
  let left = batch
  while (left.length > 0) {
    const fenced = fence?.()
    if (fence !== undefined && fenced === undefined) return []
    if ((await commitOnce(image, left, fenced, metadata)) !== undefined) return left
    const differs = (now: MetadataImage): boolean => left.some((change) => !isAsDecided(change, image, now))
    const isOver = (): boolean => fence !== undefined && fence()?.modRevision !== fenced?.modRevision
    if (!(await metadata.waitFor((now) => isOver() || differs(now), SHOWN_WITHIN_MS, signal))) return []
    left = left.filter((change) => isAsDecided(change, image, metadata.image))
  }
  return []
}

function commitOnce(
  image: MetadataImage,
  changes: readonly Decision[],
  fence: Condition | undefined,
  metadata: StateCommitOptions['metadata'],
): Promise<number | undefined> {
  const epoch = metadata.image.controller?.epoch ?? 0
  const states = changes.map((change) => ({
    key: partitionStateKey(change.topic, change.expected.index),
    modRevision: change.expected.stateRevision,
    value: encodePartitionState(withEligible(change, image, metadata), epoch),
  }))
  const written = [...states, ...topicChanges(image, changes)]
  return metadata.commit(
    [
      ...(fence === undefined ? [] : [fence]),
      ...memberConditions(image, changes),
      ...written.map(({ key, modRevision }) => ({ key, modRevision })),
    ],
    written.map(({ key, value }) => ({ key, value })),
  )
}

function withEligible(
  { topic: name, expected, next, assignment = expected, isOfLeader = false }: Decision,
  image: MetadataImage,
  { minInSyncReplicas = () => 1 }: StateCommitOptions['metadata'],
): PartitionState {
  const { replicas, addingReplicas } = assignment
  const eligible = eligibleAfter(expected, next, {
    replicas,
    areEnough: (isr) =>
      countNodes(isr, image.brokers) >=
      Math.min(minInSyncReplicas(image.topics.get(name)!), replicas.length - addingReplicas.length),
    // A leader that writes the state is alive, and has every record that is acknowledged from now on.
    mayBeDead: !isOfLeader && (isAfterPowerCut(image) || leadsAlone(next, image)),
  })
  const broker = brokersWithReplica(image, image.topics.get(name)!.id, expected)
  const passedOver = passedOverAfter(expected, next, {
    isUnclean: next.eligible === NONE_ELIGIBLE && !isOfLeader,
    isAway: (id) => broker(id) === undefined,
  }).filter((id) => replicas.includes(id))
  const uncleanElection = uncleanElectionAfter(expected, next, replicas, image.brokers)
  return { eligible, passedOver, uncleanElection, ...next }
}

/** A broker came back from a power cut. The other brokers may have lost power too. */
function isAfterPowerCut({ brokers }: MetadataImage): boolean {
  return brokers.values().some(({ logEnds }) => logEnds !== undefined)
}

/** One node will have the only log that counts, so its leader must flush that log first (leadership.ts). */
function leadsAlone({ leader, isr }: PartitionState, { brokers }: MetadataImage): boolean {
  return countNodes(isr, brokers) === 1 && brokers.has(leader)
}

/** Whether `now` still has everything that `change`, decided on `image`, depends on. */
export function isAsDecided(
  { topic: name, expected, next, assignment }: Decision,
  image: MetadataImage,
  now: MetadataImage,
): boolean {
  const topic = now.topics.get(name)
  const found = topic?.partitions[expected.index]
  return (
    found !== undefined &&
    isSameState(found, expected) &&
    (assignment === undefined || topic!.revision === image.topics.get(name)?.revision) &&
    next.isr.every((id) => now.brokers.get(id)?.revision === image.brokers.get(id)?.revision)
  )
}

/** Conditions that the members of the new ISRs still have their registrations from `image`. */
function memberConditions(image: MetadataImage, changes: readonly Decision[]): Condition[] {
  const members = new Set<number>()
  for (const { next } of changes) for (const id of next.isr) members.add(id)
  return [...members].flatMap((id) => {
    const broker = image.brokers.get(id)
    return broker === undefined ? [] : [{ key: brokerKey(id), modRevision: broker.revision }]
  })
}
