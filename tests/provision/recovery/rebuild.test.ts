import { ImageFold } from '../../../broker/metadata/image-fold.ts'
import type { MetadataImage } from '../../../broker/metadata/image.ts'
import { encodeConfigs } from '../../../broker/metadata/json-values.ts'
import * as keys from '../../../broker/metadata/keys.ts'
import { decide } from '../../../broker/metadata/controller-decisions.ts'
import type { KeyValue, MetadataSnapshot } from '../../../broker/metadata/snapshot.ts'
import { silentLogger } from '../../../common/runtime/logger.ts'
import type { PartitionReading } from '../../../broker/storage/directories/directory-reading.ts'
import type { Evidence, NodeEvidence } from '../../../provision/on-host/evidence.ts'
import { EPOCH_MARGIN } from '../../../broker/metadata/margins.ts'
import { rebuild } from '../../../provision/recovery/rebuild.ts'
import { encodedBroker } from '../../support/fake-brokers.ts'

const CLUSTER = 'S655TMcnTLS_fixbGP-bEg'
const ID = 'topicAAAAAAAAAAAAAAAAA'
const OTHER_ID = 'otherAAAAAAAAAAAAAAAAA'
const NOW = Date.parse('2026-11-22T00:00:00Z')

/** Returns the log of a partition, for example "t-0", with its last epoch and its end. */
function log(
  place: string,
  lastEpoch: number,
  endOffset: number,
  more: Partial<PartitionReading> = {},
): PartitionReading {
  const [topic, partition] = [
    place.slice(0, place.lastIndexOf('-')),
    Number(place.slice(place.lastIndexOf('-') + 1)),
  ]
  const end = { startOffset: 0, endOffset, lastEpoch, maxProducerId: -1, highWatermark: 0, madeMs: 1 }
  return { topic, partition, topicId: ID, ...end, ...more }
}

function node(id: number, partitions: readonly PartitionReading[], more: object = {}): NodeEvidence {
  return {
    node: id,
    brokers: [id],
    directories: [{ path: '/logs', clusterId: CLUSTER, nodeId: id, partitions, strays: 0, ...more }],
  }
}

function snapshotOf(...entries: readonly KeyValue[]): MetadataSnapshot {
  return { clusterId: CLUSTER, takenAt: '', revision: 1, by: 'test', entries }
}

function topicEntry(name: string, assignment: readonly (readonly number[])[], id = ID): KeyValue {
  return [keys.topicKey(name), keys.encodeTopic({ id, assignment })]
}

function evidence(
  nodes: readonly NodeEvidence[],
  snapshot?: MetadataSnapshot,
  more: Partial<Evidence> = {},
): Evidence {
  return { nodes, ...(snapshot && { snapshot }), keepsAbsentTopics: false, nowMs: NOW, ...more }
}

/** Returns the image that a broker makes of the entries, with these brokers registered. */
function imageOf(entries: readonly KeyValue[], brokers: readonly number[] = []): MetadataImage {
  const fold = new ImageFold(silentLogger)
  const vouching = JSON.stringify({ ...JSON.parse(encodedBroker()), complete_since: 0 })
  const registered = brokers.map((id): KeyValue => [keys.brokerKey(id), vouching])
  const changes = [...entries, ...registered].map(([key, value], index) => ({
    key,
    entry: { key, value, createRevision: index + 1, modRevision: index + 1 },
  }))
  fold.apply({ revision: changes.length, reset: true, changes })
  return fold.image
}

