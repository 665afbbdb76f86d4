/**
 * Eligible replicas: they have left the in-sync replicas, but may still lead (KIP-966).
 *
 * While fewer than `min.insync.replicas` are in sync, the leader acknowledges nothing. So a replica that leaves at such
 * a time still has every acknowledged record, as long as its broker vouches for its logs. The partition's state lists
 * these replicas. The leader acknowledges nothing until a state without them is written. So each acknowledged record is
 * on all in-sync and eligible replicas, even if `min.insync.replicas` changes.
 */
import type { BrokerRegistration, PartitionImage } from './image.ts'
import type { PartitionState } from './keys.ts'

export type EligibleReplicas = ReadonlyMap<number, number>

/** For a state whose leader may lack acknowledged records. The other replicas truncate what the leader lacks. */
export const NONE_ELIGIBLE: EligibleReplicas = new Map()

/**
 * Returns every replica that had all acknowledged records when it last reported, with the last revision at which that
 * was certain.
 */
export function holdersOf({ isr, isrRevision, eligible = NONE_ELIGIBLE }: PartitionImage): EligibleReplicas {
  return new Map([...eligible, ...isr.map((id): [number, number] => [id, isrRevision])])
}

/** Whether the broker has lost nothing since `revision` that was on its disks. A power cut does not change that. */
export function hasKeptDisk(broker: BrokerRegistration | undefined, revision: number): boolean {
  const { completeSince = Infinity, syncedSince = Infinity } = broker ?? {}
  return Math.min(completeSince, syncedSince) <= revision
}

export interface EligibleOptions {
  /** The replicas that the partition has with the next state. */
  readonly replicas: readonly number[]
  /** Whether acks=all is accepted with these in-sync replicas. */
  readonly areEnough: (isr: readonly number[]) => boolean
  /** The brokers that stay in sync may have lost power without anybody's knowledge, and records with it. */
  readonly mayBeDead: boolean
}

/** Returns the eligible replicas for `next`, the state that follows `before`. */
export function eligibleAfter(
  before: PartitionImage,
  next: PartitionState,
  { replicas, areEnough, mayBeDead }: EligibleOptions,
): EligibleReplicas {
  const left = [...holdersOf(before)].filter(([id]) => !next.isr.includes(id) && replicas.includes(id))
  if (left.length === 0) return NONE_ELIGIBLE
  const mayGoOn = next.leader !== -1 && areEnough(next.isr)
  return mayGoOn && !mayBeDead ? NONE_ELIGIBLE : new Map(left)
}

/** Returns `passedOver` for `next`. `isAway`: the broker is not there with its replica. */
export function passedOverAfter(
  before: PartitionImage,
  next: PartitionState,
  { isUnclean, isAway }: { readonly isUnclean: boolean; readonly isAway: (id: number) => boolean },
): number[] {
  const { passedOver = [] } = before
  // One of them has taken over, so no acknowledged record is missing.
  if (!isUnclean && passedOver.includes(next.leader)) return []
  const away = isUnclean ? holdersOf(before).keys().filter(isAway) : []
  return [...new Set([...passedOver, ...away])].filter((id) => !next.isr.includes(id))
}
