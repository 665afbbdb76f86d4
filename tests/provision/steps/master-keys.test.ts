/** The master keys of topics, on machines in memory. */
import { existsSync, mkdirSync, readFileSync, statSync } from 'node:fs'

import { encodeWrappedKey } from '../../../broker/encryption/wrapped-key.ts'
import {
  brokerKey,
  dataKeyKey,
  decodeBroker,
  encodeBroker,
  topicConfigKey,
} from '../../../broker/metadata/keys.ts'
import { encodeConfigs } from '../../../broker/metadata/json-values.ts'
import type { KeyValue } from '../../../broker/metadata/snapshot.ts'
import type { Applied } from '../../../provision/apply/apply.ts'
import { awaitSafe } from '../../../provision/apply/roll.ts'
import { changeMasterKey, KeptKey, type KeyRequest } from '../../../provision/certificates/master-keys.ts'
import { clusterFolder } from '../../../provision/cluster-file/inventory.ts'
import type { Command } from '../../../provision/commands/shell.ts'
import { KEYS_FOLDER, LEFT_KEYS_FOLDER, readDataKeys } from '../../../provision/commands/topic-keys.ts'
import type { QuorumView } from '../../../provision/on-host/quorum-view.ts'
import type { Output } from '../../../provision/ssh/host.ts'
import {
  handOverMasterKeys,
  hostsAsHolders,
  wantedMasterKey,
  wantedMasterKeys,
} from '../../../provision/steps/master-keys.ts'
import { encodedBroker } from '../../support/fake-brokers.ts'
import { afterRefusalInCi } from '../../support/in-ci.ts'
import { same } from '../../support/machine-in-memory.ts'
import { ProvisioningTrial, type Wanted } from '../../support/provisioning-trial.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const newPath = tempFolder()
const ON_HOST = `${KEYS_FOLDER}/main.key`
const topics = {
  orders: { settings: { 'encryption.key': 'main' } },
  cards: { settings: { 'encryption.key': 'vault:cards' } },
  plain: {},
}

function dataKey(masterVersion: string): KeyValue {
  const id = '0123456789abcdef'
  const value = encodeWrappedKey({
    id,
    master: 'main',
    masterVersion,
    ciphertext: '',
    createdMs: 0,
    wrappedMs: 0,
  })
  return [dataKeyKey('orders', 'orders'.padEnd(22, 'A'), id), value]
}

/** The quorum also has these entries, and the logs these data keys. */
function withEntries(trial: ProvisioningTrial, added: readonly KeyValue[], besideLogs = ''): void {
  const completed = (command: Command, output: Output): Output => {
    if (same(command, readDataKeys([]))) return { ...output, stdout: besideLogs }
    if (!output.stdout.includes('"/brokers/ids/')) return output
    const { tree, ...view } = JSON.parse(output.stdout) as QuorumView
    const entries = [
      ...tree!.entries.filter((entry) => !added.some(([key]) => key === entry.key)),
      ...added.map(([key, value]) => ({ key, value, createRevision: 1, modRevision: 1 })),
    ]
    return { ...output, stdout: JSON.stringify({ ...view, tree: { ...tree, entries } }) }
  }
  trial.wrap = (machine) => ({
    name: machine.name,
    run: async (command, options) => completed(command, await machine.run(command, options)),
    attempt: async (command, options) => completed(command, await machine.attempt(command, options)),
    hold: () => machine.hold(),
    close: () => machine.close(),
  })
}

function withDataKey(trial: ProvisioningTrial, masterVersion: string): void {
  const entry = dataKey(masterVersion)
  withEntries(trial, [entry], `/home/kafka/logs/orders-0/data-keys\t${entry[1]}\n`)
}

const fileWith = (text: string) => ({ kind: 'file', text, owner: 'root:root', mode: '0600' }) as const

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

  wanted(name: string): Promise<KeptKey> {
    return wantedMasterKey(this.trial.hosts(), this.file, name)
  }

  async apply(wanted: Wanted = {}): Promise<Applied> {
    const masterKeys = await wantedMasterKeys(this.trial.hosts(), this.file)
    return this.trial.apply(
      {},
      false,
      this.trial.hosts(wanted).map((host) => ({ ...host, masterKeys })),
    )
  }

  /** The quorum has one data key, wrapped with `masterVersion`. */
  change(request: KeyRequest, masterVersion = '', afterEach = (): void => {}): Promise<KeptKey> {
    const [key, value] = dataKey(masterVersion)
    const entry = { key, value, createRevision: 1, modRevision: 1 }
    const holders = hostsAsHolders(this.trial.hosts(), afterEach)
    return changeMasterKey(this.key, request, { ...holders, tree: () => Promise.resolve([entry]) })
  }
}

test('in CI, a key is made only if the job keeps it', async () => {
  const control = new Control()
  await afterRefusalInCi(
    () => control.apply(),
    () => expect([existsSync(control.key.file), control.onHosts]).toEqual([false, [[], [], []]]),
  )
  expect(control.onHosts).toEqual([1, 2, 3].map(() => [control.key.text.trim()]))
})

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

test('a checkout without the key, or with an earlier state of it, sees no drift and repairs a host', async () => {
  const control = new Control()
  await control.apply()
  const [fresh, stale] = [new Control(control.trial), new Control(control.trial)]
  await expect(fresh.change({})).rejects.toThrow('Records may need it')
  await expect(fresh.change({ rotate: true })).rejects.toThrow('does not exist')
  await (await stale.wanted('main')).save()
  await control.change({ rotate: true })
  const before = control.onHosts
  for (const other of [fresh, stale]) {
    expect((await other.apply()).changes).toEqual([])
    control.trial.machine(3).entries.delete(ON_HOST)
    expect((await other.apply()).changes).toMatchObject([{ node: 3 }])
    expect([control.onHosts, other.key.text]).toEqual([before, control.key.text])
  }
})

