/**
 * Three hosts get a second broker each, and lose it again, while clients write and read. The tests build on each other. The soak
 * run also changes the nodes in between, and starts from the first release.
 */
import { execa } from 'execa'

import { nodeOfBroker } from '../../common/broker-ids.ts'
import { BROKER_UNIT, LOG_FOLDER } from '../../provision/commands/host-layout.ts'
import type { Outcome } from '../../provision/operator/outcome.ts'
import { addNode } from '../../provision/verbs/add-node.ts'
import { doctor } from '../../provision/verbs/doctor.ts'
import { plan } from '../../provision/verbs/plan.ts'
import { recoverQuorum } from '../../provision/verbs/recover-quorum.ts'
import { removeNode } from '../../provision/verbs/remove-node.ts'
import { replaceNode } from '../../provision/verbs/replace-node.ts'
import { setAddress } from '../../provision/verbs/set-address.ts'
import { setBrokers } from '../../provision/verbs/set-brokers.ts'
import { upgrade } from '../../provision/verbs/upgrade.ts'
import { kcat as kcatProgram } from '../setup/kcat.ts'
import { unpackFormerRelease } from '../support/former-release.ts'
import { both, describeWith } from '../support/requires.ts'
import { isSoak } from '../support/soak.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { underTraffic } from '../support/traffic.ts'
import { hostsWithEtcd, TOPIC, useHosts, type UsedHosts } from '../support/use-hosts.ts'
import { waitUntil } from '../support/wait-until.ts'

const ORDERS = 'orders'
const NODES = [1, 2, 3, 4]
const needs = both(hostsWithEtcd, kcatProgram)
const newPath = tempFolder()

async function set({ trial }: UsedHosts, processes: number): Promise<Outcome> {
  const outcome = await setBrokers.perform(await trial.placeOfFile(), { yes: true }, [String(processes)])
  trial.keys = { ...trial.keys, broker: { processes } }
  return outcome
}

/** Runs `work` while the ledger writes. No send may fail, and no acknowledged record may be lost. */
async function whileWriting({ ledger, client }: UsedHosts, work: () => Promise<unknown>): Promise<void> {
  ledger.startWriting()
  try {
    await work()
  } finally {
    await ledger.stopWriting()
  }
  expect(ledger.failures).toEqual([])
  await client.waitForIsr(TOPIC, 3)
  expect(await client.readAll(TOPIC, 0)).toEqual(ledger.acknowledged)
}

/** Waits until exactly these brokers have the replicas of the orders, each on another node than the others. */
async function expectOrdersOn({ client }: UsedHosts, brokers: readonly number[]): Promise<void> {
  const replicas = async () => (await client.partitions(ORDERS)).map((partition) => partition.replicas)
  const holders = async () => [...new Set((await replicas()).flat())].toSorted((a, b) => a - b).join()
  await waitUntil(
    async () => (await holders()) === brokers.join(),
    `brokers ${brokers.join()} have the orders`,
  )
  for (const ids of await replicas()) expect(new Set(ids.map((id) => nodeOfBroker(id, NODES))).size).toBe(3)
}

async function expectWell({ trial }: UsedHosts): Promise<void> {
  expect((await trial.waitUntilHealthy()).problems).toEqual([])
  expect((await plan.perform(await trial.placeOfFile(), {})).json).toMatchObject({
    differences: [],
    services: [],
  })
}

