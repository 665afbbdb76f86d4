/** Pauses, resumes and restarts a connector. It writes to the workers' configuration topic as the visitor, so the console needs no login to their REST API. */
import { Producer } from '../../client/producer/producer.ts'
import { restartEntry, targetEntry } from '../../common/connector-records.ts'
import { shellWord } from '../../common/runtime/words.ts'
import { type Connectors, steerConnector } from '../api/connectors.ts'
import { handler, type Handler, Refusal, type Visit } from '../http/handler.ts'
import { demand } from './allowed.ts'
import { isKafkaError, SOON } from './support.ts'

export function connectorHandler(status: (visit: Visit) => Promise<Connectors>): Handler {
  return handler(steerConnector, async ({ name, action }, visit) => {
    visit.audit({ target: `connector ${name}`, after: action })
    const { connectors, configTopic: topic } = await status(visit)
    const state = connectors?.find((one) => one.name === name)?.state
    if (state === undefined) throw new Refusal('missing', `The workers report no connector ${name}.`)
    // Only a worker can give a stopped connector its tasks again.
    if (state === 'STOPPED')
      throw new Refusal(
        'changed',
        `${name} is stopped. To start it: npm run provision -- connector resume ${shellWord(name)}`,
      )
    const [key, value] =
      action === 'restart'
        ? restartEntry(name, { includeTasks: true, onlyFailed: false })
        : targetEntry(name, action === 'pause' ? 'PAUSED' : 'STARTED')
    const limits = { maxBlockMs: SOON.timeoutMs, deliveryTimeoutMs: SOON.timeoutMs }
    const producer = new Producer(visit.cluster(), { allowAutoCreateTopics: false, ...limits })
    try {
      await demand(visit.cluster(), 'write', { type: 'Topic', name: topic })
      await producer.send({ topic, key, value })
    } catch (error) {
      if (!isKafkaError(error, 'TOPIC_AUTHORIZATION_FAILED', 'CLUSTER_AUTHORIZATION_FAILED')) throw error
      throw new Refusal(
        'forbidden',
        `To ${action} a connector, your Kafka user needs Write on the topic ${topic}. That permission also lets it create connectors.`,
      )
    } finally {
      await producer.close().catch(() => {})
    }
    return null
  })
}
