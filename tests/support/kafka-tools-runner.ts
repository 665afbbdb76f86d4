/** Runs Apache Kafka's command-line tools (tests/setup/kafka-tools.ts) by the names of their scripts. */
import type { KafkaTools } from '../setup/kafka-tools.ts'
import { runProgram, type RunOptions } from './run-program.ts'
import { callTool, JVM } from './tool-jvm.ts'

export const CLASSES = {
  'kafka-topics': 'org.apache.kafka.tools.TopicCommand',
  'kafka-configs': 'kafka.admin.ConfigCommand',
  'kafka-console-producer': 'org.apache.kafka.tools.ConsoleProducer',
  'kafka-console-consumer': 'org.apache.kafka.tools.consumer.ConsoleConsumer',
  'kafka-get-offsets': 'org.apache.kafka.tools.GetOffsetShell',
  'kafka-delete-records': 'org.apache.kafka.tools.DeleteRecordsCommand',
  'kafka-producer-perf-test': 'org.apache.kafka.tools.ProducerPerformance',
  'kafka-verifiable-producer': 'org.apache.kafka.tools.VerifiableProducer',
  'kafka-verifiable-consumer': 'org.apache.kafka.tools.VerifiableConsumer',
  'kafka-log-dirs': 'org.apache.kafka.tools.LogDirsCommand',
  'kafka-dump-log': 'org.apache.kafka.tools.DumpLogSegments',
  'kafka-leader-election': 'org.apache.kafka.tools.LeaderElectionCommand',
  'kafka-reassign-partitions': 'org.apache.kafka.tools.reassign.ReassignPartitionsCommand',
  'kafka-transactions': 'org.apache.kafka.tools.TransactionsCommand',
  'kafka-consumer-groups': 'org.apache.kafka.tools.consumer.group.ConsumerGroupCommand',
  'kafka-storage': 'kafka.tools.StorageTool',
  'kafka-metadata-quorum': 'org.apache.kafka.tools.MetadataQuorumCommand',
  'kafka-acls': 'org.apache.kafka.tools.AclCommand',
  'kafka-delegation-tokens': 'org.apache.kafka.tools.DelegationTokenCommand',
  'kafka-features': 'org.apache.kafka.tools.FeatureCommand',
  'kafka-broker-api-versions': 'org.apache.kafka.tools.BrokerApiVersionsCommand',
  'kafka-cluster': 'org.apache.kafka.tools.ClusterTool',
  'kafka-groups': 'org.apache.kafka.tools.GroupsCommand',
  'kafka-client-metrics': 'org.apache.kafka.tools.ClientMetricsCommand',
  'kafka-consumer-perf-test': 'org.apache.kafka.tools.ConsumerPerformance',
  'kafka-e2e-latency': 'org.apache.kafka.tools.EndToEndLatency',
  'kafka-streams-application-reset': 'org.apache.kafka.tools.StreamsResetter',
  'kafka-share-groups': 'org.apache.kafka.tools.consumer.group.ShareGroupCommand',
  'kafka-console-share-consumer': 'org.apache.kafka.tools.consumer.ConsoleShareConsumer',
  'kafka-share-consumer-perf-test': 'org.apache.kafka.tools.ShareConsumerPerformance',
  'kafka-verifiable-share-consumer': 'org.apache.kafka.tools.VerifiableShareConsumer',
} as const

export type KafkaTool = keyof typeof CLASSES

/** These tools send or commit their last records when their JVM ends. */
const NEED_THEIR_OWN_JVM: readonly KafkaTool[] = ['kafka-verifiable-producer', 'kafka-verifiable-consumer']

/** Resolves to the tool's standard output. Rejects when the exit code is not 0. */
export async function runKafkaTool(
  tools: KafkaTools,
  tool: KafkaTool,
  args: readonly string[],
  options: RunOptions = {},
): Promise<string> {
  if (NEED_THEIR_OWN_JVM.includes(tool))
    return runProgram(tools.java, [...JVM, '-cp', tools.classPath, CLASSES[tool], ...args], options)
  const { input = '', timeoutMs = 90_000, withErrors = false } = options
  const { code, out, all } = await callTool(tools, { mainClass: CLASSES[tool], args, input }, timeoutMs)
  // runProgram removes the last line break, too.
  if (code === 0) return (withErrors ? all : out).replace(/\r?\n$/, '')
  throw new Error(`${tool} ${args.join(' ')} exited with ${code}\nIt said: ${all.slice(-6000)}`)
}
