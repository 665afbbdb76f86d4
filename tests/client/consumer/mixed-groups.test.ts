/** Our consumer in one group with librdkafka's or Java's. Each of them leads the group for a while. */
import type { ConsumerOptions } from '../../../client/consumer/options.ts'
import {
  cooperativeStickyAssignor,
  rangeAssignor,
  roundRobinAssignor,
} from '../../../client/consumer/group/assignors.ts'
import { ourReader } from '../../churn/our-reader.ts'
import { ownedTwice } from '../../churn/ownership.ts'
import { confluentKafka } from '../../setup/confluent-kafka.ts'
import { kafkaTools } from '../../setup/kafka-tools.ts'
import type { GroupReader, StartReader } from '../../support/group-readers.ts'
import { confluentKafkaReader, javaReader } from '../../support/program-readers.ts'
import { describeWith } from '../../support/requires.ts'
import { isSoak } from '../../support/soak.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { Scene } from './scene.ts'

const scene = new Scene()
const TIMEOUT_MS = 180_000
const PARTITIONS = 6

/** tests/churn has round-robin and the consumer protocol in every run. */
const ASSIGNORS = [
  { assignor: cooperativeStickyAssignor, javaClass: 'CooperativeStickyAssignor' },
  { assignor: rangeAssignor, javaClass: 'RangeAssignor' },
  { assignor: roundRobinAssignor, javaClass: 'RoundRobinAssignor' },
].slice(0, isSoak ? 3 : 1)

async function share(
  ours: ConsumerOptions,
  startOther: StartReader,
): Promise<{ ownedTwice: readonly string[]; values: string[] }> {
  const topic = await scene.topic(...Array.from({ length: PARTITIONS }, (_, index) => [String(index)]))
  const options = { bootstrap: scene.brokers.bootstrap, topic, groupId: topic, sessionTimeoutMs: 30_000 }
  const members: GroupReader[] = []
  const join = async (start: StartReader, running: number): Promise<void> => {
    members.push(await start(options))
    const hasShare = (member: GroupReader): boolean => member.assigned().length === PARTITIONS / running
    await waitUntil(
      () => members.slice(-running).every(hasShare),
      `${running} members have equal shares`,
      TIMEOUT_MS / 2,
    )
  }
  try {
    await join(ourReader(ours), 1)
    await waitUntil(() => members[0]!.values.length === PARTITIONS, 'the first member has read all')
    await join(startOther, 2)
    await members[0]!.stop()
    await waitUntil(() => members[1]!.assigned().length === PARTITIONS, 'the other client leads')
    await join(ourReader(ours), 2)
  } finally {
    await Promise.all(members.map((member) => member.stop()))
  }
  return {
    ownedTwice: ownedTwice(new Map(members.map(({ ownership }, index) => [`member ${index}`, ownership]))),
    values: members.flatMap(({ values }) => values).sort(),
  }
}

const EXPECTED = { ownedTwice: [], values: ['0', '1', '2', '3', '4', '5'] }

await describeWith(confluentKafka, 'with librdkafka', (python) => {
  test.each(ASSIGNORS)(
    '$assignor.name gives each partition one owner at a time',
    async ({ assignor }) => {
      const other = confluentKafkaReader(python, { 'partition.assignment.strategy': assignor.name })
      expect(await share({ assignors: [assignor] }, other)).toEqual(EXPECTED)
    },
    TIMEOUT_MS,
  )
})

await describeWith(kafkaTools, "with Java's consumer", (tools) => {
  test.each(ASSIGNORS)(
    '$assignor.name gives each partition one owner at a time',
    async ({ assignor, javaClass }) => {
      const other = javaReader(tools, [
        '--assignment-strategy',
        `org.apache.kafka.clients.consumer.${javaClass}`,
      ])
      expect(await share({ assignors: [assignor] }, other)).toEqual(EXPECTED)
    },
    TIMEOUT_MS,
  )
})
