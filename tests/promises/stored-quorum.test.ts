/** Today's brokers open the quorum and the logs of an earlier release completely, and read its backups. */
import { cpSync, readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'

import { GENERATIONS } from '../../broker/metadata/keys.ts'
import { decodeSnapshot } from '../../broker/metadata/snapshot.ts'
import { etcd } from '../setup/etcd.ts'
import { startEtcd } from '../support/etcd.ts'
import { describeWith } from '../support/requires.ts'
import { TestCluster } from '../support/start-cluster.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { expectSecureNode, readableLogsIn } from './stored/go-on-secure.ts'
import { type StoredKey, writeTree } from './stored/quorum-tree.ts'
import { expectWhole, openSample, openSecureSample, releasesWith, settingsIn } from './stored/samples.ts'

const TIMEOUT_MS = 300_000
const newPath = tempFolder()

/** Returns the quorum's keys in a sample. Expects that the sample's backup has all lasting ones, except the generations of disks. */
function backedUpTree(folder: string): StoredKey[] {
  const tree = JSON.parse(readFileSync(path.join(folder, 'tree.json'), 'utf8')) as StoredKey[]
  const backups = readdirSync(path.join(folder, 'backups'))
  const [backup] = backups.map((name) =>
    decodeSnapshot(readFileSync(path.join(folder, 'backups', name), 'utf8')),
  )
  expect(backup!.entries).toEqual(
    tree
      .filter(({ key, isLeased }) => !isLeased && !key.startsWith(GENERATIONS))
      .map(({ key, value }) => [key, value]),
  )
  return tree
}

await describeWith(etcd, 'brokers with etcd', (program) => {
  test.each(releasesWith('quorum'))(
    'continue with the quorum and the logs of release %s',
    async (release) => {
      const folder = newPath('quorum')
      const sample = openSample(release, 'quorum', folder)
      const tree = backedUpTree(folder)

      const quorum = await startEtcd(program, { members: 1 })
      const cluster = new TestCluster({ quorum: quorum.connect })
      try {
        await writeTree(quorum, tree)
        cpSync(path.join(folder, 'brokers'), cluster.folder, { recursive: true, preserveTimestamps: true })
        const later = await expectWhole(sample, {
          async start() {
            await Promise.all(
              [1, 2, 3].map((id) => cluster.start(id, settingsIn(path.join(cluster.folder, `broker-${id}`)))),
            )
            return cluster.bootstrap
          },
          stop: () => Promise.all(cluster.ids.map((id) => cluster.shutdown(id))),
        })
        expect(later.clusterId).toBe(sample.view.clusterId)
      } finally {
        await cluster.stop()
        await quorum.stop()
      }
    },
    TIMEOUT_MS,
  )

  test.each(releasesWith('secure-quorum'))(
    'continue with the users, tokens, ACLs, topic keys and extra broker of release %s',
    async (release) => {
      const folder = newPath('secure')
      const sample = openSecureSample(release, 'quorum', folder)
      const quorum = await startEtcd(program, { members: 1 })
      try {
        await writeTree(quorum, backedUpTree(folder))
        await expectSecureNode(sample, folder, quorum.connect)
        expect(readableLogsIn(folder)).toEqual([])
      } finally {
        await quorum.stop()
      }
    },
    TIMEOUT_MS,
  )
})
