/**
 * The tree that Kafka 2.8 kept in ZooKeeper, made from what brokers answer. Brokers do not tell when a znode was written, or
 * the epoch of the controller. So timestamps have the present time, and that epoch is 1.
 */
import { type ConfigResource, describeConfigs } from '../../../client/admin/configs.ts'
import { addressText } from '../../../client/address.ts'
import type { Broker, Cluster, TopicMetadata } from '../../../client/cluster.ts'
import { allChecked } from '../../../client/errors.ts'
import { inHashOrder, stringHash } from '../../text/hash-order.ts'

export interface Znode {
  /** What `get` prints, as a value for JSON. A folder has none. */
  readonly data?: () => unknown
  readonly children?: Readonly<Record<string, Znode>>
}

const EMPTY: Znode = {}

export async function readTree(cluster: Cluster): Promise<Znode> {
  const { brokers, topics, clusterId, controllerId } = await cluster.metadata(null)
  const timestamp = String(Date.now())
  const ofTopics = (znodeOf: (topic: TopicMetadata) => Znode): Znode =>
    folder(topics.map((one) => [one.name!, znodeOf(one)]))
  const ofBrokers = (znodeOf: (broker: Broker) => Znode): [number, Znode][] =>
    brokers.map((one) => [one.nodeId, znodeOf(one)])
  const settings = (resource: ConfigResource): Znode => ({ data: () => settingsOf(cluster, resource) })
  return {
    children: {
      admin: { children: { delete_topics: EMPTY } },
      brokers: {
        children: {
          ids: folder(ofBrokers((broker) => ({ data: () => registrationOf(cluster, broker, timestamp) }))),
          seqid: EMPTY,
          topics: ofTopics(topicZnode),
        },
      },
      cluster: { children: { id: { data: () => ({ version: '1', id: clusterId }) } } },
      config: {
        children: {
          brokers: folder([
            ['<default>', settings({ type: 'broker', name: '' })],
            ...ofBrokers(({ nodeId }) => settings({ type: 'broker', name: String(nodeId) })),
          ]),
          changes: EMPTY,
          clients: EMPTY,
          ips: EMPTY,
          topics: ofTopics(({ name }) => settings({ type: 'topic', name: name! })),
          users: EMPTY,
        },
      },
      consumers: EMPTY,
      ...(controllerId >= 0 && {
        controller: { data: () => ({ version: 1, brokerid: controllerId, timestamp }) },
      }),
      controller_epoch: { data: () => 1 },
      feature: EMPTY,
      isr_change_notification: EMPTY,
      latest_producer_id_block: EMPTY,
      log_dir_event_notification: EMPTY,
      zookeeper: EMPTY,
    },
  }
}

/** Returns undefined if the tree has no such znode. */
export function znodeAt(root: Znode, path: string): Znode | undefined {
  const names = path.split('/').filter((name) => name !== '')
  return names.reduce<Znode | undefined>(
    (znode, name) => (Object.hasOwn(znode?.children ?? {}, name) ? znode!.children![name] : undefined),
    root,
  )
}

function folder(children: readonly (readonly [string | number, Znode])[]): Znode {
  return { children: Object.fromEntries(children) }
}

/** A client sees only the listener through which it has come. */
function registrationOf({ settings }: Cluster, broker: Broker, timestamp: string): object {
  const protocol = `${settings.login ? 'SASL_' : ''}${settings.tls ? 'SSL' : 'PLAINTEXT'}`
  return {
    features: {},
    listener_security_protocol_map: { [protocol]: protocol },
    endpoints: [`${protocol}://${addressText(broker)}`],
    ...(broker.rack !== null && { rack: broker.rack }),
    jmx_port: -1,
    port: broker.port,
    host: broker.host,
    version: 5,
    timestamp,
  }
}

function topicZnode({ partitions, topicId }: TopicMetadata): Znode {
  const states = partitions.map(({ partitionIndex, leaderId, leaderEpoch, isrNodes }) => {
    const state = {
      controller_epoch: 1,
      leader: leaderId,
      version: 1,
      leader_epoch: leaderEpoch,
      isr: isrNodes,
    }
    return [partitionIndex, { children: { state: { data: () => state } } }] as const
  })
  return {
    data: () => ({
      partitions: Object.fromEntries(
        partitions.map(({ partitionIndex, replicaNodes }) => [partitionIndex, replicaNodes]),
      ),
      topic_id: topicId,
      adding_replicas: {},
      removing_replicas: {},
      version: 3,
    }),
    children: { partitions: folder(states) },
  }
}

async function settingsOf(cluster: Cluster, resource: ConfigResource): Promise<object> {
  const { entries } = allChecked(await describeConfigs(cluster, [resource]))[0]!
  const own = `DYNAMIC_${resource.name === '' ? 'DEFAULT_' : ''}${resource.type.toUpperCase()}_CONFIG`
  const set = inHashOrder(
    entries.filter(({ source }) => source === own),
    ({ name }) => stringHash(name),
  )
  return { version: 1, config: Object.fromEntries(set.map(({ name, value }) => [name, value])) }
}
