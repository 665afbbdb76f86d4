/** kafka-consumer-groups --delete and --delete-offsets */
import { KafkaError } from '../../../common/protocol/errors.ts'
import { forEachKey } from '../../../client/admin/coordinators.ts'
import { deleteGroup, deleteGroupOffsets } from '../../../client/admin/groups.ts'
import type { PartitionResult } from '../../../client/admin/leaders.ts'
import { errorOf } from '../../../client/errors.ts'
import { exceptionOf, messageOf } from '../../failures.ts'
import type { Given } from '../../options.ts'
import { compareTexts, distinctPartitions, partitionsOf } from '../../partitions.ts'
import { type Column, tableLines } from '../../text/columns.ts'
import { topicsOf } from './options.ts'
import { chosenGroups, NAME_COLUMN, type Session } from './session.ts'

export function asKafkaError(error: unknown): KafkaError {
  if (error instanceof KafkaError) return error
  throw error
}

/** `obstacleTo` may give a reason not to try. */
export async function deleteGroups(
  session: Session<Given>,
  obstacleTo?: (groupId: string) => Error | undefined,
): Promise<void> {
  const { kind, terminal, cluster, complain } = session
  const results = await forEachKey(await chosenGroups(session), async (groupId) => ({
    groupId,
    error: obstacleTo?.(groupId) ?? (await deleteGroup(cluster, groupId).then(() => undefined, asKafkaError)),
  }))
  const failed = results.filter(({ error }) => error)
  if (failed.length > 0) complain(`Deletion of some ${kind} groups failed:`)
  if (session.json) return terminal.json(results.map(withErrorText))

  const deleted = results.flatMap(({ groupId, error }) => (error ? [] : [`'${groupId}'`])).join(', ')
  if (failed.length === 0)
    return terminal.out(`Deletion of requested ${kind} groups (${deleted}) was successful.`)
  for (const { groupId, error } of failed)
    terminal.out(`* Group '${groupId}' could not be deleted due to: ${exceptionOf(error)}`)
  if (deleted !== '') terminal.out(`\nThese ${kind} groups were deleted successfully: ${deleted}`)
}

export async function deleteOffsets({
  given,
  terminal,
  cluster,
  json,
  complain,
}: Session): Promise<number | void> {
  const groupId = given.required('group')
  const named = topicsOf(given)
  const { topics } = await cluster.metadata(named.wholeTopics)
  const partitions = distinctPartitions([
    ...named.partitions,
    ...topics.filter(({ errorCode }) => errorCode === 0).flatMap(partitionsOf),
  ])
  const answer = await deleteGroupOffsets(cluster, groupId, partitions).catch(asKafkaError)
  const results: PartitionResult<object>[] =
    answer instanceof KafkaError
      ? partitions.map(({ topic, partition }) => ({ topic, partition, error: answer }))
      : answer

  if (answer instanceof KafkaError) complain(messageOf(answer))
  else if (results.some(({ error }) => error))
    complain('Encountered some partition-level error, see the follow-up details.')
  else if (!json) terminal.out(`Request succeeded for deleting offsets from group ${groupId}.`)

  const missing = topics.flatMap((topic) => {
    const error = errorOf(topic)
    return error ? [{ topic: topic.name!, partition: null, error }] : []
  })
  const rows = [...results, ...missing].sort((a, b) =>
    compareTexts(`${a.topic}${a.partition ?? -1}`, `${b.topic}${b.partition ?? -1}`),
  )
  if (json) {
    for (const { topic, error } of missing) complain(`${topic}: ${messageOf(error)}`)
    return terminal.json(rows.map(withErrorText))
  }
  const columns: Column<(typeof rows)[number]>[] = [
    { title: 'TOPIC', ...NAME_COLUMN, cell: (row) => row.topic },
    { title: 'PARTITION', width: 10, cell: (row) => row.partition },
    {
      title: 'STATUS',
      width: 15,
      cell: ({ error }) => (error ? `Error: ${exceptionOf(error)}` : 'Successful'),
    },
  ]
  terminal.out(`\n${tableLines(columns, rows).join('\n')}`)
  if (missing.length > 0) return 1
}

export function withErrorText(result: { readonly error?: Error | undefined }): object {
  return { ...result, error: result.error ? messageOf(result.error) : null }
}
