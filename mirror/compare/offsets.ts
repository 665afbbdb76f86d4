/**
 * Compares each group's offsets in the topics that move, and plans the last commits.
 *
 *   the offset here          the group here   result
 *   a copy, or none          has no members   it gets the source's offset
 *   a copy, or none          has members      a difference, because the coordinator takes commits only from members
 *   from a client            any              it stays; a difference if the source's offset is higher, or has risen since
 *   the source has none      never ran here   it is deleted, because people delete a group to read its topics again
 *   the source has none      has run here     it stays, because the group has moved and then expired at the source
 */
import { forEachKey } from '../../client/admin/coordinators.ts'
import { partitionName } from '../../client/admin/leaders.ts'
import type { LateGroup } from '../../common/mirror.ts'
import { listed } from '../../common/runtime/words.ts'
import type { Activity } from '../commands/activity.ts'
import type { CommandContext } from '../commands/context.ts'
import { addListed } from '../problems.ts'
import {
  committedByClients,
  filterOffsets,
  type GroupOffset,
  type Groups,
  offsetLookup,
  offsetSum,
} from '../sync/group-offsets.ts'
import { isMirrored, type LinkedPair } from '../topics.ts'
import type { Findings } from './compare.ts'

/** Committing this offset deletes a copied one. */
const NO_OFFSET = -1

/** Why a group continues at another offset than the source's. Without a remedy, that is expected. */
const REASONS = {
  moved: {
    text: 'has run here, and keeps its offsets. If that was only a trial, reset them, or it skips records',
    remedy: undefined,
  },
  both: {
    text: 'has run here, and has continued reading at the source afterwards, so its consumers from there would skip records',
    remedy:
      "Set its offsets here to the source's, with kafka-consumer-groups --reset-offsets. It then repeats what it has read here beyond them.",
  },
  behind: {
    text: 'has committed here, but has read further at the source, so it would process records again',
    remedy:
      'Let it catch up here, or set its offsets here with kafka-consumer-groups --reset-offsets, which skips the records between.',
  },
  members: {
    text: "has members here, so it cannot get the source's offsets",
    remedy: 'Stop its consumers here, repeat the cut-over, and start them again.',
  },
  beyond: {
    text: "was beyond the source's end",
    remedy:
      'Move its offsets at the source into the log, with kafka-consumer-groups --reset-offsets. If nobody uses the group, delete it there, with all its offsets.',
  },
}

export interface OffsetPlan {
  /** Includes the offsets that are equal already, so that their retention begins again. */
  readonly commits: Map<string, GroupOffset[]>
  /** The groups whose offsets these commits change. */
  readonly outdated: Set<string>
  /** Where each group of the source continues here, after the commits. */
  readonly positions: Map<string, GroupOffset[]>
  /** The groups that continue at other offsets than the source's. */
  readonly doubtfulGroups: LateGroup[]
}

export async function compareOffsets(
  { mirror, snapshot }: CommandContext,
  pairs: readonly LinkedPair[],
  activity: Activity,
  here: Groups,
  { differences, remarks }: Findings,
): Promise<OffsetPlan> {
  const plan: OffsetPlan = {
    commits: new Map(),
    outdated: new Set(),
    positions: new Map(),
    doubtfulGroups: [],
  }
  const ends = new Map(activity.partitions.map((one) => [partitionName(one), one.end]))
  const states = new Map(
    [...snapshot.pairs.filter(isMirrored), ...pairs].map(({ name, ours }) => [name, ours.state!]),
  )
  const [offsetHere, offsetThere] = [offsetLookup(here.offsets), offsetLookup(activity.groups)]
  const differing = filterOffsets(
    here.offsets,
    (one, group) => ends.has(partitionName(one)) && one.offset !== offsetThere(group, one)?.offset,
  )
  const fromClients = new Map(
    await forEachKey([...differing.keys()], async (group) => {
      const found = await committedByClients(mirror.target, group, here.offsets.get(group)!, states)
      return [group, new Set(found.map(partitionName))] as const
    }),
  )
  const isFromClient = (group: string, one: GroupOffset): boolean =>
    fromClients.get(group)?.has(partitionName(one)) ?? false
  const overtaken = Map.groupBy(mirror.store.get('groups')?.overtaken ?? [], ([group]) => group)

  for (const [group, offsets] of filterOffsets(activity.groups, (one) => ends.has(partitionName(one)))) {
    const hasMembers = here.active.includes(group)
    const hasReadOn = (name: string): boolean =>
      overtaken.get(group)?.some(([, topic, sum]) => topic === name && offsetSum(offsets, name) > sum) ===
      true
    const results = offsets.map((there) => {
      const present = offsetHere(group, there)?.offset ?? NO_OFFSET
      const isOwn = isFromClient(group, there)
      const offset = isOwn || hasMembers ? present : Math.min(there.offset, ends.get(partitionName(there))!)
      if (offset !== present) plan.outdated.add(group)
      let reason: keyof typeof REASONS = hasMembers ? 'members' : 'beyond'
      if (isOwn) reason = offset > there.offset ? 'moved' : 'behind'
      if (reason === 'moved' && hasReadOn(there.topic)) reason = 'both'
      return { there, next: { ...there, offset }, isOwn, reason }
    })
    plan.positions.set(
      group,
      results.map(({ next }) => next),
    )
    if (!hasMembers)
      plan.commits.set(
        group,
        results.filter(({ isOwn }) => !isOwn).map(({ next }) => next),
      )
    const unequal = results.filter(({ there, next }) => there.offset !== next.offset)
    for (const [reason, some] of Map.groupBy(unequal, (one) => one.reason)) {
      const { text, remedy } = REASONS[reason]
      const why = `${text}: ${listed(some.map(({ there, next }) => `${partitionName(there)} is at ${next.offset === NO_OFFSET ? 'no offset' : next.offset} here and at ${there.offset} there`))}.`
      plan.doubtfulGroups.push({ group, why })
      if (remedy !== undefined)
        differences.push({ subject: { group }, what: `The group ${group} ${why}`, remedy })
    }
  }

  const joined = new Set(
    here.listing.filter(({ protocolType }) => protocolType !== '').map(({ groupId }) => groupId),
  )
  const hasRunHere = (group: string): boolean =>
    joined.has(group) ||
    here.offsets.get(group)!.some((one) => isFromClient(group, one) || !states.has(one.topic))
  // A missing offset counts only if the source's coordinator has answered for the group.
  const orphans = filterOffsets(
    differing,
    (one, group) =>
      activity.allGroups.offsets.has(group) && !offsetThere(group, one) && !isFromClient(group, one),
  )
  const { kept = [], deleted = [] } = Object.groupBy(orphans.keys(), (group) =>
    hasRunHere(group) ? 'kept' : 'deleted',
  )
  for (const group of deleted) {
    const removals = orphans.get(group)!.map((one) => ({ ...one, offset: NO_OFFSET }))
    plan.commits.set(group, [...(plan.commits.get(group) ?? []), ...removals])
    plan.outdated.add(group)
  }
  addListed(
    remarks,
    deleted,
    (list) =>
      `The source no longer has offsets of these groups, so after the cut-over their copies are gone too: ${list}.`,
  )
  addListed(
    remarks,
    kept,
    (list) =>
      `The source no longer has offsets of these groups. They have moved here, so they keep their copies: ${list}.`,
  )
  return plan
}
