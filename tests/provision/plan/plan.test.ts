import { readFileSync } from 'node:fs'
import path from 'node:path'

import { BROKER_KEYS } from '../../../broker/config/broker-keys.ts'
import { parseProperties } from '../../../common/properties/properties-file.ts'
import { FAILED_START_MS } from '../../../common/runtime/service-manager.ts'
import { BROKER_UNIT, QUORUM_UNIT } from '../../../provision/commands/host-layout.ts'
import { planNode, type ClusterSettings } from '../../../provision/plan/plan.ts'
import type { PlannedNode } from '../../../provision/cluster-file/inventory.ts'

const SYSTEMD = path.resolve(import.meta.dirname, '../../../systemd')
const templates = {
  [QUORUM_UNIT]: readFileSync(path.join(SYSTEMD, QUORUM_UNIT), 'utf8'),
  [BROKER_UNIT]: readFileSync(path.join(SYSTEMD, BROKER_UNIT), 'utf8'),
}
const nodes: PlannedNode[] = [1, 2, 3].map((id) => ({ id, address: `10.0.1.1${id}`, rack: `az-${id}` }))
const settings: ClusterSettings = {
  cluster: 'demo',
  nodes,
  brokerSettings: { 'log.retention.hours': '72' },
  memory: { brokerMiB: 5120, quorumMiB: 1024 },
  trust: 'PEM\n',
}
const release = { id: 'r1', etcdSha256: 'e1' }

function plan(changes: Partial<ClusterSettings> = {}, of = release): ReturnType<typeof planNode> {
  return planNode(nodes[1]!, { ...settings, ...changes }, of, templates)
}

test("a broker gets its own address and rack, safe defaults and the operator's settings", () => {
  expect(Object.fromEntries(parseProperties(plan().serverProperties))).toEqual({
    'node.id': '2',
    listeners: 'PLAINTEXT://10.0.1.12:9092',
    'advertised.listeners': 'PLAINTEXT://10.0.1.12:9092',
    'quorum.connect': '10.0.1.11:2379,10.0.1.12:2379,10.0.1.13:2379',
    'quorum.ssl.client.enable': 'true',
    'quorum.ssl.truststore.location': '/home/kafka/kafka/config/certificates/ca.pem',
    'quorum.ssl.keystore.location': '/home/kafka/kafka/config/certificates/broker.pem',
    'log.dirs': '/home/kafka/logs',
    'broker.rack': 'az-2',
    'delete.topic.enable': 'true',
    'default.replication.factor': '3',
    'min.insync.replicas': '2',
    'offsets.topic.replication.factor': '3',
    'transaction.state.log.replication.factor': '3',
    'transaction.state.log.min.isr': '2',
    'log.retention.hours': '72',
  })
})

test('a broker with a host name advertises the name, and listens on its address', () => {
  const named = { ...nodes[1]!, hostName: 'broker-2.example.com' }
  const { serverProperties, quorumConfig } = planNode(named, settings, release, templates)
  const properties = parseProperties(serverProperties)
  expect(properties.get('advertised.listeners')).toBe('PLAINTEXT://broker-2.example.com:9092')
  expect(properties.get('listeners')).toBe('PLAINTEXT://10.0.1.12:9092')
  expect(quorumConfig).not.toContain('example.com')
})

test("the operator's settings override the defaults, but cannot change listeners", () => {
  const own = plan({ brokerSettings: { 'min.insync.replicas': '1' } })
  expect(parseProperties(own.serverProperties).get('min.insync.replicas')).toBe('1')
  expect(() => plan({ brokerSettings: { listeners: 'PLAINTEXT://:9092' } })).toThrow(
    /broker.settings: listeners cannot be set here/,
  )
})

test('a cluster of one node has a replication factor of 1', () => {
  const alone = planNode(nodes[0]!, { ...settings, nodes: [nodes[0]!] }, release, templates)
  const properties = parseProperties(alone.serverProperties)
  expect(properties.get('default.replication.factor')).toBe('1')
  expect(properties.get('min.insync.replicas')).toBe('1')
})

test("a quorum member listens only on its node's address, and knows all members", () => {
  expect(JSON.parse(plan().quorumConfig)).toMatchObject({
    name: 'node-2',
    'data-dir': '/home/kafka/quorum',
    'listen-client-urls': 'https://10.0.1.12:2379',
    'listen-peer-urls': 'https://10.0.1.12:2380',
    'initial-cluster':
      'node-1=https://10.0.1.11:2380,node-2=https://10.0.1.12:2380,node-3=https://10.0.1.13:2380',
  })
})

test('IPv6 addresses are put in brackets, and a host name as address is refused', () => {
  const six = { id: 1, address: 'fd00::1' }
  const planned = planNode(six, { ...settings, nodes: [six] }, release, templates)
  expect(parseProperties(planned.serverProperties).get('listeners')).toBe('PLAINTEXT://[fd00::1]:9092')
  const named = { id: 1, address: 'broker-1' }
  expect(() => planNode(named, { ...settings, nodes: [named] }, release, templates)).toThrow(
    'node 1: the quorum needs an IP address, and broker-1 is not one',
  )
})

