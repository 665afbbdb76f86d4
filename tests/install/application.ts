/** A user's code. The tests copy it into a project that has installed brokerkit. */
import {
  ClientProperties,
  Cluster,
  clusterOptionsOf,
  Consumer,
  createTopics,
  type Delivery,
  Producer,
  type ProducerOptions,
} from 'brokerkit/client'

/** Writes a record, and returns what a consumer group reads. */
export async function roundTrip(
  address: string,
  options: ProducerOptions = {},
  security: Record<string, string> = {},
): Promise<string> {
  const settings = new Map(Object.entries({ 'bootstrap.servers': address, ...security }))
  const cluster = new Cluster(await clusterOptionsOf(new ClientProperties(settings)))
  const topic = `library-${process.pid}`
  const producer = new Producer(cluster, options)
  const consumer = new Consumer(cluster, { groupId: topic, autoCommit: true })
  try {
    await createTopics(cluster, [{ name: topic, partitions: 1 }])
    const sent: Delivery = await producer.send({ topic, value: 'from the library' })
    consumer.subscribe([topic])
    for await (const { offset, value } of consumer) if (offset === sent.offset) return String(value)
    return 'nothing'
  } finally {
    await Promise.all([producer.close(), consumer.close({ commit: true })])
    cluster.close()
  }
}
