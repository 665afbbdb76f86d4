/**
 * Consumer groups whose members are different clients. The clients share a protocol, the names of assignors, and the format of
 * subscriptions and assignments.
 */
import { writeFileSync } from 'node:fs'
import { formatProperties } from '../../common/properties/properties-file.ts'
import { ownedTwice } from '../churn/ownership.ts'
import { confluentKafka } from '../setup/confluent-kafka.ts'
import { kafkaTools } from '../setup/kafka-tools.ts'
import { againstThreeBrokers } from '../support/compat-target.ts'
import { platformaticReader, READERS, type GroupReader, type StartReader } from '../support/group-readers.ts'
import { confluentKafkaReader, javaReader } from '../support/program-readers.ts'
import { both, describeWith } from '../support/requires.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { waitUntil } from '../support/wait-until.ts'
import { WireClient } from '../support/wire-client.ts'

const TIMEOUT_MS = 600_000
const STEP_TIMEOUT_MS = 120_000
/** Divisible by the number of members at every step of the test. */
const PARTITIONS = 12
const ASSIGNORS = 'org.apache.kafka.clients.consumer'
/**
 * Long, because a slow member that loses its session may still process records that another member has too. Members that stop
 * leave the group at once.
 */
const SESSION_TIMEOUT_MS = 30_000

const newPath = tempFolder()

await describeWith(
  both(confluentKafka, kafkaTools),
  'a consumer group of different clients',
  ([python, tools]) => {
    const librdkafka = (settings: Record<string, string>): StartReader =>
      confluentKafkaReader(python, settings)
    const java = (...args: string[]): StartReader => javaReader(tools, ['--enable-autocommit', ...args])
    const classicJava = (assignor: string): StartReader => {
      const settings = newPath('consumer.properties')
      writeFileSync(settings, formatProperties([['heartbeat.interval.ms', '200']]))
      const strategy = ['--assignment-strategy', `${ASSIGNORS}.${assignor}`]
      return java('--command-config', settings, '--session-timeout', String(SESSION_TIMEOUT_MS), ...strategy)
    }
    const groups: [string, Record<string, StartReader>][] = [
      [
        'roundrobin',
        {
          kafkajs: READERS['kafkajs']!,
          platformatic: READERS['@platformatic/kafka']!,
          librdkafka: librdkafka({ 'partition.assignment.strategy': 'roundrobin' }),
          java: classicJava('RoundRobinAssignor'),
        },
      ],
      [
        'range',
        {
          librdkafka: librdkafka({ 'partition.assignment.strategy': 'range' }),
          java: classicJava('RangeAssignor'),
        },
      ],
      [
        'cooperative-sticky',
        {
          platformatic: platformaticReader({ assignor: 'cooperative-sticky' }),
          librdkafka: librdkafka({ 'partition.assignment.strategy': 'cooperative-sticky' }),
          java: classicJava('CooperativeStickyAssignor'),
        },
      ],
      [
        'group.protocol=consumer',
        {
          platformatic: platformaticReader({ groupProtocol: 'consumer' }),
          librdkafka: librdkafka({ 'group.protocol': 'consumer' }),
          java: java('--group-protocol', 'consumer'),
        },
      ],
    ]

    againstThreeBrokers((target) => {
      test.each(groups)(
        'shares partitions with %s and reads every record while members leave',
        async (means, kinds) => {
          const topic = target.topic(`mixed-${means}`.replace('=', '-'))
          const bootstrap = target.bootstrap.split(',')
          const client = new WireClient(bootstrap)
          await client.createTopic(topic, { partitions: PARTITIONS, replicationFactor: target.brokers })
          await client.waitForTopic(topic, bootstrap)
          const written: string[] = []
          const write = async (): Promise<void> => {
            for (let partition = 0; partition < PARTITIONS; partition += 1) {
              const values = [1, 2, 3].map((number) => `${partition}: ${written.length + number}`)
              await client.write(topic, partition, values)
              written.push(...values)
            }
          }
          await write()

          const members = new Map<string, GroupReader>()
          const gone: GroupReader[] = []
          const start = async (name: string): Promise<void> => {
            const options = {
              bootstrap,
              topic,
              groupId: `group-${topic}`,
              sessionTimeoutMs: SESSION_TIMEOUT_MS,
            }
            members.set(name, await kinds[name]!(options))
          }
          const stop = async (name: string): Promise<void> => {
            const member = members.get(name)!
            members.delete(name)
            gone.push(member)
            await member.stop()
          }
          const untilShared = (): Promise<void> =>
            waitUntil(
              () => areShared([...members.values()]),
              'the partitions are shared',
              STEP_TIMEOUT_MS,
            ).catch((error: unknown) => {
              throw new Error(`${String(error)}; they are: ${described(members)}`)
            })
          const untilRead = (): Promise<void> =>
            waitUntil(
              () => missing(written, [...members.values(), ...gone]).length === 0,
              'all is read',
              STEP_TIMEOUT_MS,
            )

          try {
            await Promise.all(Object.keys(kinds).map((name) => start(name)))
            await untilShared()
            await untilRead()
            while (members.size > 1) {
              await stop(members.keys().next().value!)
              await untilShared()
              await write()
              await untilRead()
            }
          } finally {
            await Promise.all([...members.keys()].map((name) => stop(name)))
            await client.close()
          }
          const histories = gone.map(({ ownership }, index) => [`member ${index + 1}`, ownership] as const)
          expect(ownedTwice(new Map(histories))).toEqual([])
        },
        TIMEOUT_MS,
      )
    })
  },
)

/** Whether all partitions are assigned, and every member has an equal number. */
function areShared(members: readonly GroupReader[]): boolean {
  for (const member of members) if (member.failure() !== undefined) throw member.failure()
  const assigned = members.map((member) => member.assigned())
  const all = new Set(assigned.flat())
  return all.size === PARTITIONS && assigned.every(({ length }) => length === PARTITIONS / members.length)
}

function described(members: ReadonlyMap<string, GroupReader>): string {
  return [...members].map(([name, member]) => `${name} has ${member.assigned().join() || 'none'}`).join('; ')
}

function missing(written: readonly string[], readers: readonly GroupReader[]): string[] {
  const read = new Set(readers.flatMap(({ values }) => values))
  return written.filter((value) => !read.has(value))
}
