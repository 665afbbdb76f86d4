/** Faults of the quorum, the partitions and the network. */
import { decodeBroker, encodeBroker, encodeTopic } from '../../../../broker/metadata/keys.ts'
import { encodeConfigs } from '../../../../broker/metadata/json-values.ts'
import type { ClusterFacts } from '../../../../provision/watch/facts.ts'
import { BROKER_UNIT, QUORUM_UNIT } from '../../../../provision/commands/host-layout.ts'
import { GIB, NOW_MS, facts, host, node, unit, viewOf } from '../../../support/cluster-facts.ts'
import { encodedBroker } from '../../../support/fake-brokers.ts'
import { rebalanceThrottle } from '../../../../provision/membership/throttle.ts'
import { said, ended, secure, withoutNode2, withTopic, type Case } from './clusters.ts'

function members(
  change: (member: NonNullable<ClusterFacts['view']>['members'][number]) => object,
): ClusterFacts['view'] {
  const view = viewOf()
  return {
    ...view,
    members: view.members.map((member) => (member.node === 2 ? { ...member, ...change(member) } : member)),
  }
}

function status(fields: object): ClusterFacts['view'] {
  return members(({ status }) => ({ status: { ...status!, ...fields } }))
}

const LISTENING = {
  '/brokers/ids/3': encodeBroker({
    ...decodeBroker(encodedBroker()),
    endpoints: [{ listener: 'BROKERS', host: '10.0.1.13', port: 9091, securityProtocol: 'SSL' }],
  }),
}

const TOGETHER = {
  '/brokers/topics/orders': encodeTopic({ id: 'bxG99n83Suy3ANMlsalfZA', assignment: [[1, 2, 1002]] }),
}

/** Returns a cluster in which this machine reaches broker 1, but not broker 2 at this address. */
function unreachedAt(address: string, here: 'refused' | 'unknown name'): ClusterFacts {
  const port = { listener: 'CLIENTS', port: 9092, fromNodes: new Map() }
  const { nodes, ...others } = facts()
  return {
    ...others,
    nodes: nodes.map((one) => ({ ...one, advertised: [one.address, 'kafka-2'] })),
    clientPorts: [
      { ...port, broker: 1, host: '10.0.1.11', here: 'open' },
      { ...port, broker: 2, host: address, here },
    ],
  }
}

const THROTTLED = {
  '/config/brokers/2': encodeConfigs(new Map([['follower.replication.throttled.rate', '1024']])),
  '/config/topics/orders': encodeConfigs(new Map([['follower.replication.throttled.replicas', '*']])),
}
const REBALANCING = new Map(
  Object.entries(
    rebalanceThrottle({ topics: new Map(), brokerConfigs: new Map() }, [], { sending: 5, receiving: 5 })!
      .brokers as Record<string, string>,
  ),
)
const throttled = (isr: readonly number[]): ClusterFacts =>
  facts(undefined, { view: viewOf({ partitions: [{ leader: 1, isr }], entries: THROTTLED }) })

