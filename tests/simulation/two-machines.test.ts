/** All machines lose power, and one stays off. */
import { AlterPartitionReassignments } from '../../common/protocol/apis/alter-partition-reassignments.ts'
import { Scene } from './scene.ts'
import { LOG_DIRECTORIES } from './simulated-broker.ts'

const TIMEOUT_MS = 120_000
/** Longer than a session, after which the machine that is off no longer seems to live. */
const WAIT_MS = 20_000

let scene: Scene
beforeEach(() => void (scene = new Scene(1)))

function cutPower(): void {
  for (const broker of scene.brokers) broker.cutPower()
}

test(
  'two machines take acks=all again, also for partitions that never had a record',
  () =>
    scene.play(
      {},
      async () => {
        for (const index of [0, 1, 2]) await scene.write(100, index)
        cutPower()
        await scene.serve(1, 2)
        for (const { index } of scene.states) await scene.write(1, index)
        // Otherwise later failovers would keep eligible replicas, and take longer.
        await scene.poll(() => scene.quorum.image.brokers.values().every(({ logEnds }) => !logEnds))
        await scene.serve(3)
        for (const { index } of scene.states)
          expect(await scene.ends(index)).toEqual(Array(3).fill(index < 3 ? 101 : 1))
        expect([scene.said('records may be lost'), scene.said('elected the only')]).toEqual([false, false])
      },
      6,
    ),
  TIMEOUT_MS,
)

test(
  'a partition whose folders no disk had yet gets a leader',
  () =>
    scene.play({}, async () => {
      cutPower()
      for (const { disk } of scene.brokers)
        for (const directory of LOG_DIRECTORIES) disk.wipe(`${directory}/t-0`)
      await scene.serve(1, 2)
      await scene.write(1)
      expect(scene.states[0]!.isr.toSorted((a, b) => a - b)).toEqual([1, 2])
    }),
  TIMEOUT_MS,
)

test(
  'a topic with two replicas gets a leader',
  () =>
    scene.play({ 'min.insync.replicas': '1' }, async () => {
      const topics = [{ name: 't', partitions: [{ partitionIndex: 0, replicas: [3, 1] }] }]
      await scene.client.send('admin', 1, AlterPartitionReassignments, 0, { topics })
      await scene.poll(() => scene.states[0]!.replicas.length === 2)
      await scene.write(100)
      cutPower()
      await scene.serve(1, 2)
      await scene.write(1)
      expect(scene.said('elected the only in-sync replica that is back')).toBe(true)
      await scene.serve(3)
      const [first, , third] = await scene.ends()
      expect([first, third]).toEqual([101, 101])
    }),
  TIMEOUT_MS,
)

test(
  'an older copy that nobody can notice does not lead alone, and loses to the second machine',
  () =>
    scene.play({}, async () => {
      await scene.write(100)
      const putBack = scene.broker(1).disk.backUp()
      await scene.write(600)
      cutPower()
      putBack()
      await scene.serve(1)
      await scene.world.sleep(WAIT_MS)
      expect([scene.states[0]!.leader, scene.said('is an older copy')]).toEqual([-1, false])
      await scene.serve(2)
      await scene.write(1)
      await scene.serve(3)
      expect(await scene.ends()).toEqual([701, 701, 701])
    }),
  TIMEOUT_MS,
)

test(
  'with two replicas in sync, a disk that has lost records unnoticed loses to a machine that boots later',
  () =>
    scene.play({}, async () => {
      await scene.stop(3)
      await scene.poll(() => scene.states[0]!.isr.length === 2)
      await scene.write(100)
      const putBack = scene.broker(1).disk.backUp()
      await scene.write(600)
      cutPower()
      putBack()
      await scene.serve(1, 3)
      await scene.world.sleep(WAIT_MS)
      expect([scene.states[0]!.leader, scene.said('is an older copy')]).toEqual([-1, false])
      await scene.serve(2)
      await scene.write(1)
      await scene.poll(() => scene.states[0]!.isr.length === 3)
      expect(await scene.ends()).toEqual([701, 701, 701])
    }),
  TIMEOUT_MS,
)

// No replica has heard that the last batch was acknowledged.
describe.each([[[300, 300]], [[600]]])(
  'a disk has lost the batches %j unnoticed, and leads because the only other in-sync replica stays off',
  (lostBatches) => {
    async function leadAlone(): Promise<void> {
      await scene.stop(3)
      await scene.poll(() => scene.states[0]!.isr.length === 2)
      await scene.write(100)
      const putBack = scene.broker(1).disk.backUp()
      for (const count of lostBatches) await scene.write(count)
      cutPower()
      putBack()
      await scene.serve(1, 3)
      await scene.poll(() => scene.states[0]!.leader === 1 && scene.states[0]!.isr.includes(3))
      expect(scene.said('is an older copy')).toBe(false)
    }

    test(
      'the intact replica takes over when it returns',
      () =>
        scene.play({}, async () => {
          await leadAlone()
          await scene.serve(2)
          expect(await scene.ends()).toEqual([700, 700, 700])
          expect([scene.said('sets them aside'), scene.said('records may be lost')]).toEqual([false, false])
        }),
      TIMEOUT_MS,
    )

    test(
      'it sets its records aside if others were acknowledged in their place',
      () =>
        scene.play({}, async () => {
          await leadAlone()
          await scene.write(1)
          await scene.serve(2)
          expect(await scene.ends()).toEqual([101, 101, 101])
          expect(scene.said('sets them aside')).toBe(true)
        }),
      TIMEOUT_MS,
    )
  },
)

test(
  'a topic without sync waits for the third machine',
  () =>
    scene.play({ 'flush.messages': '9223372036854775807' }, async () => {
      await scene.write(100)
      cutPower()
      await scene.serve(1, 2)
      await scene.world.sleep(WAIT_MS)
      expect(scene.states[0]!.leader).toBe(-1)
      await scene.serve(3)
      await scene.write(1)
    }),
  TIMEOUT_MS,
)

test(
  'a second power cut may leave another machine off',
  () =>
    scene.play({}, async () => {
      await scene.write(100)
      cutPower()
      await scene.serve(1, 2)
      await scene.write(100)
      cutPower()
      await scene.serve(2, 3)
      await scene.write(100)
      await scene.serve(1)
      expect(await scene.ends()).toEqual([300, 300, 300])
    }),
  TIMEOUT_MS,
)
