/** A broker dies, and then both in-sync replicas come back empty. Types each way on that `doctor` prints. The tests build on each other. */
import { renameSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'

import { jest } from '@jest/globals'

import { isRunning } from '../../../common/runtime/process-identity.ts'
import { newPrivateKey } from '../../../common/security/age.ts'
import type { Finding } from '../../../diagnosis/finding.ts'
import { runningBroker } from '../../../provision/local/broker-process.ts'
import { presentCluster } from '../../../provision/local/local-cluster.ts'
import type { ProvisionLocalResult } from '../../../provision/local/provision-local.ts'
import { seaweedfs } from '../../setup/seaweedfs.ts'
import { BUCKET, LOGIN } from '../../support/hosts-bucket.ts'
import { describeWith } from '../../support/requires.ts'
import { type S3Server, startS3Server } from '../../support/seaweedfs.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { commandsIn, obey, type } from '../../support/type-advice.ts'
import { type LocalCommand, useLocalCluster } from '../../support/use-local-cluster.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { WireClient } from '../../support/wire-client.ts'

jest.setTimeout(300_000)
process.env['BROKERKIT_UI'] = 'off'
const newPath = tempFolder()

class Scene {
  readonly local: LocalCommand = useLocalCluster()
  readonly cwd = path.dirname(this.local.folder)
  client!: WireClient

  async begin(options = ''): Promise<void> {
    const { bootstrap } = JSON.parse(await this.local.run(`${options}--json`)) as ProvisionLocalResult
    this.client = new WireClient(bootstrap)
    await this.client.createTopic('orders', { replicationFactor: 3 })
    await this.client.write('orders', 0, ['early'])
  }

  logs(id: number): string {
    return path.join(this.local.folder, `broker${id}/logs`)
  }

  async kill(...ids: number[]): Promise<void> {
    const cluster = await presentCluster(this.local.folder)
    for (const id of ids) {
      const running = (await runningBroker(cluster.files(cluster.brokers[id - 1]!)))!
      process.kill(running.pid, 'SIGKILL')
      await waitUntil(() => !isRunning(running), 'the broker is dead')
    }
  }

  async findings(): Promise<Finding[]> {
    const { findings } = JSON.parse((await this.local.attempt('doctor --json')).stdout) as {
      findings: Finding[]
    }
    return findings.filter(({ severity }) => severity !== 'notice')
  }

  async isWell(): Promise<void> {
    await waitUntil(async () => (await this.findings()).length === 0, 'all is well', 120_000)
  }

  /** Resolves to the finding of `doctor`. */
  async loseDisks(record: string, beforeLoss?: () => Promise<unknown>): Promise<Finding> {
    await this.kill(3)
    await this.client.waitForIsr('orders', 2)
    await this.client.write('orders', 0, [record])
    await beforeLoss?.()
    await this.kill(1, 2)
    for (const id of [1, 2]) renameSync(this.logs(id), `${this.logs(id)}.${record}`)
    expect(await this.local.attempt('start')).toMatchObject({ exitCode: 3 })
    const offline = (await this.findings()).filter(({ kind }) => kind === 'partitions-offline')
    expect(offline).toMatchObject([
      { cause: expect.stringMatching(/^their in-sync replicas came back empty/) },
    ])
    return offline[0]!
  }
}

describe('without a bucket', () => {
  const scene = new Scene()
  beforeAll(() => scene.begin())
  afterAll(() => scene.client.close())

  test('a killed broker copies a topic that was created without it, and nothing is reported', async () => {
    await scene.kill(3)
    await scene.client.waitForIsr('orders', 2)
    await scene.client.createTopic('meanwhile', { partitions: 3, replicationFactor: 3 })
    await scene.client.write('meanwhile', 0, ['a'])
    await scene.local.run('start')
    await scene.client.waitForIsr('meanwhile', 3)
    expect(await scene.findings()).toEqual([])
  })

  test('start claims no health, and the old directories bring all records back', async () => {
    const { command } = await scene.loseDisks('kept')
    const { exitCode, stdout } = await scene.local.attempt('start')
    expect(exitCode).toBe(3)
    expect(stdout).toContain('4 partitions without a leader')
    expect(stdout).not.toContain('up to date')
    expect((await type(/npm run .*/.exec(stdout)![0], scene.cwd)).stdout).toContain('came back empty')

    expect(command).toContain('put them back')
    await scene.local.run('stop')
    for (const id of [1, 2]) {
      rmSync(scene.logs(id), { recursive: true })
      renameSync(`${scene.logs(id)}.kept`, scene.logs(id))
    }
    await scene.local.run('start')
    await scene.isWell()
    expect(await scene.client.readAll('orders', 0)).toEqual(['early', 'kept'])
  })

  test('the unclean election keeps what the third broker has', async () => {
    const finding = await scene.loseDisks('lost')
    expect(commandsIn(finding).join()).not.toContain('unclean')
    await obey(/kafka-leader-election.*/.exec(finding.command)![0], scene.cwd)
    await scene.client.waitForIsr('orders', 3)
    expect(await scene.client.readAll('orders', 0)).toEqual(['early', 'kept'])
    await scene.local.run('start')
  })
})

await describeWith(seaweedfs, 'with a bucket', (program) => {
  const scene = new Scene()
  const login = newPath('login')
  let server: S3Server
  const bucket = (): string =>
    `--bucket ${server.url}/${BUCKET} --bucket-login ${login} --bucket-interval 1s `

  beforeAll(async () => {
    process.env['BROKERKIT_AGE_KEY'] = await newPrivateKey()
    writeFileSync(login, LOGIN)
    server = await startS3Server(program, newPath('store'))
    await server.createBucket(BUCKET)
    await scene.begin(bucket())
  })
  afterAll(() => Promise.all([scene.client.close(), server.stop()]))

  test('the restore brings back what only the lost replicas had', async () => {
    const [bootstrap] = (await presentCluster(scene.local.folder)).bootstrap
    const consume = `kafka-console-consumer --bootstrap-server ${bootstrap} --topic orders --group shop --from-beginning --max-messages 1`
    const finding = await scene.loseDisks('saved', async () => {
      expect(await obey(consume, scene.cwd)).toBe('early')
      await scene.local.run('backup')
    })
    expect(finding.command).not.toContain('kafka-leader-election')
    expect(await obey(commandsIn(finding)[0]!, scene.cwd)).toContain('The backup is usable')
    // The runbook's steps for a cluster that has also lost __consumer_offsets.
    await scene.local.run('destroy --delete-data --accept-loss --yes')
    await scene.local.run(`${bucket()}restore --from-bucket --yes`)
    expect(await obey(consume, scene.cwd)).toBe('saved')
  })
})
