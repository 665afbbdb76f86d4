/** Apache Kafka's side of a script: its tools, each call in a JVM of its own, and its server. */
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import os from 'node:os'
import path from 'node:path'

import { execa } from 'execa'

import { Cluster } from '../../../client/cluster.ts'
import { COPY_JARS, type KafkaTools, kafkaTools } from '../../setup/kafka-tools.ts'
import { TOOLS_FOLDER } from '../../setup/prerequisite.ts'
import { freePorts } from '../../support/free-ports.ts'
import { startKafkaServer } from '../../support/kafka-server.ts'
import { CLASSES } from '../../support/kafka-tools-runner.ts'
import { JVM } from '../../support/tool-jvm.ts'
import type { Runner, Servers } from './play.ts'
import type { Script } from './script.ts'

/** The tools of 2.8, where their classes differ from today's. */
const OLD_CLASSES: Readonly<Record<string, string>> = {
  'kafka-topics': 'kafka.admin.TopicCommand',
  'kafka-acls': 'kafka.admin.AclCommand',
  'kafka-console-producer': 'kafka.tools.ConsoleProducer',
  'kafka-console-consumer': 'kafka.tools.ConsoleConsumer',
  'kafka-consumer-groups': 'kafka.admin.ConsumerGroupCommand',
  'kafka-preferred-replica-election': 'kafka.admin.PreferredReplicaLeaderElectionCommand',
  'kafka-reassign-partitions': 'kafka.admin.ReassignPartitionsCommand',
  'zookeeper-shell': 'org.apache.zookeeper.ZooKeeperMainWithTlsSupportForKafka',
}
const TOOL_TIMEOUT_MS = 180_000

async function presentTools(): Promise<KafkaTools> {
  const found = await kafkaTools.ensure(console.log)
  if (!found.available) throw new Error(`Kafka's tools are missing: ${found.missing}`)
  return found.value
}

async function oldClassPath(): Promise<string> {
  const folder = path.join(TOOLS_FOLDER, 'kafka-2.8')
  if (!existsSync(folder)) {
    await presentTools()
    const partial = `${folder}.${process.pid}`
    const pom = path.join(import.meta.dirname, 'kafka-2.8.pom.xml')
    mkdirSync(partial)
    await execa('mvn', ['--batch-mode', '--quiet', '--file', pom, COPY_JARS, `-DoutputDirectory=${partial}`])
    renameSync(partial, folder)
  }
  return `${folder}/*`
}

export async function theirs({ withZooKeeper }: Script): Promise<Runner> {
  const classPath = withZooKeeper ? await oldClassPath() : (await presentTools()).classPath
  const classes: Readonly<Record<string, string>> = { ...CLASSES, ...(withZooKeeper && OLD_CLASSES) }
  return async ([name = '', ...args], input) => {
    if (classes[name] === undefined) throw new Error(`The class of ${name} is not known.`)
    const words = [
      ...JVM,
      '-cp',
      classPath,
      classes[name],
      ...(name === 'zookeeper-shell' ? ['-server'] : []),
      ...args,
    ]
    const ended = await execa('java', words, {
      input,
      reject: false,
      stripFinalNewline: false,
      timeout: TOOL_TIMEOUT_MS,
    })
    if (ended.exitCode === undefined || ended.timedOut) throw new Error(ended.shortMessage)
    return { stdout: ended.stdout, stderr: ended.stderr, code: ended.exitCode }
  }
}

/** One server. A script for ZooKeeper gets Kafka 2.8 with a ZooKeeper. */
export async function startTheirServers({ withZooKeeper, settings }: Script): Promise<Servers> {
  const overrides = {
    'group.initial.rebalance.delay.ms': '0',
    'offsets.topic.num.partitions': '5',
    ...settings,
  }
  if (withZooKeeper) return startOldServers(overrides)
  const server = await startKafkaServer(await presentTools(), { overrides, jvm: JVM.slice(1, -1) })
  return { addresses: [server.address], logDirs: [server.logDir], stop: () => server.stop() }
}

async function startOldServers(overrides: Readonly<Record<string, string>>): Promise<Servers> {
  const classPath = await oldClassPath()
  const folder = mkdtempSync(path.join(os.tmpdir(), 'brokerkit-old-kafka-'))
  const port = await freePorts(2)
  const [address, zookeeper, logDir] = [
    `127.0.0.1:${port}`,
    `127.0.0.1:${port + 1}`,
    path.join(folder, 'logs'),
  ]
  const start = (mainClass: string, settings: object) => {
    const file = path.join(folder, `${mainClass}.properties`)
    writeFileSync(
      file,
      Object.entries(settings)
        .map(([key, value]) => `${key}=${value}\n`)
        .join(''),
    )
    return execa('java', [...JVM, '-Xmx512m', '-cp', classPath, mainClass, file], {
      reject: false,
      stdio: 'ignore',
    })
  }
  const processes = [
    start('org.apache.zookeeper.server.quorum.QuorumPeerMain', {
      dataDir: folder,
      clientPort: port + 1,
      clientPortAddress: '127.0.0.1',
      'admin.enableServer': false,
    }),
    start('kafka.Kafka', {
      'broker.id': 1,
      listeners: `PLAINTEXT://${address}`,
      'log.dirs': logDir,
      'zookeeper.connect': zookeeper,
      'zookeeper.connection.timeout.ms': TOOL_TIMEOUT_MS,
      'offsets.topic.replication.factor': 1,
      ...overrides,
    }),
  ]
  const cluster = new Cluster({ bootstrap: [address], callTimeoutMs: TOOL_TIMEOUT_MS })
  await cluster.metadata([]).finally(() => cluster.close())
  const stop = async (): Promise<void> => {
    for (const one of processes) one.kill('SIGKILL')
    await Promise.all(processes)
    rmSync(folder, { recursive: true })
  }
  return { addresses: [address], zookeeper, logDirs: [logDir], stop }
}
