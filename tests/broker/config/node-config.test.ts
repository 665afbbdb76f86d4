import { loadConfig } from '../../../broker/config/config.ts'
import { nodeOfBroker } from '../../../common/broker-ids.ts'
import { configOf, processesOf, settingsOfBrokers } from '../../../broker/config/node-config.ts'

const load = (settings: Readonly<Record<string, string>>) =>
  loadConfig({ 'broker.id': '2', 'quorum.connect': 'embedded:/m.db', ...settings })

test.each([
  [undefined, 8, 1],
  ['3', 2, 3],
  ['auto', 1, 1],
  ['AUTO', 7, 3],
  [' auto ', 8, 4],
  ['auto', 64, 4],
])('broker.processes=%s on %i cores is %i', (value, cores, expected) => {
  expect(processesOf(load(value === undefined ? {} : { 'broker.processes': value }), cores)).toBe(expected)
})

test.each(['0', '17', '-1', '2.5', 'many', ''])('broker.processes=%s is refused', (value) => {
  expect(() => load({ 'broker.processes': value })).toThrow(
    /broker\.processes=.*auto, or a number from 1 to 16/,
  )
})

test('an extra broker has its own id, ports and folders, and the first keeps what the node has', () => {
  const node = load({
    listeners: 'PLAINTEXT://[::1]:9092,OUT://10.0.0.2:0',
    'advertised.listeners': 'PLAINTEXT://b2.example.com:19092',
    'listener.security.protocol.map': 'OUT:PLAINTEXT',
    'metrics.listener': 'http://127.0.0.1:9404/',
    'log.dirs': '/a/,/b',
    'num.partitions': '7',
  })
  const [first, , third] = settingsOfBrokers(node, [2, 1002, 2002]).map((one) =>
    configOf(structuredClone(one)),
  )
  expect(first).toMatchObject({ brokerId: 2, listeners: node.listeners, logDirs: node.logDirs })
  expect(third).toMatchObject({
    brokerId: 2002,
    node: { id: 2, brokers: [2, 1002, 2002] },
    listeners: [
      { host: '::1', port: 11_092, advertisedHost: 'b2.example.com', advertisedPort: 21_092 },
      { host: '10.0.0.2', port: 0 },
    ],
    metricsAddress: { port: 11_404 },
    logDirs: ['/a/broker.2002', '/b/broker.2002'],
  })
  expect([third!.get('broker.id'), third!.get('num.partitions')]).toEqual([2002, 7])
})

test.each([
  [{ listeners: 'PLAINTEXT://:65000' }, 'broker 1002 would need port 66000 for PLAINTEXT.'],
  [
    { listeners: 'PLAINTEXT://127.0.0.1:9092', 'metrics.listener': '127.0.0.1:10092' },
    'broker 1002 would need port 10092 for PLAINTEXT, but metrics.listener has it',
  ],
])('ports that do not fit are refused: %j', (settings, message) => {
  expect(() => settingsOfBrokers(load(settings), [2, 1002])).toThrow(message)
})

test("a node with the id of another node's extra broker stays a node", () => {
  expect([1, 1001, 2001, 1002].map((id) => nodeOfBroker(id, [1, 1001]))).toEqual([1, 1001, 1, 1002])
})
