/** kafka-consumer-groups: lists, describes and deletes consumer groups, and resets and deletes their offsets. */
import { KafkaError } from '../../common/protocol/errors.ts'
import { clientProperties, connect, wantsJson } from '../connect.ts'
import { exceptionOf, messageOf, ToolError, UsageError } from '../failures.ts'
import { INT32 } from '../options.ts'
import { regexProblem } from '../patterns.ts'
import { defineTool } from '../tool.ts'
import { actionOf, OPTIONS } from './kafka-consumer-groups/options.ts'
import { carried, type Session } from './kafka-consumer-groups/session.ts'

const ACTIONS = {
  list: async () => (await import('./kafka-consumer-groups/list.ts')).list,
  describe: async () => (await import('./kafka-consumer-groups/describe.ts')).describe,
  delete: async () => (await import('./kafka-consumer-groups/delete.ts')).deleteGroups,
  'delete-offsets': async () => (await import('./kafka-consumer-groups/delete.ts')).deleteOffsets,
  'reset-offsets': async () => (await import('./kafka-consumer-groups/reset.ts')).resetOffsets,
} satisfies Record<string, () => Promise<(session: Session) => Promise<void>>>

export const tool = defineTool({
  summary: 'Lists, describes and deletes consumer groups, and resets and deletes their offsets.',
  examples: {
    '--bootstrap-server localhost:9092 --list --state': 'List the groups with their states',
    '--bootstrap-server localhost:9092 --describe --group billing': 'Show the lag of each partition',
    '--bootstrap-server localhost:9092 --describe --all-groups --total-lag':
      'Show the total lag of each group',
    '--bootstrap-server localhost:9092 --reset-offsets --group billing --topic orders --by-duration PT1H --execute':
      'Have a stopped group read the last hour again',
  },
  options: OPTIONS,
  async run(given, terminal) {
    const [action, json] = [actionOf(given), wantsJson(given)]
    if (action === 'validate-regex') {
      const regex = given.required(action)
      const problem = await regexProblem(regex)
      if (json) terminal.json({ regex, problem: problem ?? null })
      else
        terminal.out(`The regular expression \`${regex}\` is ${problem ? `invalid: ${problem}` : 'valid'}.`)
      return json && problem ? 1 : 0
    }

    // Kafka's tool prints errors on stdout and exits with 0. With an option of ours, they go to stderr, and it exits with 1.
    const isStrict = json || given.has('total-lag')
    let code = 0
    const complain = (problem: string): void => {
      if (!isStrict) return terminal.out(`\nError: ${problem}`)
      terminal.err(`Error: ${problem}`)
      code = 1
    }
    try {
      const timeoutMs = given.integer('timeout', { ...INT32, min: 1 }) ?? 30_000
      const overrides = [['default.api.timeout.ms', String(timeoutMs)] as const]
      const cluster = await connect(given, terminal, await clientProperties(given, terminal, { overrides }))
      await (
        await ACTIONS[action]()
      )({ given, terminal, cluster, json, complain })
    } catch (thrown) {
      if (thrown instanceof UsageError) throw thrown
      const error = thrown instanceof KafkaError ? carried(thrown) : thrown
      complain(`Executing consumer group command failed due to ${messageOf(error)}`)
      if (!isStrict) terminal.err(exceptionOf(error))
      if (error instanceof ToolError && error.advice !== undefined) terminal.err(error.advice)
    }
    return code
  },
})
