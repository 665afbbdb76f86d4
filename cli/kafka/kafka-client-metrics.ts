/** kafka-client-metrics: which metrics clients send to brokers (KIP-714). Our brokers have no such subscriptions. */
import { randomBytes } from 'node:crypto'

import { listConfigResources } from '../../client/admin/config-resources.ts'
import { alterConfigs, type ConfigChange, describeConfigs } from '../../client/admin/configs.ts'
import type { Cluster } from '../../client/cluster.ts'
import { actionOf } from '../actions.ts'
import { connect, CONNECTION_OPTIONS, OUTPUT_OPTION, wantsJson } from '../connect.ts'
import { exceptionOf, messageOf, UsageError } from '../failures.ts'
import type { Given, OptionTable } from '../options.ts'
import { inHashOrder, stringHash } from '../text/hash-order.ts'
import { defineTool, type Terminal } from '../tool.ts'

const OPTIONS = {
  ...CONNECTION_OPTIONS,
  list: { help: 'List the names of the subscriptions.' },
  describe: { help: 'Show one subscription, or all.' },
  alter: { help: 'Create or change a subscription. An empty value restores the default.' },
  delete: { help: 'Delete a subscription.' },
  name: { value: 'NAME', help: 'The subscription.' },
  'generate-name': { help: 'With --alter: generate a name.' },
  interval: { value: 'MS', help: 'How often clients send their metrics.' },
  metrics: { value: 'PREFIX,…', help: 'The prefixes of the metric names.' },
  match: { value: 'KEY=PATTERN,…', help: 'Which clients send them, for example client_id=shop-.*' },
  ...OUTPUT_OPTION,
} as const satisfies OptionTable

type Options = Given<keyof typeof OPTIONS>

const type = 'client-metrics'
const KEYS = [
  ['interval', 'interval.ms'],
  ['metrics', 'metrics'],
  ['match', 'match'],
] as const

export const tool = defineTool({
  summary:
    "Shows and changes which metrics clients send to the brokers of Apache Kafka. brokerkit's brokers collect none.",
  examples: { '--bootstrap-server localhost:9092 --describe': 'Show all subscriptions' },
  options: OPTIONS,
  async run(given, terminal) {
    const action = checkedAction(given)
    const cluster = await connect(given, terminal)
    if (action === 'list' || action === 'describe') return show(cluster, given, terminal)
    const name = given.text('name') ?? randomBytes(16).toString('base64url').replace(/^-/, '_')
    const changes = KEYS.flatMap(([option, key]): ConfigChange[] => {
      const value = given.all(option).join()
      if (value !== '') return [{ name: key, operation: 'set', value }]
      return action === 'delete' || given.has(option) ? [{ name: key, operation: 'delete' }] : []
    })
    const [result] = await alterConfigs(cluster, [{ type, name, changes }])
    if (result!.error !== undefined) throw result!.error
    terminal.out(`${action === 'alter' ? 'Altered' : 'Deleted'} client metrics config for ${name}.`)
  },
  report(error, terminal) {
    terminal.out(`Error while executing client metrics command : ${messageOf(error)}`)
    terminal.log('ERROR', exceptionOf(error))
  },
})

function checkedAction(given: Options): 'alter' | 'delete' | 'describe' | 'list' {
  const action = actionOf(
    given,
    ['alter', 'delete', 'describe', 'list'],
    'Command must include exactly one action: --alter, --delete, --describe or --list.',
  )
  if (action !== 'alter') given.exclude(action, ['generate-name', 'interval', 'match', 'metrics'])
  given.exclude('list', ['name'])
  if (action === 'alter' && given.has('name') === given.has('generate-name'))
    throw new UsageError('One of --name or --generate-name must be specified with --alter.')
  if (action === 'delete' && !given.has('name'))
    throw new UsageError('A client metrics resource name must be specified with --delete.')
  if (!/^[+-]?\d*$/.test(given.text('interval') ?? ''))
    throw new UsageError('Invalid interval value. Enter an integer, or leave empty to reset.')
  return action
}

async function show(cluster: Cluster, given: Options, terminal: Terminal): Promise<void> {
  const asked = given.text('name')
  const names = (await listConfigResources(cluster, type)).filter((name) => name === (asked ?? name))
  if (given.has('list')) return wantsJson(given) ? terminal.json(names) : terminal.out(names.join('\n'))
  const results = await describeConfigs(
    cluster,
    names.map((name) => ({ type, name })),
  )
  for (const { error } of results) if (error !== undefined) throw error
  if (wantsJson(given)) return terminal.json(results)
  if (asked !== undefined && names.length === 0)
    terminal.out(`The client metric resource ${asked} doesn't exist and doesn't have dynamic config.`)
  for (const { name, entries } of results) {
    terminal.out(`Client metrics configs for ${name} are:`)
    for (const entry of inHashOrder(entries, (one) => stringHash(one.name)))
      terminal.out(`  ${entry.name}=${entry.value}`)
  }
}
