/** Gives the groups the source's last offsets, while a cut-over has closed their topics. */
import { partitionName } from '../../client/admin/leaders.ts'
import type { LateGroup } from '../../common/mirror.ts'
import { listed, problem } from '../problems.ts'
import { commitCopies, filterOffsets, offsetLookup, readGroups } from '../sync/group-offsets.ts'
import type { Activity } from './activity.ts'
import { type CommandContext, refuseFor } from './context.ts'

/** Returns the groups that do not get the source's offsets. */
export async function commitLast(
  { mirror }: CommandContext,
  { groups }: Activity,
  ends: ReadonlyMap<string, readonly number[]>,
): Promise<LateGroup[]> {
  const wanted = new Map(
    [...filterOffsets(groups, ({ topic, partition }) => partition < ends.get(topic)!.length)].map(
      ([group, offsets]) => [
        group,
        offsets.map((one) => ({
          ...one,
          offset: Math.min(one.offset, ends.get(one.topic)![one.partition]!),
        })),
      ],
    ),
  )
  const refusals = await commitOrRefuse(mirror, wanted)
  const here = offsetLookup(
    (await readGroups(mirror, mirror.target, { known: refusals.map(({ group }) => group) })).offsets,
  )
  const refused = new Set(refusals.map(({ group }) => group))
  return [
    ...filterOffsets(
      groups,
      (one, group) =>
        (refused.has(group) || one.offset > ends.get(one.topic)![one.partition]!) &&
        here(group, one)?.offset !== one.offset,
    ),
  ].map(([group, offsets]) => ({
    group,
    why: `${refused.has(group) ? 'has run here, and keeps its offsets' : "was beyond the source's end"}: ${listed(offsets.map((one) => `${partitionName(one)} is at ${here(group, one)?.offset ?? 'no offset'} here and at ${one.offset} there`))}.`,
  }))
}

/** People delete a group to read its topics again. The offset -1 stands for none, and replaces only copied offsets. */
export async function dropDeleted(
  { mirror }: CommandContext,
  { groups }: Activity,
  asked: ReadonlySet<string>,
  topics: ReadonlySet<string>,
): Promise<string[]> {
  const theirs = offsetLookup(groups)
  const stale = filterOffsets(
    (await readGroups(mirror, mirror.target)).offsets,
    (one, group) => asked.has(group) && topics.has(one.topic) && !theirs(group, one),
  )
  const refusals = await commitOrRefuse(
    mirror,
    new Map([...stale].map(([group, offsets]) => [group, offsets.map((one) => ({ ...one, offset: -1 }))])),
  )
  const dropped = [...stale.keys()].filter((name) => !refusals.some(({ group }) => group === name))
  return dropped.length > 0
    ? [`The source no longer has offsets of these groups, so their copies are gone too: ${listed(dropped)}.`]
    : []
}

/** Returns the groups that have run here. */
async function commitOrRefuse(
  mirror: CommandContext['mirror'],
  groups: Activity['groups'],
): Promise<LateGroup[]> {
  const refusals = await commitCopies(mirror, groups, 'closing')
  const remedy = 'Repeat the cut-over. To leave the group behind, add it to excludeGroups of the mirror.'
  refuseFor(
    refusals
      .filter(({ isOurs }) => !isOurs)
      .map(({ group, why }) => problem('refused', {}, `The group ${group} ${why}`, remedy)),
  )
  return refusals
}
