/**
 * The comparison that decides a cut-over: will each application find here what it had at the source? It changes nothing, so the
 * dry run makes it too. A difference refuses the cut-over, unless the operator has named its topic or group.
 */
import { forEachKey } from '../../client/admin/coordinators.ts'
import type { MirrorProblem } from '../../common/mirror.ts'
import type { Activity } from '../commands/activity.ts'
import { type CommandContext, refuseFor } from '../commands/context.ts'
import type { Report } from '../commands/reports.ts'
import { continuation, tailOf } from '../copy/log-ends.ts'
import { matcherOf, type Mirror } from '../mirror.ts'
import { partitionKey } from '../notes.ts'
import { atSource, diverged, patternOf, problem } from '../problems.ts'
import { withLeader } from '../requests.ts'
import { readAllGroups } from '../sync/group-offsets.ts'
import type { LinkedPair } from '../topics.ts'
import { compareApplications } from './applications.ts'
import { compareLogStarts, type Trim } from './log-starts.ts'
import { compareOffsets, type OffsetPlan } from './offsets.ts'

export interface Difference {
  /** What the operator must name to accept it. */
  readonly subject: { readonly topic: string } | { readonly group: string }
  readonly what: string
  /** How to remove the difference. */
  readonly remedy: string
  /** The remedy deletes records, so it comes last. */
  readonly deletes?: true
}

export interface Findings {
  readonly differences: Difference[]
  readonly remarks: string[]
}

export interface Comparison extends Report, OffsetPlan {
  readonly trims: readonly Trim[]
}

/** `pairs` are the topics that move, with their present states. `activity` is the source after its clients have stopped. */
export async function compareClusters(
  context: CommandContext,
  pairs: readonly LinkedPair[],
  activity: Activity,
): Promise<Comparison> {
  const { mirror, command } = context
  const findings: Findings = { differences: [], remarks: [] }
  // Offsets mean nothing in logs that differ.
  refuseFor(await compareLogEnds(mirror, pairs, activity))
  const groupsHere = await readAllGroups(mirror, mirror.target, { known: activity.groups.keys() })
  for (const error of groupsHere.failures.values()) throw error
  compareApplications(context, pairs, activity, groupsHere, findings)
  const plan = await compareOffsets(context, pairs, activity, groupsHere, findings)
  const trims = await compareLogStarts(context, pairs, plan.positions, findings)

  const accepts = {
    topics: matcherOf(command.acceptTopics ?? []),
    groups: matcherOf(command.acceptGroups ?? []),
  }
  const { differences, remarks } = findings
  const problems: MirrorProblem[] = []
  for (const { subject, what, remedy, deletes } of differences) {
    const [kind, name] =
      'topic' in subject ? (['topics', subject.topic] as const) : (['groups', subject.group] as const)
    const accept = `To accept the difference, add: --accept-${kind} ${patternOf(name)}`
    if (accepts[kind](name)) remarks.push(`Accepted: ${what}`)
    else
      problems.push(
        problem(
          'differs',
          'topic' in subject ? subject : {},
          what,
          deletes ? `${accept}. ${remedy}` : `${remedy} ${accept}`,
        ),
      )
  }
  return { ...plan, trims, problems, remarks }
}

/** Equal end offsets do not prove equal records, so this also compares the last batches. Only a fail-over accepts a difference here. */
async function compareLogEnds(
  { source, target, store }: Mirror,
  pairs: readonly LinkedPair[],
  { partitions }: Activity,
): Promise<MirrorProblem[]> {
  const byName = new Map(pairs.map((pair) => [pair.name, pair]))
  const found = await forEachKey(partitions, async ({ topic, partition, end }) => {
    const [{ ours, theirs }, at] = [byName.get(topic)!, { topic, partition }]
    const tail = await withLeader(target, at, tailOf, ours.id)
    const key = partitionKey(ours.id, partition)
    const { continues } = await atSource(
      withLeader(source, at, (leader) => continuation(store, key, leader, tail), theirs.id),
      at,
    )
    if (!continues || tail.end < end) return [diverged(at, tail.end - 1)]
    if (tail.end === end) return []
    return [
      problem(
        'writer',
        { topic },
        `${topic} received records at the source during the cut-over.`,
        `Stop the programs that write to ${topic}. Then repeat the cut-over.`,
      ),
    ]
  })
  return found.flat()
}
