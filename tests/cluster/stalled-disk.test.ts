/** One of three brokers has a real volume that takes no writes, while a client with default timeouts writes. */
import { mkdirSync } from 'node:fs'
import path from 'node:path'
import { Kafka, logLevel, type Producer } from 'kafkajs'
import { ext4Disks } from '../setup/small-disks.ts'
import { describeWith } from '../support/requires.ts'
import { mountDisk, type SmallDisk } from '../support/small-disk.ts'
import { TestCluster } from '../support/start-cluster.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { waitUntil } from '../support/wait-until.ts'
import { WireClient } from '../support/wire-client.ts'

const IDS = [1, 2, 3]
/** Twice the promise, for a busy machine. The client's own timeout is 30 s. */
const SOON_MS = 10_000
const TIMEOUT_MS = 120_000

const newPath = tempFolder()

await describeWith(ext4Disks, 'a volume that stalls', () => {
  /** The volume's device is a file on `backing`. */
  let [backing, volume]: SmallDisk[] = []
  let cluster: TestCluster
  let client: WireClient
  let producer: Producer
  let directory: string

  beforeAll(async () => {
    const folder = newPath('disks')
    mkdirSync(folder)
    backing = await mountDisk({ kind: 'ext4', folder, sizeMiB: 128 })
    volume = await mountDisk({ kind: 'ext4', folder: backing.path, sizeMiB: 64 })
    directory = path.join(volume.path, 'logs')
    const overrides = {
      'min.insync.replicas': '2',
      'quorum.session.timeout.ms': '6000',
      'leader.imbalance.check.interval.seconds': '1',
    }
    cluster = new TestCluster({ overrides })
    await Promise.all(IDS.map((id) => cluster.start(id, id === 1 ? { 'log.dirs': directory } : {})))
    client = new WireClient(cluster.bootstrap.toReversed())
    await client.waitForBrokers(cluster.bootstrap)
    producer = new Kafka({ brokers: cluster.bootstrap, logLevel: logLevel.NOTHING }).producer()
    await producer.connect()
  }, TIMEOUT_MS)

  afterAll(async () => {
    await cluster.stop()
    await producer.disconnect()
    await client.close()
    await volume!.unmount()
    await backing!.unmount({ isLazy: true })
  }, TIMEOUT_MS)

  test.each([
    ['syncs', () => backing!, {}],
    ['writes', () => volume!, { 'flush.messages': '9223372036854775807' }],
  ])(
    'if %s hang, the client goes on within seconds, and the broker names the disk and comes back',
    async (topic, frozen, configs) => {
      const send = (value: string): Promise<unknown> => producer.send({ topic, messages: [{ value }] })
      const { logs } = cluster.broker(1)
      await client.createTopic(topic, { assignment: [IDS], configs })
      await client.waitForIsr(topic, IDS.length)
      await send('before')
      logs.length = 0

      await frozen().frozenDuring(async () => {
        const startedMs = performance.now()
        await send('during')
        expect(performance.now() - startedMs).toBeLessThan(SOON_MS)
        const isNamed = (): boolean =>
          logs.some((line) => line.msg.includes('stalled') && line['directory'] === directory)
        await waitUntil(isNamed, 'the log names the disk')
      })

      await waitUntil(async () => (await client.partitions(topic))[0]!.leader === 1, 'broker 1 leads again')
      await send('after')
      expect([...new Set(await client.readAll(topic, 0))]).toEqual(['before', 'during', 'after'])
    },
    TIMEOUT_MS,
  )
})
