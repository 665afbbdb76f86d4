/** The programs beside a broker that store something. The recording and the tests run them in the same way. */
import { existsSync, readFileSync } from 'node:fs'
import path from 'node:path'

import { Cluster, Producer } from '../../../client/api.ts'
import { keyOf } from '../../../console/history/series.ts'
import { HEALTH_FILE } from '../../../diagnosis/console-problems.ts'
import { KafkaStreams, StreamsBuilder } from '../../../streams/api.ts'
import { startWorkerProcess, type WorkerProcess } from '../../connect/support/worker-process.ts'
import { startTestRegistry, type TestRegistry } from '../../support/registry.ts'
import { startBroker } from '../../support/start-broker.ts'
import { startTestConsole, type TestConsole, type TestConsoleOptions } from '../../support/test-console.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { WireClient } from '../../support/wire-client.ts'

export const SMALL = {
  'group.initial.rebalance.delay.ms': '0',
  'offsets.topic.num.partitions': '1',
  'offsets.topic.replication.factor': '1',
  'transaction.state.log.num.partitions': '1',
  'transaction.state.log.replication.factor': '1',
  'transaction.state.log.min.isr': '1',
}
export const CHART = keyOf({ of: 'topic', name: 'orders', what: 'bytes' })
export const CHANGELOGS = ['count-totals-changelog', 'count-daily-changelog']

export interface Scene {
  readonly folder: string
  readonly address: string
  readonly client: WireClient
  readonly cluster: Cluster
}

/** Runs one broker with its data in `folder`, and ends it with `signal`. */
export async function withBroker<T>(
  folder: string,
  work: (scene: Scene) => Promise<T>,
  signal: NodeJS.Signals = 'SIGTERM',
): Promise<T> {
  const broker = await startBroker({ folder, overrides: SMALL })
  const { address } = broker
  const [client, cluster] = [new WireClient([address]), new Cluster({ bootstrap: address })]
  try {
    return await work({ folder, address, client, cluster })
  } finally {
    cluster.close()
    await client.close()
    await broker.end(signal)
  }
}

/** Has Streams count these words, in all and in one window. Returns both counts of each word. */
export async function countWords(
  { folder, address, cluster }: Scene,
  words: readonly string[],
): Promise<object> {
  const producer = new Producer(cluster)
  await producer.sendAll(words.map((key) => ({ topic: 'words', key, value: key })))
  await producer.close()
  const builder = new StreamsBuilder()
  const grouped = builder.stream('words').groupByKey()
  grouped.count('totals')
  grouped.window({ size: '1d', grace: '1d' }).count('daily')
  const streams = new KafkaStreams(builder.build(), {
    'application.id': 'count',
    'bootstrap.servers': address,
    'state.dir': path.join(folder, 'state'),
  })
  const countsOf = (word: string): unknown[] => [
    streams.store('totals').get(word),
    [...streams.store<string, number>('daily').windows(word)].reduce((sum, { value }) => sum + value, 0),
  ]
  try {
    await streams.start()
    await waitUntil(() => streams.status().processed >= words.length, 'the words are counted')
    return Object.fromEntries(words.map((word) => [word, countsOf(word)]))
  } finally {
    await streams.close()
  }
}

export async function withWorker(
  { folder, address }: Scene,
  work: (worker: WorkerProcess) => Promise<void>,
): Promise<void> {
  const worker = await startWorkerProcess('distributed', folder, {
    'bootstrap.servers': address,
    'file.folders': folder,
  })
  try {
    await work(worker)
  } finally {
    await worker.stop()
  }
}

export async function withConsole<T>(
  { folder, address }: Pick<Scene, 'folder' | 'address'>,
  work: (page: TestConsole) => Promise<T>,
  options: Pick<TestConsoleOptions, 'secure'> = {},
): Promise<T> {
  const page = await startTestConsole({
    ...options,
    bootstrap: address,
    settings: { stateFolder: path.join(folder, 'console') },
    secrets: { key: 'made-for-the-sample'.padEnd(43, '0') },
  })
  try {
    return await work(page)
  } finally {
    await page.stop()
  }
}

/** Waits until the console gives `doctor` a finding with this text. */
export function untilReported(page: TestConsole, text: string): Promise<void> {
  const file = path.join(page.settings.stateFolder, HEALTH_FILE)
  return waitUntil(
    () =>
      page.running.snapshot
        .refresh()
        .then(() => existsSync(file) && readFileSync(file, 'utf8').includes(text)),
    text,
    60_000,
  )
}

/** Waits until the status of the connector `source` has a warning with this text. */
export function untilWarned({ rest }: WorkerProcess, text: string): Promise<void> {
  return waitUntil(
    async () => JSON.stringify(await rest.call('GET', '/connectors/source/status')).includes(text),
    text,
    60_000,
  )
}

export async function withRegistry<T>(
  { address }: Scene,
  work: (registry: TestRegistry) => Promise<T>,
): Promise<T> {
  const registry = await startTestRegistry(address)
  try {
    return await work(registry)
  } finally {
    await registry.stop()
  }
}
