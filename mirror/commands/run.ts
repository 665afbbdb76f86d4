/** Runs one command. It needs only Kafka's protocol, so it works on any node. */
import { ConfigError } from '../../common/properties/config-error.ts'
import { listed } from '../../common/runtime/words.ts'
import { measureLag } from '../lag.ts'
import { matcherOf, Mirror } from '../mirror.ts'
import { toCopyError } from '../problems.ts'
import { readTopics } from '../read-topics.ts'
import { lateReaders } from '../readers.ts'
import type { MirrorOptions } from '../settings.ts'
import { NOT_RUNNING, statusOf } from '../status.ts'
import { SHORT_TIMEOUT } from '../topic-admin.ts'
import { check } from './check.ts'
import type { CommandContext } from './context.ts'
import { cutOver } from './cut-over.ts'
import { failOver } from './fail-over.ts'
import type { Command, Progress, Reports } from './reports.ts'
import { pause, resume } from './steer.ts'
import { verify } from './verify.ts'

const COMMANDS: { readonly [Name in keyof Reports]: (context: CommandContext) => Promise<Reports[Name]> } = {
  check,
  status,
  verify,
  pause,
  resume,
  'cut-over': cutOver,
  'fail-over': failOver,
}
const NEEDS_SOURCE: ReadonlySet<string> = new Set(['check', 'verify', 'cut-over'])

/** Expected failures are problems of the report. Throws KafkaError if this cluster cannot be asked, and ConfigError for a wrong choice. */
export async function runCommand<Name extends keyof Reports>(
  options: MirrorOptions,
  command: Command<Name>,
  progress: Progress = () => {},
): Promise<Reports[Name]> {
  const patterns = command.topics?.length ? command.topics : undefined
  const chooses = matcherOf(patterns ?? ['.*'])
  // `--keep` must not carry out a change that is already due.
  const mirror = new Mirror(command.keep ? { ...options, delayMs: Infinity } : options)
  try {
    const snapshot = await readTopics(mirror, NEEDS_SOURCE.has(command.name) ? {} : SHORT_TIMEOUT)
    const names = snapshot.pairs.map(({ name }) => name)
    const unused = patterns?.find((pattern) => !names.some(matcherOf([pattern])))
    if (unused !== undefined && !(snapshot.sourceFailure && NEEDS_SOURCE.has(command.name)))
      throw new ConfigError(
        `No topic of the mirror matches the regular expression ${unused}. Its topics are: ${listed(names) || 'none'}.`,
      )
    const chosen = snapshot.pairs.filter(({ name }) => chooses(name))
    return await COMMANDS[command.name]({ mirror, command, snapshot, chosen, chooses, progress })
  } finally {
    mirror.close()
  }
}

async function status({ mirror, snapshot, chosen }: CommandContext): Promise<Reports['status']> {
  const [lag, readers] = await Promise.all([
    measureLag(mirror, { ...snapshot, pairs: chosen }),
    lateReaders(mirror, chosen),
  ])
  const stored = statusOf(mirror, lag)
  // The service looks for readers only now and then.
  const found = {
    ...stored,
    problems: [...stored.problems.filter(({ kind }) => kind !== 'late-reads'), ...readers],
  }
  if (!found.problems.includes(NOT_RUNNING)) return found
  // A full disk also silences a mirror that runs.
  const cause = await mirror.store.probe().then(
    () => NOT_RUNNING,
    (error: unknown) => toCopyError(error).problem,
  )
  return { ...found, problems: found.problems.map((one) => (one === NOT_RUNNING ? cause : one)) }
}
