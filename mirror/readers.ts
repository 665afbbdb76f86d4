/** Finds the consumers that read topics at the source. */
import { forEachKey } from '../client/admin/coordinators.ts'
import { describeGroup } from '../client/admin/groups.ts'
import type { MirrorProblem } from '../common/mirror.ts'
import type { Mirror } from './mirror.ts'
import { isError, problem } from './problems.ts'
import { type ByGroup, filterOffsets, readGroups, offsetSum } from './sync/group-offsets.ts'
import { namesOf, type TopicPair } from './topics.ts'

/** The group's members that read the topics. With `hasOffsets`, members whose assignment is unknown count too. */
export async function membersOf(
  { source }: Mirror,
  group: string,
  topics: ReadonlySet<string>,
  hasOffsets: boolean,
): Promise<string[]> {
  try {
    const { members, state } = await describeGroup(source, group)
    // A group has no assignment while it rebalances.
    const isUnclear = state !== 'Stable' || members.every(({ assignment }) => assignment.length === 0)
    return members
      .filter(
        ({ assignment }) => (isUnclear && hasOffsets) || assignment.some(({ topic }) => topics.has(topic)),
      )
      .map(({ clientId, host }) => `${clientId} on ${host.replace(/^\//, '')}`)
  } catch (error) {
    if (!isError(error, 'GROUP_ID_NOT_FOUND')) throw error
    return hasOffsets ? ['clients of another group protocol'] : []
  }
}

/** For each group, the sum of its offsets in a topic. */
export function offsetSums(groups: ByGroup, name: string): [group: string, sum: number][] {
  return [...filterOffsets(groups, ({ topic }) => topic === name)].map(([group, offsets]) => [
    group,
    offsetSum(offsets, name),
  ])
}

/** Reports the groups that still read a topic at the source after its cut-over. A source that was shut down has none. */
export async function lateReaders(mirror: Mirror, pairs: readonly TopicPair[]): Promise<MirrorProblem[]> {
  const { source, store } = mirror
  const moved = namesOf(
    pairs.filter(
      ({ name, state, theirs }) =>
        state === 'cut-over' && theirs?.source === store.get('ended', name)?.source,
    ),
  )
  const groups = moved.length > 0 && (await readGroups(mirror, source).catch(() => undefined))
  if (!groups) return []
  const late = new Map<string, string>()
  for (const topic of moved) {
    const stored = store.get('ended', topic)?.offsetSums
    const before = new Map(stored)
    for (const [group, sum] of stored ? offsetSums(groups.offsets, topic) : [])
      if (sum > (before.get(group) ?? -1)) late.set(group, topic)
  }
  // A consumer that has read everything commits nothing new.
  await forEachKey(groups.active, async (group) => {
    const described = await describeGroup(source, group).catch(() => undefined)
    const assigned = described?.members
      .flatMap(({ assignment }) => assignment)
      .find(({ topic }) => moved.includes(topic))
    if (assigned) late.set(group, assigned.topic)
  })
  return [...late].map(([group, topic]) =>
    problem(
      'late-reads',
      { topic },
      `The group ${group} has read ${topic} at the source after the cut-over. It gets no new records there.`,
      'Move its consumers here. They repeat what they have read there since the cut-over. Then add the group to excludeGroups of the mirror, or delete it at the source, with its offsets there.',
    ),
  )
}
