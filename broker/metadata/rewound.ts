/**
 * Handles a quorum that was restored from a backup. Such a quorum names leaders that have been deposed since, in old
 * leader epochs. Brokers that followed them would lose records that were acknowledged later.
 *
 * But brokers that kept running remember the later states. Where the quorum has an earlier state than a broker knew,
 * the partition has no leader, as if its leader had just died. It keeps the last known leader epoch and in-sync
 * replicas. The broker writes this state into the quorum, and the controller elects a leader in a new epoch.
 *
 * Topics, settings, quotas, users and ACLs are people's decisions, so the backup's version counts. A topic that is
 * missing in the backup is not restored. Its logs are renamed and kept (replica-manager.ts). A partition that was moved
 * since the backup moves back (`withNamedReplicas`).
 */
import type { Clock } from '../../common/runtime/clock.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import type { Decision } from './controller-decisions.ts'
import type { MetadataImage, PartitionImage } from './image.ts'
import type { PartitionState } from './keys.ts'

const NO_LEADER = -1
const RETRY_MS = 500

/** States that the quorum has forgotten, by topic id and partition index. */
export type ForgottenStates = Map<string, PartitionState>

export const forgottenKey = (topicId: string, index: number): string => `${topicId}/${index}`

/** Returns the states in `before` that are later than those in `restored`. */
export function forgottenStates(before: MetadataImage, restored: MetadataImage): ForgottenStates {
  const forgotten: ForgottenStates = new Map()
  for (const { name, id, partitions } of before.topics.values()) {
    const topic = restored.topics.get(name)
    if (topic?.id !== id) continue
    for (const known of partitions) {
      const found = topic.partitions[known.index]
      if (found === undefined || known.stateRevision === 0 || !isLater(known, found)) continue
      forgotten.set(forgottenKey(id, known.index), {
        leader: NO_LEADER,
        leaderEpoch: known.leaderEpoch,
        isr: known.isr,
        // The quorum gives out the forgotten revisions again, for other changes. Only revisions up to the restored
        // state's still mean what they did.
        isrRevision: Math.min(known.isrRevision, found.stateRevision),
        eligible: new Map(
          [...(known.eligible ?? [])].map(([id, revision]) => [id, Math.min(revision, found.stateRevision)]),
        ),
      })
    }
  }
  return forgotten
}

/** `known` is later if its leader epoch is higher, or if it has another leader or ISR at a higher revision. */
function isLater(known: PartitionImage, found: PartitionImage): boolean {
  if (known.leaderEpoch !== found.leaderEpoch) return known.leaderEpoch > found.leaderEpoch
  const differs = known.leader !== found.leader || !hasSameMembers(known.isr, found.isr)
  return differs && known.stateRevision > found.stateRevision
}

/** Whether the quorum has the forgotten state again, or a later one. */
export function isRemembered(forgotten: PartitionState, found: PartitionState): boolean {
  if (found.leaderEpoch !== forgotten.leaderEpoch) return found.leaderEpoch > forgotten.leaderEpoch
  return found.leader === NO_LEADER && hasSameMembers(found.isr, forgotten.isr)
}

/** The revision alone does not tell, because a restored quorum gives out revisions again. */
export function isSameState(a: PartitionImage, b: PartitionImage): boolean {
  return (
    a.stateRevision === b.stateRevision &&
    a.leaderEpoch === b.leaderEpoch &&
    a.leader === b.leader &&
    hasSameMembers(a.isr, b.isr) &&
    (a.eligible?.size ?? 0) === (b.eligible?.size ?? 0)
  )
}

function hasSameMembers(a: readonly number[], b: readonly number[]): boolean {
  return a.length === b.length && a.every((id) => b.includes(id))
}

/** Returns the decisions that write the forgotten states. `image` must already show them in place of the quorum's. */
export function reminders(image: MetadataImage, forgotten: ForgottenStates): Decision[] {
  return [...image.topics.values()].flatMap(({ name, id, partitions }) =>
    partitions.flatMap((expected) => {
      const next = forgotten.get(forgottenKey(id, expected.index))
      return next === undefined ? [] : [{ topic: name, expected, next }]
    }),
  )
}

/** Repeats `work` until `isDone`. Other brokers do the same work, so much of it may already be done. */
export async function untilDone(
  isDone: () => boolean,
  work: () => Promise<unknown>,
  { clock, logger, signal }: { clock: Clock; logger: Logger; signal: AbortSignal },
): Promise<void> {
  while (!isDone() && !signal.aborted) {
    await work().catch((error: unknown) =>
      logger.warn({ error }, 'cannot write the newer partition states back yet'),
    )
    if (!isDone()) await clock.sleep(RETRY_MS, signal).catch(() => {})
  }
}
