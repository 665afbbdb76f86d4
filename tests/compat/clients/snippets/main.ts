/** `node main.ts CLIENT SNIPPET TOPIC GROUP VALUE` writes the value, reads it in the group, and prints it. */
import process from 'node:process'

import type { BaseOptions } from '@platformatic/kafka'
import type { Kafka, KafkaConfig } from 'kafkajs'

const [client, snippet, topic, groupId, value] = process.argv.slice(2) as [
  string,
  string,
  string,
  string,
  string,
]
const { config, consumeOptions, createKafka } = (await import(snippet)) as {
  config: unknown
  consumeOptions: object
  createKafka(this: void, kafkajs: unknown, more: Partial<KafkaConfig>): Kafka
}
const read = await (client === 'kafkajs' ? withKafkajs() : withPlatformatic())
process.stdout.write(String(read), () => process.exit(0))

async function withKafkajs(): Promise<Buffer | null> {
  const kafkajs = (await import('kafkajs')).default
  const kafka = createKafka(kafkajs, { logLevel: kafkajs.logLevel.NOTHING })
  const [producer, consumer] = [kafka.producer(), kafka.consumer({ groupId })]
  await producer.connect()
  await producer.send({ topic, messages: [{ value }] })
  await consumer.connect()
  await consumer.subscribe({ topic })
  const { promise, resolve } = Promise.withResolvers<Buffer | null>()
  await consumer.run({ eachMessage: async ({ message }) => resolve(message.value) })
  return promise
}

async function withPlatformatic(): Promise<Buffer | null> {
  const { Consumer, Producer } = await import('@platformatic/kafka')
  await new Producer({ ...(config as BaseOptions) }).send({
    messages: [{ topic, value: Buffer.from(value) }],
  })
  const consumer = new Consumer({ ...(config as BaseOptions), groupId })
  for await (const message of await consumer.consume({ ...consumeOptions, topics: [topic] }))
    return message.value
  return null
}
