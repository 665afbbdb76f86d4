/** Real clients write without retries while the broker makes them log in again every 2 s. */
import { writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { Producer, stringSerializers } from '@platformatic/kafka'
import { Kafka, logLevel } from 'kafkajs'

import { confluentKafka } from '../setup/confluent-kafka.ts'
import { kafkaTools } from '../setup/kafka-tools.ts'
import { runKafkaTool } from '../support/kafka-tools-runner.ts'
import { ADMIN, saslSettings } from '../support/logins.ts'
import { both, describeWith } from '../support/requires.ts'
import { runProgram } from '../support/run-program.ts'
import { isSoak } from '../support/soak.ts'
import { startBroker } from '../support/start-broker.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { WireClient } from '../support/wire-client.ts'

const PAUSE_MS = isSoak ? 5 : 40
const RECORDS = (isSoak ? 20_000 : 6000) / PAUSE_MS
const VALUES = Array.from({ length: RECORDS }, (_, index) => String(index))
const PASSWORD = 'secret'
const newPath = tempFolder()

/** Writes VALUES. The name is that of its user and of its topic. */
type Writer = (address: string, name: string) => Promise<unknown>

async function writeSteadily(send: (value: string) => Promise<unknown>): Promise<void> {
  for (const value of VALUES) await Promise.all([send(value), sleep(PAUSE_MS)])
}

const kafkajs: Writer = async (address, name) => {
  const producer = new Kafka({
    brokers: [address],
    sasl: { mechanism: 'scram-sha-512', username: name, password: PASSWORD },
    reauthenticationThreshold: 500,
    connectionTimeout: 30_000,
    retry: { retries: 0 },
    logLevel: logLevel.NOTHING,
  }).producer()
  await producer.connect()
  try {
    await writeSteadily((value) => producer.send({ topic: name, messages: [{ value }] }))
  } finally {
    await producer.disconnect()
  }
}

const platformatic: Writer = async (address, name) => {
  const producer = new Producer({
    clientId: name,
    bootstrapBrokers: [address],
    sasl: { mechanism: 'SCRAM-SHA-512', username: name, password: PASSWORD },
    serializers: stringSerializers,
    retries: 0,
  })
  try {
    await writeSteadily((value) => producer.send({ messages: [{ topic: name, value }] }))
  } finally {
    await producer.close()
  }
}

const PYTHON = `
import sys, time, confluent_kafka
_, address, name = sys.argv
failures = []
producer = confluent_kafka.Producer({
    'bootstrap.servers': address, 'retries': 0, 'security.protocol': 'SASL_PLAINTEXT',
    'sasl.mechanism': 'SCRAM-SHA-512', 'sasl.username': name, 'sasl.password': '${PASSWORD}'})
for value in range(${RECORDS}):
    producer.produce(name, str(value), on_delivery=lambda error, _: error and failures.append(error))
    time.sleep(${PAUSE_MS / 1000})
assert producer.flush(60) == 0 and not failures, failures
`

await describeWith(both(kafkaTools, confluentKafka), 're-authentication', ([tools, python]) => {
  const librdkafka: Writer = (address, name) =>
    runProgram(python.path, ['-', address, name], { input: PYTHON })

  const java: Writer = async (address, name) => {
    const file = newPath('client.properties')
    const module = 'org.apache.kafka.common.security.scram.ScramLoginModule'
    const jaas = `sasl.jaas.config=${module} required username="${name}" password="${PASSWORD}";`
    writeFileSync(file, `retries=0\nsecurity.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-512\n${jaas}`)
    const target = ['--bootstrap-server', address, '--topic', name, '--command-config', file]
    const load = ['--max-messages', String(RECORDS), '--throughput', String(1000 / PAUSE_MS)]
    expect(await runKafkaTool(tools, 'kafka-verifiable-producer', [...target, ...load])).not.toContain(
      'producer_send_error',
    )
  }

  test('no send fails, and no session ends', async () => {
    const writers = Object.entries({ kafkajs, platformatic, librdkafka, ...(isSoak && { java }) })
    const broker = await startBroker({
      overrides: { ...saslSettings(), 'connections.max.reauth.ms': '2000' },
    })
    const admin = WireClient.secure([broker.address], { login: ADMIN })
    try {
      for (const [name] of writers) {
        await admin.setPassword(name, PASSWORD)
        await admin.createTopic(name, { replicationFactor: 1 })
        await admin.waitUntilServed(name)
      }
      await Promise.all(writers.map(([name, write]) => write(broker.address, name)))
      for (const [name] of writers) expect(await admin.readAll(name, 0)).toEqual(VALUES)
    } finally {
      await admin.close()
      await broker.stop()
    }
    // On a busy machine, a JVM that has just started may miss the time limit of its first login. It connects again.
    const failed = broker
      .logged('login failed')
      .filter(({ reason }) => reason !== 'did not log in within 10000 ms')
    expect([...failed, ...broker.logged('session ended')]).toEqual([])
    const often = broker.logged('login succeeded').filter(({ repeated }) => Number(repeated) >= 3)
    expect(often.map(({ principal }) => principal)).toEqual(
      expect.arrayContaining(writers.map(([name]) => `User:${name}`)),
    )
  }, 240_000)
})
