/** Finds, lists and purges the topics that the bucket has and the running cluster lacks. */
import type { StoredTopic } from '../../../broker/bucket/restore/survey.ts'
import type { LiveCluster } from '../../on-host/restore/cluster-jobs.ts'
import { EXIT_CODES, type Outcome } from '../../operator/outcome.ts'
import { ProvisionError } from '../../operator/provision-error.ts'
import { safeSettings } from '../known-topics.ts'
import { isLeftOut, type PlannedTopic } from './planned-topic.ts'
import { offsetsIn, paragraphs, section, summaryOf, topicsTable } from './report.ts'
import { type Consent, onAllNodes, type Site } from './site.ts'
import type { Top } from '../../on-host/restore/bucket-jobs.ts'
import { isoOf } from './moment.ts'
import { isInternalTopic } from '../../../common/protocol/internal-topics.ts'

const USUAL_REPLICAS = 3

export interface Choice {
  readonly topic: string
  readonly id?: string | undefined
}

export interface Holdings {
  readonly top: Top
  readonly cluster: LiveCluster
  readonly stored: readonly StoredTopic[]
  /** Those that the cluster lacks. Topics with records come first, and of these the last that was deleted. */
  readonly deleted: readonly PlannedTopic[]
}

/** Throws ProvisionError unless the backup is this cluster's. */
export function readHoldings({ ask, progress, url }: Site): Promise<Holdings> {
  return progress.step('read', async (result) => {
    const top = await ask('readTop', {})
    const { owner } = top
    const stored = await ask('survey', { depth: 'manifests' })
    if (owner?.isRestoring === true)
      throw new ProvisionError(
        `a restore from ${url} is not finished. To finish it: npm run provision -- restore --from-bucket`,
      )
    // After the survey, so that a new topic does not count as deleted.
    const cluster = await ask('readCluster', {})
    if (owner !== undefined && owner.clusterId !== cluster.clusterId)
      throw new ProvisionError(
        `${url} belongs to the cluster ${owner.clusterId}, and this is ${cluster.clusterId}. Nothing was changed. To read topics from it: --topic NAME --source ${url}`,
      )
    const present = new Set(cluster.topics.map(({ id, name }) => id ?? name))
    const timeOf = ({ deletedMs, updatedMs }: StoredTopic): number => deletedMs ?? updatedMs
    const deleted = stored
      .filter(({ id, name = id }) => !present.has(id) && !present.has(name) && !isLeftOut(name))
      .sort((a, b) => Math.sign(offsetsIn(b)) - Math.sign(offsetsIn(a)) || timeOf(b) - timeOf(a))
    result(url)
    return { top, cluster, stored, deleted: deleted.map(plannedFrom) }
  })
}

/** Without any readable manifest, the topic keeps all its records. Without a mark, too, its id is its name. */
export function plannedFrom(stored: StoredTopic): PlannedTopic {
  const { id, name = id, description, badManifests } = stored
  const unknown = {
    name,
    replicationFactor: USUAL_REPLICAS,
    configs: Object.fromEntries(safeSettings(name)),
    dataKeys: '',
  }
  const partitions =
    description?.partitions ?? Math.max(1, ...badManifests.map(({ partition }) => partition + 1))
  return { ...unknown, ...description, partitions, id, stored }
}

/** Returns at least one topic, the likeliest first. `isPast`: the topic may have had another name since. */
export function candidatesFor(
  { topic, id }: Choice,
  { deleted, cluster }: Holdings,
  isPast = false,
): PlannedTopic[] {
  const found = deleted.filter((each) =>
    isPast ? each.id === id : each.name === topic && (id ?? each.id) === each.id,
  )
  if (found.length > 0) return found
  const exists = cluster.topics.some(({ name }) => name === topic) ? `${topic} exists, and ` : ''
  throw new ProvisionError(
    `${exists}the bucket has no deleted topic ${topic}${id === undefined ? '' : ` with the id ${id}`}. Nothing was changed. ` +
      (exists ? `For its earlier state: --at TIME --as ${topic}-restored. ` : '') +
      'To see what it has: npm run provision -- restore --list',
  )
}

export interface SetAsideSummary {
  readonly topic: string
  readonly at: string
  /** `lost`: a leader lacked the records. `restored`: a restore has replaced the log. */
  readonly why: string
  readonly partitions: readonly number[]
  readonly command: string
}

