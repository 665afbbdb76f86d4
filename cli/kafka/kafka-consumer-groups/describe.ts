/** kafka-consumer-groups --describe, with its views: offsets, members, state and total lag. */
import { KafkaError } from '../../../common/protocol/errors.ts'
import { forEachKey } from '../../../client/admin/coordinators.ts'
import type { GroupDescription, GroupMember } from '../../../client/admin/groups.ts'
import { byTopic } from '../../../client/admin/leaders.ts'
import type { Cluster, TopicPartition } from '../../../client/cluster.ts'
import type { Given } from '../../options.ts'
import { comparePartitions } from '../../partitions.ts'
import { type Column, tableLines } from '../../text/columns.ts'
import { lagsOf, type PartitionLag, type TotalLag, totalOf, totalsByTopic } from './lag.ts'
import {
  chosenGroups,
  describeConsumerGroup,
  NAME_COLUMN,
  type Session,
  throwCarriedTwice,
} from './session.ts'

type Group = GroupDescription & { readonly partitions: readonly PartitionLag[] }

export async function describe(session: Session): Promise<void> {
  const { given, terminal, cluster, json } = session
  const described = await describeChosen(session, describeConsumerGroup)
  const needsLag = !given.has('members') && !given.has('state')
  const lags = needsLag ? await lagsOf(cluster, described).catch(throwCarriedTwice) : []
  const groups = described.map((group, index) => ({ ...group, partitions: lags[index] ?? [] }))

  if (json) {
    const withLag = ({ partitions, ...group }: Group): object => ({
      ...group,
      total: totalOf(partitions),
      topics: totalsByTopic(partitions),
      ...(!given.has('total-lag') && { partitions }),
    })
    return terminal.json(needsLag ? groups.map(withLag) : described)
  }
  if (given.has('total-lag')) return terminal.out(totalLagTable(groups).join('\n'))

  const tableOf = (given.has('members') && membersTable) || (given.has('state') && stateTable) || offsetsTable
  for (const group of groups) {
    if (group.state === 'Empty') terminal.err(`\nConsumer group '${group.groupId}' has no active members.`)
    else if (group.state !== 'Stable')
      terminal.err(`\nWarning: Consumer group '${group.groupId}' is rebalancing.`)
    const lines = tableOf(group, given.has('verbose'))
    if (lines.length > 0) terminal.out(`\n${lines.join('\n')}`)
  }
}

/** A group that is deleted after `--all-groups` has listed it is left out. */
export async function describeChosen<Described extends { readonly state: string }>(
  session: Session<Given>,
  describeOne: (cluster: Cluster, groupId: string) => Promise<Described>,
): Promise<Described[]> {
  const all = session.given.has('all-groups')
  const groups = await forEachKey((await chosenGroups(session)).sort(), async (groupId) => {
    try {
      const group = await describeOne(session.cluster, groupId)
      if (group.state !== 'Dead') return [group]
      if (!all) session.complain(`Consumer group '${groupId}' does not exist.`)
    } catch (error) {
      if (!(all && error instanceof KafkaError && error.error === 'GROUP_ID_NOT_FOUND')) throw error
    }
    return []
  })
  return groups.flat()
}

export function when<Row>(condition: boolean, ...columns: Column<Row>[]): Column<Row>[] {
  return condition ? columns : []
}

function offsetsTable({ groupId, partitions }: Group, verbose: boolean): string[] {
  if (partitions.length === 0) return []
  const columns: Column<PartitionLag>[] = [
    { title: 'GROUP', ...NAME_COLUMN, cell: () => groupId },
    { title: 'TOPIC', ...NAME_COLUMN, cell: (row) => row.topic },
    { title: 'PARTITION', width: 10, cell: (row) => row.partition },
    ...when<PartitionLag>(verbose, { title: 'LEADER-EPOCH', width: 15, cell: (row) => row.leaderEpoch }),
    { title: 'CURRENT-OFFSET', width: 15, cell: (row) => row.offset },
    { title: 'LOG-END-OFFSET', width: 15, cell: (row) => row.logEndOffset },
    { title: 'LAG', width: 15, cell: (row) => row.lag },
    { title: 'CONSUMER-ID', ...NAME_COLUMN, cell: (row) => row.memberId },
    { title: 'HOST', ...NAME_COLUMN, cell: (row) => row.host },
    { title: 'CLIENT-ID', cell: (row) => row.clientId },
  ]
  return tableLines(columns, partitions)
}

