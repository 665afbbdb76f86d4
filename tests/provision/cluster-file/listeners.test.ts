/**
 * Additional broker listeners in cluster.yaml: the settings that they become, the mistakes that are refused, and the
 * addresses that real brokers give to clients.
 */
import { ClusterFileError, parseClusterFile } from '../../../provision/cluster-file/cluster-file.ts'
import {
  bootstrapByListener,
  inventoryFromClusterFile,
  withListeners,
} from '../../../provision/cluster-file/inventory.ts'
import type { Inventory } from '../../../provision/cluster-file/inventory.ts'
import { listenersOf } from '../../../provision/cluster-file/listeners.ts'
import { BROKER_UNIT } from '../../../provision/commands/host-layout.ts'
import { brokerAddresses } from '../../../provision/plan/plan.ts'
import { freePorts } from '../../support/free-ports.ts'
import { ProvisioningTrial, provisioned } from '../../support/provisioning-trial.ts'
import { TestCluster } from '../../support/start-cluster.ts'
import { toldAddresses } from '../../support/told-addresses.ts'

function inventoryOf(text: string): Inventory {
  return inventoryFromClusterFile(parseClusterFile(text, '/somewhere/cluster.yaml'))!
}

function mistakes(text: string): string[] {
  try {
    parseClusterFile(text, '/somewhere/cluster.yaml')
  } catch (error) {
    if (error instanceof ClusterFileError) return error.mistakes.map(({ message }) => message)
    throw error
  }
  return []
}

/** Returns the additional listener and its advertised address for a single node with the address 10.0.1.11. */
function addressesOf(node: string, listeners = '{ EXTERNAL: { port: 9094 } }'): (string | undefined)[] {
  const { nodes } = inventoryOf(
    `name: demo\nnodes: [{ id: 1, address: 10.0.1.11, ${node} }]\nlisteners: ${listeners}\n`,
  )
  const settings = brokerAddresses(nodes[0]!, nodes)
  return ['listeners', 'advertised.listeners'].map((key) => settings.get(key)?.split(',')[1])
}

test.each([
  ['is told its own address', '', '10.0.1.11:9094', '10.0.1.11:9094'],
  ['is told its name', 'hostName: a.example.com', '10.0.1.11:9094', 'a.example.com:9094'],
  [
    'is told to clients by a translated address',
    'listeners: { EXTERNAL: { advertised: 203.0.113.11 } }',
    '10.0.1.11:9094',
    '203.0.113.11:9094',
  ],
  [
    'is told with the port that is translated, too',
    'listeners: { EXTERNAL: { advertised: "[fd00::11]:19094" } }',
    '10.0.1.11:9094',
    '[fd00::11]:19094',
  ],
  [
    'listens on another of its addresses',
    'hostName: a.example.com, listeners: { EXTERNAL: { address: 192.168.7.11 } }',
    '192.168.7.11:9094',
    '192.168.7.11:9094',
  ],
])('a node %s', (_what, node, listens, advertises) => {
  expect(addressesOf(node)).toEqual([`EXTERNAL://${listens}`, `EXTERNAL://${advertises}`])
})

test('a cluster without additional listeners has only the PLAINTEXT listener', () => {
  const { nodes } = inventoryOf('name: demo\nnodes: [{ id: 1, address: 10.0.1.11 }]\n')
  expect([...brokerAddresses(nodes[0]!, nodes)]).toEqual([
    ['listeners', 'PLAINTEXT://10.0.1.11:9092'],
    ['advertised.listeners', 'PLAINTEXT://10.0.1.11:9092'],
    ['quorum.connect', '10.0.1.11:2379'],
  ])
})

test('an inventory gets the additional listeners of the cluster.yaml beside it', () => {
  const text = `name: demo
nodes: [{ id: 1, address: 10.0.1.11, listeners: { EXTERNAL: { advertised: 203.0.113.11 } } }]
listeners: { EXTERNAL: { port: 9094 } }
`
  const inventory = inventoryOf(text)
  const given = inventoryOf('name: demo\nnodes: [{ id: 1, address: 10.0.1.11 }]\n')
  expect(withListeners(given, parseClusterFile(text, '/somewhere/cluster.yaml'))).toEqual(inventory)
  expect(bootstrapByListener(inventory)).toEqual({ EXTERNAL: ['203.0.113.11:9094'] })
})

