/**
 * Takes one restore point. All brokers pause before the first one resumes. So no noted record can depend on a record that
 * another broker has not noted.
 */
import type { DecodedResponse, RequestToSend } from '../../../common/protocol/schema.ts'
import type { Clock } from '../../../common/runtime/clock.ts'
import type { Config } from '../../config/config.ts'
import { catchUp } from '../../metadata/alter-values.ts'
import type { ClusterMetadata } from '../../metadata/cluster-metadata.ts'
import { inheritedSettings } from '../given-settings.ts'
import { isWithoutBackup, TRANSACTION_STATE } from '../left-out.ts'
import { type NotePositions, STEPS } from './note-positions.ts'
import { EMPTY, type PointTopic, type Position, type RestorePoint } from './restore-point.ts'
import { withoutCanary } from '../../../common/canary.ts'

type Answer = DecodedResponse<typeof NotePositions>

export interface TakingOptions {
  readonly metadata: ClusterMetadata
  readonly clusterId: string
  readonly config: Config
  readonly clock: Clock
  readonly ask: (brokerId: number, request: RequestToSend<typeof NotePositions>) => Promise<Answer>
}

/** A broker was too slow for the pause. */
export class PauseError extends Error {
  override readonly name = 'PauseError'
}

/** Rejects with an error whose message is for people. */
export async function takePoint(options: TakingOptions, pauseMs: number): Promise<RestorePoint> {
  const { metadata, config, clock, ask } = options
  const brokers = [...metadata.image.brokers.keys()]
  const request = { takerId: config.brokerId, attempt: Math.floor(clock.now()), pauseMs }
  const askAll = (step: number): Promise<Answer[]> =>
    Promise.all(
      brokers.map(async (id) => {
        const answer = await ask(id, { ...request, step }).catch((cause: unknown) => {
          throw new Error(`broker ${id} does not answer`, { cause })
        })
        if (answer.errorCode === 0) return answer
        throw new (step === STEPS.resume ? PauseError : Error)(`broker ${id}: ${answer.errorMessage}`)
      }),
    )
  // No client waits for a point that cannot succeed.
  topicsOf(metadata, await askAll(STEPS.look))
  await askAll(STEPS.pause)
  const takenMs = Math.floor(clock.now())
  const answers = await askAll(STEPS.resume)
  // A deposed leader may have answered.
  await catchUp(metadata)
  return {
    clusterId: options.clusterId,
    takenMs,
    intervalMs: config.get('bucket.backup.interval.ms'),
    inherited: inheritedSettings(config),
    committing: answers.flatMap(({ committing }) => committing),
    topics: topicsOf(metadata, answers),
  }
}

/** Throws unless the present leader of each partition has answered. That includes the coordinators of transactions. */
function topicsOf({ image }: ClusterMetadata, answers: readonly Answer[]): PointTopic[] {
  const [unreadable] = image.unreadableTopics
  if (unreadable !== undefined) throw new Error(`the metadata of ${unreadable} cannot be read`)
  const noted = new Map(
    answers
      .flatMap(({ partitions }) => partitions)
      .map(({ topicId, index, leaderEpoch, position }) => [`${topicId} ${index} ${leaderEpoch}`, position]),
  )
  const topics = Array.from(withoutCanary(image).topics.values(), ({ id, name, partitions, ...topic }) => {
    const configs = Object.fromEntries(topic.configs)
    const positions = partitions.map(({ index, leader, leaderEpoch }) => {
      const position = noted.get(`${id} ${index} ${leaderEpoch}`) as Position | undefined
      if (position !== undefined) return position
      if (isWithoutBackup({ configs })) return EMPTY
      throw new Error(`${name}-${index} has no leader${leader < 0 ? '' : ' that has written its manifest'}`)
    })
    return { id, name, configs, positions }
  })
  return topics.filter(({ name }) => name !== TRANSACTION_STATE)
}
