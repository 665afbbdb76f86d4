import { kafkaTools } from '../../setup/kafka-tools.ts'
import { freePorts } from '../../support/free-ports.ts'
import { type KafkaServer, startKafkaServer } from '../../support/kafka-server.ts'
import { describeWith } from '../../support/requires.ts'
import { BROKER_SETTINGS, changesOn } from './on-any-kafka.ts'

const servers: KafkaServer[] = []

await describeWith(kafkaTools, "on Apache Kafka's server", (tools) => {
  changesOn(async () => {
    const first = await freePorts(4)
    const ports = [first, first + 2]
    const voters = ports.map((port, at) => `${at + 1}@127.0.0.1:${port + 1}`).join(',')
    const options = { overrides: BROKER_SETTINGS, jvm: ['-Xmx400m', '-XX:TieredStopAtLevel=1'] }
    await Promise.all(
      ports.map(async (port, at) => {
        servers.push(await startKafkaServer(tools, { ...options, port, member: { nodeId: at + 1, voters } }))
      }),
    )
    return servers.map(({ address }) => address)
  })
})
afterAll(async () => {
  // A controlled shutdown needs the quorum, so the second of two voters would wait for minutes.
  for (const { pid } of servers) process.kill(pid, 'SIGKILL')
  await Promise.all(servers.map((server) => server.stop()))
})
