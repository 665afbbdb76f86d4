/** Three nodes with two brokers each. Each test says which tries of their ports for clients fail. */
import type { TryResult } from '../../../provision/commands/addresses.ts'
import { BROKER_UNIT } from '../../../provision/commands/host-layout.ts'
import { diagnose } from '../../../provision/watch/diagnosis.ts'
import type { ClusterFacts } from '../../../provision/watch/facts.ts'
import type { TriedPort } from '../../../provision/watch/gather-ports.ts'
import { formatStatus } from '../../../provision/watch/status-text.ts'
import { statusFrom } from '../../../provision/watch/status.ts'
import { facts, host, node, unit } from '../../support/cluster-facts.ts'

/** `from` is 0 for this machine. */
type Fails = (from: number, to: number, port: number) => boolean

function tried(fails: Fails): ClusterFacts {
  const clientPorts = [1, 2, 3].flatMap((id) =>
    [0, 1000].flatMap((shift) =>
      Object.entries({ CLIENTS: 9092 + shift, OUTSIDE: 9094 + shift }).map(([listener, port]): TriedPort => {
        const result = (from: number): TryResult =>
          from !== id && fails(from, id, port) ? 'no answer' : 'open'
        const fromNodes = new Map([1, 2, 3].map((from) => [from, result(from)]))
        return { broker: id + shift, listener, host: `10.0.1.1${id}`, port, here: result(0), fromNodes }
      }),
    ),
  )
  return facts(undefined, { clientPorts })
}

function clientsLine(found: ClusterFacts): string {
  return /^clients +(.*)/ms.exec(formatStatus(statusFrom(found, [], null)))![1]!.replaceAll(/\s+/g, ' ')
}

test.each<[string, Fails, string]>([
  ['all is open', () => false, '12 of 12 ports open (12 from this machine, 12 from other nodes)'],
  ['this machine is behind a bastion', (from) => from === 0, '12 of 12 ports open (0 from this machine, 12'],
  ['the nodes are shut out', (from) => from > 0, '(12 from this machine, 0 from other nodes)'],
  ['only one node shuts the others out', (from, to) => from > 0 && to === 2, '12 of 12 ports open'],
  ['all are shut out', () => true, 'not known: neither this machine nor another node reaches a port'],
  ['one listener is for another network', (_from, _to, port) => port % 1000 === 94, '; 6 not known'],
  [
    'nodes reach only 9092, from behind a bastion',
    (from, _to, port) => from === 0 || port !== 9092,
    '; 9 not',
  ],
])('a cluster is well if %s', (_what, fails, line) => {
  expect(diagnose(tried(fails))).toEqual([])
  expect(clientsLine(tried(fails))).toContain(line)
})

test.each<[string, Fails, string]>([
  ['everybody', (_from, to, port) => to === 2 && port === 10092, 'this machine and nodes 1 and 3'],
  ['this machine', (from, to, port) => from === 0 && to === 2 && port === 10092, 'this machine'],
  [
    'the nodes, from behind a bastion',
    (from, to, port) => from === 0 || (to === 2 && port === 10092),
    'this machine and nodes 1 and 3',
  ],
])('one port that is blocked for %s is critical', (_who, fails, places) => {
  expect(diagnose(tried(fails))).toMatchObject([
    {
      kind: 'client-port-blocked',
      severity: 'critical',
      node: 2,
      problem: `clients cannot connect to node 2 at 10.0.1.12:10092 (broker 1002, CLIENTS): no answer; tried from ${places}`,
      command: expect.stringMatching(/^open TCP port 10092 of 10.0.1.12 /),
    },
  ])
})

test('a node with all its ports blocked is one finding', () => {
  expect(diagnose(tried((from, to) => from === 0 || to === 2))).toMatchObject([
    { node: 2, command: expect.stringContaining('ports 9092, 9094, 10092, 10094 ') },
  ])
})

test("this machine finds the extra brokers' port that was forgotten on all nodes", () => {
  const findings = diagnose(tried((from, _to, port) => from === 0 && port === 10092))
  expect(findings.map(({ kind, node: id }) => `${kind} ${id}`)).toEqual(
    [1, 2, 3].map((id) => `client-port-blocked ${id}`),
  )
})

test('a broker that has just ended is no blocked port', () => {
  const found = tried((_from, to) => to === 2)
  const stopped = node(2, host({}, { [BROKER_UNIT]: unit({ active: 'inactive' }) }))
  expect(diagnose({ ...found, nodes: found.nodes.with(1, stopped) })).toMatchObject([{ kind: 'broker-down' }])
})
