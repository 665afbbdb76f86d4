/**
 * The life of one cluster with everything on (journey/features.ts), while a producer counts. After each stage every feature
 * must work, and the topic must have each acknowledged record once.
 */
import { globSync, rmSync } from 'node:fs'
import path from 'node:path'

import { jest } from '@jest/globals'

import { RESOURCE_TYPES } from '../../client/admin/configs.ts'
import { DescribeConfigs } from '../../common/protocol/apis/describe-configs.ts'
import { Produce } from '../../common/protocol/apis/produce.ts'
import type { Finding } from '../../diagnosis/finding.ts'
import { COMPANION_NAMES } from '../../provision/cluster-file/companions/list.ts'
import { HOME, LOG_FOLDER } from '../../provision/commands/host-layout.ts'
import { seaweedfs } from '../setup/seaweedfs.ts'
import { Ledger, type Login } from '../support/ledger.ts'
import { expectTargetsUntouched, plantLinks } from '../support/planted-links.ts'
import { batchOfTexts } from '../support/records.ts'
import { both, describeWith } from '../support/requires.ts'
import { slowTest } from '../support/slow-test.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { clientOf, hostsWithEtcd, TOPIC } from '../support/use-hosts.ts'
import { waitUntil } from '../support/wait-until.ts'
import { type Clients, FEATURES, PATIENCE_MS, turnOn } from './journey/features.ts'
import { formerKit } from './journey/operator.ts'
import { World } from './journey/world.ts'

const DAY_MS = 86_400_000
const PAUSE_MS = 250
const FOREIGN_CLUSTER_ID = 'AAAAAAAAQACAAAAAAAAAAQ'
const OLD_RECORDS = Array.from({ length: 100 }, (_, index) => `old ${index}`)
/** The mirror needs a second cluster, and its topics forbid the rollback. mirror.test.ts and standby.test.ts have its journey. */
const SERVICES = COMPANION_NAMES.filter((name) => name !== 'mirror')
const newPath = tempFolder()
jest.setTimeout(900_000)

test('each service of a node takes part', () => {
  expect(Object.values(FEATURES).map(({ unit }) => unit)).toEqual(expect.arrayContaining(SERVICES))
})

