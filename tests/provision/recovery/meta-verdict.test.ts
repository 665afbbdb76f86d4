import {
  decideOn,
  judge,
  refusal,
  type DirectoryEvidence,
  type Evidence,
} from '../../../provision/recovery/meta-verdict.ts'

const OURS = 'ours-aaaaaaaaaaaaaaaaa'
const OTHER = 'other-bbbbbbbbbbbbbbbb'

function directory(parts: Partial<DirectoryEvidence> = {}): DirectoryEvidence {
  return {
    path: '/logs',
    clusterId: OTHER,
    nodeId: 2,
    hasMetaProperties: true,
    isReadable: true,
    topicIds: ['t1', 't2'],
    ...parts,
  }
}

function extra(parts: Partial<DirectoryEvidence> = {}): DirectoryEvidence {
  return directory({ path: '/logs/broker.1002', broker: 1002, nodeId: 1002, clusterId: OURS, ...parts })
}

function evidence(parts: Partial<Evidence> = {}): Evidence {
  return {
    node: 2,
    configuredNodeId: 2,
    quorum: { clusterId: OURS, topicIds: new Set(['t1', 't2', 't3']) },
    directories: [directory()],
    peers: [
      { node: 1, clusterId: OURS },
      { node: 3, clusterId: OURS },
    ],
    ...parts,
  }
}

