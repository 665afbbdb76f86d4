/** The programs that hosts run on their metadata. The quorum is a file on this machine. */
import { execFile } from 'node:child_process'
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import path from 'node:path'
import process from 'node:process'

import { decodeSnapshot, encodeSnapshot, type KeyValue } from '../../../broker/metadata/snapshot.ts'
import { encodeClusterId } from '../../../broker/metadata/keys.ts'
import type { NodeReading } from '../../../provision/on-host/read-node.ts'
import type { TakenBackup } from '../../../provision/on-host/take-backup.ts'
import { etcd } from '../../setup/etcd.ts'
import { startEtcd } from '../../support/etcd.ts'
import { describeWith } from '../../support/requires.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const CLUSTER = 'S655TMcnTLS_fixbGP-bEg'
const PROGRAMS = path.resolve(import.meta.dirname, '../../../provision/on-host')
const newPath = tempFolder()

/** Creates the settings, log directory, backup folder and quorum of one node. */
function node() {
  const root = newPath('node')
  const [logs, backups, properties] = ['logs', 'backups', 'server.properties'].map((name) =>
    path.join(root, name),
  )
  for (const folder of [logs!, backups!]) mkdirSync(folder, { recursive: true })
  const quorum = path.join(root, 'metadata.db')
  writeFileSync(properties!, `node.id=2\nlog.dirs=${logs}\nquorum.connect=embedded:${quorum}\n`)
  return { logs: logs!, backups: backups!, properties: properties!, quorum }
}

/** Returns what the program prints. Rejects with what it writes to stderr. */
function run(program: string, words: readonly string[], stdin = ''): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const file = path.join(PROGRAMS, `${program}.ts`)
    const child = execFile(process.execPath, [file, ...words], (error, stdout, stderr) => {
      if (error === null) resolve(JSON.parse(stdout))
      else reject(new Error(stderr))
    })
    child.stdin!.end(stdin)
  })
}

const TREE: readonly KeyValue[] = [
  ...Array.from({ length: 250 }, (_, index): KeyValue => [
    `/config/groups/g${index}`,
    '{"version":1,"config":{}}',
  ]),
  ['/cluster/id', encodeClusterId(CLUSTER)],
]

test('load-metadata fills only an empty quorum, and take-backup saves the same metadata', async () => {
  const { properties, backups } = node()
  await expect(run('take-backup', [properties, backups, '2'])).rejects.toThrow(
    /knows no cluster.*nothing to back up/,
  )
  expect(readdirSync(backups)).toEqual([])
  expect(await run('load-metadata', [properties], JSON.stringify(TREE))).toMatchObject({ keys: 251 })
  await expect(run('load-metadata', [properties], JSON.stringify(TREE))).rejects.toThrow(
    /the quorum is not empty.*Nothing was written/,
  )
  const taken = (await run('take-backup', [properties, backups, '2', properties])) as TakenBackup
  const { entries, clusterId, files } = decodeSnapshot(readFileSync(taken.path, 'utf8'))
  expect([clusterId, taken.clusterId]).toEqual([CLUSTER, CLUSTER])
  expect(new Map(entries)).toEqual(new Map(TREE))
  expect(files).toEqual({ [properties]: readFileSync(properties, 'utf8') })
  expect(statSync(taken.path).mode & 0o777).toBe(0o600)
}, 120_000)

test('take-backup keeps the given number of backups, the newest ones', async () => {
  const { properties, backups } = node()
  await run('load-metadata', [properties], JSON.stringify(TREE))
  const paths: string[] = []
  for (let count = 0; count < 3; count += 1)
    paths.push(((await run('take-backup', [properties, backups, '2'])) as TakenBackup).path)
  expect(readdirSync(backups).toSorted()).toEqual(paths.slice(1).map((file) => path.basename(file)))
}, 120_000)

test('take-backup deletes a backup dated in the future before the one it just took', async () => {
  const { properties, backups } = node()
  await run('load-metadata', [properties], JSON.stringify(TREE))
  for (const time of ['2036-01-01T00-00-00.000Z', '2036-01-01T01-00-00.000Z'])
    writeFileSync(path.join(backups, `${time}.metadata`), '')
  const { path: taken } = (await run('take-backup', [properties, backups, '2'])) as TakenBackup
  expect(readdirSync(backups).toSorted()).toEqual([path.basename(taken), '2036-01-01T01-00-00.000Z.metadata'])
}, 60_000)