function membersTable({ groupId, members, targetAssignmentEpoch }: Group, verbose: boolean): string[] {
  const hasInstanceIds = members.some(({ instanceId }) => instanceId)
  const isMixed = [true, false].every((kind) => members.some(({ upgraded }) => upgraded === kind))
  const wide = { width: 20, grows: true }
  const columns: Column<GroupMember>[] = [
    { title: 'GROUP', ...NAME_COLUMN, cell: () => groupId },
    { title: 'CONSUMER-ID', ...NAME_COLUMN, cell: (row) => row.memberId },
    ...when<GroupMember>(hasInstanceIds, {
      title: 'GROUP-INSTANCE-ID',
      grows: true,
      cell: (row) => row.instanceId ?? '',
    }),
    { title: 'HOST', ...NAME_COLUMN, cell: (row) => row.host },
    { title: 'CLIENT-ID', ...NAME_COLUMN, cell: (row) => row.clientId },
    // Kafka's lines end with a blank after this column.
    { title: '#PARTITIONS', width: verbose ? 15 : 16, cell: (row) => row.assignment.length },
    ...when<GroupMember>(
      verbose,
      { title: 'CURRENT-EPOCH', width: 15, cell: (row) => row.epoch },
      { title: 'CURRENT-ASSIGNMENT', ...wide, cell: (row) => assignmentText(row.assignment) },
      { title: 'TARGET-EPOCH', width: 15, cell: () => targetAssignmentEpoch },
      { title: 'TARGET-ASSIGNMENT', ...wide, cell: (row) => assignmentText(row.targetAssignment ?? []) },
    ),
    ...when<GroupMember>(verbose && isMixed, { title: 'UPGRADED', cell: (row) => row.upgraded }),
  ]
  return tableLines(columns, members)
}

/** `a:0,1;b:0` */
export function assignmentText(assignment: readonly TopicPartition[]): string | null {
  const topics = byTopic(assignment.toSorted(comparePartitions), ({ partition }) => partition)
  return (
    topics
      .map(({ name, partitions }) => `${name}:${partitions.join()}`)
      .sort()
      .join(';') || null
  )
}

function stateTable(group: Group, verbose: boolean): string[] {
  const { host, port, nodeId } = group.coordinator
  const columns: Column<Group>[] = [
    { title: 'GROUP', ...NAME_COLUMN, cell: (row) => row.groupId },
    { title: 'COORDINATOR (ID)', width: 25, grows: true, cell: () => `${host}:${port}  (${nodeId})` },
    { title: 'ASSIGNMENT-STRATEGY', width: 20, cell: (row) => row.assignor || null },
    { title: 'STATE', width: 20, cell: (row) => row.state },
    ...when<Group>(
      verbose,
      { title: 'GROUP-EPOCH', width: 15, cell: (row) => row.groupEpoch },
      { title: 'TARGET-ASSIGNMENT-EPOCH', width: 25, cell: (row) => row.targetAssignmentEpoch },
    ),
    { title: '#MEMBERS', cell: (row) => row.members.length },
  ]
  return tableLines(columns, [group])
}

/** No topic can have the name `(total)`, so scripts can look for it. */
function totalLagTable(groups: readonly Group[]): string[] {
  const rows = groups.flatMap(({ groupId, state, partitions }) =>
    [...totalsByTopic(partitions), { topic: '(total)', ...totalOf(partitions) }].map((total) => ({
      groupId,
      state,
      ...total,
    })),
  )
  const columns: Column<TotalLag & Record<'groupId' | 'state' | 'topic', string>>[] = [
    { title: 'GROUP', grows: true, cell: (row) => row.groupId },
    { title: 'STATE', grows: true, cell: (row) => row.state },
    { title: 'TOPIC', grows: true, cell: (row) => row.topic },
    { title: 'PARTITIONS', grows: true, cell: (row) => row.partitionCount },
    { title: 'UNKNOWN', grows: true, cell: (row) => row.unknownCount },
    { title: 'MAX-LAG', grows: true, cell: (row) => row.maxLag },
    { title: 'LAG', cell: (row) => row.lag },
  ]
  return tableLines(columns, rows, '  ')
}