const rows: [string, Partial<Evidence>, string, RegExp][] = [
  [
    'the quorum knows the topics, the peers agree with it: the file is wrong',
    {},
    'repair meta.properties',
    /says other-\S+, the quorum says ours-\S+; the quorum knows the topic ids of 2 of its 2 partitions; node 1, 3 agree/,
  ],
  [
    'some topics were deleted while the node was down',
    { directories: [directory({ topicIds: ['t1', 'deleted'] })] },
    'repair meta.properties',
    /1 of its 2 partitions/,
  ],
  ['no peer can be asked, but the topics are known', { peers: [] }, 'repair meta.properties', /2 of its 2/],
  [
    'an empty folder',
    { directories: [directory({ topicIds: [] })] },
    'repair meta.properties',
    /has no records that could belong to another cluster/,
  ],
  [
    'only one of two folders is wrong',
    { directories: [directory({ path: '/a', clusterId: OURS }), directory({ path: '/b' })] },
    'repair meta.properties',
    /^\/b\/meta/,
  ],
  ['nothing is wrong', { directories: [directory({ clusterId: OURS })] }, 'none', /agrees with the quorum/],
  [
    'no cluster.id line: the broker fills it in',
    { directories: [directory({ clusterId: undefined })] },
    'none',
    /nothing contradicts the quorum .* the broker writes/,
  ],
  [
    'no file, and records that the quorum knows: the broker writes it',
    {
      directories: [
        directory({ clusterId: undefined, nodeId: undefined, hasMetaProperties: false, isReadable: false }),
      ],
    },
    'none',
    /The cluster id is missing in \/logs: the broker writes it/,
  ],
  [
    'no file, and records that the quorum does not know',
    {
      directories: [
        directory({ clusterId: undefined, hasMetaProperties: false, isReadable: false, topicIds: ['x1'] }),
      ],
    },
    'refuse data',
    /knows the topic id of none of them: they belong to an unknown cluster/,
  ],
  [
    'an empty file beside records that the quorum knows',
    { directories: [directory({ clusterId: undefined, nodeId: undefined, isReadable: false })] },
    'repair meta.properties',
    /\/logs\/meta.properties is empty, or cannot be read; the quorum knows the topic ids of 2 of its 2/,
  ],
  [
    'an empty file beside records that it does not know',
    {
      directories: [
        directory({ clusterId: undefined, nodeId: undefined, isReadable: false, topicIds: ['x1'] }),
      ],
    },
    'refuse data',
    /knows the topic id of none/,
  ],
  [
    'a host that was cloned from another one',
    {
      directories: [directory({ clusterId: OURS, nodeId: 3, directoryId: 'dir-3' })],
      peers: [{ node: 3, clusterId: OURS, directoryIds: ['dir-3'] }],
    },
    'refuse node.id',
    /is a copy of a disk of node 3, which has the original \(directory.id=dir-3\): this host was cloned/,
  ],
  [
    'topics of another cluster',
    { directories: [directory({ topicIds: ['x1', 'x2'] })] },
    'refuse data',
    /records of 2 partitions, but the quorum \(ours-\S+\) knows the topic id of none of them: they belong to the cluster other/,
  ],
  [
    'records without topic ids prove nothing',
    { directories: [directory({ topicIds: [undefined, undefined] })] },
    'refuse data',
    /knows the topic id of none/,
  ],
  [
    'one folder is ours, another has strange records',
    { directories: [directory({ path: '/a' }), directory({ path: '/b', topicIds: ['x1'] })] },
    'refuse data',
    /^\/b has records/,
  ],
  [
    'the peers were in the node’s cluster, too: the quorum was replaced',
    {
      peers: [
        { node: 1, clusterId: OTHER },
        { node: 3, clusterId: OTHER },
      ],
      quorum: { clusterId: OURS, topicIds: new Set() },
    },
    'refuse quorum',
    /the quorum says ours-\S+, but node 1, 3 also belonged to another cluster \(other/,
  ],
  [
    'an empty folder does not make a replaced quorum right',
    {
      directories: [directory({ topicIds: [] })],
      peers: [
        { node: 1, clusterId: OTHER },
        { node: 3, clusterId: undefined },
      ],
    },
    'refuse quorum',
    /node 1 also belonged to another cluster/,
  ],
  [
    'the records of another node',
    { directories: [directory({ nodeId: 3 })] },
    'refuse node.id',
    /meta.properties names node 3: these are the records of another node/,
  ],
  [
    'the file of an extra broker is wrong',
    { directories: [directory({ clusterId: OURS }), extra({ clusterId: OTHER })] },
    'repair meta.properties',
    /^\/logs\/broker\.1002\/meta/,
  ],
  [
    'the first broker has no records, but an extra broker has those of another cluster',
    { directories: [directory({ topicIds: [] }), extra({ clusterId: OTHER, topicIds: ['x1'] })] },
    'refuse data',
    /^\/logs\/broker\.1002 has records/,
  ],
  [
    'an extra broker has the file of the first broker',
    { directories: [extra({ nodeId: 2 })] },
    'refuse node.id',
    /is for broker 1002, but its meta.properties names broker 2 of the same node/,
  ],
  [
    "the folder of another node's broker",
    { directories: [extra({ broker: 1003, nodeId: undefined })] },
    'refuse node.id',
    /belongs to broker 1003: these are the records of another node/,
  ],
  [
    "an empty folder of another node's broker",
    { directories: [extra(), extra({ broker: 1003, nodeId: 1003, clusterId: OTHER, topicIds: [] })] },
    'none',
    /agrees with the quorum/,
  ],
  ['server.properties of another node', { configuredNodeId: 3 }, 'refuse node.id', /says node.id=3/],
  ['no majority', { quorum: undefined }, 'refuse unknown', /no majority of the quorum answers/],
  [
    'a quorum that has lost its data',
    { quorum: { clusterId: undefined, topicIds: new Set() } },
    'refuse unknown',
    /it is new or has lost its data/,
  ],
]

test.each(rows)('recover-meta gives the right verdict: %s', (_, parts, outcome, because) => {
  const verdict = judge(evidence(parts))
  expect(verdict.because).toMatch(because)
  expect([verdict.action, ...('wrong' in verdict ? [verdict.wrong] : [])].join(' ')).toBe(outcome)
})

test('recover-meta repairs only the folders whose meta.properties is wrong', () => {
  const verdict = judge(
    evidence({ directories: [directory({ path: '/a', clusterId: OURS }), directory({ path: '/b' })] }),
  )
  expect(verdict).toMatchObject({ action: 'repair', directories: ['/b'] })
})

describe('foreign records', () => {
  const clone = {
    directories: [directory({ clusterId: OURS, nodeId: 3, directoryId: 'dir-3' })],
    peers: [{ node: 3, clusterId: OURS, directoryIds: ['dir-3'] }],
  }
  const strange = { directories: [directory({ topicIds: ['x1'] }), extra()] }

  test.each<[string, Partial<Evidence>, string[]]>([
    ['a clone', clone, ['set aside', 'set aside']],
    ['a clone in the place of a last copy', { ...clone, onlyHere: ['a-0'] }, ['refuse', 'set aside']],
    ['a swapped disk', { ...clone, peers: [] }, ['refuse', 'set aside']],
    ["another cluster's disk", strange, ['refuse', 'set aside']],
    ['a replaced quorum', { ...strange, peers: [{ node: 1, clusterId: OTHER }] }, ['refuse', 'refuse']],
    ['a wrong node.id in the settings', { ...clone, configuredNodeId: 3 }, ['refuse', 'refuse']],
    ["Kafka's directory", { directories: [directory({ isKafkas: true, nodeId: 7 })] }, ['refuse', 'refuse']],
    ['a wrong file', {}, ['repair', 'repair']],
  ])('%s, without and with --set-aside', (_, parts, actions) => {
    const verdicts = [false, true].map((isAsked) => decideOn(evidence(parts), isAsked))
    expect(verdicts.map(({ action }) => action)).toEqual(actions)
    expect(JSON.stringify(verdicts[0]).includes('--set-aside')).toBe(actions[0] !== actions[1])
  })

  test('do not include the folders of extra brokers with our records', () => {
    expect(decideOn(evidence(strange), true)).toMatchObject({ directories: ['/logs'] })
  })
})

test('every refusal says what is wrong and what to do', () => {
  const refused = rows
    .map(([, parts]) => judge(evidence(parts)))
    .filter((verdict) => verdict.action === 'refuse')
  expect(refused.length).toBeGreaterThan(5)
  for (const verdict of refused) {
    expect(refusal(2, verdict)).toContain('Nothing was changed on node 2')
    expect(verdict.advice.length).toBeGreaterThan(40)
  }
})
