/** Changes the number of brokers on machines in memory, and then their nodes. cluster.yaml is a real file. */
import { readFileSync, writeFileSync } from 'node:fs'

import { parseClusterFile } from '../../../provision/cluster-file/cluster-file.ts'
import { AUDIT_LOG } from '../../../provision/commands/audit.ts'
import { BROKER_UNIT } from '../../../provision/commands/host-layout.ts'
import { portsToReach } from '../../../provision/membership/broker-ports.ts'
import {
  changeBrokers,
  requestOf,
  type BrokerCount,
  type BrokersSet,
} from '../../../provision/membership/set-brokers.ts'
import { deathsAmong } from '../../support/deaths.ts'
import {
  REPLICA_BYTES,
  threeOfFour,
  type GrowingTrial,
  type MemberInMemory,
} from '../../support/growing-cluster.ts'
import { NODES, type Wanted } from '../../support/provisioning-trial.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const FILE = tempFolder()('cluster.yaml')
const TEXT = `name: demo\nnodes: ${JSON.stringify(NODES)}\nbroker:\n  processes: auto # ours\n`
const ORDERS = Array.from({ length: 6 }, (_, index) => [0, 1, 2].map((at) => ((index + at) % 3) + 1))
const HALVES = { 1: 3, 2: 3, 3: 3, 1001: 3, 1002: 3, 1003: 3 }
const TWO = { processes: 2 }
const ASIDE = `orders-9.${'0'.repeat(32)}`

let asked: BrokerCount[]
const text = (): string => readFileSync(FILE, 'utf8')

function start(): Promise<GrowingTrial> {
  writeFileSync(FILE, TEXT)
  asked = []
  return threeOfFour({ orders: ORDERS })
}

async function set(
  trial: GrowingTrial,
  processes: number,
  wanted: Wanted = {},
  agrees = true,
): Promise<BrokersSet> {
  const hosts = trial.hosts({ processes, ...wanted })
  const confirm = async (count: BrokerCount): Promise<void> => {
    asked.push(count)
    if (!agrees) throw new Error('not confirmed')
  }
  const request = await requestOf(hosts, parseClusterFile(text(), FILE), processes)
  return changeBrokers(hosts, request, { confirm, throttleMiB: 50 }, trial.options())
}

async function withTwo(): Promise<GrowingTrial> {
  const trial = await start()
  await set(trial, 2)
  return trial
}

const member = (trial: GrowingTrial, id: number): MemberInMemory => trial.machine(id) as MemberInMemory

/** The number of replicas by broker. */
function load({ cluster }: GrowingTrial): Record<string, number> {
  const byBroker = Map.groupBy([...cluster.topics.values()].flat(2), (id) => id)
  return Object.fromEntries([...byBroker].map(([id, { length }]) => [id, length]))
}

async function expectRefused(
  trial: GrowingTrial,
  run: () => Promise<unknown>,
  message: RegExp,
): Promise<void> {
  const before = [trial.state(), text(), load(trial)]
  await expect(run()).rejects.toThrow(message)
  expect([trial.state(), text(), load(trial)]).toEqual(before)
}

test('set-brokers names the ports, writes the number, restarts each node once and spreads its replicas', async () => {
  const trial = await start()
  const { deeds, moved } = await set(trial, 2)
  expect(asked).toEqual([{ before: 1, processes: 2, ports: [{ by: 'clients', ports: [9092, 10_092] }] }])
  expect(text()).toBe(TEXT.replace('auto', '2'))
  expect(deeds.toSorted((a, b) => a.node - b.node)).toEqual(
    [1, 2, 3].map((node) => ({ node, unit: BROKER_UNIT, what: 'restarted' })),
  )
  expect([load(trial), moved]).toEqual([HALVES, { replicas: 9, bytes: 9 * REPLICA_BYTES }])
  expect([trial.cluster.settings.size, trial.fate.overrides.size]).toEqual([0, 0])
  expect(trial.machine(1).entries.get(AUDIT_LOG)!.text).toMatch(
    /"set-brokers","outcome":"done".*moved 9 replicas/,
  )
  expect(await set(trial, 2)).toMatchObject({ changes: [], deeds: [], moved: { replicas: 0 } })
  expect(asked).toHaveLength(1)
})

test('a lower number empties the brokers first, and removes their folders unless logs were set aside there', async () => {
  const trial = await withTwo()
  member(trial, 1).brokerFolders.set(1001, [`${ASIDE}-delete`])
  member(trial, 2).brokerFolders.set(1002, [`${ASIDE}-stray`])
  const { deeds, kept } = await set(trial, 1)
  expect([deeds.length, asked.length, trial.cluster.topics.get('orders')]).toEqual([3, 1, ORDERS])
  expect([1, 2, 3].map((id) => member(trial, id).brokerFolders.size)).toEqual([0, 1, 0])
  expect(kept).toEqual([{ node: 2, path: '/home/kafka/logs/broker.1002' }])
})

test('set-brokers spreads the replicas without a restart if apply has started the brokers', async () => {
  const trial = await start()
  await trial.apply(TWO)
  expect((await set(trial, 2)).deeds).toEqual([])
  expect(load(trial)).toEqual(HALVES)
})

test('no replica moves to a broker that another node cannot reach', async () => {
  const trial = await start()
  trial.machine(2).blocked = ['10.0.1.13']
  await expect(set(trial, 2)).rejects.toThrow(
    /node 2 cannot reach port 10092 of 10.0.1.13\n.*no replica was moved/,
  )
  expect(trial.cluster.topics.get('orders')).toEqual(ORDERS)
})

