import { parseProperties } from '../../../common/properties/properties-file.ts'
import { parseAddresses } from '../../../provision/commands/addresses.ts'
import { listenAddress, withAddresses } from '../../../provision/plan/node-addresses.ts'
import { propertiesText, quorumText } from '../../../provision/plan/plan.ts'

const NODES = [1, 2, 3].map((id) => ({ id, address: `10.0.1.1${id}` }))
const texts = withAddresses(
  {
    serverProperties: propertiesText(new Map([['log.dirs', '/logs']])),
    quorumConfig: quorumText({ 'max-txn-ops': 1 }),
  },
  NODES[1]!,
  NODES,
)

test("a node's settings get the new addresses and keep everything else", () => {
  expect(Object.fromEntries(parseProperties(texts.serverProperties))).toEqual({
    'log.dirs': '/logs',
    listeners: 'PLAINTEXT://10.0.1.12:9092',
    'advertised.listeners': 'PLAINTEXT://10.0.1.12:9092',
    'quorum.connect': '10.0.1.11:2379,10.0.1.12:2379,10.0.1.13:2379',
  })
  expect(JSON.parse(texts.quorumConfig)).toMatchObject({
    'max-txn-ops': 1,
    'listen-peer-urls': 'https://10.0.1.12:2380',
    'initial-cluster':
      'node-1=https://10.0.1.11:2380,node-2=https://10.0.1.12:2380,node-3=https://10.0.1.13:2380',
  })
})

test('settings that already have the right addresses stay as they were written', () => {
  const edited = {
    serverProperties: `# by hand\n${texts.serverProperties}`,
    quorumConfig: `# by hand\n${texts.quorumConfig}`,
  }
  expect(withAddresses(edited, NODES[1]!, NODES)).toEqual(edited)
})

test('quorum settings that etcd could not read are refused', () => {
  const broken = { ...texts, quorumConfig: 'name: [' }
  expect(() => withAddresses(broken, NODES[1]!, NODES)).toThrow(
    /node 2: \S+quorum.json is not a valid settings file of etcd/,
  )
})

test.each([
  ['PLAINTEXT://10.0.1.12:9092', '10.0.1.12'],
  ['PLAINTEXT://[fd00::12]:9092', 'fd00::12'],
  ['PLAINTEXT://10.0.1.12:9092,EXTERNAL://192.168.7.12:9094', '10.0.1.12'],
  ['PLAINTEXT://[fd00::12]:9092,EXTERNAL://[fd00::13]:9094', 'fd00::12'],
  ['PLAINTEXT://:9092', undefined],
])('a broker with the listeners %s has the address %p', (listeners, address) => {
  expect(listenAddress(new Map([['listeners', listeners]]))).toBe(address)
})

test("a host's addresses match in any notation", () => {
  const addresses = parseAddresses('10.0.1.12 fd00::12 \n')
  expect(['10.0.1.12', 'FD00:0::12', '10.0.1.13', 'broker-1'].map((one) => addresses.has(one))).toEqual([
    true,
    true,
    false,
    false,
  ])
  expect(parseAddresses('\n').all).toEqual([])
})
