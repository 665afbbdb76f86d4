/** A secure cluster on this machine loses everything but its bucket. The tests build on each other, in this order. */
import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'

import { newPrivateKey } from '../../../common/security/age.ts'
import { isRunning } from '../../../common/runtime/process-identity.ts'
import { runningBroker } from '../../../provision/local/broker-process.ts'
import { presentCluster } from '../../../provision/local/local-cluster.ts'
import type { ProvisionLocalResult } from '../../../provision/local/provision-local.ts'
import type { RestoredCluster } from '../../../provision/recovery/bucket/restore-cluster.ts'
import { kafkaTools } from '../../setup/kafka-tools.ts'
import { seaweedfs } from '../../setup/seaweedfs.ts'
import { BUCKET, LOGIN } from '../../support/hosts-bucket.ts'
import { type KafkaTool, runKafkaTool } from '../../support/kafka-tools-runner.ts'
import { both, describeWith } from '../../support/requires.ts'
import { type S3Server, startS3Server } from '../../support/seaweedfs.ts'
import { slowTest } from '../../support/slow-test.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { obey } from '../../support/type-advice.ts'
import { useLocalCluster } from '../../support/use-local-cluster.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { WireClient } from '../../support/wire-client.ts'

const TIMEOUT_MS = 300_000
const RECORDS = 2000
const newPath = tempFolder()

