/** Finds and deletes an application's changelogs and repartition topics. */
import {
  type GroupOffset,
  isConsumerGroup,
  listGroupOffsets,
  listGroups,
} from '../../../client/admin/groups.ts'
import { deleteTopics } from '../../../client/admin/topic-changes.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { KafkaError } from '../../../common/protocol/errors.ts'
import { decodeMetadata, ownTopicsOf, STEPS } from '../../../streams/tasks/offset-metadata.ts'
import { exceptionOf, ToolError } from '../../failures.ts'
import { listText, type Session, topicsOf } from './options.ts'

/** What follows the application's id and a dash. */
const INTERNAL_NAME =
  /.-(changelog|repartition|subscription-(registration|response)-topic)$|(^|-)KTABLE-FK-JOIN-SUBSCRIPTION-(REGISTRATION|RESPONSE)-\d+-topic$/
const GENERATED_NAME = /^(KSTREAM|KTABLE|COGROUPKSTREAM)-/

function isInternalTo(applicationId: string, topic: string): boolean {
  return topic.startsWith(`${applicationId}-`) && INTERNAL_NAME.test(topic.slice(applicationId.length + 1))
}

/** The name `shop-v2-counts-changelog` fits both `shop` and `shop-v2`. Such a topic goes if the offsets of `shop` list it. */
export async function topicsToDelete(session: Session, offsets: readonly GroupOffset[]): Promise<string[]> {
  const { given, terminal, cluster, applicationId, allTopics } = session
  const ofUser = new Set([...topicsOf(given, 'input'), ...topicsOf(given, 'intermediate')])
  const fitting = allTopics.filter((topic) => isInternalTo(applicationId, topic) && !ofUser.has(topic))
  const isSpecified = given.has('internal-topics')
  const wanted = isSpecified ? [...new Set(topicsOf(given, 'internal'))] : fitting
  const wrong = wanted.find((topic) => !fitting.includes(topic))
  if (wrong !== undefined) throw invalidTopic(`${applicationId} has no internal topic ${wrong}.`)

  const groups = (await listGroups(cluster))
    .filter((group) => isConsumerGroup(group) || group.type === 'Streams')
    .map(({ groupId }) => groupId)
  const [knowledge, isOwn] = [
    knowledgeOf(offsets, topicsOf(given, 'input')),
    ownTopicsOf(applicationId, offsets),
  ]
  const otherIdsOf = (topic: string): string[] => (isOwn(topic) ? [] : longerIdsOf(applicationId, topic))
  const topics = wanted.filter((topic) => {
    const ids = otherIdsOf(topic)
    const group = ids.find((id) => groups.includes(id))
    const owner = group ?? (knowledge === 'all' && !isSpecified ? ids[0] : undefined)
    if (owner === undefined) return true
    const reason = `The topic ${topic} stays, because its name also fits the ${group ? 'group' : 'application'} ${owner}. If it belongs to ${owner}, leave it, because that application would lose its records. If it belongs to ${applicationId}, delete it with kafka-topics --delete.`
    if (isSpecified) throw invalidTopic(reason)
    terminal.log('WARN', reason)
    return false
  })
  if (isSpecified) return topics

  // Most stores have dashes in their names. So for Java, an id without a group counts only if it has a topic of the same name.
  const hasTwin = (id: string): boolean =>
    fitting.some((one) => isInternalTo(id, one) && fitting.includes(applicationId + one.slice(id.length)))
  const hidden = await hiddenGroups(cluster, new Set(topics.flatMap(otherIdsOf)))
  const doubtful = topics.filter((topic) =>
    otherIdsOf(topic).some((id) => knowledge === 'none' || hidden.has(id) || hasTwin(id)),
  )
  if (doubtful.length === 0) return topics
  const own = topics.filter((topic) => !doubtful.includes(topic))
  throw new ToolError(
    `The topics ${listText(doubtful)} may belong to another application, such as ${otherIdsOf(doubtful[0]!)[0]}. The offsets of ${applicationId} do not list them, so nothing was reset or deleted.`,
    'java.lang.IllegalStateException',
    `To keep them, add --internal-topics ${own.join() || "''"}\nIf they belong to ${applicationId}, add --internal-topics ${topics.join()}`,
  )
}

/** The groups of which this user may not know whether they exist. */
async function hiddenGroups(cluster: Cluster, ids: ReadonlySet<string>): Promise<Set<string>> {
  const hidden = new Set<string>()
  for (const id of ids)
    await listGroupOffsets(cluster, id).catch((error: unknown) => {
      if (error instanceof KafkaError && error.error === 'GROUP_AUTHORIZATION_FAILED') hidden.add(id)
      else if (!(error instanceof KafkaError && error.error === 'GROUP_ID_NOT_FOUND')) throw error
    })
  return hidden
}

/** The other applications whose internal topic could have this name. */
function longerIdsOf(applicationId: string, topic: string): string[] {
  const name = topic.slice(applicationId.length + 1)
  if (GENERATED_NAME.test(name)) return []
  return Array.from(name.matchAll(/-/g), ({ index }) => `${applicationId}-${name.slice(0, index)}`).filter(
    (id) => isInternalTo(id, topic),
  )
}

/** How many internal topics the committed offsets name: `all` with our Streams, only the consumed ones with Java, and `none` after a tool's commit. */
function knowledgeOf(offsets: readonly GroupOffset[], inputs: readonly string[]): 'all' | 'some' | 'none' {
  const committed = offsets.filter(({ metadata }) => decodeMetadata(metadata))
  const isOurs = committed.some(({ offset, metadata }) =>
    decodeMetadata(metadata)!.marks.some(([name, value]) => name.startsWith(STEPS) && value === offset),
  )
  // An input that is deleted takes its offsets along, and with them the names of its stores.
  const hasAll = inputs.length > 0 && inputs.every((input) => offsets.some(({ topic }) => topic === input))
  if (isOurs && hasAll && committed.length === offsets.length) return 'all'
  return committed.length > 0 ? 'some' : 'none'
}

function invalidTopic(advice: string): ToolError {
  return new ToolError(
    'Invalid topic specified in the --internal-topics option. Ensure that the topics specified are all internal topics. Do a dry run without the --internal-topics option to see the list of all internal topics that can be deleted.',
    undefined,
    advice,
  )
}

export async function deleteInternalTopics(
  { given, terminal, cluster }: Session,
  topics: readonly string[],
): Promise<void> {
  const how = given.has('internal-topics') ? 'specified' : 'inferred'
  terminal.out(`Deleting ${how} internal topics ${listText(topics)}`)
  const results = given.has('dry-run') || topics.length === 0 ? [] : await deleteTopics(cluster, topics)
  const failed = results.filter(({ error }) => error)
  for (const { name, error } of failed) terminal.err(`ERROR: deleting topic ${name}\n${exceptionOf(error)}`)
  if (failed.length > 0)
    throw new ToolError('Encountered an error deleting one or more topics', 'java.lang.RuntimeException')
  terminal.out('Done.')
}
