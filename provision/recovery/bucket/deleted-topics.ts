/** Finds, lists and purges the topics that the bucket has and the running cluster lacks. */
import type { StoredTopic } from '../../../broker/bucket/restore/survey.ts'
import type { LiveCluster } from '../../on-host/restore/cluster-jobs.ts'
import { EXIT_CODES, type Outcome } from '../../operator/outcome.ts'
import { ProvisionError } from '../../operator/provision-error.ts'
import { safeSettings } from '../known-topics.ts'
import { isLeftOut, type PlannedTopic } from './planned-topic.ts'
import { offsetsIn, paragraphs, summaryOf, topicsTable } from './report.ts'
import { type Consent, onAllNodes, type Site } from './site.ts'

const USUAL_REPLICAS = 3

export interface Choice {
  readonly topic: string
  readonly id?: string | undefined
}

export interface Holdings {
  readonly cluster: LiveCluster
  readonly stored: readonly StoredTopic[]
  /** Those that the cluster lacks. Topics with records come first, and of these the last that was deleted. */
  readonly deleted: readonly PlannedTopic[]
}

/** Throws ProvisionError unless the backup is this cluster's. */
export function readHoldings({ ask, progress, url }: Site): Promise<Holdings> {
  return progress.step('read', async (result) => {
    const [{ owner }, stored] = await Promise.all([ask('readTop', {}), ask('survey', { depth: 'manifests' })])
    if (owner?.isRestoring === true)
      throw new ProvisionError(
        `a restore from ${url} is not finished. To finish it: npm run provision -- restore --from-bucket`,
      )
    // After the survey, so that a new topic does not count as deleted.
    const cluster = await ask('readCluster', {})
    if (owner !== undefined && owner.clusterId !== cluster.clusterId)
      throw new ProvisionError(
        `${url} belongs to the cluster ${owner.clusterId}, and this is ${cluster.clusterId}. Nothing was changed.`,
      )
    const present = new Set(cluster.topics.map(({ id, name }) => id ?? name))
    const timeOf = ({ deletedMs, updatedMs }: StoredTopic): number => deletedMs ?? updatedMs
    const deleted = stored
      .filter(({ id, name = id }) => !present.has(id) && !present.has(name) && !isLeftOut(name))
      .sort((a, b) => Math.sign(offsetsIn(b)) - Math.sign(offsetsIn(a)) || timeOf(b) - timeOf(a))
    result(url)
    return { cluster, stored, deleted: deleted.map(plannedFrom) }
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

/** Returns at least one topic, the likeliest first. */
export function candidatesFor({ topic, id }: Choice, { deleted, cluster }: Holdings): PlannedTopic[] {
  const found = deleted.filter((each) => each.name === topic && (id ?? each.id) === each.id)
  if (found.length > 0) return found
  const exists = cluster.topics.some(({ name }) => name === topic) ? `${topic} exists, and ` : ''
  throw new ProvisionError(
    `${exists}the bucket has no deleted topic ${topic}${id === undefined ? '' : ` with the id ${id}`}. Nothing was changed. ` +
      'To see what it has: npm run provision -- restore --list',
  )
}

export async function listDeleted(site: Site): Promise<Outcome> {
  const topics = (await readHoldings(site)).deleted.map(summaryOf)
  const text =
    topics.length === 0
      ? 'The bucket has no deleted topic.'
      : paragraphs(topicsTable(topics), 'To bring one back: npm run provision -- restore --topic NAME')
  return { exitCode: EXIT_CODES.done, text, json: { ok: true, topics } }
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
