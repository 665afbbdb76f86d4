/**
 * Scenarios as text. A partition is "leader@epoch [isr] of [replicas] +[adding] -[removing]". Brokers are written as in
 * controller-decisions.test.ts: `1` registered before the state was written, `1'` registered again after that, `1!`
 * shuts down, and `1_` is short of disk space.
 */
import { EMPTY_IMAGE } from '../../../broker/metadata/image-fold.ts'
import type {
  BrokerRegistration,
  MetadataImage,
  PartitionAssignment,
  PartitionImage,
  TopicImage,
} from '../../../broker/metadata/image.ts'
import type { Decision } from '../../../broker/metadata/controller-decisions.ts'
import { decodeTopic } from '../../../broker/metadata/keys.ts'
import { decideReassignments, reassign, topicChanges } from '../../../broker/metadata/reassignment.ts'

const STATE_REVISION = 100

function brokers(text: string): Map<number, BrokerRegistration> {
  const words = text.split(' ').filter(Boolean)
  return new Map(
    words.map((word) => {
      const id = Number.parseInt(word, 10)
      const epoch = word.includes("'") ? STATE_REVISION + id : id
      const registration = {
        id,
        epoch,
        endpoints: [],
        rack: null,
        shuttingDown: word.includes('!'),
        ...(word.includes('_') && { shortOfSpace: true as const }),
        offlineReplicas: new Map(),
        missingReplicas: new Map(),
        completeSince: 0,
        revision: epoch,
      }
      return [id, registration]
    }),
  )
}

const ids = (text: string | undefined): number[] => (text ?? '').split(' ').filter(Boolean).map(Number)

function partition(text: string, index = 0): PartitionImage {
  const match = /^(-|\d)@(\d+) \[(.*?)\] of \[(.*?)\](?: \+\[(.*?)\])?(?: -\[(.*?)\])?$/.exec(text)!
  return {
    index,
    leader: match[1] === '-' ? -1 : Number(match[1]),
    leaderEpoch: Number(match[2]),
    isr: ids(match[3]),
    replicas: ids(match[4]),
    addingReplicas: ids(match[5]),
    removingReplicas: ids(match[6]),
    stateRevision: STATE_REVISION,
    isrRevision: STATE_REVISION,
  }
}

function topicOf(partitions: readonly PartitionImage[], name = 't'): TopicImage {
  return { name, id: `id-${name}`, partitions, configs: new Map(), revision: 7 }
}

function imageOf(alive: string, ...topics: TopicImage[]): MetadataImage {
  return {
    ...EMPTY_IMAGE,
    brokers: brokers(alive),
    topics: new Map(topics.map((topic) => [topic.name, topic])),
  }
}

function text({ next, assignment }: Pick<Decision, 'next' | 'assignment'>): string {
  const { replicas, addingReplicas, removingReplicas }: PartitionAssignment = assignment!
  const some = (sign: string, list: readonly number[]): string =>
    list.length > 0 ? ` ${sign}[${list.join(' ')}]` : ''
  const leader = next.leader === -1 ? '-' : next.leader
  return `${leader}@${next.leaderEpoch} [${next.isr.join(' ')}] of [${replicas.join(' ')}]${some('+', addingReplicas)}${some('-', removingReplicas)}`
}

