/** The disk of broker 3 returns to an older copy, as docs/runbooks/restore-one-disk.md describes. */
import { AlterPartitionReassignments } from '../../common/protocol/apis/alter-partition-reassignments.ts'
import { GENERATION } from '../../broker/storage/directories/generation-file.ts'
import { offsetFileName } from '../../broker/storage/file-names.ts'
import { splitBatches } from '../../common/protocol/record-batch.ts'
import { segmentsOn } from './logs-on-disk.ts'
import { Scene } from './scene.ts'
import { LOG_DIRECTORIES } from './simulated-broker.ts'

const TIMEOUT_MS = 120_000
const OLDER = 'the log directory is an older copy'
const LOSS = 'records that no other replica has are lost'
const UNCLEAN = 'an unclean election may have lost'
const KEY = '/brokers/generations/3'
const LENIENT = { 'min.insync.replicas': '1' }

let scene: Scene
beforeEach(() => void (scene = new Scene(1)))

const generations = () => scene.quorum.wholeTree().changes.find(({ key }) => key === KEY)!.entry!

/** The copy has 100 records, and the cluster then 700. */
async function copyAndGoOn(directories?: readonly string[]): Promise<() => void> {
  for (const { index } of scene.states) await scene.write(100, index)
  await scene.stop(3)
  const putBack = scene.broker(3).disk.backUp(directories)
  await scene.serve(3)
  await scene.recovered()
  for (const { index } of scene.states) await scene.write(600, index)
  return putBack
}

for (const minimum of ['1', '2']) {
  for (const order of [
    [3, 2, 1],
    [1, 2, 3],
  ]) {
    test(
      `the older copy catches up: min.insync.replicas=${minimum}, brokers start as ${order.join()}`,
      () =>
        scene.play({ 'min.insync.replicas': minimum }, async () => {
          const putBack = await copyAndGoOn()
          await scene.stop(1, 2, 3)
          putBack()
          await scene.serve(...order)
          expect(await scene.ends()).toEqual([700, 700, 700])
          expect([scene.said(OLDER), scene.said(LOSS)]).toEqual([true, minimum === '1'])
          await scene.poll(() => !generations().value.includes('gap'))
          await scene.poll(() =>
            scene.quorum.image.brokers.values().every((each) => !each.logEnds && !each.outdatedReplicas),
          )
        }),
      TIMEOUT_MS,
    )
  }
}

test(
  'it is still known after a restart before it has caught up',
  () =>
    scene.play(LENIENT, async () => {
      const putBack = await copyAndGoOn()
      await scene.stop(1, 2, 3)
      putBack()
      await scene.serve(3)
      await scene.world.sleep(10_000)
      await scene.stop(3)
      await scene.serve(3, 1, 2)
      expect(await scene.ends()).toEqual([700, 700, 700])
    }),
  TIMEOUT_MS,
)

test(
  'the furthest of the brokers that ran on leads, and waits for all',
  () =>
    scene.play(LENIENT, async () => {
      const putBack = await copyAndGoOn()
      await scene.stop(1)
      await scene.write(50)
      await scene.stop(2, 3)
      await scene.serve(1)
      putBack()
      await scene.serve(3)
      await scene.world.sleep(10_000)
      expect(scene.states[0]!.leader).toBe(-1)
      await scene.serve(2)
      expect(await scene.ends()).toEqual([750, 750, 750])
    }),
  TIMEOUT_MS,
)

test(
  'an unclean election ends that wait, and prefers the intact replica',
  () =>
    scene.play(LENIENT, async () => {
      const putBack = await copyAndGoOn()
      await scene.stop(1, 2, 3)
      putBack()
      await scene.serve(3, 2)
      await scene.operator.electUncleanly('t', 0)
      await scene.serve(1)
      expect(await scene.ends()).toEqual([700, 700, 700])
    }),
  TIMEOUT_MS,
)

