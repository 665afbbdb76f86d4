/** Today's release understands what an earlier release left on hosts and beside cluster.yaml, and updates it in one run. */
import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'

import { loadConfig } from '../../broker/config/config.ts'
import { parseProperties } from '../../common/properties/properties-file.ts'
import { Authority } from '../../provision/certificates/authority.ts'
import { AUDIT_LOG } from '../../provision/commands/audit.ts'
import { readClusterFile } from '../../provision/cluster-file/cluster-file.ts'
import { readInventory } from '../../provision/cluster-file/inventory.ts'
import {
  BROKER_UNIT,
  CERTIFICATES_FOLDER,
  CONFIG_FILES,
  STARTED_WITH,
} from '../../provision/commands/host-layout.ts'
import { buildRelease } from '../../provision/release/release.ts'
import { KEYS_FOLDER } from '../../provision/commands/topic-keys.ts'
import { RecoveryKeys } from '../../provision/steps/recovery-keys.ts'
import { isTooOld } from '../../provision/release/versions.ts'
import { deathsAmong } from '../support/deaths.ts'
import { versionOfRelease } from '../support/former-release.ts'
import { CLUSTER_FILE, ProvisioningTrial } from '../support/provisioning-trial.ts'
import { smallCheckout } from '../support/small-checkout.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { readingsOf } from './stored/cluster-files.ts'
import { becomeMachine } from './stored/machines.ts'
import { FOLDER, openSample, openSecureSample, releasesWith } from './stored/samples.ts'
import { secureHosts, VOLUME } from './stored/secure-hosts.ts'

const newPath = tempFolder()
const TODAY = { releaseId: 'release-of-today' }
const KEEPING = { file: CLUSTER_FILE, edits: [] }

/** Makes the hosts of an unpacked sample. */
async function hostsIn(folder: string, release: string) {
  const authority = await Authority.load({ cluster: 'demo', folder: path.join(folder, '.brokerkit/demo') })
  const trial = new ProvisioningTrial(undefined, authority)
  const version = versionOfRelease(release)
  /** The releases of the brokers that ran whenever a broker started. */
  const together = new Set<string>()
  for (const machine of trial.machines) {
    becomeMachine(machine, readFileSync(path.join(folder, `node-${machine.id}.json`), 'utf8'), trial.fate)
    // Releases before 0.5 do not state their version.
    for (const id of machine.releases) machine.putVersion(id, version === release ? version : undefined)
    machine.onBrokerStart = () => {
      const running = trial.machines.filter((one) => one === machine || one.processes.has(BROKER_UNIT))
      together.add([...new Set(running.map(({ current }) => current!))].toSorted().join())
    }
  }
  /** The texts of the files that match, by host. */
  const texts = (isMeant: (file: string) => boolean): string[][] =>
    trial.machines.map(({ entries }) =>
      [...entries].flatMap(([file, { text }]) => (isMeant(file) ? [text] : [])),
    )
  return { trial, texts, together, isOld: isTooOld(version) }
}

