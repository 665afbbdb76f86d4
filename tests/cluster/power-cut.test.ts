/**
 * Three machines lose power at once, under load. Each has a broker and a member of etcd on a real file system, which stops
 * writing without a flush. Each boot has an id of its own.
 */
import { randomUUID } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { execa } from 'execa'
import { Kafka, logLevel } from 'kafkajs'
import { alterGroupOffsets, listGroupOffsets } from '../../client/admin/groups.ts'
import { listShareGroupOffsets } from '../../client/admin/share-groups.ts'
import { Cluster } from '../../client/cluster.ts'
import { etcd, type EtcdProgram } from '../setup/etcd.ts'
import { kcat } from '../setup/kcat.ts'
import { ext4Disks, xfsDisks } from '../setup/small-disks.ts'
import { startEtcd, type EtcdCluster } from '../support/etcd.ts'
import { unpackFormerRelease } from '../support/former-release.ts'
import { LOOPBACK, type Place } from '../support/place.ts'
import { Queue } from '../support/queue.ts'
import { both, describeWith } from '../support/requires.ts'
import { mountDisk, type DiskKind, type SmallDisk } from '../support/small-disk.ts'
import { startCluster, type TestCluster } from '../support/start-cluster.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { committedValues, TransactionalProducer } from '../support/transactional-producer.ts'
import { waitUntil } from '../support/wait-until.ts'
import { WireClient } from '../support/wire-client.ts'

const ALL = [1, 2, 3]
const PARTITIONS = [0, 1, 2]
const TOPICS = ['events', 'transfers', 'jobs']
const JOBS = 2000
/** The last size is too large for the journal, and fills segments. */
const RECORD_BYTES = [10, 10, 5000, 10, 10, 200_000]
const TIMEOUT_MS = 120_000
const NOTHING = { records: 0, transactions: 0, commits: 0, jobs: 0 }

const newPath = tempFolder()
const ends: (() => unknown)[] = []
afterEach(async () => {
  const failures: unknown[] = []
  for (const end of ends.splice(0).toReversed())
    await Promise.resolve()
      .then(end)
      .catch((error: unknown) => failures.push(error))
  expect(failures).toEqual([])
}, TIMEOUT_MS)

class Machines {
  readonly #bootId = newPath('boot-id')
  #disks: SmallDisk[] = []
  #quorum!: EtcdCluster
  #release: string | undefined
  cluster!: TestCluster