test(
  'the older copy leads if it has more than the others',
  () =>
    scene.play(LENIENT, async () => {
      await scene.write(100)
      await scene.stop(1, 2)
      await scene.write(100)
      const putBack = scene.broker(3).disk.backUp()
      await scene.write(100)
      await scene.stop(3)
      putBack()
      await scene.serve(1, 2, 3)
      expect(await scene.ends()).toEqual([200, 200, 200])
    }),
  TIMEOUT_MS,
)

test(
  'an only replica leads, and the loss is reported',
  () =>
    scene.play({}, async () => {
      const topics = [{ name: 't', partitions: [{ partitionIndex: 0, replicas: [3] }] }]
      await scene.client.send('admin', 1, AlterPartitionReassignments, 0, { topics })
      await scene.poll(() => scene.states[0]!.replicas.length === 1)
      const putBack = await copyAndGoOn()
      await scene.stop(3)
      putBack()
      await scene.serve(3)
      await scene.write(1)
      expect((await scene.ends())[2]).toBe(101)
      expect(scene.said(LOSS)).toBe(true)
    }),
  TIMEOUT_MS,
)

test(
  'a copy of a running broker is noticed after kill -9, without a reboot',
  () =>
    scene.play({}, async () => {
      await scene.write(100)
      const putBack = scene.broker(3).disk.backUp()
      await scene.write(600)
      const { modRevision } = generations()
      await scene.poll(() => generations().modRevision > modRevision)
      for (const broker of scene.brokers) broker.kill()
      putBack()
      await scene.serve(3, 2, 1)
      expect(await scene.ends()).toEqual([700, 700, 700])
    }),
  TIMEOUT_MS,
)

test(
  'the replicas in another log directory stay intact',
  () =>
    scene.play(
      LENIENT,
      async () => {
        const putBack = await copyAndGoOn([LOG_DIRECTORIES[0]])
        await scene.stop(1, 2)
        for (const { index } of scene.states) await scene.write(50, index)
        await scene.stop(3)
        putBack()
        await scene.serve(3)
        await scene.poll(() => scene.states.some(({ leader }) => leader === 3))
        await scene.serve(1, 2)
        const ends = [await scene.ends(0), await scene.ends(1)].map((each) => each.join())
        expect(ends.toSorted()).toEqual(['700,700,700', '750,750,750'])
      },
      2,
    ),
  TIMEOUT_MS,
)

test(
  'a disk that is back after the broker ran on an empty one catches up',
  () =>
    scene.play(LENIENT, async () => {
      await scene.write(100)
      await scene.stop(3)
      const { disk } = scene.broker(3)
      const putBack = disk.backUp()
      for (const directory of LOG_DIRECTORIES) disk.wipe(directory)
      await scene.serve(3)
      await scene.recovered()
      await scene.write(600)
      await scene.stop(1, 2, 3)
      putBack()
      await scene.serve(3, 2, 1)
      expect(await scene.ends()).toEqual([700, 700, 700])
    }),
  TIMEOUT_MS,
)

test(
  'a disk that was only not mounted is intact',
  () =>
    scene.play(LENIENT, async () => {
      await scene.stop(1, 2)
      await scene.write(100)
      await scene.stop(3)
      const { disk } = scene.broker(3)
      const mount = disk.backUp()
      for (const directory of LOG_DIRECTORIES) disk.wipe(directory)
      await scene.serve(3)
      await scene.stop(3)
      mount()
      await scene.serve(3)
      await scene.write(1)
      expect([scene.said(OLDER), scene.said(LOSS)]).toEqual([false, false])
    }),
  TIMEOUT_MS,
)

test(
  'a quorum that went back, or has lost the key, makes no disk look old',
  () =>
    scene.play(LENIENT, async () => {
      const goBack = scene.quorum.backUp()
      await copyAndGoOn()
      goBack()
      await scene.write(1)
      await scene.stop(3)
      await scene.serve(3)
      await scene.stop(3)
      scene.quorum.commit({ conditions: [], changes: [{ key: KEY, value: null }] })
      await scene.serve(3)
      expect(await scene.ends()).toEqual([701, 701, 701])
      expect(scene.said(OLDER)).toBe(false)
    }),
  TIMEOUT_MS,
)