describe('a rebuilt partition', () => {
  test('has the longest log of the latest epoch in sync, whatever the snapshot says', () => {
    const state = keys.encodePartitionState({ leader: 1, leaderEpoch: 3, isr: [1, 2, 3] }, 1)
    const snapshot = snapshotOf(topicEntry('t', [[1, 2, 3]]), [keys.partitionStateKey('t', 0), state])
    const nodes = [
      node(1, [log('t-0', 3, 500)]),
      node(2, [log('t-0', 7, 120)]),
      node(3, [log('t-0', 7, 110)]),
    ]
    const { topics, entries, losses } = rebuild(evidence(nodes, snapshot))
    expect(topics[0]!.partitions).toEqual([
      {
        index: 0,
        replicas: [1, 2, 3],
        isr: [2],
        leaderEpoch: 7 + EPOCH_MARGIN,
        startOffset: 0,
        endOffset: 120,
      },
    ])
    expect(losses).toEqual([])
    const image = imageOf(entries)
    expect(image.clusterId).toBe(CLUSTER)
    expect(image.topics.get('t')!.partitions[0]).toMatchObject({ leader: -1, isr: [2], replicas: [1, 2, 3] })
  })

  test('starts above the epoch that a restore has given its manifest', () => {
    const idle = log('t-0', 4, 100)
    const usedEpochs = new Map([[idle.topicId!, new Map([[0, 2 * EPOCH_MARGIN]])]])
    const { topics } = rebuild({ ...evidence([node(1, [idle])]), usedEpochs })
    expect(topics[0]!.partitions[0]!.leaderEpoch).toBe(3 * EPOCH_MARGIN)
  })

  test('has all replicas with equal logs in sync, and elects the first one back', () => {
    const nodes = [1, 2, 3].map((id) => node(id, [log('t-0', 4, id === 1 ? 90 : 100)]))
    const { entries } = rebuild(evidence(nodes, snapshotOf(topicEntry('t', [[1, 2, 3]]))))
    expect(decide(imageOf(entries, [1]), { uncleanElection: false })).toEqual([])
    expect(decide(imageOf(entries, [1, 3]), { uncleanElection: false })[0]!.next).toMatchObject({
      leader: 3,
      isr: [3],
    })
  })

  test('prefers the log that ends last, even if retention emptied it', () => {
    const emptied = log('t-0', -1, 150, { startOffset: 150 })
    const behind = [node(1, [emptied]), node(2, [log('t-0', 5, 120)])]
    expect(rebuild(evidence(behind)).topics[0]!.partitions[0]).toMatchObject({ isr: [1], endOffset: 150 })
    const level = [node(1, [emptied]), node(2, [log('t-0', 5, 150)])]
    expect(rebuild(evidence(level)).topics[0]!.partitions[0]).toMatchObject({ isr: [2], endOffset: 150 })
  })

  test('gets a leader epoch above the one in the snapshot', () => {
    const state = keys.encodePartitionState({ leader: 1, leaderEpoch: 30, isr: [1] }, 1)
    const snapshot = snapshotOf(topicEntry('t', [[1]]), [keys.partitionStateKey('t', 0), state])
    const { topics } = rebuild(evidence([node(1, [log('t-0', 7, 120)])], snapshot))
    expect(topics[0]!.partitions[0]!.leaderEpoch).toBe(30 + EPOCH_MARGIN)
  })
})

describe('rebuild reports', () => {
  test('a log that ends before acknowledged records', () => {
    const nodes = [node(1, [log('t-0', 5, 100)]), node(2, [log('t-0', 4, 90, { highWatermark: 120 })])]
    expect(rebuild(evidence(nodes)).losses).toEqual([
      't-0: records up to offset 119 were acknowledged, but the best log (node 1) ends before offset 100',
    ])
  })

  test('a partition without a log, a node that was not asked, and a folder that could not be read', () => {
    const snapshot = snapshotOf(topicEntry('t', [[1], [4]]))
    const nodes = [node(1, [log('t-0', 1, 1)]), node(2, [], { problem: 'Input/output error' })]
    const { losses, topics } = rebuild(evidence(nodes, snapshot))
    expect(losses).toEqual([
      'node 2: /logs could not be read: Input/output error',
      't-1: no node has its log',
      'node 4 was not asked, but has replicas of 1 partitions. It may have more records than the others',
    ])
    expect(topics[0]!.partitions[1]).toMatchObject({ replicas: [4], isr: [4] })
  })

  test('a log without a topic id', () => {
    const nodes = [node(1, [log('t-0', 1, 1), { ...log('u-0', 1, 1), topicId: undefined } as never])]
    const { topics, losses } = rebuild(evidence(nodes))
    expect(topics.map(({ name }) => name)).toEqual(['t'])
    expect(losses).toEqual([
      'node 1: the log of u-0 does not name its topic id (partition.metadata), so it is ignored',
    ])
  })
})

describe('without a snapshot', () => {
  const nodes = [1, 2, 3].map((id) =>
    node(id, [
      log('t-0', 2, 10, { maxProducerId: 77 }),
      log('t-1', 2, 10),
      log('__consumer_offsets-0', 0, 5),
    ]),
  )
  const { entries, topics, remarks } = rebuild(evidence(nodes))
  const image = imageOf(entries)

  test('topics, ids and replicas come from the logs, and leaders are spread over the nodes', () => {
    expect(topics.map(({ name, id }) => [name, id])).toEqual([
      ['__consumer_offsets', ID],
      ['t', ID],
    ])
    expect(image.topics.get('t')!.partitions.map(({ replicas }) => replicas)).toEqual([
      [1, 2, 3],
      [2, 3, 1],
    ])
  })

  test('topics keep all of their records, and internal topics are compacted', () => {
    expect(Object.fromEntries(image.topics.get('t')!.configs)).toEqual({
      'cleanup.policy': 'delete',
      'retention.ms': '-1',
      'retention.bytes': '-1',
    })
    expect(image.topics.get('__consumer_offsets')!.configs.get('cleanup.policy')).toBe('compact')
    expect(remarks).toEqual(['t: its settings are not known. It keeps all records until you set them'])
  })

  test('producer ids continue above all ids that may have been given', () => {
    const block = new Map(entries).get(keys.PRODUCER_ID_BLOCK_KEY)!
    expect(keys.decodeProducerIdBlock(block).last).toBe(NOW)
  })

  test('rebuild refuses if no node has any logs', () => {
    const empty = { node: 1, brokers: [1], directories: [{ path: '/logs', partitions: [], strays: 0 }] }
    expect(() => rebuild(evidence([empty]))).toThrow(/the metadata cannot be rebuilt/)
  })
})

