/** kafka-consumer-groups --list */
import type { GroupListing } from '../../../client/admin/groups.ts'
import { UsageError } from '../../failures.ts'
import { type Column, tableLines } from '../../text/columns.ts'
import { STATES, TYPES } from './options.ts'
import { consumerGroups, type Session } from './session.ts'

export async function list({ given, terminal, cluster, json }: Session): Promise<void> {
  const hasType = filterOf(given.text('type'), TYPES, 'Invalid types list', 'Valid types are')
  const hasState = filterOf(given.text('state'), STATES, 'Invalid state list', 'Valid states are')
  const groups = (await consumerGroups(cluster)).filter(
    ({ type, state }) => hasType(type ?? 'Classic') && hasState(state),
  )
  if (json) return terminal.json(groups)
  if (!given.has('type') && !given.has('state')) return groups.forEach(({ groupId }) => terminal.out(groupId))

  const width = groups.reduce((most, { groupId }) => Math.max(most, groupId.length), 15) + 10
  const columns: Column<GroupListing>[] = [{ title: 'GROUP', width, cell: ({ groupId }) => groupId }]
  if (given.has('type')) columns.push({ title: 'TYPE', width: 20, cell: ({ type }) => type ?? 'Unknown' })
  if (given.has('state')) columns.push({ title: 'STATE', width: 20, cell: ({ state }) => state })
  terminal.out(tableLines(columns, groups).join('\n'))
}

export function filterOf(
  text: string | undefined,
  known: readonly string[],
  problem: string,
  advice: string,
): (value: string) => boolean {
  if (!text) return () => true
  const words = text.replace(/,+$/, '').split(',')
  const wanted = words.map((word) => known.find((name) => name.toLowerCase() === word.trim().toLowerCase()))
  if (wanted.includes(undefined)) throw new UsageError(`${problem} '${text}'. ${advice}: ${known.join(', ')}`)
  return (value) => wanted.includes(value)
}