test.each([
  // what is there                                        alive        before                                      after
  ['no reassignment', '1 2 3', '1@5 [1 2 3] of [1 2 3]', 'no change'],
  ['one whose new replica has everything', '1 2 3', '1@5 [1 2 3] of [2 3 1] +[3] -[1]', '2@6 [2 3] of [2 3]'],
  ['one whose leader stays', '1 2 3', '2@5 [3 2 1] of [2 3 1] +[3] -[1]', '2@6 [2 3] of [2 3]'],
  ['a new replica that is not in sync', '1 2 3', '1@5 [1 2] of [2 3 1] +[3] -[1]', 'no change'],
  [
    'a former replica that is to stay and is not in sync',
    '1 2 3',
    '1@5 [1 3] of [2 3 1] +[3] -[1]',
    'no change',
  ],
  ['a new replica whose broker has gone', '1 2', '1@5 [1 2 3] of [2 3 1] +[3] -[1]', 'no change'],
  ['a new replica in another life', "1 2 3'", '1@5 [1 2 3] of [2 3 1] +[3] -[1]', 'no change'],
  ['more replicas', '1 2 3', '1@5 [1 2 3] of [1 2 3] +[2 3]', '1@5 [1 2 3] of [1 2 3]'],
  ['fewer replicas', '1 2 3', '1@5 [1 2 3] of [1 2 3] -[3]', '1@6 [1 2] of [1 2]'],
  ['fewer replicas, of which one is not in sync', '1 2 3', '3@5 [1 3] of [1 2 3] -[3]', 'no change'],
  ['the first new one on its way out', '1 2! 3', '1@5 [1 2 3] of [2 3 1] +[2 3] -[1]', '3@6 [2 3] of [2 3]'],
  ['the first new one short of space', '1 2_ 3', '1@5 [1 2 3] of [2 3 1] +[2 3] -[1]', '3@6 [2 3] of [2 3]'],
  ['all new ones on their way out', '1 2! 3!', '1@5 [1 2 3] of [2 3 1] +[2 3] -[1]', '2@6 [2 3] of [2 3]'],
  ['no leader', '1 2 3', '-@5 [1] of [2 3 1] +[2 3] -[1]', 'no change'],
])('completes a reassignment once its new replicas are in sync: %s', (_what, alive, before, after) => {
  const image = imageOf(alive, topicOf([partition(before)]))
  expect(decideReassignments(image).map(text)).toEqual(after === 'no change' ? [] : [after])
})

test.each([
  // what is asked                              alive      before                              target     after
  ['other replicas', '1 2 3 4', '1@5 [1 2 3] of [1 2 3]', '4 2 3', '1@5 [1 2 3] of [4 2 3 1] +[4] -[1]'],
  ['another order', '1 2 3', '1@5 [1 2 3] of [1 2 3]', '3 2 1', '1@5 [1 2 3] of [3 2 1]'],
  ['more replicas', '1 2 3', '1@5 [1] of [1]', '1 2 3', '1@5 [1] of [1 2 3] +[2 3]'],
  ['fewer replicas', '1 2 3', '1@5 [1 2 3] of [1 2 3]', '1 2', '1@5 [1 2 3] of [1 2 3] -[3]'],
  ['what is there', '1 2 3', '1@5 [1 2 3] of [1 2 3]', '1 2 3', 'no change'],
  ['what is under way', '1 2 3', '1@5 [1 2] of [2 3 1] +[3] -[1]', '2 3', 'no change'],
  ['to take it back', '1 2 3', '1@5 [1 2] of [2 3 1] +[3] -[1]', null, '1@6 [1 2] of [2 1]'],
  [
    'to take it back when it is nearly done',
    '1 2 3',
    '1@5 [1 2 3] of [2 3 1] +[3] -[1]',
    null,
    '1@6 [1 2] of [2 1]',
  ],
  [
    'to take it back from a new leader',
    '1 2 3',
    '3@5 [2 3 1] of [2 3 1] +[3] -[1]',
    null,
    '2@6 [2 1] of [2 1]',
  ],
  [
    'to take it back from a new leader with 2 in another life',
    "1 2' 3",
    '3@5 [2 3 1] of [2 3 1] +[3] -[1]',
    null,
    '1@6 [2 1] of [2 1]',
  ],
  [
    'a third broker instead',
    '1 2 3 4',
    '1@5 [1 2] of [2 3 1] +[3] -[1]',
    '2 4',
    '1@6 [1 2] of [2 4 1] +[4] -[1]',
  ],
  ['the former ones, named', '1 2 3', '1@5 [1 2] of [2 3 1] +[3] -[1]', '1 2', '1@6 [1 2] of [1 2]'],
  [
    'a replica that is down to stay',
    '1 2 4',
    '1@5 [1 2] of [1 2 3]',
    '4 2 3',
    '1@5 [1 2] of [4 2 3 1] +[4] -[1]',
  ],
  ['a new replica while nobody leads', '2 4', '-@5 [1] of [1 2]', '1 4', '-@5 [1] of [1 4 2] +[4] -[2]'],
])('begins, changes or cancels a reassignment: %s', (_what, alive, before, target, after) => {
  const topic = topicOf([partition(before)])
  const decision = reassign(
    imageOf(alive, topic),
    topic,
    topic.partitions[0]!,
    target === null ? null : ids(target),
  )
  expect(decision === undefined ? 'no change' : text(decision)).toBe(after)
  if (decision !== undefined) expect(decision.next.isrRevision).toBe(STATE_REVISION)
})

