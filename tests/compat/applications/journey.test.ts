/**
 * Spring Boot, Kafka Streams, Quix Streams and kafkajs move from Apache Kafka to a secure cluster on this machine, by the manual's
 * commands. They keep their default settings. After each stage, their results must be right, and no alert about them may have fired.
 * The tests build on each other.
 */
import { rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'
import { setTimeout as sleep } from 'node:timers/promises'

import {
  alterGroupOffsets,
  Cluster,
  Consumer,
  createTopics,
  deleteGroup,
  describeConfigs,
  describeTopics,
} from '../../../client/api.ts'
import { isRunning } from '../../../common/runtime/process-identity.ts'
import { newPrivateKey } from '../../../common/security/age.ts'
import { COMPANIONS } from '../../../provision/cluster-file/companions/list.ts'
import { runningBroker } from '../../../provision/local/broker-process.ts'
import { runningProcess } from '../../../provision/local/companion-process.ts'
import { presentCluster } from '../../../provision/local/local-cluster.ts'
import type { ProvisionLocalResult } from '../../../provision/local/provision-local.ts'
import type { Credentials } from '../../../provision/users/manage.ts'
import { snippetOf } from '../../../provision/users/snippets.ts'
import { kafkajsRegistry, kafkaStreams, quixStreams, springBoot } from '../../setup/applications.ts'
import { kafkaTools } from '../../setup/kafka-tools.ts'
import { seaweedfs } from '../../setup/seaweedfs.ts'
import { type AlertReceiver, startAlertReceiver } from '../../support/alert-receiver.ts'
import { freePorts } from '../../support/free-ports.ts'
import { BUCKET, LOGIN } from '../../support/hosts-bucket.ts'
import { type KafkaServer, startKafkaServer } from '../../support/kafka-server.ts'
import { both, describeWith } from '../../support/requires.ts'
import { startS3Server } from '../../support/seaweedfs.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { JVM } from '../../support/tool-jvm.ts'
import { useLocalCluster } from '../../support/use-local-cluster.ts'
import { waitUntil } from '../../support/wait-until.ts'
import {
  type Application,
  kafkajsApplication,
  quixApplication,
  springApplication,
  streamsApplication,
} from './applications.ts'
import { Deployment, WAIT_MS } from './deployment.ts'
import { startKarapace } from './karapace.ts'

const STAGE_MS = 1_200_000
const PASSWORD = 'the-applications-password'
/** Other rules, such as those for disks and latency, depend on the machine that runs the test. */
const ABOUT_APPLICATIONS = /^(group-|clients-refused|transaction-open|mirror)/
const ABANDONED_GROUP = 'abandoned'

const newPath = tempFolder()
const needs = both(
  both(kafkaTools, seaweedfs),
  both(both(springBoot, kafkaStreams), both(quixStreams, kafkajsRegistry)),
)

await describeWith(needs, 'four applications', ([[tools, s3], [[spring, streams], [python, packages]]]) => {
  const stops: (() => unknown)[] = []
  afterAll(() => Promise.allSettled(stops.map(async (stop) => stop())), STAGE_MS)
  const { folder, run, attempt } = useLocalCluster()

  const shop = deploy(springApplication(spring, { name: 'shop', input: 'orders', output: 'customers' }))
  const sums = deploy(quixApplication(python.path, { name: 'sums', input: 'payments', output: 'totals' }))
  const counter = deploy(streamsApplication(streams, { name: 'counter', input: 'clicks', output: 'counts' }))
  const iot = deploy(kafkajsApplication(packages.path, { name: 'iot', input: 'readings', output: 'devices' }))
  const all = [shop, sums, counter, iot]

  let kafka: KafkaServer
  let source: Cluster
  let target: Cluster
  let admin: Credentials
  let receiver: AlertReceiver
  let bucket: string
  let registryPort: number
  let failedStage: string | undefined

  function deploy(application: Application): Deployment {
    const deployment = new Deployment(application, newPath(application.name))
    stops.push(() => deployment.stop('SIGKILL'))
    return deployment
  }

  function stage(title: string, work: () => Promise<void>): void {
    test(
      `they ${title}`,
      async () => {
        if (failedStage !== undefined) throw new Error(`an earlier stage has failed: ${failedStage}`)
        failedStage = title
        await work()
        failedStage = undefined
        const alerts = receiver.alerts().filter(({ labels }) => ABOUT_APPLICATIONS.test(labels['alertname']!))
        expect(alerts.filter(({ labels }) => labels['group'] !== ABANDONED_GROUP)).toEqual([])
      },
      STAGE_MS,
    )
  }

  async function sendAndCheck(deployments: readonly Deployment[]): Promise<void> {
    for (const one of deployments) await one.send(20)
    await Promise.all(deployments.map((one) => one.check()))
  }

  async function withTraffic<T>(deployments: readonly Deployment[], work: Promise<T>): Promise<T> {
    const ended = Promise.allSettled([work])
    while (!(await Promise.race([ended, sleep(1000)])))
      await Promise.all(deployments.map((one) => one.send(1)))
    return work
  }

  function connectAsAdmin(): void {
    const login = { mechanism: 'SCRAM-SHA-512', user: admin.user!, password: admin.password! } as const
    target = new Cluster({ bootstrap: admin.bootstrap, tls: { ca: admin.authority! }, login })
    stops.push(() => target.close())
  }

  async function startRegistryAndAlerts(): Promise<void> {
    writeFileSync(path.join(folder, 'services.yaml'), `schemas: { port: ${registryPort} }\n`)
    writeFileSync(
      path.join(folder, 'console/alerts.yaml'),
      'alerts: { channels: { ops: { kind: webhook, secret: ops } } }\n',
    )
    await run('alert-secret ops', receiver.url)
    await run('apply')
    await run('alert-test')
  }

  function addUser({ application: { name, client, rights } }: Deployment): Promise<string> {
    return run(`add-user ${name} --client ${client} ${rights} --password-stdin`, PASSWORD)
  }

  /** Leaves some input unread, which the applications must find after their move. */
  async function stopAtSource(wave: readonly Deployment[]): Promise<void> {
    await Promise.all(wave.map((one) => one.stop()))
    for (const one of wave) {
      await one.send(10)
      const isEmpty = async () => (await one.members()).length === 0
      await waitUntil(
        async () => (await isEmpty()) || sleep(1000, false),
        'the group has no members',
        WAIT_MS,
      )
    }
  }

  /** As on new machines, so their state must come from the copied changelogs. */
  async function startAtTarget(wave: readonly Deployment[]): Promise<void> {
    for (const one of wave) {
      const { name, client } = one.application
      one.configure(target, await run(`connect ${name} --client ${client}`))
      one.deleteLocalState()
      await one.start()
    }
  }

  async function loseAllDisks(): Promise<void> {
    target.close()
    const cluster = await presentCluster(folder)
    const found = await Promise.all([
      runningProcess(cluster.consoleFiles),
      ...COMPANIONS.map((companion) => runningProcess(cluster.companionFiles(companion))),
      ...cluster.brokers.map((broker) => runningBroker(cluster.files(broker))),
    ])
    const running = found.filter((one) => one !== undefined)
    for (const { pid } of running) process.kill(pid, 'SIGKILL')
    await waitUntil(() => !running.some(isRunning), 'all processes of the cluster have ended')
    rmSync(folder, { recursive: true })
  }

  beforeAll(async () => {
    Object.assign(process.env, {
      BROKERKIT_AGE_KEY: await newPrivateKey(),
      BROKERKIT_UI: '',
      KAFKA_PASSWORD: PASSWORD,
    })
    receiver = await startAlertReceiver()
    stops.push(() => receiver.close())
  })

  stage('run on Apache Kafka, with Karapace', async () => {
    kafka = await startKafkaServer(tools, { jvm: [...JVM, '-Xmx512m'] })
    source = new Cluster({ bootstrap: [kafka.address] })
    stops.push(
      () => source.close(),
      () => kafka.stop(),
    )
    const karapace = await startKarapace(source)
    stops.push(() => karapace.stop())
    await createTopics(source, [
      ...['orders', 'payments', 'counts', 'devices-decoded'].map((name) => ({ name })),
      ...['clicks', 'readings', 'devices'].map((name) => ({ name, partitions: 3 })),
    ])
    const connection = {
      bootstrap: [kafka.address],
      login: { by: 'nothing' },
      trust: undefined,
      registry: { urls: [karapace.url] },
    } as const
    for (const one of all) {
      const { client, name, input } = one.application
      one.configure(
        source,
        snippetOf(client, { ...connection, topic: input, group: name, isOnlyGroup: true }),
      )
      await one.start()
    }
    await sendAndCheck(all)
  })

  stage('get a secure cluster with a backup, a schema registry and alerts', async () => {
    const store = await startS3Server(s3, newPath('store'))
    stops.push(() => store.stop())
    await store.createBucket(BUCKET)
    const login = newPath('login')
    writeFileSync(login, LOGIN)
    bucket = `--bucket ${store.url}/${BUCKET} --bucket-login ${login}`
    admin = (JSON.parse(await run(`--secure ${bucket} --json`)) as ProvisionLocalResult).firstUser!
    connectAsAdmin()
    registryPort = await freePorts(2)
    await startRegistryAndAlerts()
  })

  stage('are mirrored, and get their users', async () => {
    const file = newPath('old.properties')
    writeFileSync(file, `bootstrap.servers=${kafka.address}\n`)
    await run(`mirror check --from ${file}`)
    await withTraffic(all, run(`mirror start --from ${file}`))
    await Promise.all(all.map((one) => one.check()))
    const isCopied = async () =>
      (await attempt('mirror status')).stdout.includes('15 copying. Their lag is 0')
    await waitUntil(isCopied, 'the mirror has caught up', WAIT_MS)
    expect(await run('mirror verify')).toContain('They are the same')
    for (const one of all) await addUser(one)
  })

  stage('move in a first wave: Spring and Quix', async () => {
    await stopAtSource([shop, sums])
    const cutOver = 'mirror cut-over --topics orders,customers,payments,totals'
    const refused = await attempt(cutOver)
    expect(refused.exitCode).not.toBe(0)
    for (const topic of ['orders-retry', 'orders-dlt', 'changelog__sums--payments--default'])
      expect(refused.stdout + refused.stderr).toContain(topic)
    await withTraffic([counter, iot], run(`${cutOver},orders-.*,.*__sums--.*`))
    await startAtTarget([shop, sums])
    await sendAndCheck(all)
  })

  stage('move in a second wave: Kafka Streams, and kafkajs with its schemas', async () => {
    await withTraffic([shop, sums], stopAtSource([counter, iot]))
    await withTraffic([shop, sums], run('mirror cut-over --dry-run'))
    await withTraffic([shop, sums], run('mirror cut-over'))
    await startAtTarget([counter, iot])
    await sendAndCheck(all)
  })

  stage('cause no alert in the time in which an abandoned group causes one', async () => {
    writeFileSync(path.join(folder, 'services.yaml'), `schemas: { port: ${registryPort} }\n`)
    await run('apply')
    await kafka.stop()
    const consumer = new Consumer(target, { groupId: ABANDONED_GROUP, autoCommit: false })
    await alterGroupOffsets(target, ABANDONED_GROUP, [{ topic: 'orders', partition: 0, offset: 0 }])
    consumer.subscribe(['orders'])
    const hasFired = async (): Promise<boolean> => {
      await consumer.poll({ timeoutMs: 1000 })
      return receiver.alerts().some(({ labels }) => labels['group'] === ABANDONED_GROUP)
    }
    await withTraffic(all, waitUntil(hasFired, 'the alert fires', WAIT_MS))
    await consumer.close()
    await deleteGroup(target, ABANDONED_GROUP)
  })

  stage('work during a rolling restart', async () => {
    // The new interval needs the restart. After it, only `backup` takes a restore point.
    const { changes } = JSON.parse(
      await withTraffic(all, run('--bucket-interval 1h --json')),
    ) as ProvisionLocalResult
    expect(changes).toContainEqual(expect.stringMatching(/^restarted brokers 1, 2/))
    await sendAndCheck(all)
  })

  stage('go on from the restore point after the loss of all disks', async () => {
    await run('backup')
    const backedUp = all.map(({ sent }) => sent)
    await sendAndCheck(all)
    await Promise.all(all.map((one) => one.stop()))
    await loseAllDisks()
    const report = await run(`${bucket} restore --from-bucket --yes`)
    // The applications have processed records that are now lost.
    expect(report).toMatch(/DELETE THE LOCAL STATE.*\n {2}changelog__sums--.*\n {2}counter-.*-changelog\n/)
    for (const one of [sums, counter]) one.deleteLocalState()
    expect(report).toMatch(/services.yaml is not in a backup.*alerts.yaml is not in a backup/s)
    await startRegistryAndAlerts()
    connectAsAdmin()
    for (const [index, one] of all.entries()) {
      one.sent = backedUp[index]!
      one.configure(target)
      await one.start()
    }
    await sendAndCheck(all)
  })

  stage('are joined by new ones, which declare their own topics and subjects', async () => {
    await Promise.all(all.map((one) => one.stop()))
    const added = [
      deploy(springApplication(spring, { name: 'crm', input: 'signups', output: 'members' })),
      deploy(quixApplication(python.path, { name: 'billing', input: 'fees', output: 'balances' })),
      deploy(streamsApplication(streams, { name: 'visits', input: 'views', output: 'pages' })),
      deploy(kafkajsApplication(packages.path, { name: 'fleet', input: 'positions', output: 'cars' })),
    ]
    await createTopics(
      target,
      added.map(({ application }) => ({ name: application.input, partitions: 1 })),
    )
    for (const one of added) {
      one.configure(target, await addUser(one))
      await one.start()
    }
    await sendAndCheck(added)
    expect((await describeTopics(target, ['members']))[0]!.partitions).toHaveLength(2)
    for (const name of ['customers', 'members', 'changelog__billing--fees--default']) {
      const [topic] = await describeConfigs(target, [{ type: 'topic', name }])
      expect(topic!.entries).toContainEqual(
        expect.objectContaining({ name: 'cleanup.policy', value: 'compact' }),
      )
    }
  })
})
