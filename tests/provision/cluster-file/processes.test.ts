import { parseClusterFile, type ClusterFile } from '../../../provision/cluster-file/cluster-file.ts'
import { automaticFor, extraPortsOf } from '../../../provision/cluster-file/processes.ts'

const NODES = '[{ id: 1, address: 10.0.1.11 }, { id: 2, address: 10.0.1.12 }, { id: 3, address: 10.0.1.13 }]'
const TWINS = NODES.replace('id: 1,', 'id: 0,').replace('id: 3', 'id: 1000')

function parse(broker: string, rest = '', nodes = NODES, environment?: string): ClusterFile {
  const text = `name: demo\nnodes: ${nodes}\nbroker: { ${broker} }\n${rest}`
  return parseClusterFile(text, '/demo/cluster.yaml', environment)
}

/** Nodes behind one translated address, with these ports. */
function behindGateway(...ports: number[]): string {
  const nodes = ports.map((port, index) => {
    return {
      id: index + 1,
      address: `10.0.1.1${index + 1}`,
      listeners: { OUT: { advertised: `gateway:${port}` } },
    }
  })
  return JSON.stringify(nodes)
}

test.each([
  ['', 'auto'],
  ['processes: auto', 'auto'],
  ['processes: 3', 3],
  ['processes: "3"', 3],
])('broker: { %s } means %s', (broker, processes) => {
  expect(parse(broker).broker.processes).toBe(processes)
})

test('an environment has a number of its own, or the common one', () => {
  const environments =
    'environments: { small: { broker: { processes: 1 } }, large: { broker: { memoryMiB: 9000 } } }'
  const numbers = ['small', 'large'].map(
    (name) => parse('processes: 4', environments, NODES, name).broker.processes,
  )
  expect(numbers).toEqual([1, 4])
})

test.each(['0', '17', '2.5', 'many'])('processes: %s is refused with what is right', (value) => {
  expect(() => parse(`processes: ${value}`)).toThrow(
    /^cluster.yaml:3:\d+: broker.processes: .*1 to 16, or auto/,
  )
})

test.each([
  ['processes: 2', '', TWINS, 'the brokers of nodes 0 and 1000 could get the same id'],
  [
    'processes: 4, memoryMiB: 2000',
    '',
    NODES,
    'each gets 500 MiB of broker.memoryMiB, but needs at least 512. Raise broker.memoryMiB to 2048',
  ],
  [
    'processes: 3',
    'listeners: { OUT: { port: 11092 } }',
    NODES,
    'the listener for clients (port 9092) also needs port 11092, which is for the listener OUT',
  ],
  [
    'processes: 2',
    'listeners: { OUT: { port: 1379 } }',
    NODES,
    'also needs port 2379, which is for the quorum',
  ],
  [
    'processes: 2, settings: { metrics.listener: ":8091" }',
    '',
    NODES,
    'metrics.listener (port 8091) also needs port 9091',
  ],
  [
    'processes: 2',
    'listeners: { OUT: { port: 65000 } }',
    NODES,
    'also needs port 66000, but ports end at 65535',
  ],
  [
    'processes: 2',
    'listeners: { OUT: { port: 9094 } }',
    behindGateway(19094, 20094, 29094),
    'node 1 also advertises gateway:20094 for OUT, which is the address of node 2',
  ],
  [
    'processes: 2',
    'listeners: { OUT: { port: 9094 } }',
    behindGateway(19094, 29094, 65094),
    'node 3 also advertises gateway:66094 for OUT, but ports end at 65535',
  ],
])('broker: { %s } with %j is refused, and is fine with one broker', (broker, rest, nodes, message) => {
  expect(() => parse(broker, rest, nodes)).toThrow(message)
  expect(parse(broker.replace(/\d/, '1'), rest, nodes).broker.processes).toBe(1)
})

test('broker.processes among the settings points to set-brokers', () => {
  expect(() => parse('settings: { broker.processes: 2 }')).toThrow('npm run provision -- set-brokers N')
})

test('auto takes half of the cores, at most 4, and fewer where memory, ids or ports demand it', () => {
  expect([1, 2, 4, 7, 8, 64].map((cores) => automaticFor(cores, parse('')))).toEqual([1, 1, 2, 3, 4, 4])
  expect(automaticFor(8, parse('memoryMiB: 3000'))).toBe(2)
  expect(automaticFor(8, parse('memoryMiB: 512'))).toBe(1)
  expect(automaticFor(8, parse('', '', TWINS))).toBe(1)
  expect(automaticFor(8, parse('', 'listeners: { OUT: { port: 12092 } }'))).toBe(3)
})

test('clients must reach further ports for each port of their bootstrap addresses', () => {
  const bootstrap = ['a:9092', '[fd00::1]:9092', 'gateway:19094']
  expect(extraPortsOf(bootstrap, 3)).toEqual([10092, 11092, 20094, 21094])
  expect(extraPortsOf(bootstrap, 1)).toEqual([])
})