await describeWith(both(hostsWithEtcd, seaweedfs), 'a cluster with everything on', ([needed, store]) => {
  const world = new World()
  let clients: Clients
  let logins: Record<'admin' | 'shop', Login>
  let ledger: Ledger
  let formerRelease: string
  let hasOldRecords = false
  let isBroken = false

  beforeAll(() => world.start(...needed, store, newPath('world')))
  afterAll(async () => {
    await Promise.allSettled([ledger?.close(), clients?.admin.close(), clients?.shop.close()])
    await world.stop()
  })

  const onAll = (text: string): Promise<string[]> =>
    Promise.all(world.trial.nodes.map((id) => world.trial.onHost(id, text)))
  const livesOf = (unit: string): Promise<string[]> => onAll(`systemctl show -P InvocationID ${unit}`)

  /** These clients do not try again, so they must not keep connections to machines that are gone. */
  async function connectAnew(): Promise<void> {
    await Promise.all([clients?.admin.close(), clients?.shop.close()])
    const { bootstrap } = world.trial
    clients = {
      login: logins.admin,
      admin: clientOf(bootstrap, logins.admin),
      shop: clientOf(bootstrap, logins.shop),
    }
  }

  async function releaseInUse(): Promise<string> {
    const releases = [...new Set(await onAll(`readlink ${HOME}/current`))]
    expect(releases).toHaveLength(1)
    return releases[0]!
  }

  /** Stages build on each other, so the first failure ends the journey. */
  function stage(title: string, work: () => Promise<void>, declare: typeof slowTest = test): void {
    declare(title, async () => {
      if (isBroken) throw new Error('an earlier stage has failed')
      isBroken = true
      ledger?.startWriting(PAUSE_MS)
      await work()
      await waitUntilWell()
      await connectAnew()
      await ledger.stopWriting()
      await ledger.write(20)
      expect(ledger.failures).toEqual([])
      expect(await clients.admin.readAll(TOPIC, 0)).toEqual(ledger.acknowledged)
      await checkFeatures()
      if (hasOldRecords) await expectSettingsKept()
      isBroken = false
    })
  }

  async function waitUntilWell(): Promise<void> {
    const isWell = async (): Promise<boolean> => (await world.operator.attempt('status')).exitCode === 0
    await waitUntil(isWell, 'all is well', PATIENCE_MS).catch(async (error: Error) => {
      throw new Error(`${error.message}\n${(await world.operator.attempt('doctor')).all}`)
    })
  }

  async function checkFeatures(): Promise<void> {
    const isFormer = (await releaseInUse()) === formerRelease
    const features = Object.values(FEATURES).filter(({ isNew }) => !(isNew && isFormer))
    for (const feature of features) await feature.check(world, clients)
    const units = features.flatMap(({ unit }) => unit ?? []).join(' ')
    const active = await onAll(
      `for unit in ${units}; do if systemctl -q is-active $unit; then echo $unit; fi; done | xargs`,
    )
    expect(active).toEqual(active.map(() => units))
  }

  /** Expects that each broker has the settings of the stage `set`, and that the old records are there. */
  async function expectSettingsKept(): Promise<void> {
    const wanted = { 'retention.ms': String(30 * DAY_MS), 'flush.messages': '1' }
    const resources = [
      { resourceType: RESOURCE_TYPES.topic, resourceName: 'archive', configurationKeys: Object.keys(wanted) },
    ]
    for (const address of world.trial.bootstrap) {
      const { results } = await clients.admin.send(address, DescribeConfigs, 4, { resources })
      expect(Object.fromEntries(results[0]!.configs.map(({ name, value }) => [name, value]))).toEqual(wanted)
    }
    expect(await clients.admin.readAll('archive', 0)).toEqual(OLD_RECORDS)
  }

  stage('632c876d provisions it', async () => {
    const { operator, trial } = world
    operator.kit = formerKit(newPath('former'))
    await turnOn(
      world,
      Object.values(FEATURES).filter(({ isNew }) => !isNew),
    )
    const { firstUser } = await operator.json<{ firstUser: Login }>('apply')
    logins = { admin: firstUser, shop: await operator.json<Login>('add-user shop') }
    ledger = await Ledger.open(trial.bootstrap, TOPIC, 0, logins.shop)
    formerRelease = await releaseInUse()
    await plantLinks(trial)
  })

  stage("today's kit upgrades it, and leaves no drift", async () => {
    const { operator } = world
    operator.kit = world.todaysKit
    expect((await operator.attempt('plan')).exitCode).toBe(2)
    await operator.run('upgrade')
    expect(await releaseInUse()).not.toBe(formerRelease)
    await turnOn(
      world,
      Object.values(FEATURES).filter(({ isNew }) => isNew),
    )
    expect(await operator.json('apply')).toMatchObject({ restarted: [] })
    await operator.run('plan')
  })

  stage('set gives it a longer retention and synced acknowledgements', async () => {
    await world.operator.run('set log.retention.hours=720 log.flush.interval.messages=1')
    await connectAnew()
    const { admin } = clients
    await admin.createTopic('archive')
    await admin.waitUntilServed('archive')
    const records = batchOfTexts(OLD_RECORDS, { timestamp: Date.now() - 10 * DAY_MS })
    const topicData = [{ name: 'archive', partitionData: [{ index: 0, records }] }]
    await admin.send(await admin.leaderAddress('archive', 0), Produce, 9, {
      acks: -1,
      timeoutMs: 30_000,
      topicData,
    })
    hasOldRecords = true
  })

  stage('restart --unit restarts each service, and no broker', async () => {
    const brokers = await livesOf('broker')
    for (const unit of SERVICES) {
      const before = await livesOf(unit)
      await world.operator.run(`restart --unit ${unit}`)
      expect((await livesOf(unit)).filter((life) => before.includes(life))).toEqual([])
    }
    expect(await livesOf('broker')).toEqual(brokers)
  })

  stage('all hosts reboot at once', async () => {
    const before = await livesOf('broker')
    await onAll('systemctl --no-block reboot')
    await Promise.all(before.map((life, index) => world.trial.waitForNewLife(index + 1, 'broker', life)))
  })

  stage('recover-meta repairs a broker whose meta.properties names another cluster', async () => {
    const { operator, trial, receiver } = world
    const told = receiver.alerts().length
    const damage = `sed -i 's/^cluster.id=.*/cluster.id=${FOREIGN_CLUSTER_ID}/' ${LOG_FOLDER}/meta.properties`
    await trial.onHost(2, `${damage}; systemctl restart broker || true`)
    await trial.waitForUnit(2, 'broker', 'failed')
    expect(await trial.onHost(2, `tail -n 1 ${HOME}/kafka.log`)).toContain('recover-meta --node 2')
    const isTold = (): boolean =>
      receiver
        .alerts()
        .slice(told)
        .some(({ status, labels }) => status === 'firing' && labels['node'] === '2')
    await waitUntil(isTold, 'an alert names the node', PATIENCE_MS)
    const repair = await operator.json<{ backups: string[] }>('recover-meta --node 2')
    expect(repair).toMatchObject({ restarted: true, verdict: { action: 'repair', wrong: 'meta.properties' } })
    expect(await trial.onHost(2, `cat ${repair.backups[0]}`)).toContain(FOREIGN_CLUSTER_ID)
    expect(await operator.json('recover-meta --node 2')).toMatchObject({ restarted: false })
  })

  stage('replace-node fills an untouched machine', async () => {
    await world.replaceMachines(3)
    await world.operator.run('replace-node --node 3')
  })

  test("doctor then blames neither the kit's own users nor its connections", async () => {
    const { findings } = JSON.parse((await world.operator.attempt('doctor --json')).stdout) as {
      findings: Finding[]
    }
    const ours = [
      ...COMPANION_NAMES.map((name) => `brokerkit-${name}`),
      ...world.trial.hosts.map(({ address }) => `client at ${address}`),
    ]
    const problems = findings.map(({ problem }) => problem)
    expect(problems.filter((problem) => ours.some((name) => problem.includes(name)))).toEqual([])
  })

  stage('rollback brings back 632c876d, also on the new machine, and keeps the settings', async () => {
    await world.operator.run('rollback')
    expect(await releaseInUse()).toBe(formerRelease)
    await expectTargetsUntouched(world.trial)
    world.operator.edit({ release: path.basename(formerRelease) })
    await world.operator.run('apply')
    expect(await releaseInUse()).toBe(formerRelease)
  })

  stage('restore brings it back on untouched machines, with only the committed files', async () => {
    const { operator } = world
    await ledger.stopWriting()
    // The former release takes no restore points, so a running source's offset could reach the bucket before its records.
    await onAll('systemctl stop connect')
    expect(await operator.json('backup')).toMatchObject({ bucket: { lacks: [] } })
    // cluster.yaml still names the former release. Only today's archive stays, because packing it again takes long.
    const lost = ['.brokerkit/trial', `.brokerkit/releases/*${path.basename(formerRelease)}*`]
    for (const cwd of [operator.folder, operator.kit])
      for (const name of globSync(lost, { cwd })) rmSync(path.join(cwd, name), { recursive: true })
    await world.replaceMachines(1, 2, 3)
    expect(await operator.json('restore --from-bucket --yes')).toMatchObject({ losses: [] })
    expect(await releaseInUse()).not.toBe(formerRelease)
    await operator.run('plan')
  })

  stage(
    'add-node takes in an untouched machine',
    async () => {
      await world.addMachines(4)
      await world.operator.run('add-node --node 4')
    },
    slowTest,
  )
})
