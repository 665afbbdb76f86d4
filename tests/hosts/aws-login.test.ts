/**
 * The unit that gives brokers the credentials of their role, on three hosts. Each host has stand-ins for the metadata service
 * and for KMS on its own loopback. The journey runs whole commands with the role. The tests build on each other, in this order.
 */
import type { ClusterFile } from '../../provision/cluster-file/cluster-file.ts'
import { parseClusterFile } from '../../provision/cluster-file/cluster-file.ts'
import { brokerSettingsOf, ROLE_LOGIN_FILE } from '../../provision/cluster-file/security.ts'
import { HOME, LOG_FOLDER } from '../../provision/commands/host-layout.ts'
import { lookForReadable } from '../../provision/commands/key-services.ts'
import { connectWherePossible, disconnect } from '../../provision/hosts/fleet.ts'
import type { Node } from '../../provision/hosts/node.ts'
import { lookAtKeyServices } from '../../provision/steps/key-services.ts'
import { describeWith } from '../support/requires.ts'
import { hostsWithEtcd, useHosts } from '../support/use-hosts.ts'
import { installStandIn, STAND_IN } from '../support/hosts-instance-services.ts'

function fileWith(kmsKeys: readonly string[]): ClusterFile {
  const aws = { region: 'eu-central-1', sshFrom: ['203.0.113.0/24'], kmsKeys }
  return parseClusterFile(JSON.stringify({ name: 'trial', nodes: [{ id: 1 }], aws }), '/cluster.yaml')
}
const WITH_KEY = fileWith(['alias/orders'])

await describeWith(hostsWithEtcd, 'the credentials of a role', (needed) => {
  const used = useHosts(needed)

  async function onNodes<T>(work: (node: Node) => Promise<T>): Promise<T[]> {
    const { reached } = await connectWherePossible(used.trial.target())
    const ends = await Promise.allSettled(reached.map(work))
    disconnect(reached)
    return ends.map((end) => {
      if (end.status === 'rejected') throw end.reason
      return end.value
    })
  }

  /** Carries out the step. Resolves to the number of changes on each host. */
  const step = (file: ClusterFile): Promise<number[]> =>
    onNodes(async (node) => {
      const pending = await lookAtKeyServices(node, file, STAND_IN)
      for (const { carryOut } of pending) await carryOut()
      return pending.length
    })

  test('the step says why the unit gets none, and the next run completes the work', async () => {
    await expect(step(WITH_KEY)).rejects.toThrow(`the metadata service at ${STAND_IN} does not answer`)
    await Promise.all([1, 2, 3].map((id) => installStandIn(used.trial, id)))
    await step(WITH_KEY)
    expect(await step(WITH_KEY)).toEqual([0, 0, 0])
    const readable = (user: string): Promise<string[]> =>
      onNodes(async ({ host }) => (await host.run(lookForReadable(ROLE_LOGIN_FILE, user))).stdout.trim())
    expect(await readable('kafka')).toEqual(['readable', 'readable', 'readable'])
    for (const user of ['ubuntu', 'no-such-user']) expect(await readable(user)).toEqual(['', '', ''])
  })

  test('brokers encrypt a topic with them', async () => {
    const topics = { orders: { partitions: 1, settings: { 'encryption.key': 'aws-kms:alias/orders' } } }
    used.trial.keys = { ...used.trial.keys, topics }
    await used.trial.provision({
      settings: { ...brokerSettingsOf(WITH_KEY), 'encryption.aws.url': STAND_IN },
    })
    await used.client.waitForIsr('orders', 3)
    await used.client.write('orders', 0, ['plain words'])
    expect(await used.client.readAll('orders', 0)).toEqual(['plain words'])
    expect(await used.trial.onHost(1, `grep -c 'plain words' ${LOG_FOLDER}/orders-0/*.log`)).toBe('0')
  })

  test('after a reboot they are there before the broker starts, and the timer runs', async () => {
    const { trial } = used
    // The timer must not be what fetches them.
    await trial.onHost(1, 'systemctl disable aws-login.timer')
    const before = await trial.property(1, 'broker', 'InvocationID')
    await trial.onHost(1, 'systemctl --no-block reboot')
    await trial.waitForNewLife(1, 'broker', before)
    const written = Number(await trial.property(1, 'aws-login', 'ExecMainExitTimestampMonotonic'))
    expect(written).toBeGreaterThan(0)
    expect(written).toBeLessThan(Number(await trial.property(1, 'broker', 'ExecMainStartTimestampMonotonic')))
    expect(await step(WITH_KEY)).toEqual([1, 0, 0])
    expect(await trial.onHost(1, 'systemctl list-timers --no-legend aws-login.timer')).toMatch(
      /left.*aws-login.service/,
    )
  })

  test('the unit goes with the last key', async () => {
    expect(await step(fileWith([]))).toEqual([1, 1, 1])
    const left = `find /etc/systemd/system /run/brokerkit* ${HOME}/config -name '*aws-login*'; echo nothing else`
    expect(await used.trial.onHost(1, left)).toBe('nothing else')
  })
})
