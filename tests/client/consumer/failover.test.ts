/** Three brokers, which the tests kill. */
import { waitUntil } from '../../support/wait-until.ts'
import { Scene, take, takeValues } from './scene.ts'

const scene = new Scene(3)
const TIMEOUT_MS = 180_000

test(
  'members of both protocols read each record once while their coordinator is killed',
  async () => {
    const topic = await scene.topic(['a'], ['b'], ['c'])
    const members = (['classic', 'consumer'] as const).map((groupProtocol) =>
      scene.member(topic, { groupId: groupProtocol, groupProtocol }),
    )
    const haveRead = (count: number): Promise<void> =>
      waitUntil(() => members.every(({ values }) => values.length >= count), `${count} records are read`)
    await haveRead(3)
    await scene.wire.waitForIsr('__consumer_offsets', 3)
    const coordinator = (await scene.cluster.metadata(['__consumer_offsets'])).topics[0]!.partitions[0]!
      .leaderId
    await scene.brokers.kill(coordinator)
    const commits = Promise.all(members.map(({ consumer }) => consumer.commit()))
    for (const [partition, value] of ['d', 'e', 'f'].entries())
      await scene.wire.write(topic, partition, [value])
    await Promise.all([haveRead(6), commits])
    for (const { values, events, consumer } of members) {
      await consumer.commit()
      expect((await consumer.committed()).map(({ offset }) => offset)).toEqual([2, 2, 2])
      expect([values.sort().join(''), events]).toEqual(['abcdef', ['assigned 0,1,2']])
    }
    await scene.brokers.start(coordinator)
  },
  TIMEOUT_MS,
)

test(
  'after an unclean election, a consumer goes back to where the logs have parted, or throws',
  async () => {
    const topic = scene.name()
    const configs = { 'unclean.leader.election.enable': 'true', 'min.insync.replicas': '1' }
    await scene.wire.createTopic(topic, { assignment: [[2, 3]], configs })
    await scene.wire.waitForIsr(topic, 2)
    await scene.wire.write(topic, 0, ['kept'])
    await scene.brokers.kill(3)
    await scene.wire.waitForIsr(topic, 1)
    await scene.wire.write(topic, 0, ['lost'])
    const [lenient, strict] = [scene.consumer(), scene.consumer({ autoOffsetReset: 'none' })]
    for (const consumer of [lenient, strict]) {
      consumer.assign([{ topic, partition: 0, offset: 0 }])
      await take(consumer, 2)
      // The new log is to grow past the position, so that only the epoch can show the truncation.
      consumer.pause()
    }
    await scene.brokers.kill(2)
    await scene.brokers.start(3)
    await scene.wire.write(topic, 0, ['new 1', 'new 2'])
    for (const consumer of [lenient, strict]) consumer.resume()
    expect(await takeValues(lenient, 2)).toEqual(['new 1', 'new 2'])
    expect(scene.warnings).toEqual([
      expect.stringContaining(`The log of ${topic}-0 was truncated to offset 1`),
    ])
    await expect(strict.poll()).rejects.toMatchObject({ why: 'truncated' })
  },
  TIMEOUT_MS,
)