await describeWith(needs, 'several brokers on each of three hosts', ([needed, kcat]) => {
  const used = useHosts(needed, { count: isSoak ? 4 : 3, nodes: [1, 2, 3], records: 2_000, secure: true })
  const pidsOn = async (node: number): Promise<string[]> =>
    (await used.trial.onHost(node, 'pgrep --full "^[^ ]*node .*broker/main.ts"')).match(/\d+/g) ?? []
  const traffic = async (topic: string, work: () => Promise<void>): Promise<void> => {
    await used.client.createTopic(topic, { partitions: 12, replicationFactor: 3 })
    await underTraffic(
      { bootstrap: used.trial.bootstrap, topic, kcat, login: await used.trial.firstUser() },
      work,
    )
  }

  beforeAll(() => used.trial.writeClusterFile())

  test('set-brokers 2 gives each node a second broker with half of its replicas, and no send fails', async () => {
    await traffic(ORDERS, () => whileWriting(used, () => set(used, 2)))
    await expectOrdersOn(used, [1, 2, 3, 1001, 1002, 1003])
    expect(await pidsOn(2)).toHaveLength(2)
  })

  test('status, doctor and plan find nothing, and a second run changes nothing', async () => {
    await expectWell(used)
    expect(await doctor.perform(await used.trial.placeOfFile(), {})).toMatchObject({ exitCode: 0 })
    expect((await set(used, 2)).text).toBe('0 changed: each node runs 2 brokers already')
  })

  test('restart restarts both brokers of a node', async () => {
    const before = await pidsOn(2)
    await whileWriting(used, () => used.trial.restart({}, 2))
    expect((await pidsOn(2)).filter((pid) => !before.includes(pid))).toHaveLength(2)
  })

  test("no acknowledged record is lost when all brokers of the leader's node are killed at once", async () => {
    const node = nodeOfBroker((await used.client.partitions(TOPIC))[0]!.leader, NODES)
    const life = await used.trial.property(node, BROKER_UNIT, 'InvocationID')
    await whileWriting(used, async () => {
      await used.trial.onHost(node, `kill -KILL ${(await pidsOn(node)).join(' ')}`)
      await used.trial.waitForNewLife(node, BROKER_UNIT, life)
      const { problems } = await used.trial.waitUntilHealthy()
      expect(problems).toEqual([`systemd has restarted broker.service on node ${node}, once`])
    })
  })

  if (isSoak) {
    test('upgrade keeps both brokers', async () => {
      await used.trial.changeCheckout()
      await whileWriting(used, async () => upgrade.perform(await used.trial.placeOfFile(), {}))
      expect(await pidsOn(2)).toHaveLength(2)
      await expectWell(used)
    })

    test('replace-node fills both brokers of an empty machine', async () => {
      await used.trial.machines.replace(used.trial.host(3))
      await used.trial.writeClusterFile()
      await whileWriting(used, () => replaceNode.perform(used.trial.place(), { node: 3, throttle: 100 }))
      expect(await pidsOn(3)).toHaveLength(2)
      await expectOrdersOn(used, [1, 2, 3, 1001, 1002, 1003])
      await expectWell(used)
    })

    test('add-node fills both brokers of a fourth node, and remove-node empties them', async () => {
      used.trial.nodes = NODES
      await used.trial.writeClusterFile()
      await whileWriting(used, () => addNode.perform(used.trial.place(), { node: 4 }))
      await expectOrdersOn(used, [1, 2, 3, 4, 1001, 1002, 1003, 1004])
      await whileWriting(used, async () => removeNode.perform(await used.trial.placeOfFile(), { node: 4 }))
      used.trial.nodes = [1, 2, 3]
      expect(await pidsOn(4)).toEqual([])
      await expectOrdersOn(used, [1, 2, 3, 1001, 1002, 1003])
      await expectWell(used)
    })

    test('set-address moves both brokers of a node', async () => {
      const address = used.trial.host(3).address.replace(/\d+$/, '103')
      await used.trial.onHost(3, `ip address add ${address}/24 dev host0`)
      await whileWriting(used, async () =>
        setAddress.perform(await used.trial.placeOfFile(), {}, ['3', address]),
      )
      const listening = await used.trial.onHost(3, 'ss -Hltn')
      for (const port of [9091, 9092, 10_091, 10_092]) expect(listening).toContain(`${address}:${port} `)
      await setAddress.perform(await used.trial.placeOfFile(), {}, ['3', used.trial.host(3).address])
      await expectWell(used)
    })
  }

  test('set-brokers 1 empties the second brokers and removes their folders, and no send fails', async () => {
    await traffic('payments', () => whileWriting(used, () => set(used, 1)))
    await expectOrdersOn(used, [1, 2, 3])
    expect(await pidsOn(2)).toHaveLength(1)
    expect(await used.trial.onHost(2, `ls ${LOG_FOLDER}`)).not.toMatch(/^broker\./m)
    await expectWell(used)
  })
})

if (isSoak) {
  await describeWith(hostsWithEtcd, 'a new secure cluster with four brokers on each node', (needed) => {
    const used = useHosts(needed, { bare: true, secure: true, topic: { assignment: [[3001, 2002, 1003]] } })
    const onAll = (text: string) => Promise.all([1, 2, 3].map((node) => used.trial.onHost(node, text)))

    test('one run installs it, with an encrypted topic on all brokers', async () => {
      const topics = { [ORDERS]: { partitions: 12, settings: { 'encryption.key': 'main' } } }
      used.trial.keys = { ...used.trial.keys, topics, broker: { processes: 4 } }
      await used.trial.writeClusterFile()
      await used.trial.provision()
      await used.openLedger()
      await used.ledger.write(1_000)
      await expectOrdersOn(
        used,
        [0, 1000, 2000, 3000].flatMap((step) => [step + 1, step + 2, step + 3]),
      )
      for (let index = 0; index < 12; index += 1) await used.client.write(ORDERS, index, ['a planted text'])
      expect(await onAll(`grep -rl 'a planted text' ${LOG_FOLDER}/ || true`)).toEqual(['', '', ''])
      await expectWell(used)
    })

    test('recover-quorum brings back the records of all brokers', async () => {
      await onAll('systemctl stop broker; systemctl stop quorum; rm -rf /home/kafka/quorum/member')
      await recoverQuorum.perform(await used.trial.placeOfFile(), { yes: true })
      await expectWell(used)
      expect(await used.client.readAll(TOPIC, 0)).toEqual(used.ledger.acknowledged)
      for (let index = 0; index < 12; index += 1)
        expect(await used.client.readAll(ORDERS, index)).toEqual(['a planted text'])
    })
  })

  await describeWith(needs, 'several brokers on hosts of the last release', ([needed, kcat]) => {
    const used = useHosts(needed, { bare: true, stock: true })

    test('set-brokers asks for the present release, and then completes a run that was killed', async () => {
      used.trial.keys = { security: 'none', broker: { processes: 1 } }
      const former = newPath('former-release')
      unpackFormerRelease(former)
      await execa(process.execPath, used.trial.commandLineOf(former))
      await used.openLedger()
      await used.client.createTopic(ORDERS, { partitions: 12, replicationFactor: 3 })
      await expect(set(used, 2)).rejects.toThrow('Nothing was changed. First run: npm run provision -- apply')
      await underTraffic({ bootstrap: used.trial.bootstrap, topic: ORDERS, kcat }, () =>
        whileWriting(used, async () => {
          await used.trial.provision()
          await used.trial.killedAt(/restarted broker/, 'set-brokers', '2')
          expect((await set(used, 2)).json).toHaveProperty('deeds.length', 2)
        }),
      )
      await expectOrdersOn(used, [1, 2, 3, 1001, 1002, 1003])
      await expectWell(used)
    })
  })
}
