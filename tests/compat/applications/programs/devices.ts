/**
 * Copies numbers into a topic with Avro keys and values, and decodes that topic into OUTPUT-decoded.
 * Arguments: the folder of the registry's client, consumer group, input, output.
 */
import { createRequire } from 'node:module'
import path from 'node:path'
import process from 'node:process'

import kafkajs, { type Kafka } from 'kafkajs'

const [packages, groupId, input, output] = process.argv.slice(2) as [string, string, string, string]
const { SchemaRegistry } = createRequire(`${packages}/`)('@kafkajs/confluent-schema-registry')
const {
  createKafka,
  registry: { urls, login },
} = await import(path.resolve('kafka-config.mjs'))

/** Debezium's type, whose attributes are not in alphabetical order. */
const UUID = { type: 'string', 'connect.version': 1, 'connect.name': 'io.debezium.data.Uuid' }
const record = (name: string, field: object) => ({
  type: 'AVRO',
  schema: JSON.stringify({ type: 'record', namespace: 'iot', name, fields: [field] }),
})

const address = { host: urls[0], auth: login && { username: login.user, password: login.password } }
// The reader has its own cache, so it must ask the registry for each id.
const [writer, reader] = [new SchemaRegistry(address), new SchemaRegistry(address)]
const keySchema = await writer.register(record('Device', { name: 'id', type: UUID }), {
  subject: `${output}-key`,
})
// The library's default subject is the record's name, iot.Reading.
const valueSchema = await writer.register(record('Reading', { name: 'number', type: 'int' }))

const kafka: Kafka = createKafka(kafkajs)
const [producer, consumer] = [kafka.producer(), kafka.consumer({ groupId })]
process.once('SIGTERM', () => void consumer.disconnect().then(() => process.exit()))
await producer.connect()
await consumer.connect()
await consumer.subscribe({ topics: [input, output], fromBeginning: true })
await consumer.run({
  async eachMessage({ topic, message }) {
    if (topic === input) {
      const key = await writer.encode(keySchema.id, { id: String(message.key) })
      const value = await writer.encode(valueSchema.id, { number: Number(message.value) })
      await producer.send({ topic: output, messages: [{ key, value }] })
    } else {
      const [{ id }, { number }] = [await reader.decode(message.key), await reader.decode(message.value)]
      await producer.send({ topic: `${output}-decoded`, messages: [{ key: String(number), value: id }] })
    }
  },
})
