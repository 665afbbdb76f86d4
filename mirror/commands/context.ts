/** What each command gets, and how it changes the state of topics. */
import { askAllBrokers } from '../../client/admin/coordinators.ts'
import { type MirrorProblem, type MirrorState, SOURCE_KEY, STATE_KEY } from '../../common/mirror.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import type { Mirror } from '../mirror.ts'
import { distinct, toCopyError } from '../problems.ts'
import { changeSettings, mirrorKeysOf } from '../topic-admin.ts'
import type { TopicPair, TopicSnapshot } from '../topics.ts'
import type { Command, Progress } from './reports.ts'

export interface CommandContext {
  readonly mirror: Mirror
  readonly command: Command
  readonly snapshot: TopicSnapshot
  /** The mirror's topics that match `--topics`. */
  readonly chosen: readonly TopicPair[]
  readonly chooses: (topic: string) => boolean
  readonly progress: Progress
}

/** Ends the command with these problems. */
export class Refused extends Error {
  readonly problems: readonly MirrorProblem[]

  constructor(problems: readonly MirrorProblem[]) {
    super(problems[0]?.what)
    this.problems = problems
  }
}

export function refuseFor(problems: readonly MirrorProblem[]): void {
  if (problems.length > 0) throw new Refused(distinct(problems))
}

/** Without a state, the topics become ordinary topics. Resolves when every running broker knows the change. */
export async function setState(
  { target }: Mirror,
  names: readonly string[],
  state: MirrorState | undefined,
): Promise<MirrorProblem[]> {
  const settings = state === undefined ? { [STATE_KEY]: null, [SOURCE_KEY]: null } : { [STATE_KEY]: state }
  try {
    const problems = await changeSettings(
      target,
      names.map((name) => [name, settings]),
    )
    const changed = names.filter((name) => !problems.some(({ topic }) => topic === name))
    await askAllBrokers(target, 'DescribeConfigs', {}, async (broker, nodeId) => {
      await broker.versions()
      for (const [name, keys] of await mirrorKeysOf(target, changed, broker.address))
        if (keys.state !== state)
          throw new KafkaError(
            'REQUEST_TIMED_OUT',
            `Broker ${nodeId} does not know the new state of ${name}.`,
          )
      return []
    })
    return problems
  } catch (error) {
    return [
      {
        ...toCopyError(error).problem,
        remedy: 'Repeat the command. To find the cause: npm run provision -- doctor',
      },
    ]
  }
}