test('units have the aliases, user, log file and memory limit that the guides promise', () => {
  const { units } = plan()
  expect(units[BROKER_UNIT]).toContain('\nAlias=kafka.service\n')
  expect(units[QUORUM_UNIT]).toContain('\nAlias=zookeeper.service\n')
  for (const unit of Object.values(units)) {
    expect(unit).toContain('\nUser=kafka\n')
    expect(unit).toContain('\nRestart=on-failure\n')
    expect(unit).not.toMatch(/\{\{|\}\}/)
  }
  expect(units[BROKER_UNIT]).toContain('\nStandardOutput=append:/home/kafka/kafka/kafka.log\n')
  expect(units[BROKER_UNIT]).toContain('\nMemoryMax=5120M\n')
  expect(units[BROKER_UNIT]).toContain('--max-old-space-size=2048 ')
})

test('a broker with its own data volume starts only if the volume is mounted', () => {
  const dataDevice = '/dev/disk/by-id/nvme-vol1'
  const own = planNode({ ...nodes[0]!, dataDevice }, settings, release, templates)
  expect(own.units[BROKER_UNIT]).toContain('\nAssertPathIsMountPoint=/home/kafka/logs\n')
  expect(plan().units[BROKER_UNIT]).toContain('\nAssertPathIsMountPoint=/\n')
})

test('at shutdown, the broker stops before the quorum, and both stop before the network', () => {
  const after = (unit: string): string[] =>
    [...unit.matchAll(/\nAfter=(.*)/g)].flatMap(([, names]) => names!.split(' '))
  const { units } = plan()
  expect(after(units[BROKER_UNIT])).toEqual(
    expect.arrayContaining(['quorum.service', 'network.target', 'home-kafka-logs.mount']),
  )
  expect(after(units[QUORUM_UNIT])).toContain('network.target')
})

test.each([
  ['its quorum', BROKER_KEYS['quorum.connect.timeout.ms'].default],
  ['an address or room on a disk', FAILED_START_MS],
])('a broker that waits for %s never reaches its start limit', (_what, waitsMs) => {
  const unit = plan().units[BROKER_UNIT]
  const seconds = (key: string): number => Number(new RegExp(`\\n${key}=(\\d+)\\n`).exec(unit)![1])
  const triesInInterval = seconds('StartLimitIntervalSec') / (waitsMs / 1000 + seconds('RestartSec'))
  expect(triesInInterval).toBeLessThan(seconds('StartLimitBurst') - 1)
})

test('systemd leaves the other brokers of a node running if the kernel kills one', () => {
  expect(plan().units[BROKER_UNIT]).toContain('\nOOMPolicy=continue\n')
})

test('systemd restarts a quorum member without a limit', () => {
  expect(plan().units[QUORUM_UNIT]).toContain('\nStartLimitIntervalSec=0\n')
})

test("a unit's digest changes if what the unit runs changes, and not otherwise", () => {
  const before = plan().digests
  const newBroker = plan({}, { id: 'r2', etcdSha256: 'e1' }).digests
  expect(newBroker[BROKER_UNIT]).not.toBe(before[BROKER_UNIT])
  expect(newBroker[QUORUM_UNIT]).toBe(before[QUORUM_UNIT])
  const newEtcd = plan({}, { id: 'r1', etcdSha256: 'e2' }).digests
  expect(newEtcd[BROKER_UNIT]).toBe(before[BROKER_UNIT])
  expect(newEtcd[QUORUM_UNIT]).not.toBe(before[QUORUM_UNIT])
  const newSetting = plan({ brokerSettings: {} })
  expect(newSetting.units).toEqual(plan().units)
  expect(newSetting.startsWith[BROKER_UNIT]).not.toEqual(plan().startsWith[BROKER_UNIT])
  expect(newSetting.startsWith[QUORUM_UNIT]).toEqual(plan().startsWith[QUORUM_UNIT])
  const newMemory = plan({ memory: { ...settings.memory, brokerMiB: 4096 } })
  expect(newMemory.digests[BROKER_UNIT]).not.toBe(before[BROKER_UNIT])
  expect(plan().digests).toEqual(before)
})

test("several brokers share the heap, and the unit's other limits hold for the node", () => {
  const [one, four] = [plan({ processes: 1 }), plan({ processes: 4 })]
  expect(one).toEqual(plan())
  expect(one.serverProperties).not.toContain('broker.processes')
  expect(four.serverProperties).toBe(one.serverProperties.replace('node.id=2\n', '$&broker.processes=4\n'))
  const heap = /(?<=--max-old-space-size=)\d+/
  const shared = one.units['broker.service'].replace(heap, (all) => String(Math.floor(Number(all) / 4)))
  expect(four.units).toEqual({ ...one.units, 'broker.service': shared })
})