test.each([
  ['1 2 3', '1@5 [1 2 3] of [1 2 3]', '', 'INVALID_REPLICA_ASSIGNMENT', 'no replicas are given'],
  ['1 2 3', '1@5 [1 2 3] of [1 2 3]', '1 2 1', 'INVALID_REPLICA_ASSIGNMENT', '[1, 2, 1] name a broker twice'],
  [
    '1 2 3',
    '1@5 [1 2 3] of [1 2 3]',
    '1 2 3 3',
    'INVALID_REPLICA_ASSIGNMENT',
    '4 replicas: there are 3 brokers',
  ],
  ['1 2 3', '1@5 [1 2 3] of [1 2 3]', '1 2 9', 'INVALID_REPLICA_ASSIGNMENT', 'broker 9; alive are [1, 2, 3]'],
  ['1 2 3', '1@5 [1 2 3] of [1 2 3]', '-1 2', 'INVALID_REPLICA_ASSIGNMENT', 'broker -1'],
  ['1 2 3', '1@5 [1 2 3] of [1 2 3]', null, 'NO_REASSIGNMENT_IN_PROGRESS', 't-0 is not being reassigned'],
  ['1 2 3', '3@5 [3] of [2 3 1] +[3] -[1]', null, 'INVALID_REPLICA_ASSIGNMENT', 'only [3] are in sync'],
  ["1' 2 3", '3@5 [3 1] of [2 3 1] +[3] -[1]', null, 'INVALID_REPLICA_ASSIGNMENT', 'only [3, 1] are in sync'],
  // Replica 3 has every record. Broker 1 has restarted and lost some, but the controller has not noticed that yet.
  ["1' 2 4", '-@5 [3 1] of [3 1] +[3] -[1]', '4', 'INVALID_REPLICA_ASSIGNMENT', 'only [3, 1] are in sync'],
  ["1' 2 3 4", '1@5 [3 1] of [3 1] +[3] -[1]', '4', 'INVALID_REPLICA_ASSIGNMENT', 'only [3, 1] are in sync'],
])('with the brokers %s, refuses to reassign %s to %s', (alive, before, target, error, detail) => {
  const topic = topicOf([partition(before)])
  const image = imageOf(alive, topic)
  expect(() => reassign(image, topic, topic.partitions[0]!, target === null ? null : ids(target))).toThrow(
    expect.objectContaining({ error, detail: expect.stringContaining(detail) }),
  )
})

test('refuses to reassign a partition whose first state is not written yet', () => {
  const topic = topicOf([{ ...partition('-@0 [] of [1 2]'), stateRevision: 0 }])
  expect(() => reassign(imageOf('1 2 3', topic), topic, topic.partitions[0]!, [3])).toThrow(
    expect.objectContaining({ error: 'LEADER_NOT_AVAILABLE' }),
  )
})

test('writes a topic once for all decided partitions, and keeps the other ones', () => {
  const topic = topicOf(
    ['1@5 [1 2] of [1 2]', '1@5 [1 2 3] of [1 2 3] +[3]', '1@5 [1 2] of [3 2 1] +[3] -[1]'].map(partition),
  )
  const image = imageOf('1 2 3', topic, topicOf([partition('1@5 [1 2] of [1 2]')], 'other'))
  const [change, ...others] = topicChanges(image, decideReassignments(image))
  expect(others).toEqual([])
  expect(change).toMatchObject({ key: '/brokers/topics/t', modRevision: 7 })
  expect(decodeTopic(change!.value)).toEqual({
    id: 'id-t',
    assignment: [
      [1, 2],
      [1, 2, 3],
      [3, 2, 1],
    ],
    reassignments: new Map([[2, { addingReplicas: [3], removingReplicas: [1] }]]),
  })
})

test('completes only as many reassignments at once as fit into a transaction', () => {
  const partitions = Array.from({ length: 90 }, (_, index) => partition('1@5 [1 2 3] of [1 2 3] +[3]', index))
  expect(decideReassignments(imageOf('1 2 3', topicOf(partitions)))).toHaveLength(40)
})

test('refuses two replicas on one node, and names the tool that plans by nodes', () => {
  const topic = topicOf([partition('1@5 [1 2] of [1 2]')])
  const onNodes = brokers('1 2 1002')
  onNodes.set(1002, { ...onNodes.get(1002)!, node: 2 })
  expect(() =>
    reassign({ ...imageOf('', topic), brokers: onNodes }, topic, topic.partitions[0]!, [1002, 2]),
  ).toThrow(/1002 and 2 run on node 2.*brokerkit's kafka-reassign-partitions --generate/)
})
