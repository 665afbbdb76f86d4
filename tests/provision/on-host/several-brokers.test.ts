/** The tools of provisioning, against two nodes with two brokers each. */
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import process from 'node:process'

import { execa } from 'execa'

import type { DiskUse } from '../../../provision/on-host/broker-admin.ts'
import { routeTo } from '../../../provision/on-host/broker-route.ts'
import { probeCluster } from '../../../provision/on-host/cluster-probe.ts'
import { freePorts } from '../../support/free-ports.ts'
import { startCluster, type TestCluster } from '../../support/start-cluster.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { WireClient } from '../../support/wire-client.ts'

const TIMEOUT_MS = 120_000
const TOOL = path.resolve(import.meta.dirname, '../../../provision/on-host/broker-admin.ts')
const newPath = tempFolder()
let cluster: TestCluster
let client: WireClient

beforeAll(async () => {
  const firstPort = await freePorts(2, 2)
  cluster = await startCluster({ brokers: 2, firstPort, overrides: { 'broker.processes': '2' } })
  client = new WireClient(cluster.bootstrap)
}, TIMEOUT_MS)

afterAll(async () => {
  await client.close()
  await cluster.stop()
})

test(
  'the probe sends a record through each broker, with one replica on each node',
  async () => {
    const result = await probeCluster({
      bootstrap: cluster.bootstrap,
      expectedBrokers: 4,
      timeoutMs: TIMEOUT_MS / 2,
    })
    expect(result.brokers.map(({ id }) => id)).toEqual([1, 2, 1001, 1002])
    expect(result.replicationFactor).toBe(2)
  },
  TIMEOUT_MS,
)

test(
  "disk-use has the replicas of all brokers of a node, and the node's disk once",
  async () => {
    await client.createTopic('spread', { assignment: [[1], [1001], [1002]] })
    for (const partition of [0, 1, 2]) await client.write('spread', partition, ['a'])
    const diskUse = async (input: string): Promise<DiskUse[]> => {
      const words = [TOOL, '--bootstrap', cluster.bootstrap.join(','), 'disk-use']
      return (JSON.parse((await execa(process.execPath, words, { input })).stdout) as { brokers: DiskUse[] })
        .brokers
    }
    const [ofNodes, ofBrokers] = await Promise.all([diskUse('[1,2]'), diskUse('')])
    expect(ofNodes.map(({ partitions }) => Object.keys(partitions['spread']!))).toEqual([['0', '1'], ['2']])
    expect(Object.keys(ofBrokers[0]!.partitions['spread']!)).toEqual(['0'])
    expect(ofNodes[0]!.totalBytes).toBe(ofBrokers[0]!.totalBytes)
  },
  TIMEOUT_MS,
)

test("beside a secure broker, a tool reaches an extra broker at that broker's own port for brokers", async () => {
  const file = newPath('server.properties')
  const lines = [
    'listeners=CLIENTS://[fd00::1]:9092,BROKERS://[fd00::1]:9091',
    `ssl.truststore.location=${file}`,
    `ssl.keystore.location=${file}`,
  ]
  await writeFile(file, lines.join('\n'))
  const { bootstrap } = await routeTo(['[fd00::1]:9092', '[fd00::2]:11092'], file)
  expect(bootstrap).toEqual(['[fd00::1]:9091', '[fd00::2]:11091'])
})
