/** The checks around a restart, for nodes with several brokers. */
import type { BrokerRegistration, MetadataImage, PartitionImage } from '../../../broker/metadata/image.ts'
import { controllerLast } from '../../../provision/apply/roll.ts'
import { brokersOfNode } from '../../../provision/cluster/brokers-of-node.ts'
import { brokerProblems } from '../../../provision/cluster/cluster-view.ts'
import { disruptionsWithout } from '../../../provision/cluster/disruption.ts'
import {
  ledByNode,
  missingLines,
  missingOnNode,
  preferredBy,
  standingText,
} from '../../../provision/cluster/standing.ts'
import type { PlannedHost } from '../../../provision/steps/services.ts'

const ALL = [1, 2, 3, 1001, 1002, 1003]
const NODE = { id: 1, processes: 2 }

/** The partitions of the topic t, each as "replicas / in-sync replicas". The first in-sync replica leads. */
function image(lines: readonly string[], alive = ALL, sharesNodes = true): MetadataImage {
  const partitions = lines.map((line, index) => {
    const [replicas = [], isr = replicas] = line.split('/').map((ids) => ids.split(',').map(Number))
    return { index, replicas, isr, leader: isr[0], addingReplicas: [] } as unknown as PartitionImage
  })
  const registration = (id: number) =>
    ({ id, shuttingDown: false, ...(sharesNodes && { node: id % 1000 }) }) as BrokerRegistration
  return {
    topics: new Map([['t', { name: 't', configs: new Map(), partitions }]]),
    brokers: new Map(alive.map((id) => [id, registration(id)])),
    brokerConfigs: new Map(),
  } as unknown as MetadataImage
}

test('a node has its planned brokers, and further ones that are registered or have replicas', () => {
  expect(brokersOfNode(NODE, image([], []))).toEqual([1, 1001])
  expect(brokersOfNode({ id: 1 }, image(['3001,2']))).toEqual([1, 1001, 3001])
})

test('nodes 1 and 1001 with one broker each stay two nodes', () => {
  const both = image(['1001'], [1, 1001], false)
  expect(brokersOfNode({ id: 1 }, both)).toEqual([1])
  expect(disruptionsWithout(1, both, 1)).toEqual([])
  expect(brokerProblems({ members: [], image: image(['1,1001 / 1'], [1], false) }, [{ id: 1 }])).toEqual([])
})

test.each([
  ['1001,2,1003', undefined],
  ['1001', 'its only copy is on node 1'],
  ['1001,1', 'its only copy is on node 1'],
  ['1001,1,2 / 1001,1', 'it would go offline: no other replica is in sync'],
  ['1001,1002,3 / 1001,1002', 'acks=all needs 2 replicas in sync, but only node 2 would be'],
  ['1,2,1002,3 / 1,2,1002', 'acks=all needs 2 replicas in sync, but only node 2 would be'],
])('all brokers of node 1 stop together: %s', (partition, text) => {
  expect(disruptionsWithout(1, image([partition]), 2)[0]?.text).toBe(text)
})

test('a restarted node is back when each of its brokers is registered, in sync and leads again', () => {
  const before = image(['1,2', '1001,2', '2,1001'])
  const missing = (now: MetadataImage): string[] =>
    missingOnNode(NODE, before, now).flatMap(([broker, lacks]) => missingLines(broker, lacks))
  expect(missing(image(['1,2', '1001,2 / 2', '2,1001 / 2'], [1, 2]))).toEqual([
    'broker 1001 is not registered in the quorum',
    'broker 1001 is not in sync yet: t-1, t-2',
    'broker 1001 has not regained leadership: t-1',
  ])
  expect(missing(before)).toEqual([])
  expect(ledByNode(NODE, before)).toEqual(new Map([['t', [0, 1]]]))
})

test('a restart claims no more than it has reached', () => {
  const well = image(['1,2', '1001,2'])
  const short = new Map(well.brokers).set(1001, { ...well.brokers.get(1001)!, shortOfSpace: true })
  expect(standingText(NODE, well)).toBe('it is back in sync and leads its partitions again')
  expect(standingText(NODE, { ...well, brokers: short })).toMatch(/^it is short of disk space.* doctor$/)
  expect(standingText(NODE, image(['1,2', '1001,2 / 2']))).toMatch(/^it is not in sync: t-1\. .* doctor$/)
})

test('a node does not wait for an empty broker that has left with the restart', () => {
  expect(missingOnNode({ id: 1 }, image(['1,2']), image(['1,2'], [1, 2], false))).toEqual([
    [1, { registered: true, behind: [], notLed: [] }],
  ])
})

test('an extra broker that is absent or behind is a problem of its node, and of no other', () => {
  const view = { members: [], image: image(['2,1001 / 2'], [1, 2, 1002]) }
  expect(brokerProblems(view, [NODE])).toEqual([
    'broker 1001 is not registered in the quorum',
    't-0 has replicas 2, 1001, but only 2 in sync',
  ])
  expect(brokerProblems(view, [{ id: 2, processes: 2 }])).toEqual([])
})

test('a started node takes back the leaderships of its extra brokers', () => {
  expect(preferredBy([NODE], image(['1001,2 / 2,1001', '1002,1 / 1,1002']))).toEqual(new Map([['t', [0]]]))
})

test('the node whose extra broker is the controller restarts last', () => {
  const hosts = [1, 2, 3].map((id) => ({ inventory: { id } }) as PlannedHost)
  const order = controllerLast(hosts, { controller: { brokerId: 1002 } } as MetadataImage)
  expect(order.map(({ inventory }) => inventory.id)).toEqual([1, 3, 2])
})
