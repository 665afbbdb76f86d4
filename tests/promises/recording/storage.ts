/** Records the places that have records which the logs lack: the journal and the bucket. */
import { mkdirSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { SECRETS_KEY } from '../../../broker/bucket/layout.ts'
import {
  alterConfigs,
  alterGroupOffsets,
  deleteRecords,
  EARLIEST_LOCAL,
  LATEST,
  listOffsets,
} from '../../../client/api.ts'
import { newPrivateKey, publicKeyOf } from '../../../common/security/age.ts'
import { catchUp } from '../../../provision/recovery/bucket/catch-up.ts'
import { sealedText } from '../../../provision/secrets/secrets-file.ts'
import { MemoryBucket } from '../../support/memory-bucket.ts'
import { RestoreScene } from '../../support/restore-scene.ts'
import { TransactionalProducer } from '../../support/transactional-producer.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { SMALL, withBroker } from '../stored/applications.ts'
import { keep, PLACE } from './output.ts'

/** As after a power cut: the segment has the first record, and only the journal has the others. */
export async function recordJournal(): Promise<void> {
  const values = ['in the log', 'in the journal', 'also in the journal']
  const segment = path.join(PLACE, 'logs/synced-0/00000000000000000000.log')
  const sizes: number[] = []
  await withBroker(
    PLACE,
    async ({ client }) => {
      await client.createTopic('synced', { replicationFactor: 1, configs: { 'flush.messages': '1' } })
      for (const value of values) {
        await client.write('synced', 0, [value])
        sizes.push(statSync(segment).size)
      }
    },
    'SIGKILL',
  )
  truncateSync(segment, sizes[0])
  keep('journal', { values })
}

/** The objects of a bucket, and the broker that wrote them. They have a tiered topic, a deleted topic and a group. */
export function recordBucket(): Promise<void> {
  return withBucket('bucket', async ({ client, admin, site }) => {
    const clicks = { topic: 'clicks', partition: 0 }
    const configs = { 'remote.storage.enable': 'true', 'local.retention.ms': '1', 'retention.ms': '-1' }
    await client.createTopic('clicks', { replicationFactor: 1, configs })
    await client.write('clicks', 0, ['tiered', 'also tiered'])
    await client.createTopic('deleted', { replicationFactor: 1 })
    await client.write('deleted', 0, ['missed'])
    await client.deleteTopic('deleted')
    const haveLeft = async (): Promise<boolean> =>
      (await listOffsets(admin, [{ ...clicks, timestamp: EARLIEST_LOCAL }])).every(
        (found) => !found.error && found.offset === 2,
      )
    await waitUntil(haveLeft, 'the records have left the disk', 300_000)
    const changes = [{ name: 'local.retention.ms', operation: 'delete' } as const]
    await alterConfigs(admin, [{ type: 'topic', name: 'clicks', changes }])
    await client.write('clicks', 0, ['local'])
    await alterGroupOffsets(admin, 'shop', [{ ...clicks, offset: 1, leaderEpoch: 0 }])
    await catchUp(site)
    return {}
  })
}

/** Two restore points. At the first, a transaction is open. Before the second, it commits, and the first record is deleted. */
export function recordPoints(): Promise<void> {
  return withBucket('points', async ({ client, admin, site }) => {
    const orders = { topic: 'orders', partition: 0 }
    async function pointAfterCommit(offset: number): Promise<number> {
      await alterGroupOffsets(admin, 'shop', [{ ...orders, offset }])
      await catchUp(site)
      return (await site.ask('findPoint', {})).point!.takenMs
    }
    await client.createTopic('orders', { replicationFactor: 1 })
    await client.write('orders', 0, ['first'])
    const producer = new TransactionalProducer(client, 'till')
    await producer.init()
    await producer.produce('orders', 0, ['in a transaction'])
    const firstMs = await pointAfterCommit(1)
    await producer.end(true)
    await waitUntil(
      async () =>
        (await listOffsets(admin, [{ ...orders, timestamp: LATEST }])).every(
          (end) => !end.error && end.offset === 3,
        ),
      'the marker is there',
    )
    await deleteRecords(admin, [{ ...orders, offset: 1 }])
    return { pointsMs: [firstMs, await pointAfterCommit(2)] }
  })
}

async function withBucket(name: string, fill: (scene: RestoreScene) => Promise<object>): Promise<void> {
  const [bucket, ageKey] = [new MemoryBucket(), await newPrivateKey()]
  const publicKey = (await publicKeyOf(ageKey))!
  const secrets = await sealedText({ people: [{ name: 'ann', publicKey }], removed: [] }, new Map())
  const scene = new RestoreScene(path.join(PLACE, 'cluster'), bucket, publicKey, [1], SMALL)
  const seen = await fill(await scene.start())
  await scene.stop()
  await bucket.put(SECRETS_KEY, Buffer.from(secrets))
  for (const [key, bytes] of bucket.objects) {
    mkdirSync(path.join(PLACE, 'objects', path.dirname(key)), { recursive: true })
    writeFileSync(path.join(PLACE, 'objects', key), bytes)
  }
  writeFileSync(path.join(PLACE, 'age.key'), ageKey)
  const { revision, tree } = scene.brokers.quorum.backup()
  keep(name, { ...seen, keys: bucket.keys(), revision, tree: [...tree] })
}