await describeWith(both(seaweedfs, kafkaTools), 'a restore on this machine', ([program, tools]) => {
  const cluster = useLocalCluster()
  const [login, clientFile] = [newPath('login'), newPath('client.properties')]
  const bucket = (): string => `--bucket ${server.url}/${BUCKET} --bucket-login ${login} --bucket-interval 1s`
  let server: S3Server
  let old: ProvisionLocalResult
  let restored: RestoredCluster
  let client: WireClient
  let beforeDeletion: string

  /** Resolves to "OFFSET VALUE" of each record that the tool reports. */
  async function verifiable(tool: KafkaTool, count: number, ...more: string[]): Promise<string[]> {
    const common = [
      '--bootstrap-server',
      old.bootstrap.join(),
      '--topic',
      'orders',
      '--command-config',
      clientFile,
    ]
    const printed = await runKafkaTool(tools, tool, [...common, '--max-messages', String(count), ...more])
    return printed.split('\n').flatMap((line) => {
      const { name, offset, value } = JSON.parse(line) as { name: string; offset: number; value: string }
      return name === 'producer_send_success' || name === 'record_data' ? `${offset} ${value}` : []
    })
  }
  const consume = (count: number) =>
    verifiable('kafka-verifiable-consumer', count, '--group-id', 'shop', '--verbose')

  /** Gives the name of the deleted topic to a new one. */
  async function adviceForTakenName(): Promise<string[]> {
    await client.createTopic('orders')
    await client.write('orders', 0, ['new'])
    const { stderr } = await cluster.attempt('restore --topic orders --yes')
    return stderr.match(/npm run .*/g)!.map((line) => `${line} --yes`)
  }

  beforeAll(async () => {
    Object.assign(process.env, { BROKERKIT_AGE_KEY: await newPrivateKey(), BROKERKIT_UI: 'off' })
    writeFileSync(login, LOGIN)
    server = await startS3Server(program, newPath('store'))
    await server.createBucket(BUCKET)
    old = JSON.parse(await cluster.run(`--secure ${bucket()} --json`)) as ProvisionLocalResult
    const { user, password, authority, snippet } = old.firstUser!
    writeFileSync(clientFile, snippet)
    client = WireClient.secure(old.bootstrap, {
      tls: { ca: authority! },
      login: { mechanism: 'SCRAM-SHA-512', user: user!, password: password! },
    })
  }, TIMEOUT_MS)
  afterAll(() => Promise.all([client?.close(), server?.stop()]))

  test(
    "Kafka's consumer resumes with its old password after the loss of all disks and keys",
    async () => {
      const first = await presentCluster(cluster.folder)
      const settingsFiles = first.brokers.map((one) => first.files(one).properties)
      await cluster.run('stop')
      for (const file of settingsFiles) appendFileSync(file, 'log.retention.hours=-1\n')
      await cluster.run('start')
      await cluster.run('master-key main')
      await client.createTopic('orders', { configs: { 'encryption.key': 'main' } })
      await client.createTopic('plain', { configs: { 'segment.bytes': '1048576' } })
      for (let count = 0; count < 25; count++) await client.write('plain', 0, [String(count).padEnd(100_000)])
      const written = await verifiable('kafka-verifiable-producer', RECORDS, '--acks', '-1')
      const before = await consume(500)
      expect(await cluster.run('backup')).toContain('has all records up to now')

      const doomed = await presentCluster(cluster.folder)
      const running = await Promise.all(
        doomed.brokers.map(async (one) => (await runningBroker(doomed.files(one)))!),
      )
      for (const { pid } of running) process.kill(pid, 'SIGKILL')
      await waitUntil(() => !running.some(isRunning), 'the brokers are dead')
      rmSync(cluster.folder, { recursive: true })

      expect(await cluster.run(`${bucket()} restore --check --read-all`)).toContain('The backup is usable')
      expect(existsSync(cluster.folder)).toBe(false)
      restored = JSON.parse(
        await cluster.run(`${bucket()} restore --from-bucket --yes --json`),
      ) as RestoredCluster
      expect(restored).toMatchObject({ ok: true, losses: [], lowered: [], risks: [] })
      for (const file of settingsFiles)
        expect(readFileSync(file, 'utf8')).toMatch(/^log.retention.hours=-1$/m)
      expect(written).toHaveLength(RECORDS)
      expect([...before, ...(await consume(RECORDS - before.length))]).toEqual(written)
    },
    TIMEOUT_MS,
  )

  test(
    "Kafka's kafka-dump-log verifies a partition as it lies in the bucket",
    async () => {
      const { id } = restored.topics.find(({ name }) => name === 'plain')!
      const folder = newPath('objects')
      const files = (await server.keys(BUCKET, `local/topics/${id}/0/`)).map((key) => path.join(folder, key))
      for (const file of files) {
        mkdirSync(path.dirname(file), { recursive: true })
        writeFileSync(file, await server.read(BUCKET, path.relative(folder, file)))
      }
      const dump = (kind: RegExp, ...more: string[]) =>
        runKafkaTool(
          tools,
          'kafka-dump-log',
          ['--files', files.filter((file) => kind.test(file)).join(), ...more],
          { withErrors: true },
        )
      const batches = (await dump(/\.log$/, '--deep-iteration')).match(/^baseOffset.*/gm)!
      expect(batches.filter((line) => line.endsWith('isvalid: true'))).toHaveLength(25)
      const indexes = await dump(/index$/)
      expect(indexes.match(/^offset: \d+ position/gm)).toHaveLength(18)
      expect(indexes).toMatch(/^timestamp: \d+ offset: 19$/m)
      expect(indexes).not.toMatch(/Mismatch|Index timestamp|Indexed offset|Out of order/i)
      expect((await dump(/index$/, '--index-sanity-check')).match(/passed sanity check/g)).toHaveLength(4)
    },
    TIMEOUT_MS,
  )

  slowTest(
    'the restored cluster undoes the deletion of an encrypted topic, and is never overwritten',
    async () => {
      await client.deleteTopic('orders')
      expect(await cluster.run('restore --list')).toMatch(/^orders /m)
      expect((await cluster.attempt('restore --topic orders')).stderr).toContain('--yes')
      const [, instead] = await adviceForTakenName()
      await client.deleteTopic('orders')
      expect(await obey(instead!, path.dirname(cluster.folder))).toContain(
        'have their offsets again:\n  shop',
      )
      expect(await client.readAll('orders', 0)).toHaveLength(RECORDS)
      expect((await cluster.attempt('restore --from-bucket --yes')).stderr).toContain(
        'never replaces records',
      )
      expect(await cluster.attempt('restore --purge --yes')).toMatchObject({ exitCode: 64 })
      await cluster.run('backup')
      expect(await cluster.run('restore --check')).toContain('The bucket has all records of the cluster')
      beforeDeletion = new Date().toISOString()
      await client.deleteTopic('orders')
      for (const step of ['rotate', 'retire']) await cluster.run(`master-key main --${step}`)
      await cluster.run('backup')
      await cluster.run('stop')
      expect(await cluster.run('restore --check')).toContain('does not answer here')
      await cluster.run('destroy --yes')
      expect(existsSync(cluster.folder)).toBe(false)
    },
    TIMEOUT_MS,
  )

  slowTest(
    'a restore to an earlier time brings back the retired master key that its topics need',
    async () => {
      await cluster.run(`${bucket()} restore --from-bucket --at ${beforeDeletion} --yes`)
      expect(await client.readAll('orders', 0)).toHaveLength(RECORDS)
    },
    TIMEOUT_MS,
  )

  slowTest(
    'a deleted topic is restored beside a new one with its name',
    async () => {
      await client.deleteTopic('orders')
      const [beside] = await adviceForTakenName()
      await obey(beside!, path.dirname(cluster.folder))
      expect(await client.readAll('orders-restored', 0)).toHaveLength(RECORDS)
      expect(await client.readAll('orders', 0)).toEqual(['new'])
    },
    TIMEOUT_MS,
  )
})
