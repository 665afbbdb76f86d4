/** Whole brokers change their leader while deleted records wait for their upload. */
import { BucketError } from '../../../broker/bucket/object-store.ts'
import { editionsOf, partOf } from '../../../broker/bucket/editions.ts'
import { batchesIn } from '../../support/bucket-content.ts'
import { reliably } from '../../support/memory-bucket.ts'
import { textsIn } from '../../support/records.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { type Scene, tieredTest } from './tier/scene.ts'

const PLAIN = { 'remote.storage.enable': 'false', 'local.retention.ms': '-2' }
const KEEPING = { 'bucket.grace.ms': '3600000', 'log.segment.delete.delay.ms': '0' }
const away = () => Promise.reject(new BucketError('the store answers 503'))

const claimed = (scene: Scene) => waitUntil(async () => !!(await scene.manifest()), 'the leader has claimed')

/** The values of the offsets 0 and 1, once the bucket has passed them. */
async function inBucket(scene: Scene): Promise<(string | undefined)[]> {
  await waitUntil(async () => (await scene.manifest())!.endOffset >= 2, 'the bucket goes on')
  const manifest = (await scene.manifest())!
  const { log } = partOf(editionsOf(manifest).at(-1)!, 0, 2)
  return batchesIn(scene.bucket.objects, { ...manifest, ...log }).flatMap(({ bytes }) =>
    textsIn(bytes).map((text) => text.split(':')[1]),
  )
}

for (const restarts of [false, true])
  tieredTest(
    `a follower keeps what retention has deleted until the bucket has it${restarts ? ', also across a restart' : ''}`,
    { replicas: [1, 2], topic: PLAIN, broker: KEEPING },
    async (scene) => {
      await claimed(scene)
      scene.bucket.carry = away
      await scene.write(['a', 'b'])
      await scene.set({ 'retention.ms': '1' })
      await waitUntil(() => scene.onDisk(2).includes(2), 'retention has closed the segment of the follower')
      await scene.deleteBefore(2)
      if (restarts) {
        await scene.cluster.stop(2)
        await scene.cluster.start(2)
        await scene.client.waitForIsr('t', 2)
      }
      await scene.cluster.stop(1)
      scene.bucket.carry = reliably
      expect(await inBucket(scene)).toEqual(['a', 'b'])
    },
  )

tieredTest(
  'a follower removes deleted records that the bucket has',
  { replicas: [1, 2], topic: { ...PLAIN, 'retention.ms': '1' }, broker: KEEPING },
  async (scene) => {
    await scene.write(['a', 'b'])
    await waitUntil(() => scene.onDisk(2).join() === '2', 'the follower has only an empty segment')
    expect(await inBucket(scene)).toEqual(['a', 'b'])
  },
)

const SELDOM = { ...KEEPING, 'bucket.backup.interval.ms': '3600000' }

async function deleteWithoutFollower(scene: Scene): Promise<void> {
  await claimed(scene)
  await scene.cluster.stop(2)
  await scene.client.waitForIsr('t', 1)
  await scene.write(['a', 'b'])
  await scene.deleteBefore(2)
}

tieredTest(
  'deleted records go up before a follower that has missed them is in sync',
  { replicas: [1, 2], topic: PLAIN, broker: SELDOM },
  async (scene) => {
    await deleteWithoutFollower(scene)
    await scene.cluster.start(2)
    await scene.client.waitForIsr('t', 2)
    scene.bucket.carry = away
    await scene.cluster.stop(1)
    scene.bucket.carry = reliably
    expect(await inBucket(scene)).toEqual(['a', 'b'])
  },
)

tieredTest(
  'that follower gets in sync although the bucket is away',
  { replicas: [1, 2], topic: PLAIN, broker: SELDOM },
  async (scene) => {
    await deleteWithoutFollower(scene)
    scene.bucket.carry = away
    await scene.cluster.start(2)
    await scene.client.waitForIsr('t', 2)
  },
)
