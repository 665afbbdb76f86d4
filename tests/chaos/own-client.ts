/** Our own client under faults: as an idempotent writer, as a reader in a group, and as a copier in transactions. */
import { setTimeout as sleep } from 'node:timers/promises'

import { partitionName } from '../../client/admin/leaders.ts'
import { Cluster } from '../../client/cluster.ts'
import { Consumer } from '../../client/consumer/consumer.ts'
import type { ConsumerOptions } from '../../client/consumer/options.ts'
import { Producer } from '../../client/producer/producer.ts'
import type { Placed } from './history.ts'
import { Positions, type Reader, type ReaderOptions, recordValue } from './readers.ts'
import type { Recorder } from './recorder.ts'
import { LibraryWriter, type Writer, type WriterOptions } from './writers.ts'

/** A send has several batches then, so several requests are in flight when a fault strikes. */
const BATCH_BYTES = 400
const GROUP_OPTIONS: ConsumerOptions = {
  autoCommit: false,
  autoOffsetReset: 'earliest',
  readCommitted: true,
  sessionTimeoutMs: 10_000,
}
/** Between two polls. It keeps the number of commits, and so the load, low. */
const PAUSE_MS = 200
const ABORTED_SHARE = 0.2
const CLOSE = { timeoutMs: 5_000 }

function connect(clientId: string, bootstrap: readonly string[]): Cluster {
  return new Cluster({ bootstrap, clientId, connectTimeoutMs: 2_000, requestTimeoutMs: 5_000 })
}

export function ownWriter(options: WriterOptions): Promise<Writer> {
  const { bootstrap, topic } = options
  return LibraryWriter.start(options, (name) => {
    const cluster = connect(name, bootstrap)
    const producer = new Producer(cluster, { batchBytes: BATCH_BYTES })
    return Promise.resolve({
      async send(partition, values) {
        const sent = await Promise.all(values.map((value) => producer.send({ topic, partition, value })))
        const first = sent[0]!.offset
        // The records of another writer may lie between the batches.
        return first >= 0 && sent.every(({ offset }, index) => offset === first + index) ? first : undefined
      },
      close: () => producer.close().finally(() => cluster.close()),
    })
  })
}

/** Runs `work` until it is stopped. After a failure, which counts as a send that was given up, it begins with a new client. */
function keepRunning(
  { name, bootstrap, recorder }: Pick<ReaderOptions, 'name' | 'bootstrap' | 'recorder'>,
  work: (cluster: Cluster, signal: AbortSignal) => Promise<void>,
): () => Promise<void> {
  const stopping = new AbortController()
  const run = async (): Promise<void> => {
    while (!stopping.signal.aborted) {
      const cluster = connect(name, bootstrap)
      await work(cluster, stopping.signal).catch((error: unknown) => recorder.gaveUp(name, error))
      cluster.close()
      await sleep(PAUSE_MS)
    }
  }
  const running = run()
  return () => {
    stopping.abort()
    return running
  }
}

/** Reads in a group of the protocol of KIP-848, and commits its progress. */
export function ownReader(options: ReaderOptions): Reader {
  const { name, topic, recorder } = options
  const positions = new Positions(options)
  const stop = keepRunning(options, async (cluster, signal) => {
    const consumer = new Consumer(cluster, { ...GROUP_OPTIONS, groupId: name, groupProtocol: 'consumer' })
    consumer.subscribe(topic, { onAssigned: () => recorder.record({ kind: 'assigned', reader: name }) })
    try {
      while (!signal.aborted) {
        const polled = await consumer.poll({ signal, maxRecords: Infinity })
        for (const [partition, records] of Map.groupBy(polled, partitionName))
          positions.polled(
            partition,
            records.map(({ offset, value }): Placed => [offset, recordValue(String(value))]),
          )
        const offsets = consumer.positions()
        await consumer.commit(offsets)
        for (const one of offsets)
          recorder.record({
            kind: 'committed',
            reader: name,
            partition: partitionName(one),
            offset: one.offset,
          })
        await sleep(PAUSE_MS)
      }
    } finally {
      await consumer.close(CLOSE)
    }
  })
  return { name, positions, stop }
}

export interface CopierOptions {
  /** Also the name of the group, and the transactional id. */
  readonly name: string
  readonly bootstrap: readonly string[]
  readonly input: string
  readonly output: string
  readonly recorder: Recorder
  readonly random: () => number
}

/** Copies in a classic group. It aborts some transactions, and draws the version of their protocol at each start. */
export function ownCopier(options: CopierOptions): { stop(): Promise<void> } {
  const { name, input, output, random } = options
  const stop = keepRunning(options, async (cluster, signal) => {
    const producer = new Producer(cluster, {
      transactionalId: name,
      maxTransactionVersion: random() < 0.5 ? 1 : 2,
      batchBytes: BATCH_BYTES,
    })
    const consumer = new Consumer(cluster, { ...GROUP_OPTIONS, groupId: name })
    try {
      await producer.init()
      consumer.subscribe(input)
      while (!signal.aborted) {
        const records = await consumer.poll({ signal })
        if (records.length === 0) continue
        const [offsets, member] = [consumer.positions(), consumer.groupMetadata()]
        const copy = async (): Promise<void> => {
          await producer.sendAll(records.map(({ partition, value }) => ({ topic: output, partition, value })))
          await producer.sendOffsets(offsets, member)
        }
        if (random() < ABORTED_SHARE) {
          await producer.begin()
          await copy()
          await producer.abort()
        }
        await producer.transaction(copy)
        await sleep(PAUSE_MS)
      }
    } finally {
      await Promise.all([producer.close(CLOSE), consumer.close(CLOSE)])
    }
  })
  return { stop }
}
