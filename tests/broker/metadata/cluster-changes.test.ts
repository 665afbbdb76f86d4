import { ClusterChanges } from '../../../broker/metadata/cluster-changes.ts'
import type { PartitionImage } from '../../../broker/metadata/image.ts'
import { ImageSource, topicImage } from '../../support/image-source.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

const BROKER = 1
let revision = 10

/** "leader@epoch [isr]" of a partition with replicas 1, 2, 3. */
function partition(index: number, text: string): PartitionImage {
  const [, leader, leaderEpoch, isr] = /^(-?\d)@(\d+) \[(.*)\]$/.exec(text)!
  revision += 1
  return {
    ...topicImage('t', 'id', 1).partitions[0]!,
    index,
    replicas: [1, 2, 3],
    leader: Number(leader),
    leaderEpoch: Number(leaderEpoch),
    isr: isr!.split(' ').map(Number),
    stateRevision: revision,
    isrRevision: revision,
  }
}

function scene(controller: number) {
  const metadata = new ImageSource()
  const { logger, lines } = recordingLogger()
  metadata.setController(controller, 1)
  const changes = new ClusterChanges({ brokerId: BROKER, metadata, minInSyncReplicas: () => 2, logger })
  changes.start()
  const publish = (...states: readonly string[]): void =>
    metadata.setTopics({ ...topicImage('t', 'id', 1), partitions: states.map((s, i) => partition(i, s)) })
  return { metadata, changes, publish, lines }
}

test('the leader of a partition counts each shrink and expansion of its in-sync replicas', () => {
  const { changes, publish } = scene(2)
  publish('1@0 [1 2 3]', '2@0 [1 2 3]')
  publish('1@0 [1 2]', '2@0 [1 2]')
  expect([changes.isrShrinks, changes.isrExpands]).toEqual([1, 0])
  publish('1@0 [1 2 3]', '2@0 [1 2 3]')
  expect([changes.isrShrinks, changes.isrExpands]).toEqual([1, 1])
  publish('1@0 [1 3]', '2@0 [1 2 3]')
  publish('1@0 [1 2]', '2@0 [1 2 3]')
  expect([changes.isrShrinks, changes.isrExpands]).toEqual([3, 2])
})

test('the controller counts elections, and logs unclean ones', () => {
  const { changes, publish, lines } = scene(BROKER)
  publish('1@0 [1 2]', '2@0 [2]', '3@0 [3]')
  publish('2@1 [2]', '-1@1 [2]', '3@0 [3]')
  expect([changes.elections, changes.uncleanElections]).toEqual([1, 0])
  publish('2@1 [2]', '3@2 [3]', '3@0 [3]')
  expect([changes.elections, changes.uncleanElections]).toEqual([2, 1])
  expect(lines.map(({ level, msg, fields }) => [level, msg, fields['partitions']])).toEqual([
    ['warn', expect.stringContaining('nobody can lead'), ['t-1']],
    ['warn', expect.stringContaining('records may be lost'), ['t-1']],
  ])
})

test('the election of an eligible replica does not count as unclean', () => {
  const { metadata, changes, lines } = scene(BROKER)
  const publish = (state: PartitionImage): void =>
    metadata.setTopics({ ...topicImage('t', 'id', 1), partitions: [state] })
  publish({ ...partition(0, '1@0 [1]'), eligible: new Map([[2, 1]]) })
  publish(partition(0, '2@1 [2]'))
  expect([changes.elections, changes.uncleanElections, lines]).toEqual([1, 0, []])
})

test('the new epoch after the removal of a replica does not count as an election', () => {
  const { metadata, changes } = scene(BROKER)
  const publish = (state: PartitionImage): void =>
    metadata.setTopics({ ...topicImage('t', 'id', 1), partitions: [state] })
  publish({ ...partition(0, '1@0 [1 2]'), replicas: [1, 2] })
  publish({ ...partition(0, '1@1 [1]'), replicas: [1] })
  expect(changes.elections).toBe(0)
})

test('ignores elections by other controllers, and the first leaders of a topic that was created again', () => {
  const { metadata, changes, publish } = scene(2)
  publish('1@0 [1 2]')
  publish('2@1 [2]')
  changes.controllerChanges = 0
  metadata.setController(BROKER, 2)
  metadata.setTopics({ ...topicImage('t', 'another', 1), partitions: [partition(0, '3@5 [3]')] })
  expect(changes).toMatchObject({ elections: 0, uncleanElections: 0, isrShrinks: 0, controllerChanges: 1 })
})

test('logs one line when many partitions refuse acks=all, and one when they accept it again', () => {
  const { publish, lines } = scene(2)
  const states = (state: string): string[] => Array.from({ length: 30 }, () => state)
  publish(...states('1@0 [1 2]'))
  publish(...states('1@0 [1]'))
  publish(...states('1@0 [1 2 3]'))
  expect(lines).toEqual([
    {
      level: 'warn',
      msg: expect.stringContaining('refused'),
      fields: expect.objectContaining({ count: 30 }),
    },
    {
      level: 'info',
      msg: expect.stringContaining('accepted'),
      fields: expect.objectContaining({ count: 30 }),
    },
  ])
  expect(lines[0]!.fields['partitions']).toHaveLength(10)
})