  async start(program: EtcdProgram, kind: DiskKind, overrides: Record<string, string> = {}): Promise<this> {
    for (const id of ALL) {
      const folder = newPath(`machine-${id}`)
      mkdirSync(folder)
      const disk = await mountDisk({ kind, folder, sizeMiB: 1024 })
      ends.push(() => disk.unmount({ isLazy: true }))
      this.#disks.push(disk)
    }
    writeFileSync(this.#bootId, randomUUID())
    this.#quorum = await startEtcd(program, { folders: this.#disks.map((disk) => disk.path) })
    ends.push(() => this.#quorum.stop())
    const script = 'mount --bind "$0" /proc/sys/kernel/random/boot_id && exec "$@"'
    const place: Place = {
      ...LOOPBACK,
      command: (name, args) => ['unshare', ['--mount', 'sh', '-c', script, this.#bootId, name, ...args]],
    }
    this.cluster = await startCluster({
      quorum: this.#quorum.connect,
      places: ALL.map(() => place),
      overrides: {
        'transaction.state.log.num.partitions': '2',
        'log.segment.bytes': '1048576',
        ...overrides,
      },
      overridesOf: (id) => ({ 'log.dirs': path.join(this.#disks[id - 1]!.path, 'logs') }),
      releaseOf: () => this.#release,
    })
    ends.push(() => this.cluster.stop())
    return this
  }

  async losePower(): Promise<void> {
    for (const id of ALL) this.cluster.broker(id).pause()
    for (const member of this.#quorum.members) member.pause()
    await Promise.all(this.#disks.map((disk) => disk.losePower()))
    await Promise.all(ALL.flatMap((id) => [this.cluster.kill(id), this.#quorum.members[id - 1]!.kill()]))
    writeFileSync(this.#bootId, randomUUID())
  }

  async boot(ids: readonly number[], release?: string): Promise<void> {
    this.#release = release
    for (const id of ids) await this.#disks[id - 1]!.regainPower()
    for (const id of ids) this.#quorum.members[id - 1]!.start()
    const starts = await Promise.allSettled(ids.map((id) => this.cluster.start(id)))
    expect(starts.filter(({ status }) => status === 'rejected')).toEqual([])
  }
}

/** What the brokers have confirmed to the clients. */
interface Acknowledged {
  readonly records: string[]
  readonly transactions: string[]
  commits: number
  jobs: number
}

function connect(bootstrap: string[]): { admin: Cluster; client: WireClient } {
  const [admin, client] = [new Cluster({ bootstrap }), new WireClient(bootstrap)]
  ends.push(
    () => admin.close(),
    () => client.close(),
  )
  return { admin, client }
}

/** Cuts the power while four clients are at work. All have ended when this resolves, so none repeats a request later. */
async function cutUnderLoad(machines: Machines): Promise<Acknowledged> {
  const { bootstrap } = machines.cluster
  const { admin, client } = connect(bootstrap)
  for (const topic of TOPICS) {
    // On a busy machine, the quorum may answer too late.
    const isMade = (): Promise<boolean> =>
      client.createTopic(topic, { partitions: topic === 'events' ? PARTITIONS.length : 1 }).then(
        () => true,
        (error: unknown) => String(error).includes('TOPIC_ALREADY_EXISTS'),
      )
    await waitUntil(isMade, `${topic} exists`, TIMEOUT_MS)
  }
  const jobs = Array.from({ length: JOBS }, (_, index) => `job ${index}`)
  await client.write('jobs', 0, jobs)
  const queue = new Queue(admin, 'jobs')
  await queue.configure({ 'share.auto.offset.reset': 'earliest' })
  const worker = queue.member()
  const transactional = new TransactionalProducer(client, 'bank')
  await transactional.init()
  const kafka = new Kafka({ brokers: bootstrap, logLevel: logLevel.NOTHING, retry: { retries: 0 } })
  const producer = kafka.producer({
    createPartitioner:
      () =>
      ({ message }) =>
        message.partition!,
  })
  await client.waitUntilServed('events')
  await producer.connect()
  ends.push(() => producer.disconnect())

  const done: Acknowledged = { records: [], transactions: [], commits: 0, jobs: 0 }
  const steps: ((round: number) => Promise<void>)[] = [
    ...PARTITIONS.map((partition) => async (round: number) => {
      const key = `${partition}-${round}`
      const value = Buffer.alloc(RECORD_BYTES[round % RECORD_BYTES.length]!, key)
      await producer.send({ topic: 'events', acks: -1, messages: [{ partition, key, value }] }).then(
        () => done.records.push(`${key} ${value.length}`),
        () => setImmediate(),
      )
    }),
    async (round) => {
      await transactional.produce('transfers', 0, [`transfer ${round}`])
      await transactional.end(true)
      done.transactions.push(`transfer ${round}`)
    },
    async (offset) => {
      const [result] = await alterGroupOffsets(admin, 'readers', [{ topic: 'events', partition: 0, offset }])
      if (result!.error) throw result!.error
      done.commits = offset
    },
    async () => {
      const [job] = await worker.poll({ timeoutMs: 1000, maxRecords: 1 })
      if (job === undefined) return
      worker.acknowledge(job, 'accept')
      await worker.commit()
      done.jobs = job.offset + 1
    },
  ]
  const power = { isOn: true }
  const working = Promise.all(
    steps.map(async (step) => {
      for (let round = 1; power.isOn; round++) await step(round)
    }),
  )
  const isEnough = (): boolean =>
    done.records.length >= 120 && Math.min(done.transactions.length, done.commits, done.jobs) >= 10
  await Promise.race([working, waitUntil(isEnough, 'all clients have done some work', TIMEOUT_MS)])
  // A response that is on its way still counts. Nothing can be confirmed after the cut.
  const cut = machines.losePower()
  power.isOn = false
  await cut
  admin.close()
  await Promise.all([client.close(), producer.disconnect()])
  return structuredClone(done)
}

/** Counts what was acknowledged, and is not there. */
async function lost(done: Acknowledged, bootstrap: string[]): Promise<typeof NOTHING> {
  const { admin, client } = connect(bootstrap)
  const records = await lostRecords(done, bootstrap)
  // A new producer ends the transaction that was open.
  await new TransactionalProducer(client, 'bank').init()
  let transfers: string[] | undefined
  await waitUntil(
    async () => (transfers = await committedValues(client, 'transfers', 0)) !== undefined,
    'no transaction is open',
    TIMEOUT_MS,
  )
  const [committed] = await listGroupOffsets(admin, 'readers')
  const [queue] = await listShareGroupOffsets(admin, 'jobs')
  if (queue?.error) throw queue.error
  return {
    records,
    transactions: done.transactions.filter((value) => !transfers!.includes(value)).length,
    commits: Math.max(0, done.commits - (committed?.offset ?? 0)),
    jobs: Math.max(0, done.jobs - (queue?.startOffset ?? 0)),
  }
}

async function lostRecords({ records }: Acknowledged, bootstrap: string[]): Promise<number> {
  const { client } = connect(bootstrap)
  for (const topic of TOPICS) {
    const isLed = async (): Promise<boolean> =>
      (await client.partitions(topic)).every(({ leader }) => leader >= 0)
    await waitUntil(isLed, `${topic} has leaders`, TIMEOUT_MS)
    await client.waitUntilServed(topic, TIMEOUT_MS)
  }
  const read = ['-C', '-b', bootstrap.join(), '-t', 'events', '-e', '-X', 'check.crcs=true', '-f', '%k %S\n']
  const found = new Set((await execa('kcat', read, { timeout: TIMEOUT_MS })).stdout.split('\n'))
  return records.filter((record) => !found.has(record)).length
}

await describeWith(both(both(etcd, kcat), both(ext4Disks, xfsDisks)), 'a power cut', ([[program]]) => {
  describe.each(['ext4', 'xfs'] as const)('of %s', (kind) => {
    test('loses no acknowledged record, offset, transaction or finished job', async () => {
      const machines = await new Machines().start(program, kind)
      const done = await cutUnderLoad(machines)
      await machines.boot(ALL)
      expect(await lost(done, machines.cluster.bootstrap)).toEqual(NOTHING)
    }, 300_000)

    test('loses records if the sync is off', async () => {
      const lazy = { 'log.flush.interval.messages': '9223372036854775807' }
      const machines = await new Machines().start(program, kind, lazy)
      const done = await cutUnderLoad(machines)
      await machines.boot(ALL)
      expect(await lostRecords(done, machines.cluster.bootstrap)).toBeGreaterThan(0)
    }, 300_000)
  })

  test('needs only two of the three machines to come back', async () => {
    const machines = await new Machines().start(program, 'xfs')
    const done = await cutUnderLoad(machines)
    await machines.boot([2, 3])
    const bootstrap = machines.cluster.bootstrap.slice(1)
    const { client } = connect(bootstrap)
    const isLed = async (topic: string): Promise<boolean> =>
      (await client.partitions(topic)).every(({ leader }) => leader > 1)
    for (const topic of TOPICS) await waitUntil(() => isLed(topic), `they lead all of ${topic}`, TIMEOUT_MS)
    expect(await lost(done, bootstrap)).toEqual(NOTHING)
    for (const partition of PARTITIONS) await client.write('events', partition, ['afterwards'])
  }, 300_000)

  test('loses nothing if the last release starts next', async () => {
    const former = newPath('former-release')
    unpackFormerRelease(former)
    const machines = await new Machines().start(program, 'ext4')
    const done = await cutUnderLoad(machines)
    await machines.boot(ALL, former)
    expect(await lost(done, machines.cluster.bootstrap)).toEqual(NOTHING)
  }, 300_000)
})
