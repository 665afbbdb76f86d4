/** kafka-consumer-groups: lists, describes and deletes consumer groups, and resets and deletes their offsets. */
import { wantsJson } from '../connect.ts'
import { regexProblem } from '../patterns.ts'
import { defineTool } from '../tool.ts'
import { actionOf, OPTIONS } from './kafka-consumer-groups/options.ts'
import { inSession, type Session } from './kafka-consumer-groups/session.ts'

const ACTIONS = {
  list: async () => (await import('./kafka-consumer-groups/list.ts')).list,
  describe: async () => (await import('./kafka-consumer-groups/describe.ts')).describe,
  delete: async () => (await import('./kafka-consumer-groups/delete.ts')).deleteGroups,
  'delete-offsets': async () => (await import('./kafka-consumer-groups/delete.ts')).deleteOffsets,
  'reset-offsets': async () => (await import('./kafka-consumer-groups/reset.ts')).resetOffsets,
} satisfies Record<string, () => Promise<(session: Session) => Promise<number | void>>>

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
      return problem ? 1 : 0
    }

    const isStrict = json || given.has('total-lag')
    return inSession(given, terminal, { kind: 'consumer', isStrict }, await ACTIONS[action]())
  },
})
