import { Partition } from '../../../broker/replication/partition.ts'
import { ReplicaMoves } from '../../../broker/replication/replica-moves.ts'
import { replicationThrottles } from '../../../broker/replication/replication-throttle.ts'
import { silentLogger } from '../../../common/runtime/logger.ts'
import { FaultyFiles } from '../../support/faulty-files.ts'
import { NO_SYNC, openLogs, storageConfig, TOPIC_ID } from '../../support/log-scene.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { batchOf, LAG_MAX_MS, TestQuorum } from '../../support/replication-scene.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { waitUntil } from '../../support/wait-until.ts'

/** A move that looks for its partition more often is in an endless loop. The test then ends the move. */
const MAX_LOOKS = 1000

const newPath = tempFolder()

test('a move copies what is left while a truncation of its log waits for the disk', async () => {
  const [from, to] = [newPath('from'), newPath('to')]
  const files = new FaultyFiles()
  const logs = await openLogs(from, files, { dirs: [from, to] })
  // With copies in the journal, the truncation would wait for the disk before it cuts.
  const topicConfig = storageConfig.topic(new Map([NO_SYNC]))
  const log = await logs.create('events', 0, TOPIC_ID, topicConfig)
  for (const baseOffset of [0, 1, 2]) await log.appendAsFollower(batchOf(1, { baseOffset, leaderEpoch: 1 }))
  const clock = new ManualClock()
  const shared = { clock, logger: silentLogger }
  const replica = { brokerId: 1, log, highWatermark: 0, topicConfig, lagMaxMs: LAG_MAX_MS }
  const partition = new Partition({ ...shared, ...replica, metadata: new TestQuorum() })
  let looks = 0
  const moves = new ReplicaMoves({
    ...shared,
    logs: logs.moves,
    partition: () => ((looks += 1) > MAX_LOOKS ? undefined : partition),
    isKnown: () => true,
    mustBeServed: () => {},
    undisturbed: (_topic, _index, action) => action(),
    throttle: replicationThrottles(storageConfig, clock).directories,
  })

  files.holdSyncs(from)
  const truncated = log.truncateTo(2)
  await waitUntil(() => log.segments()[0]!.endOffset === 2, 'the segment is cut')
  await moves.order('events', 0, to)
  const isCopied = (): boolean => logs.moves.future('events', 0)?.log.logEndOffset === 2
  await waitUntil(() => isCopied() || looks > MAX_LOOKS, 'the copy has what is left, or the move ends')
  files.heal()
  await truncated
  expect(looks).toBeLessThan(MAX_LOOKS)

  await waitUntil(() => partition.log.directory.startsWith(to), 'the replica is moved')
  expect(partition.log.logEndOffset).toBe(2)
  await moves.close()
  await logs.close()
})
