import { CrashingFiles } from '../../../support/crashing-files.ts'
import {
  clientBatch,
  NO_SYNC,
  openLogs,
  storageConfig,
  TOPIC_ID,
  valuesOf,
} from '../../../support/log-scene.ts'

const NEW_TOPIC_ID = 'ZbcdefghijklmnopqrstuQ'
const topicConfig = storageConfig.topic(new Map())

test.each([
  ['in the same run of the broker', false],
  ['after a crash', true],
])('a topic that is created again %s does not get the offsets of the old one', async (_when, crashes) => {
  let files = new CrashingFiles()
  let logs = await openLogs('/logs', files)
  const killAndStart = async (): Promise<void> => {
    files = files.afterCrash(() => 0.999)
    await logs.close()
    logs = await openLogs('/logs', files)
  }
  const old = await logs.create('t', 0, TOPIC_ID, topicConfig)
  await old.appendAsLeader(clientBatch(['a', 'b', 'c']), 0)
  const other = await logs.create('other', 0, TOPIC_ID, topicConfig)
  await other.appendAsLeader(clientBatch(['a']), 0)
  for (const each of [old, other]) each.updateHighWatermark(each.logEndOffset)
  await logs.checkpointHighWatermarks()
  await old.raiseLogStartOffset(2)
  await logs.delete('t', 0)
  if (crashes) await killAndStart()
  const log = await logs.create('t', 0, NEW_TOPIC_ID, topicConfig)
  await log.appendAsLeader(clientBatch(['kept']), 0)
  await killAndStart()
  expect(valuesOf(logs.get('t', 0)!)).toEqual([{ offset: 0, value: 'kept' }])
  expect([logs.highWatermark('t', 0), logs.highWatermark('other', 0)]).toEqual([0, 1])
  await logs.close()
})

describe('a log without syncs that ends before its high watermark', () => {
  const afterCut = { bootId: 'second', overridesOf: () => new Map([NO_SYNC]) }

  /** Returns files that have one record of three. The checkpoint counts all three. */
  async function cutFiles(): Promise<CrashingFiles> {
    const files = new CrashingFiles()
    const logs = await openLogs('/logs', files, { bootId: 'first' })
    await logs.confirmComplete(1)
    const log = await logs.create('t', 0, TOPIC_ID, storageConfig.topic(new Map([NO_SYNC])))
    await log.appendAsLeader(clientBatch(['flushed']), 0)
    await log.flush()
    await log.appendAsLeader(clientBatch(['b', 'c']), 0)
    log.updateHighWatermark(3)
    await logs.checkpointHighWatermarks()
    const flushed = files.afterCrash(() => 0)
    await logs.close()
    return flushed
  }

  test.each(['stops', 'is killed'])(
    'after a power cut does not count as removed, if the first start %s early',
    async (end) => {
      let files = await cutFiles()
      const first = await openLogs('/logs', files, afterCut)
      expect(first.get('t', 0)).toMatchObject({ logEndOffset: 1, formerEnd: 0 })
      if (end === 'is killed') {
        await first.confirmComplete(2)
        files = files.afterCrash(() => 0.999)
      }
      await first.close()
      const second = await openLogs('/logs', files, afterCut)
      expect(second.get('t', 0)).toMatchObject({ logEndOffset: 1, formerEnd: 0 })
      await second.close()
    },
  )

  test('without a power cut counts as removed at each start', async () => {
    const files = await cutFiles()
    for (let start = 0; start < 2; start++) {
      const logs = await openLogs('/logs', files, { bootId: 'first' })
      expect(logs.get('t', 0)).toMatchObject({ logEndOffset: 1, formerEnd: 3 })
      await logs.close()
    }
  })
})

test('a removed first segment stays missing if the checkpoints are removed before each start', async () => {
  const files = new CrashingFiles()
  const open = () => openLogs('/logs', files, { replicasOf: () => [1, 2] })
  const remove = (folder: string, pattern: RegExp): void => {
    for (const { name } of files.list(folder)) if (pattern.test(name)) files.remove(`${folder}/${name}`)
  }
  let logs = await open()
  const log = await logs.create('t', 0, TOPIC_ID, storageConfig.topic(new Map([['segment.ms', '1']])))
  for (const timestamp of [1000, 2000]) await log.appendAsLeader(clientBatch(['a'], timestamp), 0)
  await logs.close()
  remove('/logs/t-0', /0{20}|checkpoint/)
  for (let start = 0; start < 2; start++) {
    remove('/logs', /checkpoint/)
    logs = await open()
    expect(logs.get('t', 0)!.missing.all).toEqual([{ from: 0, to: 1, isProven: false }])
    await logs.close()
  }
})
