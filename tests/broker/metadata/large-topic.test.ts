/** The work for a topic of thousands of partitions is spread over turns of the event loop. The tests count that work. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { loadConfig } from '../../../broker/config/config.ts'
import { ClusterMetadata } from '../../../broker/metadata/cluster-metadata.ts'
import { Controller } from '../../../broker/metadata/controller.ts'
import { ImageFold } from '../../../broker/metadata/image-fold.ts'
import { encodeConfigs } from '../../../broker/metadata/json-values.ts'
import * as keys from '../../../broker/metadata/keys.ts'
import type { TreeChange } from '../../../broker/metadata/store.ts'
import { systemClock } from '../../../common/runtime/clock.ts'
import { silentLogger } from '../../../common/runtime/logger.ts'
import { MemoryQuorum } from '../../support/memory-quorum.ts'

const PARTITIONS = 3_000
const assignment = Array.from({ length: PARTITIONS }, () => [1])
const endpoint = { listener: 'PLAINTEXT', securityProtocol: 'PLAINTEXT', host: 'h', port: 9092 }

function written(key: string, value: string): TreeChange {
  return { key, entry: { key, value, createRevision: 1, modRevision: 1 } }
}

test('a deletion has a step for each partition, and only the last step shows any of it', () => {
  const state = keys.encodePartitionState({ leader: 1, leaderEpoch: 0, isr: [1] }, 1)
  const settingsKey = '/config/topics/big'
  const all = [
    written(settingsKey, encodeConfigs(new Map())),
    written(keys.topicKey('big'), keys.encodeTopic({ id: 'id', assignment })),
    ...assignment.map((_, index) => written(keys.partitionStateKey('big', index), state)),
  ]
  const fold = new ImageFold(silentLogger)
  fold.apply({ revision: 1, reset: true, changes: all })
  const before = fold.image
  const changes = all.map(({ key }) => ({ key, entry: undefined }))
  const steps = fold.applyInSteps({ revision: 2, reset: false, changes })
  const isUnchanged: boolean[] = []
  while (!steps.next().done) isUnchanged.push(fold.image === before && fold.entry(settingsKey) !== undefined)
  expect(isUnchanged).toEqual(all.map(() => true))
  expect([fold.image.topics.size, fold.entry(settingsKey)]).toEqual([0, undefined])
})

test('the controller decides about at most 500 partitions in a turn', async () => {
  const options = { clock: systemClock, logger: silentLogger }
  const store = new MemoryQuorum().store()
  const metadata = new ClusterMetadata({ ...options, store })
  await metadata.open(1_000)
  await metadata.register({ id: 1, endpoints: [endpoint], rack: null }, 60_000)
  const config = loadConfig({ 'node.id': '1', 'quorum.connect': 'a:1' })
  const controller = new Controller({ ...options, brokerId: 1, metadata, config })
  controller.start()
  await metadata.waitFor(() => controller.isActive, 60_000)
  await metadata.commit(
    [],
    [{ key: keys.topicKey('big'), value: keys.encodeTopic({ id: 'id', assignment }) }],
  )

  let turns = 0
  const turnsOfCommits: number[] = []
  const commit = store.commit.bind(store)
  store.commit = (...given) => {
    turnsOfCommits.push(turns)
    return commit(...given)
  }
  while (metadata.image.topics.get('big')!.partitions.some(({ leader }) => leader !== 1)) {
    await nextTurn()
    turns += 1
  }
  await controller.close()
  await metadata.registration?.close()
  await metadata.close()

  expect(turnsOfCommits[0]).toBeGreaterThanOrEqual(PARTITIONS / 500)
})
