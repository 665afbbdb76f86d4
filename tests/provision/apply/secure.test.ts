/** Secures machines in memory: each step, killed before each command, and what must never open a cluster. */
import { readFile, writeFile } from 'node:fs/promises'

import { parseProperties } from '../../../common/properties/properties-file.ts'
import { UNSECURED_CLIENTS_FILE } from '../../../broker/security/unsecured-clients.ts'
import { rotateCertificates } from '../../../provision/apply/rotation.ts'
import { addSecurity, switchMode, type Secured } from '../../../provision/apply/secure.ts'
import { wantedSecurity } from '../../../provision/apply/wanted-security.ts'
import { Authority } from '../../../provision/certificates/authority.ts'
import { readClusterFile, type ClusterFile } from '../../../provision/cluster-file/cluster-file.ts'
import { inventoryFromClusterFile } from '../../../provision/cluster-file/inventory.ts'
import { securityModeOn } from '../../../provision/cluster/security-mode.ts'
import { sealed } from '../../../provision/commands/certificates.ts'
import {
  BROKER_UNIT,
  CERTIFICATE_FILES,
  CONFIG_FILES,
  LOG_FOLDER,
  READABLE,
} from '../../../provision/commands/host-layout.ts'
import { OPTIONAL_LISTENERS, TOKEN_SECRET } from '../../../provision/plan/security.ts'
import {
  CLUSTER_FILE,
  NODES,
  provisioned,
  ProvisioningTrial,
  type Wanted,
} from '../../support/provisioning-trial.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import type { SecurityMode } from '../../../provision/cluster-file/security.ts'

const newPath = tempFolder()
const PROPERTIES = CONFIG_FILES[BROKER_UNIT]
const NOTHING = { changes: [], services: [] }
const TARGET = { inventory: inventoryFromClusterFile(CLUSTER_FILE)! }

/** What `apply` plans if cluster.yaml has this line, or no line. */
async function wanted(trial: ProvisioningTrial, security?: SecurityMode): Promise<Wanted> {
  return { security: await wantedSecurity(trial.hosts(), { ...CLUSTER_FILE, ...(security && { security }) }) }
}

async function secure(trial: ProvisioningTrial, more: Wanted = {}): Promise<Secured> {
  const security = await wantedSecurity(trial.hosts(), CLUSTER_FILE, true)
  return addSecurity(trial.hosts({ ...more, security }), TARGET, trial.options())
}

function switchTo(
  trial: ProvisioningTrial,
  mode: 'optional' | 'required',
  file?: ClusterFile,
): Promise<Secured> {
  return switchMode(trial.reachable(), file, { mode, acceptDisconnects: true }, trial.options())
}

async function clusterWith(mode: SecurityMode): Promise<ProvisioningTrial> {
  const trial = new ProvisioningTrial()
  await trial.apply(await wanted(trial, mode))
  return trial
}

function put(trial: ProvisioningTrial, path: string, text: string): void {
  for (const { entries } of trial.machines) entries.set(path, { kind: 'file', text, ...READABLE })
}

/** Whether each running broker serves a client without a login. */
function servesPlain({ machines, fate }: ProvisioningTrial): boolean[] {
  return machines.map(({ processes }) => {
    const started = parseProperties(processes.get(BROKER_UNIT)!.settings)
    const listeners = fate.overrides.get(OPTIONAL_LISTENERS) ?? started.get(OPTIONAL_LISTENERS)
    return !started.has('authorizer.class.name') || (listeners === 'CLIENTS' && fate.anonymousHasRights)
  })
}

async function newFile(): Promise<ClusterFile> {
  const path = newPath('cluster.yaml')
  await writeFile(
    path,
    `name: demo\nnodes: ${JSON.stringify(NODES)}\nbroker:\n  settings:\n    log.retention.hours: 72\n`,
  )
  return readClusterFile(path)
}

test('a new cluster requires security, keeps its secret for tokens, and never shows it', async () => {
  const trial = new ProvisioningTrial()
  const applied = await trial.apply(await wanted(trial))
  const secret = parseProperties(trial.machine(2).entries.get(PROPERTIES)!.text).get(TOKEN_SECRET)!
  expect(secret).toHaveLength(64)
  expect(JSON.stringify(applied)).not.toContain(secret)
  expect(servesPlain(trial)).toEqual([false, false, false])
  expect(await trial.look(await wanted(trial))).toMatchObject(NOTHING)
})

