import { cpSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'

import { execa } from 'execa'

import { settingsBeside } from '../../cli/own-broker.ts'
import { brokerAddresses } from '../../provision/plan/plan.ts'
import { freePorts } from '../support/free-ports.ts'
import { startBroker } from '../support/start-broker.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { runOurs } from './harness/in-process.ts'

const ROOT = path.resolve(import.meta.dirname, '../..')
const newPath = tempFolder()
const NODES = [1, 2, 3].map((id) => ({ id, address: `10.0.1.1${id}` }))
const STORES = {
  'ssl.keystore.type': 'PEM',
  'ssl.keystore.location': '/broker.pem',
  'ssl.truststore.type': 'PEM',
  'ssl.truststore.location': '/ca.pem',
}

async function onFirstNode(isSecure: boolean, client: Record<string, string>): Promise<object> {
  const file = newPath('server.properties')
  const settings = [...brokerAddresses(NODES[0]!, NODES, isSecure), ...Object.entries(STORES)]
  writeFileSync(file, settings.map(([key, value]) => `${key}=${value}\n`).join(''))
  return Object.fromEntries(await settingsBeside(file, new Map(Object.entries(client))))
}

test.each([
  ['', '10.0.1.11:9092'],
  ['localhost:9092', '10.0.1.11:9092'],
  ['10.0.1.12:9092, [::1]:9092', '10.0.1.12:9092,10.0.1.11:9092'],
])('"%s" means %s, or the listener for brokers on a secure cluster', async (given, meant) => {
  expect(await onFirstNode(false, { 'bootstrap.servers': given })).toEqual({ 'bootstrap.servers': meant })
  expect(await onFirstNode(true, { 'bootstrap.servers': given })).toEqual({
    'bootstrap.servers': meant.replaceAll('9092', '9091'),
    'security.protocol': 'SSL',
    ...STORES,
  })
})

test('a client with a login of its own keeps it', async () => {
  const client = { 'bootstrap.servers': 'localhost:9092', 'security.protocol': 'SASL_SSL' }
  expect(await onFirstNode(true, client)).toEqual({ 'bootstrap.servers': '10.0.1.11:9092' })
})

test.each(['10.0.2.11:9092', 'localhost:19092'])("%s never gets the broker's certificate", async (other) => {
  expect(await onFirstNode(true, { 'bootstrap.servers': other })).toEqual({})
})

test('beside a broker, no tool asks for an address', async () => {
  const port = await freePorts(1)
  const broker = await startBroker({ port, overrides: { 'group.initial.rebalance.delay.ms': '0' } })
  const env = { BROKERKIT_SERVER_PROPERTIES: path.join(broker.folder, 'server.properties') }
  const lines = [
    'kafka-topics --create --topic t',
    'kafka-acls --list',
    'kafka-broker-api-versions',
    'kafka-client-metrics --list',
    'kafka-cluster cluster-id',
    'kafka-configs --describe --topic t',
    'kafka-console-producer --topic t',
    'kafka-console-consumer --topic t --exit-at-end',
    'kafka-consumer-groups --list',
    'kafka-consumer-perf-test --topic t --num-records 1',
    'kafka-delegation-tokens --describe',
    'kafka-e2e-latency --topic t --num-records 1 --producer-acks 1 --record-size 1',
    'kafka-features describe',
    'kafka-get-offsets',
    'kafka-groups --list',
    'kafka-leader-election --election-type preferred --all-topic-partitions',
    'kafka-log-dirs --describe',
    'kafka-metadata-quorum describe --status',
    'kafka-preferred-replica-election',
    'kafka-producer-perf-test --topic t --num-records 1 --throughput -1 --record-size 1',
    'kafka-reassign-partitions --list',
    'kafka-transactions list',
    'kafka-verifiable-producer --topic t --max-messages 1',
    'kafka-verifiable-consumer --topic t --group-id g --max-messages 1',
  ]
  const asking: string[] = []
  try {
    for (const line of lines) {
      const { stderr } = await runOurs(line, { env, stdin: 'a record\n' })
      if (/bootstrap|--help/.test(stderr)) asking.push(`${line}: ${stderr}`)
    }
  } finally {
    await broker.stop()
  }
  expect(asking).toEqual([])
})

test('on a host, --cluster does not read the clusters of the current folder, and says what to type', async () => {
  // A release lacks the parts of provisioning that read them.
  const release = newPath('release')
  for (const name of ['broker', 'cli', 'client', 'common', 'package.json'])
    cpSync(path.join(ROOT, name), path.join(release, name), { recursive: true })
  symlinkSync(path.join(ROOT, 'node_modules'), path.join(release, 'node_modules'))
  writeFileSync(path.join(release, 'RELEASE'), '{}')
  const cwd = newPath('project')
  mkdirSync(path.join(cwd, '.brokerkit/local'), { recursive: true })
  writeFileSync(path.join(cwd, 'cluster.yaml'), 'name: shop\nnodes:\n  - { id: 1, address: 127.0.0.11 }\n')

  const { exitCode, stderr } = await execa(
    process.execPath,
    [path.join(release, 'cli/main.ts'), 'kafka-topics', '--cluster', 'shop', '--list'],
    { cwd, env: { XDG_CONFIG_HOME: cwd }, reject: false },
  )
  expect(stderr.split('\n')).toEqual([
    `There is no cluster "shop". Add this line to ${cwd}/brokerkit/clusters.yaml:`,
    'shop: { bootstrap.servers: "HOST:PORT" }',
    "On a host, the tools do not read cluster.yaml. To ask this host's cluster, leave out --cluster.",
  ])
  expect(exitCode).toBe(1)
})