/** The logs that an election or a restore has replaced, the latest first. */
export function setAsideIn(stored: readonly StoredTopic[]): SetAsideSummary[] {
  const all = stored
    .filter(({ name = '' }) => !isInternalTopic(name))
    .flatMap(({ id, name: topic = id, partitions }) => {
      const ends = partitions.flatMap(({ partition, formerEnds = [] }) =>
        formerEnds.map((end) => ({ ...end, partition })),
      )
      return Array.from(
        Map.groupBy(
          ends.filter(({ endOffset }) => endOffset > 0),
          ({ sinceMs }) => sinceMs,
        ),
        ([sinceMs, same]) => ({
          topic,
          at: isoOf(sinceMs),
          why: same[0]!.why,
          partitions: same.map(({ partition }) => partition),
          command: `npm run provision -- restore --topic ${topic} --at ${isoOf(sinceMs - 1)} --with-later --id=${id} --as ${topic}-restored`,
        }),
      )
    })
  return all.sort((a, b) => b.at.localeCompare(a.at))
}

export function setAsideText(all: readonly SetAsideSummary[]): string {
  const lines = all.map(
    ({ topic, at, why, partitions, command }) =>
      `${why === 'lost' ? `A LEADER LACKED RECORDS of ${topic}-${partitions.join()}` : `a restore replaced ${topic}`} at ${at}: ${command}`,
  )
  return section('Former logs that are set aside', lines)
}

type Points = { readonly from: string; readonly to: string } | null

async function pointsOf({ ask }: Site): Promise<Points> {
  const { point, oldestMs } = await ask('findPoint', {})
  return point ? { from: isoOf(oldestMs!), to: isoOf(point.takenMs) } : null
}

function pointsText(points: Points): string {
  if (points === null) return ''
  return `Restore points range from ${points.from} to ${points.to}.\nFor a topic as it was: npm run provision -- restore --topic NAME --at TIME --as NEW-NAME`
}

/** For the backup of another cluster. */
export async function listAll(site: Site): Promise<Outcome> {
  const stored = await site.ask('survey', { depth: 'manifests' })
  const topics = stored
    .filter(({ name }) => !isLeftOut(name))
    .map((each) => summaryOf(plannedFrom(each)))
    .sort((a, b) => (a.name < b.name ? -1 : 1))
  const points = await pointsOf(site)
  const text =
    topics.length === 0 ? `${site.url} has no topic.` : paragraphs(topicsTable(topics), pointsText(points))
  return { exitCode: EXIT_CODES.done, text, json: { ok: true, topics, points } }
}

export async function listDeleted(site: Site): Promise<Outcome> {
  const { deleted, stored } = await readHoldings(site)
  const [topics, setAside] = [deleted.map(summaryOf), setAsideIn(stored)]
  const points = await pointsOf(site)
  const text = paragraphs(
    topics.length === 0
      ? 'The bucket has no deleted topic.'
      : paragraphs(topicsTable(topics), 'To restore one: npm run provision -- restore --topic NAME'),
    setAsideText(setAside),
    pointsText(points),
  )
  return { exitCode: EXIT_CODES.done, text, json: { ok: true, topics, setAside, points } }
}

export async function purgeDeleted(site: Site, choice: Choice, { confirm }: Consent): Promise<Outcome> {
  const holdings = await readHoldings(site)
  const topics = candidatesFor(choice, holdings).map(summaryOf)
  if (topics.length > 1)
    throw new ProvisionError(
      paragraphs(
        `several deleted topics had the name ${choice.topic}. Choose one with --id ID`,
        topicsTable(topics),
      ),
    )
  const { name, id: topicId } = topics[0]!
  await confirm(topicsTable(topics), `remove the records of ${name} from the bucket for good`, name)
  await site.changing(`purge the deleted topic ${name} (${topicId})`, () =>
    site.progress.step('purge', async () => {
      // An interrupted restore may have left downloads.
      await onAllNodes(site, ({ ask }) => ask('download', { replicas: [], topicId }))
      await site.ask('purge', { clusterId: holdings.cluster.clusterId, topicId })
    }),
  )
  const text = `${name} is purged. A bucket with versions keeps the earlier versions until they expire.`
  return { exitCode: EXIT_CODES.done, text, json: { ok: true, topics } }
}