test.each([
  ['none', 'optional'],
  ['optional', 'required'],
  ['required', 'optional'],
] as const)(
  'from %s to %s, a run may die before any command',
  async (from, to) => {
    const run = (trial: ProvisioningTrial): Promise<Secured> =>
      from === 'none' ? secure(trial) : switchTo(trial, to)
    const whole = await clusterWith(from)
    whole.fate.commands = 0
    await run(whole)
    for (let command = 1; command <= whole.fate.commands; command++) {
      const trial = await clusterWith(from)
      const { starts } = trial
      await trial.die(command, () => run(trial))
      if (from === 'none') expect(servesPlain(trial)).not.toContain(false)
      await run(trial)
      expect(servesPlain(trial)).not.toContain(to === 'required')
      expect(trial.starts - starts).toBe(from === 'none' ? 3 : 0)
      expect(await trial.look(await wanted(trial, to))).toMatchObject(NOTHING)
    }
  },
  60_000,
)

test('a plain cluster keeps the certificates of an earlier release, and secure replaces them', async () => {
  const trial = await provisioned()
  const addresses = NODES.map(({ address }) => address)
  put(
    trial,
    CERTIFICATE_FILES[BROKER_UNIT],
    sealed(await trial.authority.issue({ name: 'old', addresses, uses: ['client'] }, Date.now())),
  )
  expect(await trial.look(await wanted(trial))).toMatchObject(NOTHING)
  const { changes } = await secure(trial)
  expect(changes.filter(({ what }) => what.endsWith('is not a server certificate'))).toHaveLength(3)
})

test('secure refuses another release, a firewall and a stopped broker, before any change', async () => {
  const trial = await provisioned()
  trial.fate.commands = 0
  await expect(secure(trial, { releaseId: 'r2' })).rejects.toThrow('needs the release of this checkout')
  trial.machine(1).blocked = ['10.0.1.13']
  await expect(secure(trial)).rejects.toThrow('node 1 cannot reach port 9091 of 10.0.1.13')
  trial.machine(2).processes.delete(BROKER_UNIT)
  await expect(secure(trial)).rejects.toThrow('broker.service of node 2 does not serve')
  expect(trial.fate.commands).toBe(0)
})

test('a half secured cluster cannot require security, but can go back', async () => {
  const trial = await provisioned()
  trial.machine(3).breaksWith = 'BROKERS'
  await expect(secure(trial)).rejects.toThrow('broker 3')
  await expect(switchTo(trial, 'required')).rejects.toThrow('node 1 has no TLS and no authentication yet')
  await trial.apply(await wanted(trial, 'none'))
  expect(await securityModeOn(trial.hosts())).toBe('none')
})

test.each([
  ['none', 'optional', /-- secure$/m],
  ['none', 'required', /-- secure$/m],
  ['optional', 'required', /-- secure --require$/m],
  ['optional', 'none', /cannot be removed/],
  ['required', 'optional', /-- secure --allow-plain$/m],
  ['required', 'none', /-- secure --allow-plain$/m],
] as const)('hosts with %s refuse a cluster.yaml with %s', async (present, line, advice) => {
  await expect(wanted(await clusterWith(present), line)).rejects.toThrow(advice)
})

test('without a line in cluster.yaml, one secure host decides', async () => {
  const trial = await clusterWith('required')
  trial.machine(1).entries.set(PROPERTIES, (await provisioned()).machine(1).entries.get(PROPERTIES)!)
  trial.machine(2).entries.delete(PROPERTIES)
  expect((await wanted(trial)).security?.mode).toBe('required')
})

test('hosts that have kept only their records, as after destroy, stay plain or secure', async () => {
  const [plain, secured] = [await clusterWith('none'), await clusterWith('required')]
  for (const trial of [plain, secured]) {
    for (const { entries } of trial.machines) entries.delete(PROPERTIES)
    put(trial, `${LOG_FOLDER}/meta.properties`, '')
  }
  expect((await wanted(plain)).security).toBeUndefined()
  expect((await wanted(secured)).security?.mode).toBe('required')
  await expect(wanted(secured, 'none')).rejects.toThrow('the records of a secure cluster')
})

test('apply secures hosts again whose settings an older kit has made plain', async () => {
  const [trial, plain] = [await clusterWith('required'), await clusterWith('none')]
  for (const { id, entries, processes } of trial.machines) {
    entries.set(PROPERTIES, plain.machine(id).entries.get(PROPERTIES)!)
    processes.delete(BROKER_UNIT)
  }
  await expect(wanted(trial, 'none')).rejects.toThrow('the records of a secure cluster')
  await trial.apply(await wanted(trial))
  expect(await securityModeOn(trial.hosts())).toBe('required')
})

test('apply closes a cluster that was opened in the quorum', async () => {
  const trial = await clusterWith('required')
  trial.fate.overrides.set(OPTIONAL_LISTENERS, 'CLIENTS')
  trial.fate.anonymousHasRights = true
  await trial.apply(await wanted(trial))
  expect([trial.fate.overrides.size, trial.fate.anonymousHasRights]).toEqual([0, false])
})