describe.each(releasesWith('hosts'))('the files of release %s', (release) => {
  const folder = newPath('hosts')

  beforeAll(() => {
    openSample(release, 'hosts', folder)
  })

  test('upgrade keeps the certificates, and only the last release rolls to it and back', async () => {
    const { trial, texts, together, isOld } = await hostsIn(folder, release)
    const certificates = (): string[][] => texts((file) => file.startsWith(CERTIFICATES_FOLDER))
    const startedWith = (): string[][] => texts((file) => STARTED_WITH.includes(file))
    const audit = (): string[] => texts((file) => file === AUDIT_LOG).flat()
    const before = { certificates: certificates(), startedWith: startedWith(), audit: audit() }
    for (const [settings] of texts((file) => file === CONFIG_FILES[BROKER_UNIT]))
      expect(loadConfig(settings!).warnings).toEqual([])

    await trial.upgrade(TODAY, KEEPING)
    expect(together.has('release-2,release-of-today')).toBe(!isOld)
    expect(await trial.apply(TODAY)).toMatchObject({ deeds: [] })
    expect(await trial.apply(TODAY)).toMatchObject({ changes: [], deeds: [] })
    expect(certificates()).toEqual(before.certificates)
    expect(audit().map((text, index) => text.startsWith(before.audit[index]!))).toEqual([true, true, true])

    if (isOld) return expect(trial.rollBack()).rejects.toThrow('is too old for this brokerkit')
    expect(await trial.rollBack()).toMatchObject({ release: 'release-2' })
    expect(startedWith()).toEqual(before.startedWith)
  })

  test('an upgrade that dies is completed by the next one, and no broker starts beside one that is too old', async () => {
    const whole = await hostsIn(folder, release)
    await whole.trial.upgrade(TODAY, KEEPING)
    for (const command of deathsAmong(whole.trial.fate.commands)) {
      const { trial, together } = await hostsIn(folder, release)
      await trial.die(command, () => trial.upgrade(TODAY, KEEPING))
      await trial.upgrade(TODAY, KEEPING)
      expect({ command, state: trial.rest() }).toEqual({ command, state: whole.trial.rest() })
      if (whole.isOld)
        expect({ command, together }).toEqual({ command, together: new Set([TODAY.releaseId]) })
    }
  })

  test('a new release is built beside the earlier ones, which stay', async () => {
    const cache = path.join(folder, '.brokerkit')
    const releases = (): string[] => readdirSync(path.join(cache, 'releases'))
    const before = releases()
    const { root, etcd } = smallCheckout(newPath('today'))
    await buildRelease({ root, architecture: 'x64', etcd: { file: etcd }, cache, report: () => {} })
    expect(releases()).toEqual(expect.arrayContaining(before))
  })

  test('the inventory still names its hosts, as a file and in the Terraform state', async () => {
    const inventory = JSON.parse(readFileSync(path.join(folder, 'inventory.json'), 'utf8')) as object
    for (const name of ['inventory.json', 'terraform.tfstate'])
      expect(await readInventory(path.join(folder, name))).toEqual(inventory)
  })

  test('cluster.yaml files keep their meaning', async () => {
    const text = readFileSync(path.join(FOLDER, release, 'cluster-files.json'), 'utf8')
    // The samples differ in their name for the home folder.
    const before = JSON.parse(text.replaceAll(/"\/home\/\w+\/\.ssh/g, '"/home/user/.ssh')) as object
    expect(await readingsOf(path.join(FOLDER, release, 'cluster-files'))).toMatchObject(before)
  })
})

describe.each(releasesWith('secure-hosts'))('the secure hosts of release %s', (release) => {
  const folder = newPath('secure')
  const clusterFile = () => readClusterFile(path.join(folder, 'cluster.yaml'))

  beforeAll(() => {
    openSecureSample(release, 'hosts', folder)
  })

  test('upgrade keeps their certificates, master keys, security and extra brokers', async () => {
    const { trial, texts } = await hostsIn(folder, release)
    const hosts = await secureHosts(trial, await clusterFile(), TODAY.releaseId)
    const apply = () => trial.apply({}, false, hosts)
    const state = () => ({
      certificates: texts((file) => file.startsWith(CERTIFICATES_FOLDER)),
      masterKeys: texts((file) => file === `${KEYS_FOLDER}/main.key`).flat(),
      settings: texts((file) => file === CONFIG_FILES[BROKER_UNIT]).map(([text]) =>
        Object.fromEntries(parseProperties(text!)),
      ),
    })
    const before = state()
    expect(before.masterKeys).toHaveLength(3)
    expect(before.settings[0]).toMatchObject({
      'broker.processes': '2',
      'delegation.token.secret.key': expect.any(String),
    })

    expect((await trial.upgrade({}, KEEPING, hosts)).changes).not.toEqual([])
    expect(await apply()).toMatchObject({ deeds: [] })
    expect(await apply()).toMatchObject({ changes: [], deeds: [] })
    expect(state()).toMatchObject(before)
  })

  test('provisioning finds the recovery key of a volume', async () => {
    const key = readFileSync(path.join(folder, 'key-of-volume'), 'utf8')
    expect(await new RecoveryKeys(await clusterFile()).read(VOLUME)).toBe(key)
  })
})
