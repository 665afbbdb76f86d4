/** `status`, `doctor` and `self-test` for three nodes with two brokers each. */
import { encodeConfigs } from '../../../broker/metadata/json-values.ts'
import { encodePartitionState, encodeTopic } from '../../../broker/metadata/keys.ts'
import { BROKER_UNIT } from '../../../provision/commands/host-layout.ts'
import { diagnose } from '../../../provision/watch/diagnosis.ts'
import { blockedExtraPorts } from '../../../provision/watch/extra-ports.ts'
import type { ClusterFacts, HostFacts } from '../../../provision/watch/facts.ts'
import { judge } from '../../../provision/watch/self-test-verdict.ts'
import { formatStatus } from '../../../provision/watch/status-text.ts'
import { statusFrom } from '../../../provision/watch/status.ts'
import {
  NOW_MS,
  facts,
  host,
  node,
  unit,
  viewOf,
  viewWithout,
  type ClusterState,
} from '../../support/cluster-facts.ts'
import { ScriptedHost } from '../../support/scripted-host.ts'

const ALL = [1, 2, 3, 1001, 1002, 1003]
const SPREAD = [
  [1, 2, 3],
  [1002, 1003, 1001],
]

interface Scene extends Pick<ClusterState, 'brokers' | 'short' | 'controller' | 'entries'> {
  readonly second?: Partial<HostFacts>
  readonly assignment?: readonly (readonly number[])[]
  readonly reassignments?: Parameters<typeof encodeTopic>[0]['reassignments']
  /** Default: the replicas whose brokers are registered. */
  readonly isr?: readonly number[]
}

function stateOf({
  brokers = ALL,
  assignment = SPREAD,
  reassignments = new Map(),
  isr,
  ...rest
}: Scene): ClusterState {
  const states = assignment.map((replicas, index): [string, string] => {
    const inSync = isr ?? replicas.filter((id) => brokers.includes(id))
    const state = { leader: inSync[0]!, leaderEpoch: 0, isr: inSync }
    return [`/brokers/topics/orders/partitions/${index}/state`, encodePartitionState(state, 1)]
  })
  const topic = encodeTopic({ id: 'bxG99n83Suy3ANMlsalfZA', assignment, reassignments })
  return {
    ...rest,
    brokers,
    entries: { '/brokers/topics/orders': topic, ...Object.fromEntries(states), ...rest.entries },
  }
}

function cluster(scene: Scene = {}): ClusterFacts {
  const nodes = [1, 2, 3].map((id) => node(id, host({ processes: 2, ...(id === 2 && scene.second) })))
  return facts(undefined, { nodes, view: viewOf(stateOf(scene)) })
}

function without(...ids: readonly number[]): number[] {
  return ALL.filter((id) => !ids.includes(id))
}

function logged(minutesAgo: number, ...messages: readonly string[]): Partial<HostFacts> {
  const lastWords = messages.map(
    (msg) =>
      ({
        unit: BROKER_UNIT,
        timeMs: NOW_MS - minutesAgo * 60_000,
        text: JSON.stringify({ extraBrokerId: 1002, reason: 'it was ended by SIGKILL', msg }),
      }) as const,
  )
  return { lastWords }
}

const ENDED = 'extra broker ended; starting it again'
const HANGS = 'extra broker hangs; killing it'