test('--allow-plain also opens a broker whose host cannot be reached, and writes cluster.yaml', async () => {
  const [trial, file] = [await clusterWith('required'), await newFile()]
  trial.machine(1).reachableFor = 0
  await switchTo(trial, 'optional', file)
  expect(servesPlain(trial)).toEqual([true, true, true])
  expect(await readFile(file.path, 'utf8')).toMatch(/^security: optional$/m)
})

test('--allow-plain opens a public address only with accept: [public]', async () => {
  const [trial, file] = [await clusterWith('required'), await newFile()]
  // Only the inventory has this address. Nothing connects to it.
  const listeners = [{ name: 'OUTSIDE', address: '11.0.0.1', port: 9094, advertised: '11.0.0.1:9094' }]
  const nodes = trial.reachable().map((node) => ({ ...node, inventory: { ...node.inventory, listeners } }))
  const open = (accept: ClusterFile['accept']): Promise<Secured> =>
    switchMode(nodes, { ...file, accept }, { mode: 'optional' }, trial.options())
  await expect(open([])).rejects.toThrow('accept: [public]')
  expect(servesPlain(trial)).toEqual([false, false, false])
  await open(['public'])
  expect(servesPlain(trial)).toEqual([true, true, true])
})

test('--require looks for plain clients also if one host has missed --allow-plain', async () => {
  const trial = await clusterWith('required')
  await switchMode(trial.reachable().slice(1), undefined, { mode: 'optional' }, trial.options())
  const client = { address: '10.0.2.1', clientId: 'nightly', library: '', lacks: ['TLS'], lastSeenMs: 0 }
  put(trial, `${LOG_FOLDER}/${UNSECURED_CLIENTS_FILE}`, JSON.stringify({ clients: [client] }))
  await expect(
    switchMode(trial.reachable(), undefined, { mode: 'required' }, trial.options()),
  ).rejects.toThrow('nightly')
})

test('a plain cluster does not open a listener that should ask for a login', async () => {
  const hosts = (await provisioned()).hosts()
  const file = { ...CLUSTER_FILE, listeners: { MTLS: { port: 9095, login: 'certificate' } } } as const
  await expect(wantedSecurity(hosts, file)).rejects.toThrow('MTLS would let in every client')
  expect(await wantedSecurity(hosts, file, true)).toMatchObject({ logins: { MTLS: 'certificate' } })
})

test("secure refuses metrics on the brokers' port", async () => {
  const settings = { 'metrics.listener': '0.0.0.0:9091' }
  await expect(secure(await provisioned(), { settings })).rejects.toThrow('metrics.listener')
})

test('a rollback keeps the present security', async () => {
  const trial = await provisioned()
  await trial.upgrade({ releaseId: 'r2' })
  await secure(trial, { releaseId: 'r2' })
  await switchTo(trial, 'required')
  await trial.rollBack()
  expect(await trial.look(await wanted(trial, 'required'))).toMatchObject(NOTHING)
})

test('set and set-address keep a cluster secure', async () => {
  const [trial, file] = [await clusterWith('optional'), await newFile()]
  await switchTo(trial, 'required')
  const { deeds } = await trial.set(file, [{ key: 'log.retention.ms', value: '1000' }])
  expect(deeds).toEqual([])
  trial.machine(3).reboot('10.0.1.23')
  await trial.setAddress(await readClusterFile(file.path), 3, '10.0.1.23')
  expect(trial.machine(3).processes.get(BROKER_UNIT)!.settings).toContain(
    'listeners=CLIENTS://10.0.1.23:9092,BROKERS://10.0.1.23:9091',
  )
  expect(servesPlain(trial)).toEqual([false, false, false])
})

test('brokers show no certificate of a new authority until clients are ready', async () => {
  const place = { cluster: 'demo', folder: newPath('demo') }
  const trial = new ProvisioningTrial(NODES, await Authority.make(place, Date.now()))
  await trial.apply(await wanted(trial))
  const rotate = async (newAuthority: boolean, clientsReady: boolean): Promise<string> => {
    const authority = (await Authority.load(place))!
    const hosts = trial.hosts(await wanted(trial)).map((host) => ({ ...host, authority }))
    return rotateCertificates(hosts, { ...trial.options(), newAuthority, clientsReady, tell: () => {} })
  }
  const shown = (): string => trial.machine(1).entries.get(CERTIFICATE_FILES[BROKER_UNIT])!.text
  const before = shown()
  expect([await rotate(true, false), await rotate(false, false)]).toEqual([
    'waits for clients',
    'waits for clients',
  ])
  expect(shown()).toBe(before)
  expect(await rotate(false, true)).toBe('done')
  expect(shown()).not.toBe(before)
})