test('a host gets the keys of its peers that neither cluster.yaml nor this machine knows, also from a node that leaves', async () => {
  const { trial, file } = new Control()
  await trial.apply()
  const pii = `${KEYS_FOLDER}/pii.key`
  trial
    .machine(3)
    .entries.set(pii, fileWith(`\uFEFF# by hand\r\n${KeptKey.in(newPath('elsewhere'), 'pii').text}`))
  const [one, two, leaving] = trial.hosts()
  await handOverMasterKeys(leaving!, [one!, two!], file)
  const text = KeptKey.in(clusterFolder(file), 'pii').text
  expect(trial.machines.map(({ entries }) => entries.get(pii)!.text)).toEqual([
    text,
    text,
    expect.stringContaining(text),
  ])
})

test('a stale checkout brings a retired version back only if a data key needs it, and never loses it', async () => {
  const control = new Control()
  await control.apply()
  const stale = new Control(control.trial)
  await (await stale.wanted('main')).save()
  const [first, [earlier]] = [stale.key.text, [...stale.key.versions.keys()]]
  const [latest] = (await control.change({ rotate: true })).versions.keys()
  await control.change({ retire: true }, latest)
  const retired = control.onHosts
  control.trial.machine(1).entries.delete(ON_HOST)
  await stale.apply()
  expect([control.onHosts, readFileSync(stale.key.retiredFile, 'utf8')]).toEqual([retired, first])
  withDataKey(control.trial, earlier!)
  await stale.apply()
  expect(control.onHosts).toEqual(retired.map((lines) => [...lines, first.trim()]))
})

test.each(['the quorum', 'the logs'])('no new key gets a name that %s show in use', async (place) => {
  const control = new Control()
  if (place === 'the quorum') await control.trial.apply()
  withDataKey(control.trial, 'lost')
  const told: string[] = []
  expect(await wantedMasterKeys(control.trial.hosts(), control.file, (line) => told.push(line))).toEqual([])
  expect(told).toEqual([expect.stringContaining(`Put your copy at ${control.key.file}`)])
  await expect(control.wanted('main')).rejects.toThrow('none was made')
  expect((await control.wanted('other')).isNew).toBe(true)
})

test('the keys that destroy has left are installed again, and only then removed', async () => {
  const control = new Control()
  const { text } = KeptKey.in(newPath('elsewhere'), 'main')
  const left = `${LEFT_KEYS_FOLDER}/main.key`
  control.trial.machine(2).entries.set(left, fileWith(text))
  const { changes } = await control.apply()
  expect([control.onHosts.flat(), control.key.text]).toEqual([[1, 2, 3].map(() => text.trim()), text])
  const onTwo = changes.filter(({ node, name }) => node === 2 && name.endsWith('.key'))
  expect(onTwo.map(({ what }) => what)).toEqual([`wrote ${ON_HOST}`, `removed ${left}`])
})

describe('a rolling restart', () => {
  async function withoutKeyOnNode3(): Promise<Control> {
    const control = new Control()
    await control.apply()
    control.trial.fate.topics.set('orders', [[1, 2, 3]])
    withDataKey(control.trial, [...control.key.versions.keys()][0]!)
    control.trial.machine(3).entries.delete(ON_HOST)
    return control
  }

  test('stops before the first restart if a node lacks a key, unless the run itself installs the key', async () => {
    const control = await withoutKeyOnNode3()
    const { trial } = control
    const { starts } = trial
    await expect(trial.apply({ releaseId: 'r2' })).rejects.toThrow(
      /node 3 cannot use the master key main of the topic orders: the file main.key does not exist\nTo fix it: .* master-key main\n/,
    )
    expect(trial.starts).toBe(starts)
    expect((await control.apply({ releaseId: 'r2' })).deeds).toHaveLength(3)
  })

  test('lets the node stop that lacks the key, and no other', async () => {
    const { trial } = await withoutKeyOnNode3()
    const hosts = trial.hosts()
    await expect(awaitSafe(hosts, hosts[2]!, trial.options(), 'stopped')).resolves.toBeDefined()
    await expect(awaitSafe(hosts, hosts[0]!, trial.options(), 'stopped')).rejects.toThrow('was not stopped')
    await expect(awaitSafe(hosts, hosts[0]!, trial.options(true))).resolves.toBeDefined()
  })

  test('tries new settings of the key service on one node, and ends there if they do not help', async () => {
    const { trial } = new Control()
    await trial.apply()
    trial.fate.topics.set('orders', [[1, 2, 3]])
    const missingKeys = [{ master: 'vault:cards', reason: 'the token has expired' }]
    const registration = encodeBroker({ ...decodeBroker(encodedBroker()), missingKeys })
    withEntries(trial, [
      [topicConfigKey('orders'), encodeConfigs(new Map([['encryption.key', 'vault:cards']]))],
      ...[1, 2, 3].map((id) => [brokerKey(id), registration] as const),
    ])
    const { starts } = trial
    await expect(trial.apply({ releaseId: 'r2' })).rejects.toThrow('the token has expired')
    expect(trial.starts).toBe(starts)
    const settings = { 'encryption.vault.token.file': '/etc/token' }
    await expect(trial.apply({ settings })).rejects.toThrow('node 3 was not restarted')
    expect(trial.starts).toBe(starts + 1)
  })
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