export const REPLICATION_CASES: readonly Case[] = [
  ['state-topic-deletes', withTopic('__consumer_offsets', [1, 2, 3]), { severity: 'warning' }],
  [
    'no-spare-replica',
    withTopic('clicks', [1, 2]),
    { problem: '1 partition without a spare replica: clicks-0 (2 replicas, 2 needed)' },
  ],
  ['single-replica', withTopic('clicks', [1]), { problem: '1 topic with only one replica: clicks' }],
  [
    'host-unreachable',
    facts('unreachable', withoutNode2),
    {
      node: 2,
      severity: 'critical',
      problem: expect.stringContaining('did not answer') as string,
      command: expect.stringContaining('replace-node --node 2') as string,
    },
  ],
  ['ssh-fails', facts('unreachable'), { node: 2, severity: 'warning' }],
  [
    'ssh-fails',
    facts(undefined, {
      nodes: facts().nodes.with(1, {
        ...node(2, undefined),
        trouble: { code: 'sudo', line: 'ann ALL=(ALL) NOPASSWD:ALL', file: '/etc/sudoers.d/90-ann' },
      }),
    }),
    {
      command: "as root at the machine's console: echo 'ann ALL=(ALL) NOPASSWD:ALL' > /etc/sudoers.d/90-ann",
    },
  ],
  ['client-port-blocked', unreachedAt('10.0.1.12', 'refused'), { node: 2, severity: 'critical' }],
  [
    'wrong-advertised-address',
    unreachedAt('10.0.1.99', 'refused'),
    { command: 'npm run provision -- apply' },
  ],
  [
    'wrong-advertised-address',
    unreachedAt('kafka-2', 'unknown name'),
    { command: expect.stringMatching(/^add kafka-2 to DNS/) as string },
  ],
  [
    'quorum-port-blocked',
    facts(host({ unreachedMembers: [11, 13].map((end) => ({ address: `10.0.1.${end}`, port: 2380 })) })),
    {
      node: 2,
      problem: 'node 2 cannot connect to port 2380 of node 1; node 2 cannot connect to port 2380 of node 3',
    },
  ],
  [
    'rack-holds-quorum',
    { ...facts(), nodes: facts().nodes.map((node) => ({ ...node, rack: node.id === 2 ? 'b' : 'a' })) },
    { problem: '2 of 3 nodes are in the rack or zone a: nodes 1, 3' },
  ],
  [
    'quorum-port-blocked',
    facts(host({ unreachedMembers: [{ address: '10.0.1.13', port: 2380, isSilent: true }] })),
    { problem: 'node 2 cannot connect to port 2380 of node 3' },
  ],
  [
    'throttle-left',
    throttled([1, 2, 3]),
    {
      severity: 'notice',
      command: expect.stringContaining(
        'name 2 --delete-config follower.replication.throttled.rate',
      ) as string,
    },
  ],
  [
    'throttle-left',
    facts(undefined, {
      view: viewOf({ entries: { '/config/brokers/<default>': encodeConfigs(REBALANCING) } }),
    }),
    { severity: 'notice', command: 'npm run provision -- rebalance' },
  ],
  [
    'throttle-left',
    facts(undefined, {
      view: viewOf({
        partitions: [{ leader: 1, isr: [1, 2, 3] }],
        entries: {
          ...THROTTLED,
          '/config/brokers/<default>': encodeConfigs(new Map([['brokerkit.throttle.abc', '']])),
        },
      }),
    }),
    { command: expect.stringContaining('click Remove the throttle') as string },
  ],
  ['throttle-left', throttled([1, 3]), { severity: 'warning' }],
  ['node-cut-off', facts(undefined, withoutNode2), { node: 2, severity: 'critical' }],
  [
    'certificate-expired',
    facts(host({ certificates: [{ use: 'the broker', path: '/x.pem', expiresMs: NOW_MS - 1 }] })),
    { severity: 'critical' },
  ],
  ['quorum-without-majority', facts(undefined, { view: undefined }), { node: null, severity: 'critical' }],
  ['quorum-without-majority', facts(undefined, { view: { ...viewOf(), image: undefined } }), { node: null }],
  [
    'quorum-full',
    facts(undefined, { view: status({ errors: ['memberID:1 alarm:NOSPACE'] }) }),
    { node: null, severity: 'critical' },
  ],
  [
    'quorum-corrupt',
    facts(undefined, { view: status({ errors: ['memberID:1 alarm:CORRUPT'] }) }),
    { severity: 'critical' },
  ],
  [
    'quorum-down',
    facts(host({}, { [QUORUM_UNIT]: unit({ active: 'failed', result: 'exit-code' }) })),
    { node: 2, problem: "the quorum's member on node 2 does not run: quorum.service is failed (exit-code)" },
  ],
  [
    'quorum-member-unwell',
    facts(undefined, { view: members(() => ({ healthy: false, detail: 'ECONNRESET' })) }),
    { node: 2, problem: "the quorum's member on node 2 is not healthy: ECONNRESET" },
  ],
  [
    'quorum-nearly-full',
    facts(undefined, { view: status({ dbBytes: 1.7 * GIB }) }),
    { node: 2, problem: "the quorum's database on node 2 takes 85 % of its quota" },
  ],
  ['quorum-versions', facts(undefined, { view: status({ version: '3.5.1' }) }), { node: null }],
  [
    'set-brokers-unfinished',
    facts(host({ processes: 2 })),
    { problem: 'the nodes run different numbers of brokers: 1 on nodes 1 and 3; 2 on node 2' },
  ],
  [
    'replicas-on-one-node',
    facts(undefined, { view: viewOf({ partitions: [{ leader: 1, isr: [1, 2, 1002] }], entries: TOGETHER }) }),
    { problem: '1 partition with two replicas on one node: orders-0 (brokers 2 and 1002 of node 2)' },
  ],
  ['no-controller', facts(undefined, { view: viewOf({ controller: 9 }) }), { node: null }],
  [
    'partitions-offline',
    facts(undefined, { view: viewOf({ partitions: [{ leader: -1, isr: [2] }] }) }),
    { problem: '1 partition without a leader: orders-0 (replicas 1, 2, 3; in sync 2)' },
  ],
  [
    'partitions-under-min-isr',
    facts(undefined, { view: viewOf({ partitions: [{ leader: 1, isr: [1] }] }) }),
    { severity: 'critical' },
  ],
  [
    'partitions-under-replicated',
    facts(undefined, { view: viewOf({ partitions: [{ leader: 1, isr: [1, 3] }] }) }),
    { severity: 'warning' },
  ],
  [
    'certificate-expired',
    ended(QUORUM_UNIT, '{"level":"fatal","error":"tls: x509: certificate has expired or is not yet valid"}'),
    {},
  ],
  [
    'quorum-reset',
    facts(undefined, { view: viewOf({ clusterId: null }) }),
    { command: 'npm run provision -- recover-quorum' },
  ],
  [
    'quorum-reset',
    ended(BROKER_UNIT, 'broker cannot start: the quorum that this broker reached knows no cluster'),
    {},
  ],
  [
    'quorum-data-lost',
    facts(host({ memberLoss: 'they are gone' }), withoutNode2),
    { command: 'npm run provision -- replace-node --node 2' },
  ],
  [
    'quorum-went-back',
    said(BROKER_UNIT, '{"msg":"the metadata quorum went back to an earlier state"}'),
    { severity: 'notice' },
  ],
  [
    'quorum-mixed',
    {
      ...said(QUORUM_UNIT, '{"msg":"request sent was ignored due to cluster ID mismatch"}'),
      ...withoutNode2,
    },
    {},
  ],
  ['quorum-full', ended(BROKER_UNIT, 'broker cannot start: the metadata quorum is full (NOSPACE)'), {}],
  ['quorum-corrupt', ended(QUORUM_UNIT, '{"level":"fatal","error":"walpb: crc mismatch"}'), {}],
  [
    'quorum-corrupt',
    ended(BROKER_UNIT, 'broker cannot start: 10.0.1.11:2379: etcdserver: corrupt cluster'),
    {},
  ],
  ['quorum-slow', said(QUORUM_UNIT, '{"msg":"slow fdatasync","took":"1.2s"}'), {}],
  [
    'quorum-slow',
    said(BROKER_UNIT, '{"msg":"the metadata quorum took long to answer: its disks or its network are slow"}'),
    {},
  ],
  [
    'unclean-election',
    said(BROKER_UNIT, '{"msg":"elected leaders that were not in sync, records may be lost"}'),
    {},
  ],
  [
    'brokers-port-blocked',
    secure({ unreached: ['10.0.1.11', '10.0.1.13'] }, {}, viewOf({ entries: LISTENING })),
    { problem: 'node 2 cannot connect to port 9091 of node 3' },
  ],
]