const NODE = 'nodes: [{ id: 1, address: 10.0.1.11 }]'
test.each([
  ['a port that is in use', NODE, '{ A: { port: 9092 } }', 'listeners.A.port: 9092 is for the listener that'],
  [
    'a port twice',
    NODE,
    '{ A: { port: 9094 }, B: { port: 9094 } }',
    'listeners.B.port: 9094 is for A; choose another',
  ],
  ['a name of the brokers', NODE, '{ SSL: { port: 9094 } }', 'listeners.SSL: that name is reserved'],
  ['a name in small letters', NODE, '{ external: { port: 9094 } }', 'listeners: "external" is not valid'],
  [
    'a listener without a port',
    'nodes: [{ id: 1, address: 10.0.1.11, listeners: { A: { advertised: a } } }]',
    '{}',
    'nodes[0].listeners.A: give it a port first',
  ],
  [
    'what nobody can connect to',
    'nodes: [{ id: 1, address: 10.0.1.11, listeners: { A: { advertised: "0.0.0.0:9094" } } }]',
    '{ A: { port: 9094 } }',
    'nodes[0].listeners.A.advertised: 0.0.0.0:9094 is not an address or name',
  ],
  [
    'a port in the place of an address',
    'nodes: [{ id: 1, address: 10.0.1.11, listeners: { A: { address: "10.0.1.11:9094" } } }]',
    '{ A: { port: 9094 } }',
    'nodes[0].listeners.A.address: 10.0.1.11:9094 is not an IP address',
  ],
  [
    'a second address on AWS',
    'nodes: [{ id: 1, listeners: { A: { address: 10.0.9.9 } } }]\naws: { region: eu-central-1, sshFrom: [203.0.113.0/24] }',
    '{ A: { port: 9094 } }',
    'nodes[0].listeners: with an aws section the stack decides this',
  ],
])('%s is refused', (_what, nodes, listeners, message) => {
  const found = mistakes(`name: demo\n${nodes}\nlisteners: ${listeners}\n`)
  expect(found).toEqual([expect.stringContaining(message)])
})

test('two nodes with the same advertised address are refused', () => {
  const nodes = [1, 2, 3].map(
    (id) => `{ id: ${id}, address: 10.0.1.1${id}, listeners: { A: { advertised: nat } } }`,
  )
  expect(mistakes(`name: demo\nnodes: [${nodes.join(',')}]\nlisteners: { A: { port: 9094 } }\n`)).toEqual([
    'nodes[1].listeners: nat:9094 is the address of node 1, too; each node needs its own',
    'nodes[2].listeners: nat:9094 is the address of node 2, too; each node needs its own',
  ])
})

test.each(['listeners', 'advertised.listeners'])(
  '%s in broker.settings is refused, with the place where it belongs',
  (key) => {
    const text = `name: demo\n${NODE}\nbroker: { settings: { ${key}: "EXTERNAL://:9094" } }\n`
    expect(mistakes(text)).toEqual([expect.stringContaining('listeners: { EXTERNAL: { port: 9094 } }')])
  },
)

test.each([
  ['listener.security.protocol.map', 'PLAINTEXT:PLAINTEXT'],
  ['inter.broker.listener.name', 'PLAINTEXT'],
])('%s in broker.settings is refused if the cluster has additional listeners', (key, value) => {
  const text = `name: demo\n${NODE}\nbroker: { settings: { ${key}: "${value}" } }\n`
  expect(mistakes(text)).toEqual([])
  expect(mistakes(`${text}listeners: { A: { port: 9094 } }\n`)).toEqual([
    expect.stringContaining(`${key}"]: follows from listeners`),
  ])
})

describe('apply', () => {
  const placesWith = (address: (id: number) => string): { id: number; address: string }[] =>
    [1, 2, 3].map((id) => {
      const listener = {
        name: 'EXTERNAL',
        address: address(id),
        port: 9094,
        advertised: `203.0.113.1${id}:9094`,
      }
      return { id, address: `10.0.1.1${id}`, listeners: [listener] }
    })

  test('restarts the brokers for a new listener, and changes nothing in a second run', async () => {
    const trial = await provisioned()
    trial.places = placesWith((id) => `10.0.1.1${id}`)
    const { deeds } = await trial.apply()
    expect(deeds.map(({ unit, what }) => [unit, what])).toEqual(
      [1, 2, 3].map(() => [BROKER_UNIT, 'restarted']),
    )
    expect(await trial.apply()).toMatchObject({ changes: [], deeds: [] })
  })

  test('refuses a listener on an address that its host does not have', async () => {
    const trial = new ProvisioningTrial(placesWith((id) => `192.168.7.1${id}`))
    await expect(trial.apply()).rejects.toThrow(/cannot listen on 192.168.7.11 for EXTERNAL/)
    expect(trial.starts).toBe(0)
  })
})

test('clients get the addresses of the listener that they connect to', async () => {
  const port = await freePorts(3)
  const nodes = [1, 2].map((id) => {
    const node = { id, address: '127.0.0.1' }
    const place = { address: `127.0.2.${id}`, advertised: `broker-${id}.example.com:19094` }
    return { ...node, listeners: listenersOf({ EXTERNAL: { port: port + 2 } }, node, { EXTERNAL: place }) }
  })
  const cluster = new TestCluster({ brokers: 2 })
  try {
    await Promise.all(
      nodes.map((node, index) => {
        const { 'quorum.connect': _, ...settings } = Object.fromEntries(brokerAddresses(node, nodes))
        // The nodes share one address here, so each broker needs its own port.
        const moved = Object.entries(settings).map(([key, value]) => [
          key,
          value.replace('127.0.0.1:9092', `127.0.0.1:${port + index}`),
        ])
        return cluster.start(node.id, Object.fromEntries(moved))
      }),
    )
    expect(await toldAddresses(`127.0.0.1:${port}`, 2)).toEqual(
      new Set([`127.0.0.1:${port}`, `127.0.0.1:${port + 1}`]),
    )
    expect(await toldAddresses(`127.0.2.2:${port + 2}`, 2)).toEqual(
      new Set(['broker-1.example.com:19094', 'broker-2.example.com:19094']),
    )
  } finally {
    await cluster.stop()
  }
}, 300_000)