test(
  'a directory without its file is not old, but does not vouch for its logs',
  () =>
    scene.play({}, async () => {
      await scene.write(100)
      await scene.stop(1, 2, 3)
      scene.broker(3).disk.wipe(`${LOG_DIRECTORIES[0]}/${GENERATION}`)
      await scene.serve(3)
      const { completeSince, epoch } = scene.quorum.image.brokers.get(3)!
      expect([completeSince, scene.said(OLDER)]).toEqual([epoch, false])
    }),
  TIMEOUT_MS,
)

test(
  'an idle broker raises no generation',
  () =>
    scene.play({}, async () => {
      await scene.write(1)
      await scene.world.sleep(4_000)
      const before = generations()
      await scene.world.sleep(20_000)
      expect(generations()).toEqual(before)
    }),
  TIMEOUT_MS,
)

test(
  'a machine that is reverted with its memory does not register again, and restarts',
  () =>
    scene.play(LENIENT, async () => {
      await scene.write(100)
      const broker = scene.broker(3)
      await scene.stop(1, 2)
      await scene.world.sleep(4_000)
      broker.pause()
      await scene.poll(() => !scene.quorum.image.brokers.has(3))
      // This is what the machine did between its snapshot and the revert.
      const value = generations().value.replaceAll(/"generation":\d+/g, '"generation":99')
      scene.quorum.commit({ conditions: [], changes: [{ key: KEY, value }] })
      const before = scene.story.lines.length
      broker.continue()
      await scene.poll(() => scene.said(OLDER) && broker.isServing)
      expect(scene.said('this machine was reverted to a snapshot')).toBe(true)
      expect(scene.story.lines.slice(before).join()).not.toContain('registered again')
      expect(scene.states[0]!.leader).toBe(-1)
      await scene.serve(1, 2)
      expect(await scene.ends()).toEqual([100, 100, 100])
    }),
  TIMEOUT_MS,
)

test(
  'an older copy is noticed for a topic whose value cannot be read at the start',
  () =>
    scene.play(LENIENT, async () => {
      const putBack = await copyAndGoOn()
      await scene.stop(1, 2, 3)
      putBack()
      const mend = scene.quorum.damage('/brokers/topics/t', '{')
      await scene.serve(3, 2, 1)
      await scene.world.sleep(5_000)
      mend()
      expect(await scene.ends()).toEqual([700, 700, 700])
    }),
  TIMEOUT_MS,
)

test(
  'if the quorum went back too and the intact replica comes too late, it keeps its records in a file',
  () =>
    scene.play({}, async () => {
      await scene.write(100)
      await scene.stop(3)
      const [putBack, goBack] = [scene.broker(1).disk.backUp(), scene.quorum.backUp()]
      await scene.write(600)
      await scene.stop(2, 1)
      putBack()
      goBack()
      await scene.serve(1, 3)
      await scene.write(1)
      await scene.serve(2)
      expect(await scene.ends()).toEqual([101, 101, 101])
      expect(scene.said('the leader lacks acknowledged records')).toBe(true)
      const { disk } = scene.broker(2)
      const kept = LOG_DIRECTORIES.flatMap(
        (one) => disk.contentOf(`${one}/t-0/${offsetFileName(100, '.log')}.lost`) ?? [],
      )
      expect(
        kept.flatMap((bytes) =>
          splitBatches(bytes).map(({ baseOffset, lastOffset }) => [baseOffset, lastOffset]),
        ),
      ).toEqual([[100, 699]])
    }),
  TIMEOUT_MS,
)