test('a topic that is created on a broker that goes is moved in another round', async () => {
  const trial = await withTwo()
  const { fate, cluster } = trial
  const sends = fate.sends.bind(fate)
  fate.sends = () => {
    if (text().includes('processes: 1') && !cluster.topics.has('late'))
      cluster.topics.set('late', [[1001, 2, 3]])
    return sends()
  }
  await set(trial, 1)
  expect([cluster.topics.get('late'), member(trial, 1).brokers]).toEqual([[[1, 2, 3]], [1]])
})

test('set-brokers refuses before any change', async () => {
  const trial = await start()
  await expectRefused(trial, () => set(trial, 2, {}, false), /not confirmed/)
  expect(asked).toHaveLength(1)
  await expectRefused(
    trial,
    () => set(trial, 2, { releaseId: 'r2' }),
    /needs the release of this checkout.* apply/,
  )
  trial.cluster.freeBytes = 5.9 * REPLICA_BYTES
  await expectRefused(trial, () => set(trial, 2), /node 1 needs 1.0 GiB while its largest partition moves/)
  trial.cluster.topics.set('alone', [[2]])
  await expectRefused(trial, () => set(trial, 2), /alone-0: its only copy is on node 2/)
  trial.machine(3).processes.delete(BROKER_UNIT)
  await expectRefused(trial, () => set(trial, 2), /needs all nodes.*\n {2}node 3 is stopped/)
})

test('only as many partitions move at a time as the disks can hold twice', async () => {
  const trial = await start()
  trial.cluster.freeBytes = 6.5 * REPLICA_BYTES
  await set(trial, 2)
  expect(load(trial)).toEqual(HALVES)
  expect(trial.cluster.mostMoving).toBeLessThan(3)
})

test('if a node does not start with the number, the error names the way back, and that way works', async () => {
  const trial = await start()
  trial.machine(3).breaksWith = 'broker.processes=2'
  await expect(set(trial, 2)).rejects.toThrow(/To go back: npm run provision -- set-brokers 1$/)
  await set(trial, 1)
  expect([1, 2, 3].map((id) => member(trial, id).brokers)).toEqual([[1], [2], [3]])
})

test.each([
  [2, start, HALVES],
  [1, withTwo, { 1: 6, 2: 6, 3: 6 }],
])(
  'a run of set-brokers %i that dies at any command is completed by the next run',
  async (processes, begin, wanted) => {
    const whole = await begin()
    whole.fate.commands = 0
    await set(whole, processes)
    expect(whole.fate.commands).toBeGreaterThan(20)
    for (const command of deathsAmong(whole.fate.commands)) {
      const trial = await begin()
      await trial.die(command, () => set(trial, processes))
      await set(trial, processes)
      const { changes, deeds } = await trial.apply({ processes })
      expect({ command, changes, deeds, load: load(trial) }).toEqual({
        command,
        changes: [],
        deeds: [],
        load: wanted,
      })
      expect([trial.cluster.settings.size, trial.fate.overrides.size]).toEqual([0, 0])
      expect(member(trial, 1).brokerFolders.size).toBe(processes - 1)
    }
  },
  240_000,
)

test('the ports to reach include the advertised ports of further listeners, and the metrics ports', () => {
  const nodes = NODES.map((node) => ({
    ...node,
    listeners: { EXTERNAL: { advertised: `gate.example:${19_000 + node.id}` } },
  }))
  const broker = { settings: { 'metrics.listener': '0.0.0.0:9404' } }
  const file = parseClusterFile(
    JSON.stringify({ name: 'demo', nodes, broker, listeners: { EXTERNAL: { port: 9094 } } }),
    FILE,
  )
  expect(portsToReach(file, 2)).toEqual([
    { by: 'clients', ports: [9092, 10_092] },
    { by: 'clients of EXTERNAL', ports: [19_001, 19_002, 19_003, 20_001, 20_002, 20_003] },
    { by: 'Prometheus', ports: [9404, 10_404] },
  ])
})

test('add-node fills both brokers of a new node, and remove-node empties both', async () => {
  const trial = await withTwo()
  await trial.add(TWO)
  expect(load(trial)).toMatchObject({ 4: 2, 1004: 2 })
  await trial.remove(4, true, TWO)
  expect(Object.keys(load(trial))).toEqual(Object.keys(HALVES))
})

test('remove-node refuses a lost node whose extra broker had the only copy', async () => {
  const trial = await withTwo()
  await trial.add(TWO)
  trial.cluster.topics.set('alone', [[1004]])
  trial.lose(4)
  await expect(trial.remove(4, false, TWO)).rejects.toThrow(
    /alone-0: only node 4 has all of its acknowledged records/,
  )
})

test('replace-node counts the replicas and the only copies of both brokers', async () => {
  const trial = await withTwo()
  trial.cluster.topics.set('alone', [[1003]])
  trial.lose(3)
  await expect(trial.replace(3, [1, 2, 3], {}, TWO)).rejects.toThrow(/only node 3 had all .*\n {2}alone-0/)
  trial.cluster.topics.delete('alone')
  await expect(trial.replace(3)).rejects.toThrow(
    /broker 1003 of node 3 has replicas, but the new machine would not run it/,
  )
  expect(await trial.replace(3, [1, 2, 3], {}, TWO)).toMatchObject({ replicas: 6 })
  expect(member(trial, 3).brokers).toEqual([3, 1003])
})
