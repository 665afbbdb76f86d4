import type { PartitionImage } from '../../../broker/metadata/image.ts'
import { BROKER_UNIT, QUORUM_UNIT } from '../../../provision/commands/host-layout.ts'
import { brokersOn, onlyCopies, standing } from '../../../provision/membership/replace-node.ts'
import { GrowingTrial, threeOfFour } from '../../support/growing-cluster.ts'
import { deathsAmong } from '../../support/deaths.ts'

function partition(index: number, replicas: number[], isr: number[]): PartitionImage {
  const epochs = { leaderEpoch: 0, stateRevision: 1, isrRevision: 1 }
  return { index, replicas, isr, leader: isr[0] ?? -1, addingReplicas: [], removingReplicas: [], ...epochs }
}

const topic = (name: string, ...partitions: PartitionImage[]) =>
  [name, { id: name, name, revision: 1, configs: new Map<string, string>(), partitions }] as const

const topics = new Map([
  topic('safe', partition(0, [1, 2, 3], [1, 2, 3]), partition(1, [3, 1, 2], [1, 2])),
  topic('alone', partition(0, [3], [3]), partition(1, [1], [1])),
  topic('last', partition(0, [1, 2, 3], [3])),
])

test('a lost node had the only copy of partitions without another in-sync replica', () => {
  expect(onlyCopies({ topics }, brokersOn(3, [1, 2, 3]))).toEqual(['alone-0', 'last-0'])
  expect(onlyCopies({ topics }, brokersOn(2, [1, 2, 3]))).toEqual([])
})

test("a node's standing is the number of its replicas that are in sync", () => {
  expect(standing({ topics }, brokersOn(3, [1, 2, 3]))).toBe('3 of 4 replicas in sync')
})

test('replace-node sets up an empty machine in place of a lost one', async () => {
  const trial = await threeOfFour({ orders: [[1, 2, 3]] })
  trial.lose(3)
  expect(await trial.replace(3)).toMatchObject({ node: 3, replicas: 1 })
  expect([...trial.cluster.members.values()].map(({ name }) => name).toSorted()).toEqual([
    'node-1',
    'node-2',
    'node-3',
  ])
  expect(await trial.apply()).toMatchObject({ changes: [], deeds: [] })
})

test('a replace-node run that dies at any command is completed by the next run', async () => {
  const start = async (): Promise<GrowingTrial> => {
    const trial = await threeOfFour({ orders: [[1, 2, 3]] })
    trial.lose(3)
    return trial
  }
  const replace = (trial: GrowingTrial): ReturnType<GrowingTrial['replace']> =>
    trial.replace(3, [1, 2, 3], { throttleMiB: 20 })
  const whole = await start()
  whole.fate.commands = 0
  await replace(whole)
  expect(whole.fate.commands).toBeGreaterThan(10)
  let throttled = 0
  for (const command of deathsAmong(whole.fate.commands)) {
    const trial = await start()
    await trial.die(command, () => replace(trial))
    throttled += trial.fate.overrides.size
    // A run that was killed at its very end has left nothing to do.
    await replace(trial).catch((error: Error) => expect(error.message).toMatch(/healthy quorum member/))
    expect(await trial.apply()).toMatchObject({ changes: [], deeds: [] })
    expect([trial.fate.overrides.size, trial.cluster.settings.size]).toEqual([0, 0])
  }
  expect(throttled).toBeGreaterThan(0)
})

test('replace-node ignores another machine that is still empty', async () => {
  const trial = new GrowingTrial()
  await trial.apply({ nodes: [2, 3, 4] })
  trial.cluster.topics.set('orders', [[2, 3, 4]])
  trial.lose(2)
  const { replicas } = await trial.replace(2, [1, 2, 3, 4])
  expect([replicas, trial.machine(1).processes.size, trial.machine(2).processes.has(BROKER_UNIT)]).toEqual([
    1,
    0,
    true,
  ])
})

test('replace-node replaces two lost nodes, one after the other', async () => {
  const trial = await threeOfFour({ orders: [[1, 2, 3]] })
  trial.lose(2)
  trial.lose(3)
  await trial.replace(3)
  await trial.replace(2)
  expect(await trial.apply()).toMatchObject({ changes: [], deeds: [] })
})

test('replace-node replaces a node that was lost while another one joined', async () => {
  const commands = await (await threeOfFour()).commandsWhileLearning()
  expect(commands).not.toEqual([])
  for (const command of commands) {
    const trial = await threeOfFour()
    await trial.die(command, () => trial.add())
    trial.lose(3)
    await trial.replace(3, [1, 2, 3, 4])
    expect([...trial.cluster.members.values()].map(({ name }) => name)).toEqual([
      'node-1',
      'node-2',
      'node-3',
    ])
  }
})

test("replace-node replaces a quorum member with unusable data, while the node's broker runs on", async () => {
  const trial = await threeOfFour({ orders: [[1, 2, 3]] })
  const machine = trial.machine(3)
  const broker = machine.processes.get(BROKER_UNIT)
  machine.processes.delete(QUORUM_UNIT)
  await expect(trial.replace(3)).rejects.toThrow(/is not an empty machine.*Nothing was changed/)
  machine.lastWords =
    '{"level":"fatal","ts":"2026-11-24T01:02:04Z","msg":"discovery failed","error":"walpb: crc mismatch: expected: ef37a3d0"}\n'
  await expect(trial.apply()).rejects.toThrow(/no usable data.*replace-node --node 3/)
  await trial.replace(3)
  expect(machine.processes.get(BROKER_UNIT)).toBe(broker)
  expect(await trial.apply()).toMatchObject({ changes: [], deeds: [] })
})

test('replace-node refuses if the old machine still runs its broker', async () => {
  const trial = await threeOfFour({ orders: [[1, 2, 3]] })
  trial.machines.push(trial.lose(3))
  const before = trial.state()
  await expect(trial.replace(3)).rejects.toThrow(
    /the broker of node 3 is running on another machine, not on node 3.*Nothing was changed/,
  )
  expect(trial.state()).toEqual(before)
})

test.each([
  ['one member is lost', [2]],
  ['most are', [2, 3]],
])('apply starts no member that could vote twice while the quorum does not answer: %s', async (_, lost) => {
  const trial = await threeOfFour({ orders: [[1, 2, 3]] })
  const kept = [1, 2, 3].filter((id) => !lost.includes(id))
  for (const id of lost) trial.lose(id)
  const runs = (): number[] =>
    trial.machines.filter(({ processes }) => processes.has(QUORUM_UNIT)).map(({ id }) => id)
  for (const id of kept) trial.machine(id).processes.delete(QUORUM_UNIT)
  await expect(trial.apply()).rejects.toThrow(`node ${lost.join(', ')} has no quorum data`)
  expect(runs()).toEqual(kept)
  // The refusal also comes when everything is already installed.
  for (const id of kept) trial.machine(id).processes.delete(QUORUM_UNIT)
  await expect(trial.apply()).rejects.toThrow(
    /most members lost their data for good, all hosts are now ready for: .*recover-quorum/,
  )
  expect(runs()).toEqual(kept)
  for (const id of lost) await trial.replace(id)
  expect(await trial.apply()).toMatchObject({ changes: [], deeds: [] })
})
