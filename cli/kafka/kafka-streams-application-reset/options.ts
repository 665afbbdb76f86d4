/** The options of kafka-streams-application-reset, and what its steps share. */
import type { Cluster } from '../../../client/cluster.ts'
import { CONNECTION_OPTIONS } from '../../connect.ts'
import type { Given, OptionTable } from '../../options.ts'
import type { Terminal } from '../../tool.ts'
import { OPTIONS as OF_GROUPS } from '../kafka-consumer-groups/options.ts'

export const OPTIONS = {
  'application-id': { value: 'ID', help: "The application's application.id. This option is required." },
  ...CONNECTION_OPTIONS,
  'bootstrap-server': {
    value: 'HOST:PORT,…',
    help: 'Some brokers of the cluster. Default: localhost:9092.',
    formerNames: ['bootstrap-servers'],
  },
  'config-file': { value: 'FILE', help: 'The deprecated name of --command-config.' },
  'input-topics': { value: 'TOPIC,…', help: 'Reset the offsets of these topics.' },
  'intermediate-topics': {
    value: 'TOPIC,…',
    help: 'Deprecated. Skip to the end of these topics, which the application both writes and reads.',
  },
  'internal-topics': {
    value: 'TOPIC,…',
    help: 'Delete only these internal topics. --dry-run lists them all.',
  },
  'to-earliest': { help: 'Reset to the first record of each partition. This is the default.' },
  'to-latest': OF_GROUPS['to-latest'],
  'to-offset': OF_GROUPS['to-offset'],
  'shift-by': OF_GROUPS['shift-by'],
  'to-datetime': OF_GROUPS['to-datetime'],
  'by-duration': OF_GROUPS['by-duration'],
  'from-file': {
    value: 'FILE',
    help: 'Reset to the offsets in a file with lines of topic,partition,offset.',
  },
  'accept-data-loss': { help: 'Delete the state although an input has lost records that it was built from.' },
  force: { help: "Remove the group's members at once. Stop all instances of the application first." },
  'dry-run': { help: 'Show what the tool would do, and change nothing.' },
} as const satisfies OptionTable

export type Options = Given<keyof typeof OPTIONS>

export const SCENARIOS = [
  'to-offset',
  'to-datetime',
  'by-duration',
  'to-earliest',
  'to-latest',
  'from-file',
  'shift-by',
] as const

export interface Session {
  readonly given: Options
  readonly terminal: Terminal
  readonly cluster: Cluster
  readonly applicationId: string
  /** The topics that the user may see. */
  readonly allTopics: readonly string[]
}

export function topicsOf(given: Options, kind: 'input' | 'intermediate' | 'internal'): string[] {
  return given.all(`${kind}-topics`).flatMap((list) => list.split(',').filter(Boolean))
}

/** Prints a list as Java does. */
export function listText(entries: readonly string[]): string {
  return `[${entries.join(', ')}]`
}
