import { absentBrokersFor } from '../../../broker/metadata/absent-nodes.ts'
import { CANARY_TOPIC } from '../../../common/canary.ts'
import { ImageSource, topicImage } from '../../support/image-source.ts'

interface Scene {
  readonly live: readonly number[]
  readonly assigned: readonly (readonly number[])[]
  readonly name?: string
  readonly removingReplicas?: readonly number[]
  readonly replicas?: number
}

test.each<[string, number[], Scene]>([
  ['one of three is down', [3], { live: [1, 2], assigned: [[1, 2, 3]] }],
  ['enough are alive', [], { live: [1, 2, 4], assigned: [[1, 2, 3]] }],
  ['more are down than needed', [3], { live: [1, 2], assigned: [[1, 3, 4]] }],
  ['too few are alive for acks=all', [], { live: [1], assigned: [[1, 2, 3]] }],
  ['the cluster is too small', [], { live: [1, 2], assigned: [[1, 2, 3]], replicas: 4 }],
  ['a node was removed', [], { live: [1, 2], assigned: [[1, 2]] }],
  ['only the canary names a node', [], { live: [1, 2], assigned: [[1, 2, 3]], name: CANARY_TOPIC }],
  ['a node is being emptied', [], { live: [1, 2], assigned: [[1, 2, 3]], removingReplicas: [3] }],
  ['a node has two brokers', [3, 1003], { live: [1, 2], assigned: [[3], [1003]] }],
  ['two brokers are only one node', [], { live: [1, 2], assigned: [[3], [1003]], replicas: 4 }],
  ['the broker is on a live node', [], { live: [1, 2], assigned: [[1, 1002]] }],
])('if %s, a new topic gets the absent brokers %j', (_, expected, scene) => {
  const { live, assigned, name, removingReplicas = [], replicas = 3 } = scene
  const source = new ImageSource()
  source.setBrokers(...live)
  source.setTopics(
    ...assigned.map((ids, index) => {
      const topic = topicImage(name ?? `topic-${index}`, `orders-topic-id-1234${index}A`, 1)
      return { ...topic, partitions: [{ ...topic.partitions[0]!, replicas: ids, removingReplicas }] }
    }),
  )
  const absent = absentBrokersFor(source.image, replicas, 2)
  expect(absent.map(({ id }) => id)).toEqual(expected)
  expect(new Set(absent.map(({ node }) => node)).size).toBeLessThan(2)
})
