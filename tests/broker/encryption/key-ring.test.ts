/** Which data key seals, with two brokers' rings over one quorum in memory. */
import { randomBytes } from 'node:crypto'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { loadConfig } from '../../../broker/config/config.ts'
import type { DataKey } from '../../../broker/encryption/data-key.ts'
import { KeyRing } from '../../../broker/encryption/key-ring.ts'
import { MasterKeys } from '../../../broker/encryption/master-keys.ts'
import { ClusterMetadata } from '../../../broker/metadata/cluster-metadata.ts'
import { encodeTopic, topicKey } from '../../../broker/metadata/keys.ts'
import { systemClock } from '../../../common/runtime/clock.ts'
import { silentLogger as logger } from '../../../common/runtime/logger.ts'
import { nodeFiles as files } from '../../../broker/storage/files.ts'
import { MemoryQuorum } from '../../support/memory-quorum.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { waitUntil } from '../../support/wait-until.ts'

const newPath = tempFolder()
const HOUR_MS = 3_600_000
let aheadMs = 0
const clock = { ...systemClock, now: () => Date.now() + aheadMs }

async function twoRings(folder = newPath('keys')): Promise<[KeyRing, KeyRing]> {
  aheadMs = 0
  mkdirSync(folder)
  for (const name of ['main', 'next'])
    writeFileSync(`${folder}/${name}.key`, randomBytes(32).toString('base64'))
  const own = { 'encryption.keys.dir': folder, 'encryption.check.interval.ms': '1' }
  const config = loadConfig({ 'node.id': '1', 'quorum.connect': 'embedded:x', ...own })
  const metadata = new ClusterMetadata({ store: new MemoryQuorum().store(), clock, logger })
  await metadata.open(1000)
  await metadata.commit([], [{ key: topicKey('t'), value: encodeTopic({ id: 'id', assignment: [[1]] }) }])
  const common = { config, clock, randomBytes, signal: new AbortController().signal }
  const options = {
    ...common,
    metadata,
    logger,
    masters: new MasterKeys({ ...common, files, environment: {} }),
  }
  const rings: [KeyRing, KeyRing] = [new KeyRing('id', options), new KeyRing('id', options)]
  metadata.subscribe((_image, { dataKeys = [] }) => {
    for (const key of dataKeys)
      for (const { stored } of rings) stored.readTree(key.slice(-16), metadata.entry(key)?.value)
  })
  return rings
}

/** Resolves to the next key that seals. */
async function nextKey(ring: KeyRing, master = 'main'): Promise<DataKey> {
  const before = ring.present
  await waitUntil(async () => {
    await ring.renewIfDue(master)
    return ring.present !== undefined && ring.present !== before
  }, 'another key seals')
  return ring.present!
}

test('brokers share one key for a day, and then the next one', async () => {
  const [one, other] = await twoRings()
  const first = await nextKey(one)
  aheadMs = 22 * HOUR_MS
  expect((await nextKey(other)).id).toBe(first.id)
  await one.renewIfDue('main')
  aheadMs = 24 * HOUR_MS
  const second = await nextKey(one)
  expect((await nextKey(other)).id).toBe(second.id)
  expect(one.stored.inTree().map(({ id }) => id)).toEqual([second.id, first.id])
})

test('a key is replaced after 2^30 batches', async () => {
  const [ring] = await twoRings()
  const first = await nextKey(ring)
  first.sealedBatches = 2 ** 30
  expect((await nextKey(ring)).id).not.toBe(first.id)
})

test('once a topic has another master key, no batch is sealed under the lost one', async () => {
  const folder = newPath('keys')
  const [ring] = await twoRings(folder)
  await nextKey(ring)
  rmSync(`${folder}/main.key`)
  void ring.renewIfDue('next')
  expect(ring.present).toBeUndefined()
  expect(ring.stored.get((await nextKey(ring, 'next')).id)!.master).toBe('next')
})
