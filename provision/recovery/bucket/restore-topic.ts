/** Brings a deleted topic back while the cluster runs (docs/design/restore.md). */
import { FINAL_UPLOADS_MS } from '../../../broker/bucket/backup.ts'
import { nodeOfBroker } from '../../../broker/config/node-brokers.ts'
import { checkNewTopicName, isInternalTopic, plainName } from '../../../broker/metadata/topic-names.ts'
import type { KafkaError } from '../../../common/protocol/errors.ts'
import type { GroupsBack, LiveCluster } from '../../on-host/restore/cluster-jobs.ts'
import { EXIT_CODES, type Outcome } from '../../operator/outcome.ts'
import { tellNowAndThen } from '../../operator/progress.ts'
import { ProvisionError, UsageError } from '../../operator/provision-error.ts'
import { candidatesFor, type Choice, plannedFrom, readHoldings } from './deleted-topics.ts'
import {
  entriesOf,
  lossesOf,
  nothingStored,
  placed,
  type PlacedTopic,
  type PlannedTopic,
  refuseLaterRelease,
  withoutRetention,
} from './planned-topic.ts'
import {
  type Corrections,
  correctionsText,
  type Findings,
  findingsText,
  paragraphs,
  refuseLosses,
  retentionText,
  section,
  summaryOf,
} from './report.ts'
import type { Consent, Site } from './site.ts'
import { checkRoom, stage, type Staged, surveyed } from './stage.ts'

/** Brokers write the marks of a deletion within this time. */
const MARKS_MS = 10_000
const POLL_MS = 250
const ATTEMPTS = 3

export interface TopicWish extends Choice {
  /** The topic's new name. */
  readonly as?: string | undefined
  /** Also check the tiered records, which no download reads. */
  readonly readAll?: boolean
}

export async function restoreTopic(site: Site, wish: TopicWish, consent: Consent): Promise<Outcome> {
  const name = wish.as ?? wish.topic
  checkName(name)
  const holdings = await readHoldings(site)
  const { cluster, stored } = holdings
  const presentId = cluster.topics.find((topic) => topic.name === name)?.id
  const unfinished = stored.find(
    ({ id, deletedMs }) => id === presentId && (wish.id ?? id) === id && deletedMs !== undefined,
  )
  if (unfinished !== undefined) {
    const found = { topics: [summaryOf({ ...plannedFrom(unfinished), name })], losses: [], remarks: [] }
    await consent.confirm(
      `An earlier restore has brought ${name} back.`,
      'give its groups their offsets',
      name,
    )
    return site.changing(`restore the group offsets of ${name}`, () => finish(site, found, []))
  }
  const [chosen, ...others] = candidatesFor(wish, holdings)
  refuseTakenName(name, { ...wish, id: chosen!.id }, cluster)
  const nodes = site.nodes.map(({ id }) => id)
  const brokers = cluster.brokers.filter(({ id }) => nodes.includes(nodeOfBroker(id, nodes)))
  const topic = placed({ ...(await whenFinal(site, chosen!)), name }, brokers, nodes.length)
  const found = { topics: [summaryOf(topic)], losses: lossesOf(topic), remarks: remarksOn(topic, others) }
  refuseLaterRelease([topic.stored])
  refuseLosses(found.losses, consent)
  await checkRoom(site, [topic])
  await consent.confirm(
    paragraphs(findingsText(found), retentionText(consent)),
    `download ${wish.topic} and create it as ${name}`,
    name,
  )
  return site.changing(`restore the topic ${name} (${topic.id})`, async () => {
    const { topics, losses, aborted } = await bringBack(site, topic, cluster, { ...wish, ...consent })
    return finish(site, { ...found, topics: topics.map(summaryOf), losses }, aborted)
  })
}

function checkName(name: string): void {
  if (isInternalTopic(name))
    throw new UsageError(`${name} is an internal topic. Choose another name with --as NAME`)
  try {
    checkNewTopicName(name)
  } catch (error) {
    throw new UsageError((error as KafkaError).detail)
  }
}

function refuseTakenName(name: string, { topic, id }: Choice, { topics }: LiveCluster): void {
  const other = topics.find((each) => plainName(each.name) === plainName(name))?.name
  if (other === undefined) return
  const restore = `npm run provision -- restore --topic ${topic} --id ${id}`
  throw new ProvisionError(
    [
      `the cluster has another topic ${other}. A client may have created it automatically. It was not changed.`,
      `To restore beside it: ${restore} --as ${name}-restored`,
      `To get the name back, stop the clients of ${other}, delete that topic, and run: ${restore}${name === topic ? '' : ` --as ${name}`}`,
    ].join('\n'),
  )
}

const finalCount = ({ stored }: PlannedTopic): number =>
  stored.partitions.filter(({ state }) => state === 'final').length

