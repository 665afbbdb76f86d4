/** Writes one record as the visitor. */
import type { Cluster } from '../../client/cluster.ts'
import { type Delivery, Producer } from '../../client/producer/producer.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import type { NewRecord } from '../api/messages.ts'
import { Refusal } from '../http/handler.ts'
import { bufferOf } from './bytes.ts'
import { findTopic, notAllowed } from './topic.ts'

const TIMEOUT_MS = 10_000
/** The topic's max.message.bytes shall decide, not the producer. */
const MAX_REQUEST_BYTES = 32 * 1024 * 1024

export async function produce(cluster: Cluster, given: NewRecord): Promise<Delivery> {
  const { topic, partition } = given
  const record = {
    topic,
    partition,
    key: given.key && bufferOf(given.key, 'The key'),
    value: given.value && bufferOf(given.value, 'The value'),
    headers: given.headers.map(({ name, value }, index) => ({
      key: name,
      value: value && bufferOf(value, `The value of header ${index + 1}`),
    })),
  }
  const { isInternal } = await findTopic(cluster, topic, partition === undefined ? [] : [partition], {
    timeoutMs: TIMEOUT_MS,
  })
  if (isInternal) throw new Refusal('invalid', `Only the brokers write to the internal topic ${topic}.`)
  const producer = new Producer(cluster, {
    allowAutoCreateTopics: false,
    maxBlockMs: TIMEOUT_MS,
    deliveryTimeoutMs: TIMEOUT_MS,
    maxRequestBytes: MAX_REQUEST_BYTES,
  })
  try {
    return await producer.send(record)
  } catch (error) {
    throw error instanceof KafkaError ? explained(error, topic) : error
  } finally {
    await producer.close({ timeoutMs: 0 })
  }
}

function explained(error: KafkaError, topic: string): Error {
  if (error.error === 'TOPIC_AUTHORIZATION_FAILED' || error.error === 'CLUSTER_AUTHORIZATION_FAILED')
    return notAllowed('Write', topic)
  if (error.error === 'MESSAGE_TOO_LARGE')
    return new Refusal('invalid', `The record is larger than max.message.bytes of the topic ${topic} allows.`)
  if (!error.retriable) return error
  return new Refusal(
    'kafka',
    `No broker has confirmed the record. It may still be in ${topic}, so look before you send it again. ${error.text}`,
  )
}
