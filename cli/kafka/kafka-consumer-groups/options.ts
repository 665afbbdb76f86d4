/** The options of kafka-consumer-groups, and the rules for combining them. */
import type { TopicPartition } from '../../../client/cluster.ts'
import { CONNECTION_OPTIONS, OUTPUT_OPTION, ZOOKEEPER_OPTION } from '../../connect.ts'
import { UsageError } from '../../failures.ts'
import type { Given, OptionTable } from '../../options.ts'

export const STATES = [
  'PreparingRebalance',
  'CompletingRebalance',
  'Stable',
  'Dead',
  'Empty',
  'Assigning',
  'Reconciling',
]
export const TYPES = ['Classic', 'Consumer']

export const OPTIONS = {
  ...CONNECTION_OPTIONS,
  list: { help: 'List the consumer groups.' },
  describe: { help: 'Show the offsets and the lag of groups, or their members, or their state.' },
  delete: { help: 'Delete groups without members, and their offsets.' },
  'reset-offsets': {
    help: 'Set the offsets of groups without members. Without --execute, it only shows the new offsets.',
  },
  'delete-offsets': { help: "Delete one group's offsets for topics that it no longer reads." },
  'validate-regex': {
    value: 'REGEX',
    help: 'Check whether consumers can subscribe with this expression (RE2).',
  },

  group: { value: 'GROUP', help: 'The group. Repeat the option for several groups.' },
  'all-groups': { help: 'All consumer groups.' },
  topic: {
    value: 'TOPIC[:N,…]',
    help: 'For --reset-offsets and --delete-offsets: a topic, or some of its partitions. Repeat the option for several topics.',
  },
  'all-topics': { help: 'For --reset-offsets: all partitions for which the group has offsets.' },

  offsets: { help: 'For --describe: show the offset and the lag of each partition. This is the default.' },
  members: { help: 'For --describe: show the members.' },
  state: {
    value: 'STATE,…',
    optionalValue: true,
    choices: STATES,
    help: "For --describe: show the group's state and its coordinator. For --list: show the states, or list only groups in these states.",
  },
  'total-lag': {
    own: true,
    help: 'For --describe: show the lag of each topic and of the whole group. UNKNOWN counts the partitions without an offset or without a leader.',
  },
  verbose: { help: 'For --describe: also show epochs and assignments.' },
  type: {
    value: 'TYPE,…',
    optionalValue: true,
    choices: TYPES,
    help: 'For --list: show the types, or list only groups of these types: classic, consumer.',
  },

  'to-earliest': { help: 'Reset to the first record of each partition.' },
  'to-latest': { help: 'Reset to the end of each partition.' },
  'to-current': { help: 'Keep the committed offsets. A partition without one is reset to its end.' },
  'to-offset': { value: 'OFFSET', help: 'Reset to this offset.' },
  'shift-by': { value: 'N', help: 'Move the offsets by N records. A negative number moves them back.' },
  'to-datetime': {
    value: 'TIME',
    help: 'Reset to the first record at this time or later, such as 2026-03-01T14:30:00.000+01:00. A time without a zone is in UTC.',
  },
  'by-duration': { value: 'DURATION', help: 'Reset to this long ago, such as PT15M or P1DT12H.' },
  'from-file': { value: 'FILE', help: 'Reset to the offsets in a file that --export has written.' },
  'dry-run': { help: 'For --reset-offsets: only show the new offsets.' },
  execute: { help: 'For --reset-offsets: commit the new offsets.' },
  export: { help: 'For --reset-offsets: print the new offsets as CSV.' },

  timeout: { value: 'MS', help: 'The time for each call to the cluster. Default: 30000.' },
  ...OUTPUT_OPTION,
  ...ZOOKEEPER_OPTION,
  'new-consumer': { help: 'For old scripts. It has no effect.' },
} as const satisfies OptionTable

type Name = keyof typeof OPTIONS
export type Options = Given<Name>