describe('an unclean election passes over a leader that was killed just after an acknowledgement', () => {
  /** Only the former leader has the 10 records, and it has no checkpoint of their high watermark. */
  async function passOver(): Promise<number> {
    const [leader, follower, other] = scene.states[0]!.replicas as [number, number, number]
    await scene.stop(other)
    await scene.write(10)
    for (const id of [leader, follower]) scene.broker(id).kill()
    for (const directory of LOG_DIRECTORIES) scene.broker(follower).disk.wipe(directory)
    await scene.serve(follower, other)
    await scene.poll(() => !scene.quorum.image.brokers.has(leader))
    await scene.operator.electUncleanly('t', 0)
    await scene.poll(() => scene.states[0]!.isr.length === 2 && scene.states[0]!.leader !== -1)
    return leader
  }

  test(
    'it takes over again',
    () =>
      scene.play({}, async () => {
        await scene.serve(await passOver())
        expect(await scene.ends()).toEqual([10, 10, 10])
        expect([scene.said('sets them aside'), scene.states[0]!.passedOver]).toEqual([false, undefined])
        expect(scene.said(UNCLEAN)).toBe(false)
      }),
    TIMEOUT_MS,
  )

  test(
    'if it returns with an empty disk, the leader reports the loss',
    () =>
      scene.play({}, async () => {
        const leader = await passOver()
        await scene.write(1)
        expect(scene.said(UNCLEAN)).toBe(false)
        for (const directory of LOG_DIRECTORIES) scene.broker(leader).disk.wipe(directory)
        await scene.serve(leader)
        await scene.poll(() => scene.said(UNCLEAN))
      }),
    TIMEOUT_MS,
  )

  test.each([-1, 1] as const)(
    'after a new record with acks=%i, it sets its own aside',
    (acks) =>
      scene.play({ 'min.insync.replicas': '2' }, async () => {
        const leader = await passOver()
        // Without a second replica, the high watermark stays below the record.
        const stopped = scene.states[0]!.isr.filter((id) => acks === 1 && id !== scene.states[0]!.leader)
        await scene.stop(...stopped)
        await scene.write(1, 0, acks)
        await scene.serve(leader, ...stopped)
        expect(await scene.ends()).toEqual([1, 1, 1])
        expect([scene.said('sets them aside'), scene.states[0]!.passedOver]).toEqual([true, undefined])
      }),
    TIMEOUT_MS,
  )
})

describe.each([0, 1, 4])('the quorum went back too, and has forgotten %i changes of leader', (restarts) => {
  /** Brokers 1 and 3 form an older cluster with 100 records. Broker 2 has 700. */
  async function formOlderCluster(): Promise<void> {
    await scene.write(100)
    await scene.stop(3)
    const [putBack, goBack] = [scene.broker(1).disk.backUp(), scene.quorum.backUp()]
    for (let left = restarts; left > 0; left--) {
      const { leader } = scene.states[0]!
      await scene.stop(leader)
      await scene.serve(leader)
      await scene.poll(() => scene.states[0]!.isr.length === 2)
    }
    await scene.write(600)
    await scene.world.sleep(10_000)
    await scene.stop(2, 1)
    putBack()
    goBack()
    await scene.serve(1, 3)
    await scene.poll(() => scene.states[0]!.isr.includes(3))
  }

  async function differentLogs(): Promise<number> {
    await scene.recovered()
    const { id } = scene.quorum.image.topics.get('t')!
    const logs = scene.brokers.map((broker) => segmentsOn(broker, 't-0', id).map(({ bytes }) => bytes))
    return new Set(logs.map((bytes) => Buffer.concat(bytes).toString('hex'))).size
  }

  test(
    'the intact replica takes over',
    () =>
      scene.play({}, async () => {
        await formOlderCluster()
        await scene.serve(2)
        await scene.write(1)
        expect([await scene.ends(), await differentLogs()]).toEqual([[701, 701, 701], 1])
      }),
    TIMEOUT_MS,
  )

  test.each([1, 900])(
    'after %i new records, it sets its own aside',
    (count) =>
      scene.play({}, async () => {
        await formOlderCluster()
        for (let left = count; left > 0; left -= 100) await scene.write(Math.min(left, 100))
        await scene.serve(2)
        expect([await scene.ends(), await differentLogs()]).toEqual([Array(3).fill(100 + count), 1])
        expect(scene.said('sets them aside')).toBe(true)
      }),
    TIMEOUT_MS,
  )
})