describe('with a snapshot that is older than the logs', () => {
  test('settings, quotas and assignments come from the snapshot', () => {
    const config = encodeConfigs(new Map([['retention.ms', '1']]))
    const snapshot = snapshotOf(
      topicEntry('t', [[2, 1]]),
      ['/config/topics/t', config],
      ['/config/topics/gone', config],
      ['/config/brokers/<default>', config],
      ['/config/clients/c', encodeConfigs(new Map([['producer_byte_rate', '5']]))],
      ['/controller_epoch', '7'],
      [keys.PRODUCER_ID_BLOCK_KEY, keys.encodeProducerIdBlock({ brokerId: 1, first: 1000, last: 1999 })],
    )
    const { entries } = rebuild(
      evidence([node(1, [log('t-0', 1, 1)]), node(2, [log('t-0', 1, 1)])], snapshot),
    )
    const image = imageOf(entries)
    expect(image.topics.get('t')!.configs.get('retention.ms')).toBe('1')
    expect(image.topics.get('t')!.partitions[0]!.replicas).toEqual([2, 1])
    expect(image.brokerConfigs.get('')!.get('retention.ms')).toBe('1')
    expect(image.clientQuotas.size).toBe(1)
    const written = new Map(entries)
    expect(written.has('/config/topics/gone')).toBe(false)
    expect(Number(written.get('/controller_epoch'))).toBe(7 + EPOCH_MARGIN)
    expect(keys.decodeProducerIdBlock(written.get(keys.PRODUCER_ID_BLOCK_KEY)!).last).toBe(1999 + 1_000_000)
    expect(entries.at(-1)![0]).toBe(keys.CLUSTER_ID_KEY)
  })

  test('topics and partitions that were created since come from the logs', () => {
    const nodes = [node(1, [log('t-0', 1, 1), log('t-1', 1, 1), log('new-0', 1, 5, { topicId: OTHER_ID })])]
    const { topics, remarks } = rebuild(evidence(nodes, snapshotOf(topicEntry('t', [[1]]))))
    expect(topics.map(({ name, partitions }) => [name, partitions.length])).toEqual([
      ['new', 1],
      ['t', 2],
    ])
    expect(remarks).toEqual(['new: its settings are not known. It keeps all records until you set them'])
  })

  test('a topic without logs counts as deleted, but a restore creates it again', () => {
    const snapshot = snapshotOf(topicEntry('t', [[1]]), topicEntry('old', [[1]], OTHER_ID))
    const nodes = [node(1, [log('t-0', 1, 1)])]
    const recovered = rebuild(evidence(nodes, snapshot))
    expect([recovered.topics.map(({ name }) => name), recovered.losses]).toEqual([['t'], []])
    expect(recovered.remarks).toEqual([expect.stringMatching(/^old is in the snapshot.*is left out$/)])
    const restored = rebuild(evidence(nodes, snapshot, { keepsAbsentTopics: true }))
    expect([restored.topics.map(({ name }) => name), restored.losses]).toEqual([['old', 't'], []])
  })

  test('a topic that a restore creates again gets replicas only on existing nodes', () => {
    const snapshot = snapshotOf(topicEntry('old', [[4, 1, 2], [4], [2, 3, 1]], OTHER_ID))
    const nodes = [1, 2, 3].map((id) => node(id, []))
    const { topics, losses } = rebuild(evidence(nodes, snapshot, { keepsAbsentTopics: true }))
    expect(topics[0]!.partitions.map(({ replicas }) => replicas)).toEqual([[3, 1, 2], [1], [2, 3, 1]])
    expect(losses).toEqual([])
  })

  test('a topic that was deleted and created again keeps its new id', () => {
    const snapshot = snapshotOf(topicEntry('t', [[1, 2]]), [
      '/config/topics/t',
      encodeConfigs(new Map([['retention.ms', '1']])),
    ])
    const nodes = [node(1, [log('t-0', 0, 9, { topicId: OTHER_ID })])]
    const { topics, entries } = rebuild(evidence(nodes, snapshot))
    expect(topics[0]).toMatchObject({ id: OTHER_ID, settingsKnown: false, partitions: [{ replicas: [1] }] })
    expect(imageOf(entries).topics.get('t')!.configs.get('retention.ms')).toBe('-1')
  })

  test('a mirrored topic is named, and its producers do not raise the next producer id', () => {
    const config = encodeConfigs(
      new Map([
        ['mirror.source', 'a/b'],
        ['mirror.state', 'copying'],
      ]),
    )
    const snapshot = snapshotOf(topicEntry('t', [[1]]), ['/config/topics/t', config])
    const nodes = [node(1, [log('t-0', 0, 9, { maxProducerId: 10 ** 14 })])]
    const { entries, remarks } = rebuild(evidence(nodes, snapshot))
    expect(remarks).toEqual([expect.stringContaining('mirror fail-over --topics t')])
    expect(keys.decodeProducerIdBlock(new Map(entries).get(keys.PRODUCER_ID_BLOCK_KEY)!).last).toBe(999_999)
  })

  test('the topic created last wins if two unknown topics share a name', () => {
    const nodes = [node(1, [log('t-0', 9, 9)]), node(2, [log('t-0', 0, 3, { topicId: OTHER_ID, madeMs: 2 })])]
    const { topics, remarks } = rebuild(evidence(nodes))
    expect(topics[0]).toMatchObject({ id: OTHER_ID, partitions: [{ replicas: [2], isr: [2], endOffset: 3 }] })
    expect(remarks).toContain(
      `t: node 1 has logs of another topic with this name (${ID}). They are set aside`,
    )
  })

  test('a partition that was moved since has its replicas where the records are', () => {
    const snapshot = snapshotOf(topicEntry('t', [[1, 2]]))
    const moved = [node(1, [log('t-0', 1, 5)]), node(3, [log('t-0', 4, 50)]), node(4, [log('t-0', 4, 50)])]
    expect(rebuild(evidence(moved, snapshot)).topics[0]!.partitions[0]).toMatchObject({
      replicas: [1, 3, 4],
      isr: [3, 4],
    })
  })

  test('a reassignment continues', () => {
    const value = keys.encodeTopic({
      id: ID,
      assignment: [[3, 1, 2]],
      reassignments: new Map([[0, { addingReplicas: [3], removingReplicas: [1] }]]),
    })
    const snapshot = snapshotOf([keys.topicKey('t'), value])
    const nodes = [node(1, [log('t-0', 1, 5)]), node(2, [log('t-0', 1, 5)]), node(3, [log('t-0', 1, 2)])]
    expect(imageOf(rebuild(evidence(nodes, snapshot)).entries).topics.get('t')!.partitions[0]).toMatchObject({
      replicas: [3, 1, 2],
      addingReplicas: [3],
      removingReplicas: [1],
      isr: [1, 2],
    })
  })
})

