/** Checks that each application moves as a whole: with its state, its retry topics, and the offsets that match its state. */
import { listed } from '../../common/runtime/words.ts'
import { partitionName } from '../../client/admin/leaders.ts'
import { isChangelog, isConnectConfigs, neededTopics, ownersOf } from '../application-topics.ts'
import type { Activity } from '../commands/activity.ts'
import type { CommandContext } from '../commands/context.ts'
import { command } from '../problems.ts'
import { filterOffsets, type Groups, offsetLookup } from '../sync/group-offsets.ts'
import { hasEnded, type LinkedPair, namesOf } from '../topics.ts'
import type { Difference, Findings } from './compare.ts'

export function compareApplications(
  { mirror, snapshot }: CommandContext,
  pairs: readonly LinkedPair[],
  activity: Activity,
  groupsHere: Groups,
  { differences, remarks }: Findings,
): void {
  const moving = new Set(namesOf(pairs))
  const later = new Set(
    namesOf(snapshot.pairs.filter((pair) => pair.theirs && !hasEnded(pair) && !moving.has(pair.name))),
  )
  for (const { topic, why, isCertain } of neededTopics(
    moving,
    [...snapshot.leftOut, ...later],
    activity.allGroups,
  )) {
    const what = `${why} That topic ${later.has(topic) ? 'is not part of this cut-over, so it refuses writes here' : 'is not mirrored, so its records stay behind'}.`
    const remedy = later.has(topic)
      ? 'Add it to --topics.'
      : `Copy it with: ${command('start', topic)}. Then cut it over together with the others.`
    if (isCertain && !mirror.excludesTopic(topic)) differences.push({ subject: { topic }, what, remedy })
    else remarks.push(what)
  }
  differences.push(
    ...stateWithoutOffsets(moving, later, activity.allGroups, groupsHere),
    ...runningWorkers(activity),
  )
}

/** A changelog may move before the application's input. The application must have stopped, and its last offsets must be here. */
function stateWithoutOffsets(
  moving: ReadonlySet<string>,
  later: ReadonlySet<string>,
  there: Groups,
  here: Groups,
): Difference[] {
  const ids = there.listing.map(({ groupId }) => groupId)
  const owners = new Set([...moving].filter(isChangelog).map((topic) => ownersOf(topic, ids)[0]))
  const offsetHere = offsetLookup(here.offsets)
  const unsettled = filterOffsets(
    there.offsets,
    (one, group) =>
      owners.has(group) &&
      later.has(one.topic) &&
      (there.active.includes(group) || (offsetHere(group, one)?.offset ?? -1) < one.offset),
  )
  return [...unsettled].map(([group, offsets]) => ({
    subject: { group },
    what: `The state of the application ${group} moves, but its last offsets of ${listed(offsets.map(partitionName))} are not here. It would count records twice.`,
    remedy:
      'Stop it at the source, and repeat the cut-over when mirror status shows offsets from after that moment.',
  }))
}

/** The workers here start the connectors as soon as the config topic is cut over. Workers read that topic without an assignment. */
function runningWorkers({ partitions, allGroups }: Activity): Difference[] {
  const all = allGroups.listing.filter(({ protocolType }) => protocolType === 'connect')
  return partitions
    .filter(({ topic, end }) => isConnectConfigs(topic) && end > 0)
    .flatMap(({ topic }) => {
      const named = all.filter(({ groupId }) => topic.startsWith(groupId))
      const running = (named.length > 0 ? named : all)
        .filter(({ hasMembers }) => hasMembers)
        .map(({ groupId }) => groupId)
      if (running.length === 0) return []
      return {
        subject: { topic },
        what: `The Connect workers of ${listed(running)} still run at the source. The connectors in ${topic} would run in both clusters.`,
        remedy: 'Stop these workers.',
      }
    })
}
