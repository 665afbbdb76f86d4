/** kafka-reassign-partitions: moves replicas to other brokers and other log directories. */
import { KafkaError } from '../../common/protocol/errors.ts'
import {
  clientProperties,
  connect,
  CONNECTION_OPTIONS,
  OUTPUT_OPTION,
  wantsJson,
  ZOOKEEPER_OPTION,
} from '../connect.ts'
import { exceptionOf, messageWithAdvice, UsageError } from '../failures.ts'
import type { Given, OptionTable } from '../options.ts'
import { defineTool } from '../tool.ts'
import { cancel, execute, generate, list, verify } from './kafka-reassign-partitions/actions.ts'
import { Refusal, type Session } from './kafka-reassign-partitions/session.ts'

const ACTION_OPTIONS = {
  generate: { help: 'Propose a reassignment file that spreads topics over brokers. It changes nothing.' },
  execute: { help: 'Start the moves of a reassignment file, and print the file that undoes them.' },
  verify: {
    help: 'Show the progress of the moves in a file. When all moves have ended, remove the throttles.',
  },
  cancel: { help: 'Cancel the moves of a file, and remove the throttles.' },
  list: { help: 'List the reassignments that are under way.' },
  'topics-to-move-json-file': {
    value: 'FILE',
    help: 'For --generate: the topics, as {"topics": [{"topic": "orders"}]}.',
  },
  'broker-list': { value: 'ID,…', help: 'For --generate: the brokers that get the replicas.' },
  'disable-rack-aware': { help: "For --generate: do not spread a partition's replicas over racks." },
  'reassignment-json-file': {
    value: 'FILE',
    help: 'The desired replicas: {"partitions": [{"topic": "orders", "partition": 0, "replicas": [1, 2], "log_dirs": ["any", "/data"]}]}. The first replica is the preferred leader. log_dirs may be left out.',
  },
  throttle: {
    value: 'BYTES',
    help: 'For --execute: the bytes per second that each broker may copy to or from other brokers.',
  },
  'replica-alter-log-dirs-throttle': {
    value: 'BYTES',
    help: 'For --execute: the bytes per second that each broker may copy between its log directories.',
  },
  additional: {
    help: 'For --execute: start although other reassignments are under way, or change their throttle.',
  },
  'disallow-replication-factor-change': {
    help: 'For --execute: refuse to change the number of replicas of a partition.',
  },
  timeout: {
    value: 'MS',
    help: 'The time in which moves between log directories must start. Default: 10000.',
  },
  'preserve-throttles': { help: 'For --verify and --cancel: keep the throttles.' },
  'bootstrap-controller': {
    value: 'HOST:PORT,…',
    help: 'For --list and --cancel: the same as --bootstrap-server, because the controller is one of the brokers.',
  },
} as const satisfies OptionTable

type Name = keyof typeof ACTION_OPTIONS

interface Action {
  readonly name: Name
  readonly run: (session: Session) => Promise<void>
  readonly needs: readonly Name[]
  readonly takes: readonly Name[]
}

const FILE = ['reassignment-json-file'] as const
const ACTIONS: readonly Action[] = [
  {
    name: 'generate',
    run: generate,
    needs: ['topics-to-move-json-file', 'broker-list'],
    takes: ['disable-rack-aware'],
  },
  {
    name: 'execute',
    run: execute,
    needs: FILE,
    takes: [
      'additional',
      'throttle',
      'replica-alter-log-dirs-throttle',
      'timeout',
      'disallow-replication-factor-change',
    ],
  },
  { name: 'verify', run: verify, needs: FILE, takes: ['preserve-throttles'] },
  {
    name: 'cancel',
    run: cancel,
    needs: FILE,
    takes: ['preserve-throttles', 'timeout', 'bootstrap-controller'],
  },
  { name: 'list', run: list, needs: [], takes: ['bootstrap-controller'] },
]

export const tool = defineTool({
  summary: 'Moves the replicas of partitions to other brokers and other log directories.',
  examples: {
    '--bootstrap-server localhost:9092 --generate --topics-to-move-json-file topics.json --broker-list 1,2,3':
      'Propose a reassignment',
    '--bootstrap-server localhost:9092 --execute --reassignment-json-file moves.json --throttle 50000000':
      'Start it, with 50 MB/s for each broker',
    '--bootstrap-server localhost:9092 --verify --reassignment-json-file moves.json':
      'See whether it has ended, and then remove the throttle',
  },
  options: { ...CONNECTION_OPTIONS, ...ACTION_OPTIONS, ...OUTPUT_OPTION, ...ZOOKEEPER_OPTION },
  async run(given, terminal) {
    const [action, json] = [actionOf(given), wantsJson(given)]
    const say = (line: string, end = '\n'): void => {
      if (!json) terminal.streams.stdout.write(line + end)
    }
    if (given.has('zookeeper'))
      say('Warning: --zookeeper is deprecated, and will be removed in a future version of Kafka.')
    const result = {}
    try {
      const overrides = given.all('bootstrap-controller').map((list) => ['bootstrap.servers', list] as const)
      const cluster = await connect(given, terminal, await clientProperties(given, terminal, { overrides }))
      await action.run({ given, cluster, say, warn: (line) => terminal.log('WARN', line), result })
      return 0
    } catch (error) {
      if (error instanceof UsageError) throw error
      terminal[json ? 'err' : 'out'](failureText(error))
      return 1
    } finally {
      if (json && Object.keys(result).length > 0) terminal.json(result)
    }
  },
})

function actionOf(given: Given): Action {
  const [action, second] = ACTIONS.filter(({ name }) => given.has(name))
  if (action === undefined || second !== undefined)
    throw new UsageError(
      `Command must include exactly one action: ${ACTIONS.map(({ name }) => `--${name}`).join(', ')}`,
    )
  if (given.has('bootstrap-server') && given.has('bootstrap-controller'))
    throw new UsageError("Please don't specify both --bootstrap-server and --bootstrap-controller")
  for (const name of action.needs) given.required(name)
  const allowed = new Set<string>([action.name, ...action.needs, ...action.takes])
  const [stray] = given.inOrder.find(([name]) => name in ACTION_OPTIONS && !allowed.has(name)) ?? []
  if (stray !== undefined)
    throw new UsageError(`Option "[${stray}]" can't be used with action "[${action.name}]"`)
  return action
}

function failureText(error: unknown): string {
  if (error instanceof Refusal) return error.message
  const isRemote = error instanceof KafkaError && error.error !== 'INVALID_REPLICATION_FACTOR'
  return `Error: ${isRemote ? exceptionOf(error) : messageWithAdvice(error)}`
}
