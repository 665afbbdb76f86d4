/** The names of Kafka's scripts: the tools that brokerkit has, and the reason for each one that it lacks. */
import { readdirSync } from 'node:fs'

const NO_MIRRORING =
  "it has no MirrorMaker. To copy another Kafka into this cluster, type: brokerkit mirror --help. For the other direction, use Apache Kafka's connect-mirror-maker."

export const ABSENT_TOOLS: Readonly<Record<string, string>> = {
  'connect-mirror-maker': NO_MIRRORING,
  'connect-plugin-path':
    'its workers load no jars. To list the plugins of a worker, type: curl localhost:8083/connector-plugins',
  'kafka-jmx': 'its brokers have no JVM. Set metrics.listener, and read their metrics over HTTP.',
  'kafka-metadata-shell':
    'its brokers have no KRaft log. To look at the metadata, type: zookeeper-shell HOST:2181',
  'kafka-mirror-maker': NO_MIRRORING,
  'kafka-replica-verification':
    'Kafka has deprecated it. To find replicas that are behind, type: kafka-topics --describe --under-replicated-partitions',
  'kafka-run-class':
    "it has no JVM. It runs only the classes of Kafka's tools, such as kafka.tools.GetOffsetShell, and the WordCountDemo of Streams.",
  'kafka-streams-groups':
    'its brokers have no streams groups. Streams applications use consumer groups here: kafka-consumer-groups',
  trogdor: "it lacks Kafka's test framework. To generate load, type: kafka-producer-perf-test",
  'zookeeper-security-migration': 'its brokers use no ZooKeeper.',
}

/** Old notes start these tools by `kafka-run-class`. The packages of the classes have changed, so only the last name counts. */
const TOOLS_BY_CLASS: ReadonlyMap<string | undefined, string> = new Map([
  ['AclCommand', 'kafka-acls'],
  ['ConfigCommand', 'kafka-configs'],
  ['ConsoleConsumer', 'kafka-console-consumer'],
  ['ConsoleProducer', 'kafka-console-producer'],
  ['ConsoleShareConsumer', 'kafka-console-share-consumer'],
  ['ConsumerGroupCommand', 'kafka-consumer-groups'],
  ['ConsumerPerformance', 'kafka-consumer-perf-test'],
  ['DumpLogSegments', 'kafka-dump-log'],
  ['EndToEndLatency', 'kafka-e2e-latency'],
  ['GetOffsetShell', 'kafka-get-offsets'],
  ['ProducerPerformance', 'kafka-producer-perf-test'],
  ['ShareConsumerPerformance', 'kafka-share-consumer-perf-test'],
  ['ShareGroupCommand', 'kafka-share-groups'],
  ['StreamsResetter', 'kafka-streams-application-reset'],
  ['TopicCommand', 'kafka-topics'],
])

/** Turns the arguments of `kafka-run-class` into a tool's name with its arguments. Undefined for any other class. */
export function toolOfClass([javaClass = '', ...args]: readonly string[]): string[] | undefined {
  const tool = TOOLS_BY_CLASS.get(javaClass.split('.').at(-1))
  return tool === undefined ? undefined : [tool, ...args]
}

/** The files of kafka/ are the list of tools. */
export function toolNames(): string[] {
  return readdirSync(new URL('./kafka/', import.meta.url))
    .filter((file) => file.endsWith('.ts'))
    .map((file) => file.slice(0, -'.ts'.length))
    .toSorted()
}

/** One line for a name that is no tool. */
export function whyAbsent(name: string): string {
  return Object.hasOwn(ABSENT_TOOLS, name)
    ? `${name} is not part of brokerkit: ${ABSENT_TOOLS[name]}`
    : `brokerkit has no tool "${name}". To see all tools, type: brokerkit --help`
}
