/** kafka-groups: lists the groups of all types. */
import { type GroupListing, isConsumerGroup, listGroups } from '../../client/admin/groups.ts'
import { connect, CONNECTION_OPTIONS, OUTPUT_OPTION, wantsJson } from '../connect.ts'
import { exceptionOf, messageOf, UsageError } from '../failures.ts'
import { defineTool } from '../tool.ts'
import { inHashOrder, stringHash } from '../text/hash-order.ts'

const TYPES = ['classic', 'consumer', 'share', 'streams']
const FILTERS = ['consumer', 'group-type', 'protocol', 'share', 'streams'] as const

export const tool = defineTool({
  summary: 'Lists the groups of all types: of consumers, of Connect workers and of others.',
  examples: {
    '--bootstrap-server localhost:9092 --list': 'List all groups',
    '--bootstrap-server localhost:9092 --list --group-type classic':
      'List the groups that still use the classic protocol',
  },
  options: {
    ...CONNECTION_OPTIONS,
    list: { help: 'List the groups, each with its type and its protocol.' },
    'group-type': { value: 'TYPE', choices: TYPES, help: `Only groups of this type: ${TYPES.join(', ')}.` },
    protocol: { value: 'NAME', help: 'Only groups with this protocol, such as consumer or connect.' },
    consumer: { help: 'Only groups of consumers, of both protocols, and groups that only store offsets.' },
    share: { help: 'Only share groups.' },
    streams: { help: 'Only streams groups.' },
    ...OUTPUT_OPTION,
  },
  async run(given, terminal) {
    if (!given.has('list')) throw new UsageError('Command must include exactly one action: --list.')
    const kind = (['share', 'streams'] as const).find((name) => given.has(name))
    const type = given.text('group-type')?.toLowerCase() ?? kind
    if (type !== undefined && !TYPES.includes(type))
      throw new UsageError('--group-type must be a valid group type.', `The types are ${TYPES.join(', ')}.`)
    for (const name of ['consumer', 'share', 'streams'] as const) given.exclude(name, FILTERS)
    const [protocol, json] = [given.text('protocol'), wantsJson(given)]

    const all = await listGroups(await connect(given, terminal))
    const groups = inHashOrder(all, ({ groupId }) => stringHash(groupId)).filter(
      (group) =>
        (type === undefined || type === (group.type?.toLowerCase() ?? 'classic')) &&
        (protocol === undefined || protocol === group.protocolType) &&
        (!given.has('consumer') || isConsumerGroup(group)),
    )
    if (json) terminal.json(groups)
    else terminal.out(tableOf(groups))
  },
  report(error, terminal) {
    terminal.out(`Error while executing groups command : ${messageOf(error)}`)
    terminal.log('ERROR', exceptionOf(error))
  },
})

/** All columns are as wide as the longest cell of the table. */
function tableOf(groups: readonly GroupListing[]): string {
  const rows = groups.map(({ groupId, type, protocolType }) => [groupId, type ?? '', protocolType])
  const width = rows.flat().reduce((most, cell) => Math.max(most, cell.length), 20)
  const lineOf = (cells: string[]): string => cells.map((cell) => cell.padEnd(width)).join(' ')
  return [lineOf(['GROUP', 'TYPE', 'PROTOCOL']), ...rows.map((row) => `${lineOf(row)} `)].join('\n')
}
