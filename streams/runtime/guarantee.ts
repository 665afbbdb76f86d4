/** Checks at the start that the application can have its processing guarantee. It never continues with a weaker one. */
import { ConfigError, fenceProducer, KafkaError, Producer } from '../../client/api.ts'
import { reasonOf, StreamsError } from '../errors.ts'
import type { StreamsContext } from './context.ts'
import { UNKNOWN_TOPIC } from './topics.ts'
import { transactionalIdOf } from './writer.ts'

const COORDINATOR_MS = 20_000

export async function checkGuarantee(context: StreamsContext): Promise<void> {
  const { isExactlyOnce, warnUntilAccepted } = context.settings
  if (!isExactlyOnce) {
    if (context.topics.changelogs.size > 0)
      warnUntilAccepted(
        'With processing.guarantee=at_least_once, the stores may count records twice after a failure, and a process that freezes in a commit may overwrite newer state. Remove that setting to prevent both.',
      )
    return
  }
  const obstacle = await obstacleToTransactions(context)
  if (obstacle !== undefined)
    throw new StreamsError(
      `The application needs transactions to process each record exactly once. ${obstacle} To run without them, and accept that records may count twice after a failure, set processing.guarantee=at_least_once.`,
    )
}

/** Returns the reason with its fix. An outage is no obstacle, because the application waits for its end. */
async function obstacleToTransactions({
  cluster,
  settings,
  processId,
}: StreamsContext): Promise<string | undefined> {
  const { applicationId } = settings
  const transactionalId = transactionalIdOf(applicationId, processId)
  try {
    // The producer checks its settings.
    await new Producer(cluster, { ...settings.producer, transactionalId }).close()
    await fenceProducer(cluster, transactionalId, { timeoutMs: COORDINATOR_MS })
    return undefined
  } catch (error) {
    if (error instanceof ConfigError) return `${reasonOf(error)} Remove that setting.`
    if (!(error instanceof KafkaError)) throw error
    if (error.error.endsWith('AUTHORIZATION_FAILED'))
      return `${reasonOf(error.text)} Give the user Write on the transactional ids ${applicationId}-*. In brokerkit's cluster.yaml, that is streams: [${applicationId}].`
    const fix =
      'If the cluster has fewer than 3 brokers, lower their transaction.state.log.replication.factor and transaction.state.log.min.isr.'
    const [log] = (await cluster.metadata(['__transaction_state'])).topics
    if (log?.errorCode === UNKNOWN_TOPIC)
      return `The brokers cannot create the topic __transaction_state. ${fix}`
    settings.warn(
      `No transaction coordinator answers, and the application keeps trying. ${reasonOf(error.text)} ${fix}`,
    )
    return undefined
  }
}
