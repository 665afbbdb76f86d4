/** The master keys of topics, on machines in memory. */
import { existsSync, mkdirSync, readFileSync, statSync } from 'node:fs'

import { encodeWrappedKey } from '../../../broker/encryption/wrapped-key.ts'
import { dataKeyKey } from '../../../broker/metadata/keys.ts'
import type { Applied } from '../../../provision/apply/apply.ts'
import { changeMasterKey, KeptKey, type KeyWish } from '../../../provision/certificates/master-keys.ts'
import { clusterFolder } from '../../../provision/cluster-file/inventory.ts'
import { hostsAsHolders, KEYS_FOLDER, wantedMasterKeys } from '../../../provision/steps/master-keys.ts'
import { ProvisioningTrial } from '../../support/provisioning-trial.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const newPath = tempFolder()
const ON_HOST = `${KEYS_FOLDER}/main.key`
const topics = {
  orders: { settings: { 'encryption.key': 'main' } },
  cards: { settings: { 'encryption.key': 'vault:cards' } },
  plain: {},
}

/** A control machine with a cluster.yaml that has these topics. */
class Control {
  readonly file = { path: `${newPath('control')}/cluster.yaml`, name: 'demo', topics }
  readonly trial: ProvisioningTrial

  constructor(trial = new ProvisioningTrial()) {
    this.trial = trial
    mkdirSync(clusterFolder(this.file), { recursive: true })
  }

  get key(): KeptKey {
    return KeptKey.in(clusterFolder(this.file), 'main')
  }

  /** The lines of the key's file on each host. */
  get onHosts(): string[][] {
    return this.trial.machines.map(({ entries }) => entries.get(ON_HOST)?.text.trim().split('\n') ?? [])
  }

  async apply(): Promise<Applied> {
    const masterKeys = await wantedMasterKeys(this.trial.hosts(), this.file)
    return this.trial.apply(
      {},
      false,
      this.trial.hosts().map((host) => ({ ...host, masterKeys })),
    )
  }

  /** The quorum has one data key, wrapped with `masterVersion`. */
  change(wish: KeyWish, masterVersion = '', afterEach = (): void => {}): Promise<KeptKey> {
    const id = '0123456789abcdef'
    const value = encodeWrappedKey({
      id,
      master: 'main',
      masterVersion,
      ciphertext: '',
      createdMs: 0,
      wrappedMs: 0,
    })
    const entry = { key: dataKeyKey('orders', 'topic-id', id), value, createRevision: 1, modRevision: 1 }
    const holders = hostsAsHolders(this.trial.hosts(), afterEach)
    return changeMasterKey(this.key, wish, { ...holders, tree: () => Promise.resolve([entry]) })
  }
}

test('a key that a topic names is made once, reaches every host, and is never shown', async () => {
  const control = new Control()
  const [planned, ...others] = await wantedMasterKeys(control.trial.hosts(), control.file)
  expect([others, existsSync(planned!.file)]).toEqual([[], false])
  const applied = await control.apply()
  const { file, text } = control.key
  expect(control.onHosts).toEqual([1, 2, 3].map(() => [text.trim()]))
  expect(control.trial.machine(1).entries.get(ON_HOST)).toMatchObject({ owner: 'root:kafka', mode: '0640' })
  expect(statSync(file).mode & 0o777).toBe(0o600)
  expect(JSON.stringify(applied)).not.toContain(text.trim())
  expect((await control.apply()).changes).toEqual([])
  control.trial.machine(2).entries.delete(ON_HOST)
  expect(await control.apply()).toMatchObject({ changes: [{ node: 2, what: `wrote ${ON_HOST}` }], deeds: [] })
})

test('a control machine without the key, or with an earlier state of it, replaces nothing', async () => {
  const control = new Control()
  await control.apply()
  const other = new Control(control.trial)
  await expect(other.apply()).rejects.toThrow(`sudo cat ${ON_HOST}`)
  await expect(other.change({})).rejects.toThrow('Records may need it')
  await expect(other.change({ rotate: true })).rejects.toThrow('does not exist')
  expect(other.key.isNew).toBe(true)
  const [earlier] = control.key.rotation()
  await control.change({ rotate: true })
  const before = control.onHosts
  await earlier.save()
  await expect(control.apply()).rejects.toThrow('Records may need it')
  expect(control.onHosts).toEqual(before)
})

test('at each moment of a rotation, every host can unwrap what any host wraps', async () => {
  const control = new Control()
  await control.apply()
  const first = control.key.text.trim()
  let changes = 0
  await control.change({ rotate: true }, '', () => {
    changes += 1
    for (const [wraps] of control.onHosts) for (const lines of control.onHosts) expect(lines).toContain(wraps)
  })
  expect([changes, control.onHosts[2]]).toEqual([6, [expect.not.stringContaining(first), first]])
  expect(await control.apply()).toMatchObject({ changes: [], deeds: [] })
})

test('earlier versions are retired only when no data key needs them, and an interrupted run loses none', async () => {
  const control = new Control()
  await control.apply()
  const first = control.key.text
  const [latest, earlier] = (await control.change({ rotate: true })).versions.keys()
  await expect(control.change({ retire: true }, earlier)).rejects.toThrow('1 data keys still need')
  const interrupt = (): never => {
    throw new Error('interrupted')
  }
  await expect(control.change({ retire: true }, latest, interrupt)).rejects.toThrow('interrupted')
  expect((await control.apply()).changes).toMatchObject([{ node: 1 }])
  const { retiredFile } = await control.change({ retire: true }, latest)
  expect([[...control.key.versions.keys()], control.onHosts.flat().length]).toEqual([[latest], 3])
  expect(readFileSync(retiredFile, 'utf8')).toContain(first)
})
