/** Finds and deletes an application's changelogs and repartition topics. Only their names say who owns them. */
import { isConsumerGroup, listGroups } from '../../../client/admin/groups.ts'
import { deleteTopics } from '../../../client/admin/topic-changes.ts'
import { exceptionOf, ToolError } from '../../failures.ts'
import { listText, type Session, topicsOf } from './options.ts'

/** What follows the application's id and a dash. */
const INTERNAL_NAME =
  /.-(changelog|repartition|subscription-(registration|response)-topic)$|(^|-)KTABLE-FK-JOIN-SUBSCRIPTION-(REGISTRATION|RESPONSE)-\d+-topic$/

function isInternalTo(applicationId: string, topic: string): boolean {
  return topic.startsWith(`${applicationId}-`) && INTERNAL_NAME.test(topic.slice(applicationId.length + 1))
}

/** The name `shop-v2-counts-changelog` fits both `shop` and `shop-v2`. If a group has the longer id, the topic stays. */
export async function topicsToDelete(session: Session): Promise<string[]> {
  const { given, terminal, cluster, applicationId, allTopics } = session
  const ofUser = new Set([...topicsOf(given, 'input'), ...topicsOf(given, 'intermediate')])
  const fitting = allTopics.filter((topic) => isInternalTo(applicationId, topic) && !ofUser.has(topic))
  const specified = [...new Set(topicsOf(given, 'internal'))]
  const wrong = specified.find((topic) => !fitting.includes(topic))
  if (wrong !== undefined) throw invalidTopic(`${applicationId} has no internal topic ${wrong}.`)

  const longerIds = (await listGroups(cluster))
    .filter((group) => isConsumerGroup(group) || group.type === 'Streams')
    .map(({ groupId }) => groupId)
    .filter((groupId) => groupId.startsWith(`${applicationId}-`))
  return (specified.length > 0 ? specified : fitting).filter((topic) => {
    const owner = longerIds.find((id) => isInternalTo(id, topic))
    if (owner === undefined) return true
    const reason = `The topic ${topic} stays, because its name also fits the group ${owner}. If it belongs to ${owner}, leave it, because that application would lose its records. If it belongs to ${applicationId}, delete it with kafka-topics --delete.`
    if (specified.length > 0) throw invalidTopic(reason)
    terminal.log('WARN', reason)
    return false
  })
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
  const how = topicsOf(given, 'internal').length > 0 ? 'specified' : 'inferred'
  terminal.out(`Deleting ${how} internal topics ${listText(topics)}`)
  const results = given.has('dry-run') || topics.length === 0 ? [] : await deleteTopics(cluster, topics)
  const failed = results.filter(({ error }) => error)
  for (const { name, error } of failed) terminal.err(`ERROR: deleting topic ${name}\n${exceptionOf(error)}`)
  if (failed.length > 0)
    throw new ToolError('Encountered an error deleting one or more topics', 'java.lang.RuntimeException')
  terminal.out('Done.')
}
