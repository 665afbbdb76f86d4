/** Says beforehand what a mirror would copy, what it needs, and what stays behind. It changes nothing. */
import { listGroups } from '../../client/admin/groups.ts'
import { ZERO_UUID } from '../../common/protocol/schema.ts'
import { counted, listed } from '../../common/runtime/words.ts'
import { neededTopics } from '../application-topics.ts'
import { isInternal, matcherOf } from '../mirror.ts'
import { addListed, atSource, distinct, sourceError } from '../problems.ts'
import { shareGroupsIn, unmovedRemarks } from '../share-groups.ts'
import { filterOffsets, mustSeeAllGroups, readGroups } from '../sync/group-offsets.ts'
import { syncTopics, type TopicPlan } from '../sync/topics.ts'
import { lostCopy } from '../topic-problems.ts'
import { hasEnded, namesOf } from '../topics.ts'
import { checkBrokers } from './check-brokers.ts'
import { checkRights } from './check-rights.ts'
import { checkSizes } from './check-sizes.ts'
import type { CommandContext } from './context.ts'
import { unfinished } from './ending.ts'
import type { CheckDraft, CheckReport } from './reports.ts'

const HOUR_MS = 3_600_000

export async function check(context: CommandContext): Promise<CheckReport> {
  const { mirror, snapshot, chosen, progress } = context
  const report: CheckDraft = {
    topics: [],
    groups: 0,
    acls: 0,
    staysBehind: [],
    neededBytes: 0,
    freeBytes: null,
    bytesPerSecond: null,
    hours: null,
    users: [],
    problems: [],
    remarks: [],
  }
  const step = <T>(work: Promise<T>): Promise<T | undefined> =>
    work.catch((error: unknown) => void report.problems.push(unfinished(error)))
  if (snapshot.sourceFailure) return { ...report, problems: [snapshot.sourceFailure.problem] }
  progress(`connecting to ${counted(mirror.source.brokers.length, 'broker')} of the source`)
  await Promise.all(
    mirror.source.brokers.map((broker) => step(atSource(mirror.source.connection(broker).versions()))),
  )
  if (report.problems.length > 0) return report
  const topics = chosen.flatMap((pair) => (hasEnded(pair) ? [] : (pair.theirs ?? [])))
  const synced = await step(syncTopics(mirror, chosen, true))
  for (const found of chosen.flatMap((pair) => pair.problem ?? lostCopy(mirror, pair) ?? [])) {
    // These come from an earlier mirror. Their remedies need a mirror that runs, so they must not prevent its start.
    if (found.kind === 'behind' || found.kind === 'late-writes')
      report.staysBehind.push(`${found.what} ${found.remedy}`)
    else report.problems.push(found)
  }
  addListed(
    report.staysBehind,
    namesOf(chosen.filter(hasEnded)),
    (list) => `The mirror of these topics has ended, so their later records stay behind: ${list}.`,
  )
  report.problems.push(...(synced?.problems ?? []))
  report.remarks.push(...(synced?.remarks ?? []))
  progress(`reading the first batches of ${counted(topics.length, 'topic')}`)
  await step(checkSizes(mirror, topics, synced?.plans ?? [], report))
  checkTopics(context, synced?.plans ?? [], report)
  progress('reading groups, ACLs and users')
  await step(mustSeeAllGroups(mirror))
  await step(checkBrokers(mirror, report))
  await step(checkGroups(context, new Set(namesOf(topics)), report))
  await step(checkRights(context, namesOf(topics), report))
  return { ...report, problems: distinct(report.problems) }
}

function checkTopics(
  { mirror, snapshot }: CommandContext,
  plans: readonly TopicPlan[],
  { staysBehind, remarks, hours }: CheckDraft,
): void {
  const where = (fits: (plan: TopicPlan) => boolean): string[] =>
    plans.filter(fits).map(({ pair }) => pair.name)
  addListed(
    staysBehind,
    snapshot.leftOut.filter((name) => !isInternal(name)),
    (list) => `The mirror's settings leave out these topics: ${list}.`,
  )
  for (const key of new Set(plans.flatMap(({ leftOut }) => leftOut)))
    addListed(
      staysBehind,
      where(({ leftOut }) => leftOut.includes(key)),
      (list) => `The setting ${key} of ${list} stays behind.`,
    )
  staysBehind.push(
    "The topics get this cluster's number of replicas. Transactional ids begin again, so a job must end its transactions at the source.",
  )
  addListed(
    remarks,
    mirror.settings.topics.filter((pattern) => !namesOf(snapshot.pairs).some(matcherOf([pattern]))),
    (list) => `The source shows no topic for the regular expression ${list}.`,
  )
  if (mirror.source.settings.login || mirror.source.settings.tls)
    remarks.push(
      "The source hides the topics and groups that the mirror's user may not describe. Compare the list with yours.",
    )
  addListed(
    remarks,
    where(({ pair }) => pair.state === 'waiting' && pair.ours !== undefined),
    (list) => `These topics are empty here, and will refuse writers until the cut-over: ${list}.`,
  )
  const copyMs = Math.max(HOUR_MS, (hours ?? 0) * HOUR_MS)
  addListed(
    remarks,
    where(({ note }) => (note.tombstonesMs ?? Infinity) < copyMs),
    (list) =>
      `The copy of ${list} stops if it is behind for longer than delete.retention.ms. Raise that setting at the source.`,
  )
  addListed(
    remarks,
    where(({ pair }) => pair.theirs.id === ZERO_UUID),
    (list) =>
      `The source has no ids for ${list}, so the mirror may not notice that such a topic was recreated. Kafka has them from 2.8 on.`,
  )
}

async function checkGroups(
  { mirror, snapshot }: CommandContext,
  topics: ReadonlySet<string>,
  report: CheckDraft,
): Promise<void> {
  const [all, found] = await atSource(
    Promise.all([listGroups(mirror.source), readGroups(mirror, mirror.source)]),
  )
  const { offsets, failures, unlisted } = found
  // These come first, because the printed list is cut off.
  report.staysBehind.unshift(
    ...neededTopics(topics, snapshot.leftOut, found).map(
      ({ why }) => `${why} The mirror's settings leave that topic out. To copy it, add it to --topics.`,
    ),
    ...unmovedRemarks(shareGroupsIn(found)),
  )
  const groups = filterOffsets(offsets, ({ topic }) => topics.has(topic))
  const idsOf = (fits: (group: (typeof all)[number]) => boolean): string[] =>
    all.filter(fits).map(({ groupId }) => groupId)
  if (unlisted !== undefined) report.problems.push(sourceError(unlisted).problem)
  report.groups = groups.size
  addListed(
    report.staysBehind,
    idsOf(({ groupId }) => !mirror.takesGroup(groupId)),
    (list) => `The mirror's settings leave out these groups: ${list}.`,
  )
  addListed(
    report.remarks,
    idsOf(({ type }) => type === 'Streams'),
    (list) => `These Streams applications need group.protocol=classic here: ${list}.`,
  )
  addListed(
    report.remarks,
    [...filterOffsets(offsets, ({ topic }, group) => groups.has(group) && !topics.has(topic)).keys()],
    (list) => `These groups also have offsets of topics that are not mirrored: ${list}.`,
  )
  const [error] = failures.values()
  if (error)
    report.problems.push({
      ...sourceError(error).problem,
      what: `The source does not show the groups ${listed([...failures.keys()])}: ${error.text}`,
    })
}
