/** apply, upgrade and rollback on machines in memory whose nodes run several brokers. */
import { addedBrokers } from '../../../provision/apply/changed-processes.ts'
import { BROKER_UNIT, CONFIG_FILES } from '../../../provision/commands/host-layout.ts'
import { send } from '../../../provision/steps/users.ts'
import { connectAs } from '../../../provision/users/connect.ts'
import type { UserCluster } from '../../../provision/users/user-cluster.ts'
import { threeOfFour, type GrowingTrial, type MemberInMemory } from '../../support/growing-cluster.ts'
import type { Wanted } from '../../support/provisioning-trial.ts'
import { ScriptedHost } from '../../support/scripted-host.ts'

const ON_FIRST = [[1, 2, 3]]
const ON_EXTRA = [[1001, 1002, 3]]
const TWO = { processes: 2 }

const brokersOf = (trial: GrowingTrial): number[] =>
  [1, 2, 3].flatMap((id) => (trial.machine(id) as MemberInMemory).brokers)

/** The files that `apply` would change, and the number of services that it would start. */
async function left(trial: GrowingTrial, wanted: Wanted): Promise<[string[], number]> {
  const { changes, services } = await trial.look(wanted)
  return [changes.map(({ pending }) => pending.name), services.length]
}

test('a number that was raised by hand restarts one node after another, and names the new brokers', async () => {
  const trial = await threeOfFour({ orders: ON_FIRST })
  expect(addedBrokers(await trial.look(TWO))).toEqual([1001, 1002, 1003])
  const { deeds } = await trial.apply(TWO)
  expect(deeds.map(({ what, unit }) => `${what} ${unit}`)).toEqual(Array(3).fill(`restarted ${BROKER_UNIT}`))
  expect(brokersOf(trial)).toEqual([1, 1001, 2, 1002, 3, 1003])
  expect(await left(trial, TWO)).toEqual([[], 0])
})

test('a raise that ended between the new settings and the restart is completed', async () => {
  const trial = await threeOfFour({ orders: ON_FIRST })
  const { changes } = await trial.look(TWO)
  await changes.find(({ pending }) => pending.name === CONFIG_FILES[BROKER_UNIT])!.pending.carryOut()
  await trial.apply(TWO)
  expect(brokersOf(trial)).toHaveLength(6)
})

test('a number that was lowered by hand is refused while the leaving brokers have replicas, and applied afterwards', async () => {
  const trial = await threeOfFour({ orders: ON_EXTRA }, TWO)
  const before = trial.state()
  await expect(trial.apply()).rejects.toThrow(
    /down to 1 yet.*\n {2}broker 1001 on node 1 has 1 replica\n {2}broker 1002 on node 2 has 1 replica\n.*set-brokers 1$/,
  )
  expect(trial.state()).toEqual(before)
  trial.cluster.topics.set('orders', ON_FIRST)
  await trial.apply()
  expect(brokersOf(trial)).toEqual([1, 2, 3])
})

test('the number rises together with the release', async () => {
  const trial = await threeOfFour({ orders: ON_FIRST })
  await trial.apply({ ...TWO, releaseId: 'r2' })
  expect(brokersOf(trial)).toHaveLength(6)
})

test('a node is not restarted if its extra broker has the only copy of a partition', async () => {
  const trial = await threeOfFour({ orders: [[1002]] }, TWO)
  await expect(trial.upgrade({ ...TWO, releaseId: 'r2' })).rejects.toThrow(
    'orders-0: its only copy is on node 2',
  )
})

test('a rollback keeps a number that has risen since, with the memory that came with it', async () => {
  const trial = await threeOfFour({ orders: ON_FIRST })
  const raised = { ...TWO, memoryMiB: 4096 }
  await trial.apply({ releaseId: 'r2' })
  await trial.apply({ ...raised, releaseId: 'r2' })
  await trial.rollBack()
  expect(brokersOf(trial)).toHaveLength(6)
  expect(trial.machine(1).loaded.get(BROKER_UNIT)).toMatch(/--max-old-space-size=819 [^]*MemoryMax=4096M/)
  expect((await left(trial, raised))[0]).not.toContain(CONFIG_FILES[BROKER_UNIT])
})

test("a user's rights are confirmed by every broker of each node", async () => {
  const host = new ScriptedHost([[/broker-admin/, '{"ok":true,"unconfirmed":[]}']])
  const trial = await threeOfFour({}, TWO)
  const hosts = trial.hosts(TWO).map((one) => ({ ...one, host }))
  await send(hosts.slice(0, 2), { to: 'remove password', user: 'shop' })
  expect(host.ran[0]).toContain('10.0.1.11:9092,10.0.1.11:10092,10.0.1.12:9092,10.0.1.12:10092 users')
})

test('the settings for a client keep the first ports, and name the further ones', async () => {
  const settingsWith = (properties: Map<string, string>) => {
    const cluster = {
      properties,
      file: {},
      bootstrap: { CLIENTS: ['a:9092', 'b:9092'] },
    } as unknown as UserCluster
    return connectAs(cluster, undefined, { client: 'java' })
  }
  const [one, three] = [
    await settingsWith(new Map()),
    await settingsWith(new Map([['broker.processes', '3']])),
  ]
  expect(one).not.toHaveProperty('extraPorts')
  expect(three).toEqual({ ...one, extraPorts: [10092, 11092] })
})