const ACTIONS = ['list', 'describe', 'delete', 'reset-offsets', 'delete-offsets', 'validate-regex'] as const
export const SCENARIOS = [
  'to-offset',
  'to-datetime',
  'by-duration',
  'to-earliest',
  'to-latest',
  'to-current',
  'shift-by',
  'from-file',
] as const

const ONLY_WITH: readonly (readonly [Name, ...Name[]])[] = [
  ['members', 'describe'],
  ['offsets', 'describe'],
  ['verbose', 'describe'],
  ['total-lag', 'describe'],
  ['state', 'describe', 'list'],
  ['type', 'list'],
]

/** Returns the action. Throws a UsageError if the options do not fit together. */
export function actionOf(given: Options): (typeof ACTIONS)[number] {
  checkActionsOf(given, ONLY_WITH)
  given.exclude('group', ['all-groups', 'list'])
  given.exclude('topic', ['list', 'describe'])
  const [action, second] = ACTIONS.filter((name) => given.has(name))
  if (action === undefined || second !== undefined)
    throw new UsageError(`Command must include exactly one action: --${ACTIONS.join(', --')}`)

  if (action === 'delete-offsets' && !(given.has('group') && given.has('topic')))
    throw new UsageError('Option [delete-offsets] takes the following options: [group], [topic]')
  if (
    ['describe', 'delete', 'reset-offsets'].includes(action) &&
    !given.has('group') &&
    !given.has('all-groups')
  )
    throw new UsageError(`Option [${action}] takes one of these options: [group], [all-groups]`)
  if (action === 'delete' && given.has('topic'))
    throw new UsageError(
      'The consumer does not support topic-specific offset deletion from a consumer group.',
      'To delete the offsets of a topic, use --delete-offsets.',
    )
  if (action === 'describe') checkViews(given)
  if (action === 'reset-offsets' && given.has('dry-run') && given.has('execute'))
    throw new UsageError('Option [reset-offsets] only accepts one of [execute] and [dry-run]')
  return action
}

/** Each entry of `onlyWith` is an option, followed by the actions that take it. */
export function checkActionsOf<One extends string>(
  given: Given<One>,
  onlyWith: readonly (readonly [One, ...One[]])[],
): void {
  for (const [name, ...actions] of onlyWith)
    if (given.has(name) && !actions.some((action) => given.has(action)))
      throw new UsageError(
        `Option(s) [${name}] are unavailable given other options on the command line`,
        `--${name} needs --${actions.join(' or --')}.`,
      )
}

export function checkViews(given: Given): void {
  const views = ['members', 'offsets', 'state'] as const
  if (views.filter((view) => given.has(view)).length > 1)
    throw new UsageError(
      'Option [describe] takes at most one of these options: [members], [offsets], [state]',
    )
  given.exclude('total-lag', views)
  if (given.text('state')) throw new UsageError('Option [describe] does not take a value for [state]')
}

/** Reads each `--topic`: the partitions that are named, and the topics that stand for all their partitions. */
export function topicsOf(given: Given): { partitions: TopicPartition[]; wholeTopics: string[] } {
  const values = [...new Set(given.all('topic'))]
  const partitions = values
    .filter((value) => value.includes(':'))
    .flatMap((value) => {
      const [topic = '', numbers, extra] = value.split(':')
      if (!numbers || extra)
        throw new UsageError(
          `Invalid topic arg '${value}', expected topic name and partitions`,
          'For example: orders:0,1',
        )
      return numbers
        .replace(/,+$/, '')
        .split(',')
        .map((number) => {
          if (!/^[+-]?\d{1,9}$/.test(number))
            throw new UsageError(`Invalid partition '${number}' specified in topic arg '${value}''`)
          return { topic, partition: Number(number) }
        })
    })
  return { partitions, wholeTopics: values.filter((value) => !value.includes(':')) }
}