test('status has one row for each node, and its JSON has the brokers', () => {
  expect(diagnose(cluster())).toEqual([])
  const status = statusFrom(cluster({ brokers: without(1002), controller: 1003 }), [], null)
  expect(formatStatus(status).split('\n').slice(2, 9)).toEqual([
    'node  address    quorum  broker          disk  full in  certs  clock',
    '1     10.0.1.11  member  serving 2/2     20 %  75 d     -      +2 ms',
    '2     10.0.1.12  leader  serving 1/2     20 %  75 d     -      +2 ms',
    '3     10.0.1.13  member  controller 2/2  20 %  75 d     -      +2 ms',
    '',
    'quorum      3 of 3 members healthy, node 2 leads, database 1.1 MiB',
    'brokers     5 of 6 registered, release 3f2a91c8d0e1',
  ])
  expect(status).toMatchObject({ controller: 1003, controllerNode: 3 })
  expect(status.nodes[1]).toMatchObject({
    leads: 0,
    replicas: 2,
    brokers: [
      { id: 2, port: 9092, state: 'serving', leads: 0, replicas: 1 },
      { id: 1002, port: 10092, state: 'missing', leads: 0, replicas: 1 },
    ],
  })
})

test('the widest rows still fit into 80 columns', () => {
  const certificates = [{ use: 'the member', path: '/p', expiresMs: 0 }]
  const wide = cluster({ second: { certificates, clock: { clockOffsetMs: -9_999, clockErrorMs: 1 } } })
  const nodes = [...wide.nodes.slice(0, 2), { ...node(3, undefined), address: '192.168.100.103' }]
  const lines = formatStatus(statusFrom({ ...wide, nodes }, [], null)).split('\n')
  expect(lines.filter(({ length }) => length > 80)).toEqual([])
})

test('a node that is stopped or off is one finding, and the partitions name it', () => {
  const brokers = without(2, 1002)
  const stopped = cluster({
    brokers,
    second: { units: host({}, { [BROKER_UNIT]: unit({ active: 'inactive' }) }).units },
  })
  const nodes = stopped.nodes.with(1, node(2, undefined))
  const off = { ...stopped, nodes, view: viewWithout(2, stateOf({ brokers })) }
  const partitions = {
    problem:
      '2 partitions with a replica out of sync: orders-0 (replicas 1, 2, 3; in sync 1, 3), ' +
      'orders-1 (replicas 1002, 1003, 1001; in sync 1003, 1001; waits for node 2)',
    cause: 'node 2 is missing.',
  }
  expect(diagnose(stopped)).toMatchObject([
    { kind: 'broker-down', node: 2, problem: 'broker.service on node 2 (2 brokers) is stopped' },
    partitions,
  ])
  expect(diagnose(off)).toMatchObject([{ kind: 'host-unreachable', node: 2 }, partitions])
})

test('an extra broker that ends again and again is one finding of its node, with the reason', () => {
  expect(diagnose(cluster({ brokers: without(1002), second: logged(1, ENDED, ENDED) }))).toMatchObject([
    {
      kind: 'extra-broker-missing',
      node: 2,
      problem:
        'broker 1002 of node 2 is not registered in the quorum. It was started again 2 times in the last hour: it was ended by SIGKILL',
      command: expect.stringContaining('restart --node 2'),
    },
    { cause: 'broker 1002 of node 2 is missing.' },
  ])
})

test('restarts of an extra broker are a notice, then a warning, and are forgotten after an hour', () => {
  expect(diagnose(cluster({ second: logged(5, HANGS, ENDED) }))).toMatchObject([
    { severity: 'notice', problem: 'broker 1002 of node 2 was started again once in the last hour: it hung' },
  ])
  expect(diagnose(cluster({ second: logged(5, HANGS, ENDED, ENDED, ENDED) }))).toMatchObject([
    {
      severity: 'warning',
      problem: expect.stringMatching(/3 times in the last hour: it was ended by SIGKILL$/),
    },
  ])
  expect(diagnose(cluster({ second: logged(61, ENDED, ENDED, ENDED) }))).toEqual([])
})

