/** Says beforehand what a mirror would copy, what it needs, and what stays behind. It changes nothing. */
import { forEachKey } from '../../client/admin/coordinators.ts'
import { listGroups } from '../../client/admin/groups.ts'
import { partitionName } from '../../client/admin/leaders.ts'
import { describeLogDirs, type LogDir } from '../../client/admin/log-dirs.ts'
import { EARLIEST, LATEST } from '../../client/admin/offsets.ts'
import { describeConfigs } from '../../client/admin/configs.ts'
import { describeQuotas } from '../../client/admin/quotas.ts'
import { describeUsers } from '../../client/admin/users.ts'
import type { Cluster, TopicPartition } from '../../client/cluster.ts'
import type { MirrorProblem } from '../../common/mirror.ts'
import { ZERO_UUID } from '../../common/protocol/schema.ts'
import { atOnce } from '../../common/runtime/at-once.ts'
import { formatBytes } from '../../common/units.ts'
import { counted } from '../../diagnosis/words.ts'
import { takeBatches } from '../copy/batches.ts'
import { isInternal, matcherOf, type Mirror } from '../mirror.ts'
import { atSource, distinct, listed, problem, sourceStop } from '../problems.ts'
import { fetchOne, offsetAt, withLeader } from '../requests.ts'
import {
  aclsOf,
  aclText,
  copiesOf,
  covers,
  OUR_PRINCIPALS,
  sourceAcls,
  withoutAuthorizer,
} from '../sync/acls.ts'
import { mustSeeAllGroups, readGroups } from '../sync/group-offsets.ts'
import { select } from '../sync/groups.ts'
import { syncTopics, type TopicPlan } from '../sync/topics.ts'
import { BRIEFLY, hasEnded, lostCopy, partitionsOf, type Topic } from '../topics.ts'
import { unfinished } from './ending.ts'
import { type Job, namesOf } from './job.ts'
import type { CheckReport } from './reports.ts'

const SAMPLE_BYTES = 64 * 1024
const TRIAL = { partitions: 4, fetchBytes: 2 * 2 ** 20, intervals: 0.6 }
const HOUR_MS = 3_600_000

type Draft = {
  -readonly [Key in keyof CheckReport]: CheckReport[Key] extends readonly (infer Item)[]
    ? Item[]
    : CheckReport[Key]
}

interface Sample extends TopicPartition {
  readonly start: number
  readonly end: number
  /** Computed from the first batches. */
  readonly bytes: number
}