/** Waits while the last leaders may still upload, because the restore would shut them out. */
function whenFinal({ ask, clock, progress }: Site, chosen: PlannedTopic): Promise<PlannedTopic> {
  const tell = tellNowAndThen(progress, clock)
  const startedMs = clock.now()
  return progress.step('verify', async () => {
    for (;;) {
      const [stored = nothingStored(chosen.id)] = await ask('survey', {
        topicIds: [chosen.id],
        depth: 'listing',
      })
      const { deletedMs, partitions, badManifests } = stored
      if (partitions.length > 0 && partitions.every(({ state }) => state === 'purged'))
        throw new ProvisionError(`the purge of ${chosen.name} has begun, so it cannot be restored`)
      const topic = plannedFrom(stored)
      const due = topic.partitions - finalCount(topic) - badManifests.length
      const endMs =
        deletedMs === undefined ? startedMs + MARKS_MS : Math.min(deletedMs, startedMs) + FINAL_UPLOADS_MS
      if ((due <= 0 && deletedMs !== undefined) || clock.now() >= endMs) return topic
      tell([
        `waiting for the last uploads of ${due} partitions, for at most ${Math.ceil((endMs - clock.now()) / 1000)} s`,
      ])
      await clock.sleep(Math.max(POLL_MS, (clock.now() - startedMs) / 20))
    }
  })
}

function remarksOn(topic: PlannedTopic, others: readonly PlannedTopic[]): string[] {
  const { name, stored } = topic
  return [
    ...others
      .map(summaryOf)
      .map(
        ({ id, offsets, deletedAt = 'at an unknown time' }) =>
          `another topic of this name has ${offsets} offsets, and was deleted ${deletedAt}. To choose it: --id ${id}`,
      ),
    ...(stored.deletedMs === undefined
      ? ['the bucket has no mark of the deletion, and so no offsets of groups']
      : []),
    ...stored.partitions.flatMap(({ partition, state, endOffset }) =>
      state === 'final'
        ? []
        : `${name}-${partition}: THE END MAY BE MISSING, from offset ${endOffset} on. Its last leader did not finish the upload`,
    ),
  ]
}

async function bringBack(
  site: Site,
  topic: PlacedTopic,
  { clusterId }: LiveCluster,
  wish: TopicWish & Consent,
): Promise<Staged> {
  const { ask, progress } = site
  const { name, id: topicId } = topic
  await progress.step('take', () => ask('take', { clusterId, topicId }))
  const losses: string[] = []
  const ids = new Set(topic.assignment.flat())
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    // Before the download, which is quick if an earlier attempt has done it.
    const cluster = await ask('readCluster', {})
    refuseTakenName(name, { ...wish, id: topicId }, cluster)
    const brokers = cluster.brokers.filter(({ id }) => ids.has(id))
    if (brokers.length < ids.size) break
    const taken = await surveyed(
      site,
      [topic],
      [topicId],
      wish.readAll && attempt === 0 ? 'content' : 'listing',
    )
    const staged = await stage(site, taken, { clusterId, topicId, acceptLoss: wish.acceptLoss })
    losses.push(...staged.losses)
    const entries = entriesOf(wish.keepRecords ? withoutRetention(staged.topics[0]!) : staged.topics[0]!)
    if (await progress.step('create', () => ask('publish', { name, entries, brokers })))
      return { ...staged, losses }
  }
  throw new ProvisionError(
    `brokers have stopped during the restore, so ${name} was not created. Run this again when all run. The downloads are kept`,
  )
}

async function finish(
  { ask, progress }: Site,
  found: Findings,
  aborted: Corrections['aborted'],
): Promise<Outcome> {
  const { name, id } = found.topics[0]!
  const back = await progress.step('groups', () => ask('finishTopic', { name, id }))
  const ok = back.left.every(({ hasNewer }) => hasNewer)
  return {
    exitCode: ok ? EXIT_CODES.done : EXIT_CODES.unwell,
    text: paragraphs(
      `${name} is back.`,
      findingsText(found),
      correctionsText({ ...back, aborted }),
      groupsText(back, name),
    ),
    json: { ok, ...found, aborted, ...back },
  }
}

function groupsText({ groups, left }: GroupsBack, name: string): string {
  const lines = (hasNewer: boolean): string[] =>
    left.flatMap((each) =>
      each.hasNewer === hasNewer ? `${each.group}, ${name}-${each.partition}: ${each.offset}` : [],
    )
  return paragraphs(
    section('These groups have their offsets again', groups),
    section('These groups have committed newer offsets, which stay. They had', lines(true)),
    section('These groups refuse their offsets. Stop their consumers, and run this again', lines(false)),
  )
}
