/** KafkaJS writes the batches of stdin with gzip, and prints the invoices that its group reads. */
import { readFileSync } from 'node:fs'
import { createInterface } from 'node:readline'

import kafkajs from 'kafkajs'

import type { Batch } from './purchase.ts'

const { BOOTSTRAP, KAFKA_USER, KAFKA_PASSWORD } = process.env
const kafka = new kafkajs.Kafka({
  brokers: BOOTSTRAP!.split(','),
  ssl: { ca: readFileSync('../ca.pem') },
  sasl: { mechanism: 'scram-sha-512', username: KAFKA_USER!, password: KAFKA_PASSWORD! },
  connectionTimeout: 10_000,
  retry: { initialRetryTime: 100, maxRetryTime: 1000, retries: 400, restartOnFailure: async () => true },
  logLevel: kafkajs.logLevel.WARN,
  logCreator:
    () =>
    ({ log }) =>
      console.error(log.message.split('\n')[0], log['error'] ?? ''),
})

const consumer = kafka.consumer({ groupId: 'shop-kafkajs', sessionTimeout: 60_000 })
consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || process.exit(1))
await consumer.connect()
await consumer.subscribe({ topics: ['invoices'], fromBeginning: true })
await consumer.run({ eachMessage: async ({ message }) => console.log(String(message.value)) })

const producer = kafka.producer({
  idempotent: true,
  maxInFlightRequests: 1,
  createPartitioner: kafkajs.Partitioners.DefaultPartitioner,
})
await producer.connect()
for await (const line of createInterface(process.stdin)) {
  const { cart: key, purchases } = JSON.parse(line) as Batch
  const messages = purchases.map((one) => ({ key, value: JSON.stringify(one) }))
  const send = () =>
    producer.send({ topic: 'purchases', compression: kafkajs.CompressionTypes.GZIP, messages })
  // KafkaJS takes a connection that ends during a login for a wrong password. Such a request was never sent.
  await send().catch((error: Error) =>
    error.name === 'KafkaJSSASLAuthenticationError' ? send() : Promise.reject(error),
  )
}