export async function check(job: Job): Promise<CheckReport> {
  const { mirror, scene, chosen, progress } = job
  const report: Draft = {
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
  if (scene.sourceFailure) return { ...report, problems: [scene.sourceFailure.problem] }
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
  say(
    report.staysBehind,
    namesOf(chosen.filter(hasEnded)),
    (list) => `The mirror of these topics has ended, so their further records stay behind: ${list}.`,
  )
  report.problems.push(...(synced?.problems ?? []))
  report.remarks.push(...(synced?.remarks ?? []))
  progress(`reading the first batches of ${counted(topics.length, 'topic')}`)
  await step(checkSizes(mirror, topics, synced?.plans ?? [], report))
  checkTopics(job, synced?.plans ?? [], report)
  progress('reading groups, ACLs and users')
  await step(mustSeeAllGroups(mirror))
  await step(checkGroups(mirror, new Set(namesOf(topics)), report))
  await step(checkRights(job, namesOf(topics), report))
  return { ...report, problems: distinct(report.problems) }
}

function say(into: string[], names: readonly string[], sentence: (list: string) => string): void {
  if (names.length > 0) into.push(sentence(listed(names)))
}

function checkTopics(
  { mirror, scene }: Job,
  plans: readonly TopicPlan[],
  { staysBehind, remarks, hours }: Draft,
): void {
  const where = (fits: (plan: TopicPlan) => boolean): string[] =>
    plans.filter(fits).map(({ pair }) => pair.name)
  say(
    staysBehind,
    scene.leftOut.filter((name) => !isInternal(name)),
    (list) => `The mirror's settings leave out these topics: ${list}.`,
  )
  for (const key of new Set(plans.flatMap(({ leftOut }) => leftOut)))
    say(
      staysBehind,
      where(({ leftOut }) => leftOut.includes(key)),
      (list) => `The setting ${key} of ${list} stays behind.`,
    )
  staysBehind.push(
    "The topics get this cluster's number of replicas. Transactional ids begin again, so a job must end its transactions at the source.",
  )
  say(
    remarks,
    mirror.settings.topics.filter((pattern) => !namesOf(scene.pairs).some(matcherOf([pattern]))),
    (list) => `The source shows no topic for the regular expression ${list}.`,
  )
  if (mirror.source.settings.login || mirror.source.settings.tls)
    remarks.push(
      "The source hides the topics and groups that the mirror's user may not describe. Compare the list with yours.",
    )
  say(
    remarks,
    where(({ pair }) => pair.state === 'waiting' && pair.ours !== undefined),
    (list) => `These topics are empty here, and will refuse writers until the cut-over: ${list}.`,
  )
  const copyMs = Math.max(HOUR_MS, (hours ?? 0) * HOUR_MS)
  say(
    remarks,
    where(({ note }) => (note.tombstonesMs ?? Infinity) < copyMs),
    (list) =>
      `The copy of ${list} stops if it is behind for longer than delete.retention.ms. Raise that setting at the source.`,
  )
  say(
    remarks,
    where(({ pair }) => pair.theirs.id === ZERO_UUID),
    (list) =>
      `The source has no ids for ${list}, so the mirror may not notice that such a topic was made again. Kafka has them from 2.8 on.`,
  )
}

async function checkSizes(
  mirror: Mirror,
  topics: readonly Topic[],
  plans: readonly TopicPlan[],
  report: Draft,
): Promise<void> {
  const { source, target, settings } = mirror
  const samples = await samplesOf(source, topics, report.problems)
  const [theirs, ours] = await Promise.all([logDirsOf(source), logDirsOf(target)])
  const sizes = Map.groupBy(theirs?.flatMap(({ replicas }) => replicas) ?? [], partitionName)
  const planOf = new Map(plans.map((plan) => [plan.pair.name, plan]))
  const sizeOf = (sample: Sample): number => {
    const told = sizes.get(partitionName(sample))?.map(({ sizeBytes }) => sizeBytes)
    // A tiered topic is larger than its log directories.
    return told && !planOf.get(sample.topic)?.leftOut.includes('remote.storage.enable')
      ? Math.max(...told)
      : sample.bytes
  }
  const byTopic = Map.groupBy(samples, ({ topic }) => topic)
  report.topics = topics.map(({ name, partitions }) => ({
    name,
    partitions,
    bytes: sum((byTopic.get(name) ?? []).map(sizeOf)),
  }))
  const { entries } = (
    await describeConfigs(target, [{ type: 'broker', name: String(target.brokers[0]!.nodeId) }])
  )[0]!
  // The brokers of a machine share its disks.
  const nodes = [...new Map(target.brokers.map((broker) => [broker.host, broker])).values()]
  const replicas = Number(
    entries.find(({ name }) => name === 'default.replication.factor')?.value ??
      Math.min(3, target.brokers.length),
  )
  const stored = sum(
    ours?.flatMap((dir) =>
      dir.replicas.filter(({ topic }) => byTopic.has(topic)).map(({ sizeBytes }) => sizeBytes),
    ) ?? [],
  )
  report.neededBytes = Math.max(0, replicas * sum(report.topics.map(({ bytes }) => bytes)) - stored)
  report.freeBytes = ours
    ? sum(
        ours
          .filter((dir) => nodes.some(({ nodeId }) => nodeId === dir.nodeId))
          .map(({ usableBytes }) => usableBytes ?? 0),
      )
    : null
  if (report.neededBytes > (report.freeBytes ?? Infinity)) {
    const what = `The copy needs ${formatBytes(report.neededBytes)} for ${counted(replicas, 'replica')}, and the disks here have ${formatBytes(report.freeBytes!)} free.`
    if (plans.some(({ note }) => note.own['remote.storage.enable'] === 'true'))
      report.remarks.push(`${what} The bucket must take the rest.`)
    else
      report.problems.push(
        problem(
          'refused',
          {},
          what,
          'Enlarge the disks, choose fewer topics, or set remote.storage.enable under topicSettings of the mirror.',
        ),
      )
  }
  const rate = await trialRate(mirror, samples)
  if (rate === undefined) return
  report.bytesPerSecond = Math.round(Math.min(rate, nodes.length * settings.maxBytesPerSecond))
  report.hours = report.neededBytes / replicas / report.bytesPerSecond / 3600
}

/** Reading also proves the right to read, and finds old message formats. */
async function samplesOf(
  source: Cluster,
  topics: readonly Topic[],
  problems: MirrorProblem[],
): Promise<Sample[]> {
  const samples: Sample[] = []
  const failed = new Set<string>()
  await forEachKey(topics.flatMap(partitionsOf), async (place) => {
    try {
      if (failed.has(place.topic)) return
      await withLeader(source, place, async (from) => {
        const [start, end] = await Promise.all([offsetAt(from, EARLIEST), offsetAt(from, LATEST)])
        const batches = takeBatches(place, (await fetchOne(from, start, SAMPLE_BYTES, start < end)).records)
        const share =
          (end - start) / ((batches.at(-1)?.lastOffset ?? start) + 1 - (batches[0]?.baseOffset ?? start))
        samples.push({
          ...place,
          start,
          end,
          bytes: Math.round(share * sum(batches.map(({ sizeBytes }) => sizeBytes))),
        })
      })
    } catch (error) {
      if (!failed.has(place.topic)) problems.push(sourceStop(error, place).problem)
      failed.add(place.topic)
    }
  })
  return samples
}

/** The bytes a second at which this machine reads the largest partitions. */
async function trialRate(
  { source, clock, settings }: Mirror,
  samples: readonly Sample[],
): Promise<number | undefined> {
  const largest = samples.toSorted((one, other) => other.bytes - one.bytes).slice(0, TRIAL.partitions)
  const begunMs = clock.monotonicMs()
  let bytes = 0
  const goesOn = (): boolean =>
    clock.monotonicMs() - begunMs < TRIAL.intervals * settings.intervalMs &&
    bytes < settings.maxBytesPerSecond
  await atOnce(TRIAL.partitions, largest, async (sample) => {
    for (let offset = sample.start; offset < sample.end && goesOn();) {
      const { records } = await atSource(
        withLeader(source, sample, (from) => fetchOne(from, offset, TRIAL.fetchBytes)),
        sample,
      )
      bytes += records.length
      offset = (takeBatches(sample, records).at(-1)?.lastOffset ?? Infinity) + 1
    }
  })
  return bytes === 0 ? undefined : (1000 * bytes) / Math.max(1, clock.monotonicMs() - begunMs)
}

async function checkGroups(mirror: Mirror, topics: ReadonlySet<string>, report: Draft): Promise<void> {
  const [all, { offsets, failures, unlisted }] = await atSource(
    Promise.all([listGroups(mirror.source), readGroups(mirror, mirror.source)]),
  )
  const groups = select(offsets, ({ topic }) => topics.has(topic))
  const idsOf = (fits: (group: (typeof all)[number]) => boolean): string[] =>
    all.filter(fits).map(({ groupId }) => groupId)
  if (unlisted !== undefined) report.problems.push(sourceStop(unlisted).problem)
  report.groups = groups.size
  say(
    report.staysBehind,
    idsOf(({ groupId }) => !mirror.takesGroup(groupId)),
    (list) => `The mirror's settings leave out these groups: ${list}.`,
  )
  say(
    report.staysBehind,
    idsOf(({ type }) => type === 'Share'),
    (list) => `This cluster has no share groups, so ${list} cannot move.`,
  )
  say(
    report.remarks,
    idsOf(({ type }) => type === 'Streams'),
    (list) => `These Streams applications need group.protocol=classic here: ${list}.`,
  )
  say(
    report.remarks,
    [...select(offsets, ({ topic }, group) => groups.has(group) && !topics.has(topic)).keys()],
    (list) => `These groups also have offsets of topics that are not mirrored: ${list}.`,
  )
  const [error] = failures.values()
  if (error)
    report.problems.push({
      ...sourceStop(error).problem,
      what: `The source does not show the groups ${listed([...failures.keys()])}: ${error.text}`,
    })
}

async function checkRights({ mirror, scene }: Job, topics: readonly string[], report: Draft): Promise<void> {
  const { source, target, settings } = mirror
  const { staysBehind, remarks } = report
  const usersOf = (cluster: Cluster): Promise<string[]> =>
    describeUsers(cluster, null, BRIEFLY).then(namesOf, () => [])
  const [acls, here, theirs, ours, quotas] = await Promise.all([
    sourceAcls(mirror),
    aclsOf(target),
    usersOf(source),
    usersOf(target),
    describeQuotas(source, {}, BRIEFLY).catch(() => undefined),
  ])
  const { login } = source.settings
  const own = typeof login === 'object' && 'user' in login ? login.user : undefined
  const copies = copiesOf(acls, topics, scene.own, mirror.takesGroup)
  const taken = copies.filter(({ made }) => made.length > 0)
  if (quotas?.length !== 0)
    staysBehind.push(
      `The source's quotas stay behind${quotas ? `. It has ${quotas.length}` : ', if it has any'}.`,
    )
  if (!settings.acls) staysBehind.push("The source's ACLs stay behind, because the mirror has acls: false.")
  if (here === undefined && taken.length > 0) staysBehind.push(withoutAuthorizer(taken.length))
  if (here !== undefined) {
    report.acls = taken.length
    const allowing = taken.filter(
      ({ acl }) =>
        acl.resourceType === 'Topic' && acl.permission === 'allow' && acl.principal !== `User:${own}`,
    )
    say(
      remarks,
      topics.filter((name) => !allowing.some(({ acl }) => covers(acl, name))),
      (list) => `No ACL comes along for ${list}. Give their clients rights with add-user.`,
    )
    say(
      staysBehind,
      copies.filter(({ made }) => made.length === 0).map(({ acl }) => aclText(acl)),
      (list) => `ACLs of the cluster, of other topics and of clients without a login stay behind: ${list}.`,
    )
    say(
      remarks,
      taken.filter(({ acl, made }) => made[0] !== acl).map(({ acl }) => aclText(acl)),
      (list) => `These ACLs count only for the mirrored topics here: ${list}.`,
    )
    staysBehind.push(
      'Passwords, super users and rights that are no ACLs stay behind. Each client needs a user with rights here.',
    )
  }
  const entitled = new Set(
    taken.flatMap(({ acl }) => /^User:(?!\*$|ANONYMOUS$)(.+)/s.exec(acl.principal)?.[1] ?? []),
  )
  const users = [...new Set([...theirs, ...entitled])]
    .filter((name) => name !== own && !ours.includes(name) && !OUR_PRINCIPALS.test(`User:${name}`))
    .sort()
  if (here === undefined)
    say(staysBehind, users, (list) => `This cluster checks no rights, so these users stay behind: ${list}.`)
  else report.users = users
  say(
    remarks,
    ours.filter((name) => entitled.has(name)),
    (list) => `These users exist here, and get the rights of the source's users of the same name: ${list}.`,
  )
}

/** Undefined if the cluster does not show them. */
function logDirsOf(cluster: Cluster): Promise<(LogDir & { readonly nodeId: number })[] | undefined> {
  const ofBroker = async ({ nodeId }: { nodeId: number }) =>
    (await describeLogDirs(cluster, nodeId)).map((dir) => ({ ...dir, nodeId }))
  return Promise.all(cluster.brokers.map(ofBroker)).then(
    (all) => all.flat(),
    () => undefined,
  )
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, one) => total + one, 0)
}