test('only the last process of an extra broker counts', () => {
  const endedBy = (...reasons: readonly string[]): Partial<HostFacts> => ({
    lastWords: reasons
      .flatMap((reason) => [
        JSON.stringify({
          level: 'error',
          brokerId: 1002,
          err: { message: reason },
          msg: 'broker cannot start',
        }),
        `broker cannot start: ${reason}`,
        JSON.stringify({ level: 'error', extraBrokerId: 1002, reason, msg: ENDED }),
      ])
      .map((text) => ({ unit: BROKER_UNIT, timeMs: NOW_MS - 60_000, text })),
  })
  const kinds = (scene: Scene): string[] => diagnose(cluster(scene)).map(({ kind }) => kind)
  expect(kinds({ second: endedBy('EADDRINUSE') })).toEqual(['extra-broker-restarted'])
  expect(kinds({ second: endedBy('EADDRINUSE', 'EACCES'), brokers: without(1002) })).toEqual([
    'permission-denied',
    'partitions-under-replicated',
  ])
})

test('replicas of a broker that its node does not start need a higher number', () => {
  expect(diagnose(cluster({ assignment: [[1, 2002, 3]] }))[0]).toMatchObject({
    problem: 'broker 2002 of node 2 does not run, but has 1 replica',
    command: expect.stringContaining('set-brokers 3;'),
  })
})

test('two replicas on a node are no finding during a move, but count once for min.insync.replicas', () => {
  const reassignments = new Map([[0, { addingReplicas: [1001], removingReplicas: [1] }]])
  const moving = { assignment: [[1001, 2, 3, 1]], reassignments }
  expect(diagnose(cluster(moving))).toEqual([])
  expect(statusFrom(cluster({ ...moving, isr: [1, 1001] }), [], null).underMinIsr).toBe(1)
})

test('unused extra brokers are a notice with the number of cluster.yaml, unless there are few replicas', () => {
  const unused = (partitions: number): ClusterFacts =>
    cluster({ assignment: Array.from({ length: partitions }, () => [1, 2, 3]) })
  expect(diagnose(unused(3))).toEqual([])
  expect(diagnose({ ...unused(4), wantedProcesses: 3 })).toMatchObject([
    {
      severity: 'notice',
      problem:
        "extra brokers have none of their node's replicas: 1001 on node 1; 1002 on node 2; 1003 on node 3",
      command: expect.stringMatching(/^npm run provision -- set-brokers 3; if you were lowering/),
    },
  ])
})

test('an extra broker without disk space, or with open listeners, counts for its node', () => {
  expect(diagnose(cluster({ short: [1002] }))).toMatchObject([
    { kind: 'disk-below-reserve', node: 2, problem: expect.stringContaining('it refuses records') },
  ])
  const entries = {
    '/config/brokers/1002': encodeConfigs(new Map([['security.optional.listeners', 'CLIENTS']])),
  }
  const security = { ...host().security, mode: 'required' } as const
  const nodes = [1, 2, 3].map((id) => node(id, host({ processes: 2, security })))
  expect(diagnose({ ...cluster({ entries }), nodes })).toMatchObject([
    { problem: 'security should be required, but is optional on node 2' },
  ])
})

test('doctor and self-test name the ports of extra brokers that a firewall blocks', async () => {
  const scripted = new ScriptedHost([
    [/ 9092 false /, '10.0.1.11\n'],
    [/ 10092 false 10\.0\.1\.13$/, '10.0.1.13\n'],
  ])
  const inventory = {
    id: 2,
    name: 'b-2',
    sshHost: '',
    sshPort: 22,
    sshUser: '',
    address: '10.0.1.12',
    hostKeys: [],
  }
  const blockedPorts = await blockedExtraPorts({ inventory, host: scripted }, ['10.0.1.11', '10.0.1.13'], {
    mode: 'none',
    processes: 2,
  })
  expect(diagnose(cluster({ second: { blockedPorts } }))).toMatchObject([
    { kind: 'brokers-port-blocked', node: 3, problem: 'node 2 cannot connect to port 10092 of node 3' },
  ])
  expect(judge([], [], [{ from: 2, to: 3, ports: [10092, 11092] }])).toMatchObject({
    passed: false,
    shortfalls: [{ node: 2, text: expect.stringContaining('ports 10092, 11092 of node 3') }],
  })
})