describe('rebuild refuses', () => {
  test('logs of two clusters', () => {
    const nodes = [node(1, []), node(2, [], { clusterId: 'AAAAAAAAAAAAAAAAAAAAAQ' })]
    expect(() => rebuild(evidence(nodes))).toThrow(
      /logs of node 1 \(cluster S655.*logs of node 2 \(cluster AAAA.*Nothing was changed/,
    )
  })

  test('a directory of Apache Kafka', () => {
    expect(() => rebuild(evidence([node(1, [], { isKafkas: true })]))).toThrow('mirror start')
  })

  test("a node with another node's disk", () => {
    expect(() => rebuild(evidence([node(1, []), node(2, [], { nodeId: 1 })]))).toThrow(
      /logs of node 2 has the records of node 1 .*give each node its own disk back/,
    )
  })
})

test('a rebuilt topic keeps its wrapped data keys, and a deleted one does not get them back', () => {
  const kept: KeyValue = [keys.dataKeyKey('t', ID, '0'.repeat(16)), 'wrapped']
  const deleted: KeyValue = [keys.dataKeyKey('gone', OTHER_ID, '1'.repeat(16)), 'wrapped']
  const snapshot = snapshotOf(topicEntry('t', [[1]]), topicEntry('gone', [[1]], OTHER_ID), kept, deleted)
  const { entries } = rebuild(evidence([node(1, [log('t-0', 1, 5)])], snapshot))
  expect(entries.filter(([, value]) => value === 'wrapped')).toEqual([kept])
})
