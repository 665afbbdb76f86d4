/** Three hosts with an encrypted topic, and a checkout that loses its keys again and again. The tests build on each other. */
import { rm } from 'node:fs/promises'

import { clusterFolder } from '../../provision/cluster-file/inventory.ts'
import { KEYS_FOLDER, LEFT_KEYS_FOLDER } from '../../provision/commands/topic-keys.ts'
import { backup } from '../../provision/verbs/backup.ts'
import { destroy } from '../../provision/verbs/destroy.ts'
import { doctor } from '../../provision/verbs/doctor.ts'
import { masterKey } from '../../provision/verbs/master-key.ts'
import { plan } from '../../provision/verbs/plan.ts'
import { replaceNode } from '../../provision/verbs/replace-node.ts'
import { restore } from '../../provision/verbs/restore.ts'
import { afterRefusalInCi } from '../support/in-ci.ts'
import { describeWith } from '../support/requires.ts'
import { hostsWithEtcd, useHosts } from '../support/use-hosts.ts'

const CARDS = 'cards'
const NODES = [1, 2, 3]

await describeWith(hostsWithEtcd, 'topic keys on three hosts', (needed) => {
  const used = useHosts(needed)
  const written: string[] = []

  const onAll = (text: string): Promise<string[]> =>
    Promise.all(NODES.map((id) => used.trial.onHost(id, text)))
  const keysOnHosts = (): Promise<string[]> => onAll(`sha256sum ${KEYS_FOLDER}/*`)
  const lose = (part: string): Promise<void> =>
    rm(`${clusterFolder(used.trial.target().clusterFile!)}/${part}`, { recursive: true, force: true })

  /** Node 3 leads the topic. */
  async function writeAndRead(): Promise<void> {
    await used.client.waitForIsr(CARDS, 3)
    written.push(`planted card ${written.length}`)
    await used.client.write(CARDS, 0, written.slice(-1))
    expect(await used.client.readAll(CARDS, 0)).toEqual(written)
    expect(await onAll(`grep -rl 'planted card' /home/kafka/logs/${CARDS}-0`)).toEqual(['', '', ''])
  }

  test('restore keeps the encryption of a topic that got its key after the backup', async () => {
    await used.client.createTopic(CARDS, { assignment: [[3, 1, 2]] })
    await backup.perform(used.trial.place(), {})
    used.trial.keys = { ...used.trial.keys, topics: { [CARDS]: { settings: { 'encryption.key': 'pii' } } } }
    await used.trial.provision()
    await writeAndRead()
    const { json } = await restore.perform(used.trial.place(), { yes: true })
    expect(json).toMatchObject({ encryption: ['cards keeps encryption.key=pii, instead of no encryption'] })
    await writeAndRead()
  })

  test('a deleted key is critical and stops a restart, and a checkout without the key fixes it', async () => {
    await lose('master-keys')
    expect(await plan.perform(used.trial.place(), {})).toMatchObject({ exitCode: 0 })
    const [keys, lives] = [await keysOnHosts(), await used.trial.invocations('broker.service')]
    await used.trial.onHost(2, `rm ${KEYS_FOLDER}/pii.key`)
    expect((await doctor.perform(used.trial.place(), {})).json).toMatchObject({
      findings: expect.arrayContaining([
        expect.objectContaining({
          kind: 'topic-key-missing',
          severity: 'critical',
          node: 2,
          command: 'npm run provision -- master-key pii',
        }),
      ]),
    })
    await expect(used.trial.restart()).rejects.toThrow('node 2 cannot use the master key pii')
    expect(await used.trial.invocations('broker.service')).toEqual(lives)
    await masterKey.perform(used.trial.place(), {}, ['pii'])
    expect(await keysOnHosts()).toEqual(keys)
    expect(await used.trial.restart({}, 2)).toHaveLength(1)
  })

  test('in CI, master-key makes or rotates a key only if the job keeps it', async () => {
    for (const options of [{}, { rotate: true }] as const) {
      const before = await keysOnHosts()
      await afterRefusalInCi(
        () => masterKey.perform(used.trial.place(), options, ['spare']),
        async () => expect(await keysOnHosts()).toEqual(before),
      )
      expect(await keysOnHosts()).not.toEqual(before)
    }
  })

  test('replace-node gives the new machine the keys of its peers, also one that no topic uses yet', async () => {
    const keys = await keysOnHosts()
    await lose('master-keys')
    await used.trial.machines.replace(used.trial.host(3))
    await replaceNode.perform(used.trial.place(), { node: 3 })
    expect(await keysOnHosts()).toEqual(keys)
    await writeAndRead()
  })

  test('after destroy, apply without the folder of secrets still reads the records', async () => {
    await lose('')
    const { text } = await destroy.perform(used.trial.place(), { clusterName: 'trial' })
    expect(text).toContain(LEFT_KEYS_FOLDER)
    await used.trial.provision()
    await writeAndRead()
    expect(await onAll(`ls ${LEFT_KEYS_FOLDER}`)).toEqual(['', '', ''])
  })
})
