/** Records come back that an earlier release left only in a journal or in a bucket. */
import { cpSync, readFileSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'

import { listGroupOffsets } from '../../client/api.ts'
import { publicKeyOf } from '../../common/security/age.ts'
import { catchUp } from '../../provision/recovery/bucket/catch-up.ts'
import { restoreCluster } from '../../provision/recovery/bucket/restore-cluster.ts'
import { restoreTopic } from '../../provision/recovery/bucket/restore-topic.ts'
import { Side } from '../mirror/two-clusters.ts'
import { MemoryBucket } from '../support/memory-bucket.ts'
import type { Backup } from '../support/memory-quorum.ts'
import { RestoreScene } from '../support/restore-scene.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { SMALL, withBroker } from './stored/applications.ts'
import { releasesWith, unpackSample } from './stored/samples.ts'

const TIMEOUT_MS = 120_000
const YES = { acceptLoss: false, takeOver: false, confirm: async () => {} }
const newPath = tempFolder()

test.each(releasesWith('journal'))(
  'a broker takes the records that its log lacks from a journal of release %s',
  async (release) => {
    const folder = newPath('journal')
    const { values } = unpackSample(release, 'journal', folder) as { values: string[] }
    expect(readFileSync(path.join(folder, 'logs/synced-0/00000000000000000000.log'), 'latin1')).not.toContain(
      'journal',
    )
    expect(await withBroker(folder, ({ client }) => client.readAll('synced', 0))).toEqual(values)
  },
  TIMEOUT_MS,
)

/** An empty machine, and the bucket of an unpacked sample. */
async function sceneOf(folder: string, keys: readonly string[]): Promise<RestoreScene> {
  const objects = new Map(keys.map((key) => [key, readFileSync(path.join(folder, 'objects', key))]))
  const ageKey = (process.env['BROKERKIT_AGE_KEY'] = readFileSync(path.join(folder, 'age.key'), 'utf8'))
  return new RestoreScene(
    newPath('cluster'),
    new MemoryBucket(objects),
    (await publicKeyOf(ageKey))!,
    [1],
    SMALL,
  )
}

describe.each(releasesWith('bucket'))('a bucket of release %s', (release) => {
  let folder: string
  let sample: Backup & { keys: string[] }
  let scene: RestoreScene

  beforeEach(async () => {
    sample = unpackSample(release, 'bucket', (folder = newPath('bucket'))) as typeof sample
    scene = await sceneOf(folder, sample.keys)
  })
  afterEach(() => scene.stop())

  async function expectGoesOn(): Promise<void> {
    const { client, admin, site } = await scene.start()
    await client.write('clicks', 0, ['next'])
    expect(await client.readAll('clicks', 0)).toEqual(['tiered', 'also tiered', 'local', 'next'])
    expect(await listGroupOffsets(admin, 'shop')).toMatchObject([{ topic: 'clicks', offset: 1 }])
    expect((await catchUp(site)).lacks).toEqual([])
  }

  test(
    'serves the tiered records of its broker, takes new ones, and brings back a deleted topic',
    async () => {
      cpSync(path.join(folder, 'cluster/broker-1'), scene.brokers.folderOf(1), { recursive: true })
      scene.brokers.quorum.restore({ revision: sample.revision, tree: new Map(sample.tree) })
      await expectGoesOn()
      await restoreTopic(scene.site, { topic: 'deleted' }, YES)
      expect(await scene.client.readAll('deleted', 0)).toEqual(['missed'])
    },
    TIMEOUT_MS,
  )

  test(
    'restores the cluster on an empty machine',
    async () => {
      expect(await restoreCluster(scene.site, YES)).toMatchObject({ losses: [] })
      await expectGoesOn()
    },
    TIMEOUT_MS,
  )
})

describe.each(releasesWith('points'))('the restore points of release %s', (release) => {
  test.each([
    ['the first has a record that was deleted later, and aborts the open transaction', 0, '0 first'],
    ['the second has the whole transaction', 1, '1 in a transaction'],
  ])(
    '%s',
    async (_, index, record) => {
      const folder = newPath('points')
      const { keys, pointsMs } = unpackSample(release, 'points', folder) as {
        keys: string[]
        pointsMs: number[]
      }
      await using stack = new AsyncDisposableStack()
      const scene = stack.adopt(await sceneOf(folder, keys), (one) => one.stop())
      const atMs = pointsMs[index]!
      expect(await restoreCluster(scene.site, { ...YES, atMs })).toMatchObject({
        pointAt: new Date(atMs).toISOString(),
        losses: [],
      })
      const restored = stack.adopt(new Side((await scene.start()).brokers), ({ client }) => client.close())
      await restored.write('orders', 'next')
      expect(await restored.read('orders')).toEqual([record, expect.stringMatching(/ next$/)])
      expect(await restored.offsetOf('shop')).toBe(index + 1)
      expect((await catchUp(scene.site)).lacks).toEqual([])
    },
    TIMEOUT_MS,
  )
})
