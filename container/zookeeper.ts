/** Brokers that shared a ZooKeeper cannot find each other. One container sees only signs that there are others. */
import { listOf } from '../broker/config/kafka-node.ts'
import type { NewTopic } from '../broker/metadata/topic-creator.ts'
import { ConfigError } from '../common/properties/config-error.ts'
import { VOTERS_EXAMPLE } from './quorum.ts'
import { type Settings, variableOf } from './variables.ts'

const FACTORS = ['default.replication.factor', 'offsets.topic.replication.factor']
/** One broker serves with more than 1 in these, but not every client. */
const OTHER_COUNTS = ['transaction.state.log.replication.factor', 'min.insync.replicas']
const FOR_SEVERAL = `For a cluster, give each broker a line such as ${VOTERS_EXAMPLE}`
const FOR_ONE = 'If this is the only broker, remove KAFKA_ZOOKEEPER_CONNECT.'
const NOT_FOUND = 'brokers do not find each other by KAFKA_ZOOKEEPER_CONNECT.'

interface LoneBroker {
  readonly nodeId: number
  readonly topics: readonly NewTopic[]
  readonly hasData: boolean
}

/** Throws a ConfigError if the variables show several brokers, and warns if they leave it open. Returns notes for the log. */
export function checkAlone(settings: Settings, { nodeId, topics, hasData }: LoneBroker): string[] {
  const isAboveOne = (key: string): boolean => Number(settings.get(key)) > 1
  const factor = FACTORS.find(isAboveOne)
  if (factor !== undefined || topics.some(({ replicationFactor }) => replicationFactor !== 1))
    throw new ConfigError(
      `${variableOf(factor ?? 'create.topics')} asks for several brokers, but ${NOT_FOUND} ${FOR_SEVERAL}`,
    )
  // Kafka's default for the topic of offsets is 3, so a file for several brokers needs no factor.
  const asksForOne = FACTORS.some((key) => settings.has(key))
  const host = nodeId > 1 && !asksForOne && !hasData ? numberedHost(settings, nodeId) : undefined
  if (host !== undefined)
    throw new ConfigError(
      `Broker ${nodeId} at ${host} seems to be one of several, but ${NOT_FOUND} ${FOR_ONE} ${FOR_SEVERAL}`,
    )
  const alone = 'There is no ZooKeeper, so this broker is a cluster of its own.'
  if (nodeId <= 1 && asksForOne && !OTHER_COUNTS.some(isAboveOne)) return [`${alone} ${FOR_SEVERAL}`]
  settings.warnings.push(`${alone} Other brokers do not get its topics or records. ${FOR_ONE} ${FOR_SEVERAL}`)
  return []
}

/** Returns a name such as kafka-2 for broker 2. With zookeeper-2 or a path in ZooKeeper, the number may count clusters. */
function numberedHost(settings: Settings, nodeId: number): string | undefined {
  const numbered = (address: string): string | undefined =>
    new RegExp(`(?:^|//)([a-z][a-z_-]*0*${nodeId})(?:[.:]|$)`, 'i').exec(address)?.[1]
  const connect = settings.get('zookeeper.connect')!
  if (connect.includes('/') || listOf(connect).every(numbered)) return undefined
  return listOf(settings.get('advertised.listeners') ?? settings.get('listeners'))
    .map(numbered)
    .find(Boolean)
}