test('load-metadata refuses metadata that does not end with the cluster id', async () => {
  const { properties } = node()
  await expect(run('load-metadata', [properties], JSON.stringify(TREE.slice(0, 2)))).rejects.toThrow(
    /the last key must be \/cluster\/id/,
  )
}, 60_000)

await describeWith(etcd, 'load-metadata with etcd', (program) => {
  test('loads more bytes of ACLs than one transaction can have', async () => {
    const quorum = await startEtcd(program, { members: 1 })
    try {
      const { properties } = node()
      appendFileSync(properties, `quorum.connect=${quorum.connect}\n`)
      const acls = Array.from({ length: 8 }, (_, index) => [
        `/kafka-acl/Topic/t${index}`,
        'x'.repeat(256 * 1024),
      ])
      expect(await run('load-metadata', [properties], JSON.stringify([...acls, TREE.at(-1)]))).toMatchObject({
        keys: 9,
      })
    } finally {
      await quorum.stop()
    }
  }, 120_000)
})

test('read-node works without a quorum, and reports logs, usable snapshots and damaged ones', async () => {
  const { properties, backups, logs, quorum } = node()
  mkdirSync(path.join(logs, 'orders-3'))
  writeFileSync(path.join(logs, 'orders-3/partition.metadata'), `version: 0\ntopic_id: ${CLUSTER}`)
  writeFileSync(path.join(logs, 'meta.properties'), `version=1\ncluster.id=${CLUSTER}\nnode.id=2\n`)
  const snapshot = {
    clusterId: CLUSTER,
    takenAt: '2026-11-22T00:00:00.000Z',
    revision: 5,
    by: 'broker 2',
    entries: [],
  }
  writeFileSync(path.join(logs, 'metadata-snapshot'), encodeSnapshot(snapshot))
  mkdirSync(path.join(backups, 'replaced'))
  writeFileSync(path.join(backups, 'replaced/a.metadata'), encodeSnapshot(snapshot))
  const damaged = path.join(backups, 'b.metadata')
  writeFileSync(damaged, encodeSnapshot(snapshot).slice(0, -20))
  const reading = (await run('read-node', [properties, backups])) as NodeReading
  expect(reading).toMatchObject({
    node: 2,
    directories: [
      {
        path: logs,
        clusterId: CLUSTER,
        nodeId: 2,
        partitions: [{ topic: 'orders', partition: 3, topicId: CLUSTER }],
      },
    ],
    snapshots: [{ path: path.join(logs, 'metadata-snapshot'), kind: 'kept', revision: 5 }],
    damaged: [expect.stringContaining(`${damaged}: it is damaged`)],
  })
  expect(existsSync(quorum)).toBe(false)
}, 60_000)

test('read-node reports a log directory that it cannot read, and reads the others', async () => {
  const { properties, backups, logs } = node()
  writeFileSync(path.join(logs, 'meta.properties'), '')
  appendFileSync(properties, `log.dirs=${logs},${path.join(logs, 'absent')}\n`)
  const { directories } = (await run('read-node', [properties, backups])) as NodeReading
  expect(directories).toEqual([
    { path: logs, partitions: [], strays: 0 },
    {
      path: path.join(logs, 'absent'),
      partitions: [],
      strays: 0,
      problem: expect.stringContaining('ENOENT'),
    },
  ])
}, 60_000)

test('read-node reports the folders of extra brokers, whatever broker.processes says', async () => {
  const { properties, backups, logs } = node()
  appendFileSync(properties, 'broker.processes=2\n')
  for (const folder of ['2002/t-0', '3002', '1003/t-0', '1004'])
    mkdirSync(`${logs}/broker.${folder}`, { recursive: true })
  const { brokers, directories } = (await run('read-node', [properties, backups])) as NodeReading
  expect(brokers).toEqual([2, 1002, 2002])
  expect(directories.toSorted((a, b) => a.path.localeCompare(b.path))).toMatchObject([
    { path: logs },
    { path: `${logs}/broker.1002`, broker: 1002, partitions: [] },
    { path: `${logs}/broker.1003`, partitions: [], problem: 'broker 1003 belongs to another node' },
    { broker: 2002, partitions: [{ topic: 't' }] },
    { broker: 3002, partitions: [] },
  ])
}, 60_000)
