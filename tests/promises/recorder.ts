/**
 * `node recorder.ts FOLDER` runs in the checkout of a release, where `record.ts` puts it. That release stores data of every kind.
 * The samples in FOLDER are the stored files, and what clients saw of the data.
 */
import { execFileSync } from 'node:child_process'
import { appendFileSync, cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'

import { BROKER_KEYS } from '../../broker/config/broker-keys.ts'
import { formatValue, type KeyRow } from '../../broker/config/key-row.ts'
import { parseClusterFile, readClusterFile } from '../../provision/cluster-file/cluster-file.ts'
import { inventoryFromClusterFile } from '../../provision/cluster-file/inventory.ts'
import { buildRelease } from '../../provision/release/release.ts'
import { etcd } from '../setup/etcd.ts'
import { startEtcd } from '../support/etcd.ts'
import { freePorts } from '../support/free-ports.ts'
import { smallCheckout } from '../support/small-checkout.ts'
import { startBroker } from '../support/start-broker.ts'
import { startCluster } from '../support/start-cluster.ts'
import { WireClient } from '../support/wire-client.ts'
import { offerOfThis } from './offer/offer.ts'
import { offeredClusterFile } from './offer/settings.ts'
import { pack } from './stored/archive.ts'
import { readingsOf } from './stored/cluster-files.ts'
import { fill } from './stored/fill.ts'
import { machineText } from './stored/machines.ts'
import { readTree } from './stored/quorum-tree.ts'
import { viewOf } from './stored/view.ts'

/** A fixed folder, because some of the stored files contain their own path. */
const PLACE = '/tmp/brokerkit-sample'
/** Keeps samples small, and has logs compacted soon. */
const SMALL = {
  'offsets.topic.num.partitions': '2',
  'transaction.state.log.num.partitions': '2',
  'log.cleaner.backoff.ms': '200',
  // Sessions are long, so that members are still in their groups when a test opens the sample.
  'group.consumer.max.session.timeout.ms': '1800000',
  'group.consumer.session.timeout.ms': '1800000',
}
const ONE_REPLICA = {
  'offsets.topic.replication.factor': '1',
  'transaction.state.log.replication.factor': '1',
  'transaction.state.log.min.isr': '1',
}
const ROOT = path.resolve(import.meta.dirname, '../..')

const output = process.argv[2]!

/** Writes the folder to `name`.tar.br, and what clients saw to `name`.json. */
function keep(name: string, folder: string, seen: object): void {
  write(`${name}.json`, { takenAtMs: Date.now(), ...seen })
  pack(folder, path.join(output, `${name}.tar.br`))
}

/** Fills a cluster, and returns what clients see of it. Then `end` stops the brokers. */
async function use(
  bootstrap: readonly string[],
  replicationFactor: number,
  end: () => Promise<unknown>,
): Promise<object> {
  const client = new WireClient(bootstrap)
  try {
    const remembered = await fill(client, replicationFactor)
    return { remembered, view: await viewOf(client) }
  } finally {
    await client.close()
    await end()
  }
}

/** One broker with a metadata file, as `kill -9` leaves it. */
async function recordBroker(): Promise<void> {
  const overrides = { ...SMALL, ...ONE_REPLICA, 'log.dirs': `${PLACE}/logs,${PLACE}/more-logs` }
  const broker = await startBroker({ folder: PLACE, overrides })
  keep('broker', PLACE, await use([broker.address], 1, () => broker.end('SIGKILL')))
}

/** The cluster that `npm run provision` makes on one machine, after a stop. */
async function recordLocalCluster(): Promise<void> {
  const folder = path.join(PLACE, '.brokerkit/local')
  const provision = (...words: readonly string[]): Buffer =>
    execFileSync(process.execPath, ['provision/main.ts', '--local', '--folder', folder, ...words], {
      cwd: ROOT,
    })
  const port = await freePorts(3)
  provision('--port', String(port))
  provision('stop')
  for (const id of [1, 2, 3])
    appendFileSync(
      path.join(folder, `broker${id}/server.properties`),
      Object.entries(SMALL)
        .map(([key, value]) => `${key}=${value}\n`)
        .join(''),
    )
  provision()
  const bootstrap = [0, 1, 2].map((index) => `127.0.0.1:${port + index}`)
  const seen = await use(bootstrap, 3, async () => provision('stop'))
  keep('local-cluster', PLACE, { ...seen, port })
}

/** Three brokers with etcd, like those on hosts: the keys in the quorum, a backup, and the brokers' folders. */
async function recordQuorum(): Promise<void> {
  const program = await etcd.find()
  if (!program.available) throw new Error(program.missing)
  const quorum = await startEtcd(program.value, { members: 1 })
  const cluster = await startCluster({ quorum: quorum.connect, overrides: SMALL })
  try {
    const seen = await use(cluster.bootstrap, 3, async () => {
      writeFileSync(path.join(PLACE, 'tree.json'), JSON.stringify(await readTree(quorum), undefined, 1))
      const properties = path.join(cluster.folder, 'broker-1/server.properties')
      const backups = path.join(PLACE, 'backups')
      mkdirSync(backups)
      execFileSync(process.execPath, ['provision/on-host/take-backup.ts', properties, backups, '3'], {
        cwd: ROOT,
      })
      for (const id of cluster.ids) await cluster.shutdown(id)
    })
    cpSync(cluster.folder, path.join(PLACE, 'brokers'), { recursive: true, preserveTimestamps: true })
    keep('quorum', PLACE, seen)
  } finally {
    await cluster.stop()
    await quorum.stop()
  }
}

/**
 * What provisioning leaves on hosts after an upgrade, and what it leaves beside cluster.yaml: the certificate authority, the
 * releases and the inventory.
 */
async function recordHosts(): Promise<void> {
  const { root, etcd } = smallCheckout(PLACE)
  const cache = path.join(PLACE, '.brokerkit')
  await buildRelease({ root, architecture: 'x64', etcd: { file: etcd }, cache, report: () => {} })
  rmSync(root, { recursive: true })
  const inventory = inventoryFromClusterFile(await readClusterFile('tests/promises/cluster-files/hosts.yaml'))
  writeFileSync(path.join(PLACE, 'inventory.json'), JSON.stringify(inventory))
  // Terraform's state has the inventory as an output.
  writeFileSync(
    path.join(PLACE, 'terraform.tfstate'),
    JSON.stringify({ outputs: { inventory: { value: inventory } } }),
  )
  // The module registers its cleanup with `afterAll` of jest, which does not exist here.
  Object.assign(globalThis, { afterAll: () => {} })
  const { provisioned } = await import('../support/provisioning-trial.ts')
  const trial = await provisioned({ releaseId: 'release-1' })
  await trial.upgrade({ releaseId: 'release-2' })
  for (const machine of trial.machines) {
    const text = machineText(machine).replaceAll(/"who\\":\\"[^"]*\\"/g, String.raw`"who\":\"ann@desk\"`)
    writeFileSync(path.join(PLACE, `node-${machine.id}.json`), text)
  }
  const { file } = trial.hosts()[0]!.authority
  const folder = path.dirname(path.dirname(file))
  cpSync(folder, path.join(PLACE, '.brokerkit/demo'), { recursive: true })
  rmSync(path.dirname(folder), { recursive: true })
  keep('hosts', PLACE, {})
}

/** Cluster files with every key and every setting, and the files that `init` writes. */
async function recordClusterFiles(): Promise<void> {
  const folder = path.join(output, 'cluster-files')
  for (const source of ['tests/promises/cluster-files', 'examples'])
    cpSync(path.join(ROOT, source), folder, {
      recursive: true,
      filter: (file) => !path.basename(file).startsWith('compose'),
    })
  writeFileSync(path.join(folder, 'settings.yaml'), settingsFile())
  const text = readdirSync(folder)
    .map((name) => readFileSync(path.join(folder, name), 'utf8'))
    .join('')
  const unnamed = Object.keys(offeredClusterFile()).filter((key) => {
    const name = key.split('.').at(-1)!.replaceAll('[]', '')
    return key !== '' && name !== '*' && !new RegExp(`\\b${name}:`).test(text)
  })
  if (unnamed.length > 0) throw new Error(`tests/promises/cluster-files does not have ${unnamed.join(', ')}`)
  write('cluster-files.json', await readingsOf(folder))
}

/** Values for text settings without a default. */
const TEXTS: Readonly<Record<string, string>> = {
  'inter.broker.listener.name': 'PLAINTEXT',
  'metrics.listener': 'http://127.0.0.1:9404',
}

/** A cluster file with every broker setting that is allowed there, each with its default or another allowed value. */
function settingsFile(): string {
  const nodes = [{ id: 1, address: '10.0.1.11' }]
  const textOf = (settings: object): string =>
    JSON.stringify({ name: 'demo', nodes, broker: { settings } }, undefined, 2)
  const isAllowed = (key: string, value: string): boolean => {
    try {
      parseClusterFile(textOf({ [key]: value }), '/cluster.yaml')
      return true
    } catch {
      return false
    }
  }
  const settings = Object.entries<KeyRow>(BROKER_KEYS).flatMap(([key, row]) => {
    const value = TEXTS[key] ?? formatValue(row.default, row.type) ?? '1'
    return isAllowed(key, value) ? [[key, value] as const] : []
  })
  return textOf(Object.fromEntries(settings))
}

function write(name: string, value: object): void {
  writeFileSync(path.join(output, name), `${JSON.stringify(value, undefined, 1)}\n`)
}

mkdirSync(output, { recursive: true })
write('offer.json', await offerOfThis())
await recordClusterFiles()
for (const record of [recordBroker, recordLocalCluster, recordQuorum, recordHosts]) {
  rmSync(PLACE, { recursive: true, force: true })
  mkdirSync(PLACE)
  await record()
  rmSync(PLACE, { recursive: true })
}
process.exit()
