/**
 * The three JavaScript clients, each used in its fastest documented way: batches for the producers, and no `await` for
 * each record in the consumers. All write with acks=all and read as members of a group. Ours also pays for idempotence
 * and for checksums of what it reads, which are its defaults.
 */
export interface Job {
  readonly address: string
  readonly topic: string
  readonly records: number
  readonly recordBytes: number
}

/** Each function resolves with another one, which closes the client. Closing is not measured. */
export interface Library {
  produce(job: Job, value: Buffer): Promise<() => Promise<void>>
  /** Calls `count` with the value of each record, until it returns true. */
  consume(job: Job, groupId: string, count: (value: Buffer) => boolean): Promise<() => Promise<void>>
}

export const PARTITIONS = 4
const BATCH_BYTES = 256 * 1024
const BATCHES_IN_FLIGHT = 5

/** Keeps several batches under way. Each batch goes to one partition. */
async function sendBatches(
  job: Job,
  send: (count: number, partition: number) => Promise<unknown>,
): Promise<void> {
  const size = Math.floor(BATCH_BYTES / job.recordBytes)
  let [left, batches] = [job.records, 0]
  const sender = async (): Promise<void> => {
    while (left > 0) {
      const count = Math.min(size, left)
      left -= count
      await send(count, batches++ % PARTITIONS)
    }
  }
  await Promise.all(Array.from({ length: BATCHES_IN_FLIGHT }, sender))
}

async function ours(): Promise<Library> {
  const { Cluster } = await import('../../client/cluster.ts')
  const { Consumer } = await import('../../client/consumer/consumer.ts')
  const { Producer } = await import('../../client/producer/producer.ts')
  return {
    async produce({ address, topic, records }, value) {
      const cluster = new Cluster({ bootstrap: [address] })
      const producer = new Producer(cluster)
      for (let sent = 0; sent < records; sent += 1)
        if (!producer.write({ topic, value })) await producer.room()
      await producer.flush()
      return () => producer.close().then(() => cluster.close())
    },
    async consume({ address, topic }, groupId, count) {
      const cluster = new Cluster({ bootstrap: [address] })
      const consumer = new Consumer(cluster, { groupId, autoCommit: true })
      consumer.subscribe(topic)
      while (!(await consumer.poll()).some(({ value }) => count(value!)));
      return () => consumer.close().then(() => cluster.close())
    },
  }
}

async function kafkajs(): Promise<Library> {
  const { Kafka, logLevel, Partitioners } = (await import('kafkajs')).default
  const clientOf = (address: string) => new Kafka({ brokers: [address], logLevel: logLevel.NOTHING })
  return {
    async produce(job, value) {
      const producer = clientOf(job.address).producer({ createPartitioner: Partitioners.DefaultPartitioner })
      await producer.connect()
      await sendBatches(job, (length, partition) =>
        producer.send({
          topic: job.topic,
          acks: -1,
          messages: Array.from({ length }, () => ({ value, partition })),
        }),
      )
      return () => producer.disconnect()
    },
    async consume({ address, topic }, groupId, count) {
      const consumer = clientOf(address).consumer({ groupId, maxWaitTimeInMs: 100 })
      const { promise, resolve, reject } = Promise.withResolvers<void>()
      consumer.on(consumer.events.CRASH, ({ payload }) => reject(payload.error))
      await consumer.subscribe({ topic, fromBeginning: true })
      await consumer.run({
        partitionsConsumedConcurrently: PARTITIONS,
        eachBatch: async ({ batch }) => {
          if (batch.messages.some(({ value }) => count(value!))) resolve()
        },
      })
      await promise
      return () => consumer.disconnect()
    },
  }
}

async function platformatic(): Promise<Library> {
  const { Consumer, Producer } = await import('@platformatic/kafka')
  return {
    async produce(job, value) {
      const { address, topic } = job
      const producer = new Producer({ clientId: 'bench', bootstrapBrokers: [address] })
      await sendBatches(job, (length, partition) =>
        producer.send({ acks: -1, messages: Array.from({ length }, () => ({ topic, value, partition })) }),
      )
      return () => producer.close()
    },
    async consume({ address, topic }, groupId, count) {
      const consumer = new Consumer({ clientId: 'bench', groupId, bootstrapBrokers: [address] })
      const stream = await consumer.consume({
        topics: [topic],
        mode: 'earliest',
        autocommit: 5000,
        maxWaitTime: 100,
        // With its default of 50 MiB it decodes so much at once that it is slower.
        maxBytesPerPartition: 1024 * 1024,
      })
      await new Promise<void>((resolve, reject) => {
        stream.on('error', reject).on('data', ({ value }) => {
          if (count(value)) resolve()
        })
      })
      return () => consumer.close(true)
    },
  }
}

export const LIBRARIES = { ours, kafkajs, '@platformatic/kafka': platformatic }
export type LibraryName = keyof typeof LIBRARIES
