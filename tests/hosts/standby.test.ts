/** A standby with a bucket, a topic key and a registry goes on copying while its machines change. The tests build on each other. */
/* oxlint-disable jest/expect-expect -- `expectCopy` has the assertions. */
import { rmSync } from 'node:fs'
import path from 'node:path'

import { jest } from '@jest/globals'

import { seaweedfs } from '../setup/seaweedfs.ts'
import type { Login } from '../support/ledger.ts'
import { type MirrorSource, startSource } from '../support/mirror-source.ts'
import { both, describeWith } from '../support/requires.ts'
import { subnetOf } from '../support/systemd-hosts.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { clientOf, hostsWithEtcd } from '../support/use-hosts.ts'
import { waitUntil } from '../support/wait-until.ts'
import type { WireClient } from '../support/wire-client.ts'
import { PATIENCE_MS } from './journey/features.ts'
import { World } from './journey/world.ts'

const newPath = tempFolder()
jest.setTimeout(900_000)

await describeWith(both(hostsWithEtcd, seaweedfs), 'a standby cluster', ([needed, store]) => {
  const world = new World()
  const written = ['one', 'two']
  let source: MirrorSource
  let admin: Login

  beforeAll(async () => {
    await world.start(...needed, store, newPath('world'))
    source = await startSource(`${subnetOf(world.trial.host(1).address)}.1`)
  })
  afterAll(async () => {
    await source?.stop()
    await world.stop()
  })

  async function here<T>(work: (client: WireClient) => Promise<T>): Promise<T> {
    const client = clientOf(world.trial.bootstrap, admin)
    try {
      return await work(client)
    } finally {
      await client.close()
    }
  }
  const orders = (): Promise<unknown[]> => here((client) => client.readAll('orders', 0))

  async function write(value: string): Promise<void> {
    await source.client.write('orders', 0, [value])
    written.push(value)
  }

  async function expectCopy(value: string): Promise<void> {
    const { operator, trial } = world
    await write(value)
    const isWell = async (): Promise<boolean> =>
      (await operator.attempt('status')).exitCode === 0 &&
      (await orders().then(
        (all) => all.includes(value),
        () => false,
      ))
    await waitUntil(isWell, `all is well, and "${value}" has arrived`, PATIENCE_MS).catch(
      async (error: Error) => {
        throw new Error(`${error.message}\n${(await operator.attempt('doctor')).all}`)
      },
    )
    expect(await orders()).toEqual(written)
    for (const id of trial.nodes) expect(await trial.onHost(id, 'systemctl is-active mirror')).toBe('active')
    await operator.run('mirror verify')
  }

  test('it begins with a mirror that is written in cluster.yaml', async () => {
    const { operator } = world
    await source.setPassword('sesame')
    source.writeSettings(operator.folder, 'sesame')
    operator.edit({
      bucket: { interval: '2s' },
      schemas: true,
      mirror: { from: 'old.properties', topicSettings: { 'encryption.key': 'main' } },
      'broker/settings/offsets.topic.num.partitions': 3,
    })
    await operator.run('secrets add ann')
    admin = (await operator.json<{ firstUser: Login }>('apply')).firstUser
    await expectCopy('after apply')
  })

  test("replace-node works without the source's file", async () => {
    rmSync(path.join(world.operator.folder, 'old.properties'))
    await world.replaceMachines(1)
    await world.operator.run('replace-node --node 1')
    await expectCopy('after replace-node')
  })

  test('after a restore with only the committed files, it copies what the bucket lacks', async () => {
    const { operator } = world
    expect(await operator.json('backup')).toMatchObject({ bucket: { lacks: [] } })
    rmSync(path.join(operator.folder, '.brokerkit/trial'), { recursive: true })
    await world.replaceMachines(1, 2, 3)
    await write('while the standby was gone')
    expect((await operator.run('restore --from-bucket --yes')).all).toContain('CLIENTS CANNOT WRITE')
    await expectCopy('after restore')
  })

  test('add-node gives the new machine a mirror', async () => {
    await world.addMachines(4)
    await world.operator.run('add-node --node 4')
    await expectCopy('after add-node')
  })

  test('the first write after the cut-over is stored', async () => {
    await world.operator.run('mirror cut-over')
    await here((client) => client.write('orders', 0, ['own']))
    expect(await orders()).toEqual([...written, 'own'])
  })
})
