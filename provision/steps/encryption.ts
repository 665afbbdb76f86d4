/**
 * The part of the step `device` that is about LUKS. It turns an empty device, or a volume that brokerkit has made, into an open
 * volume with a file system. It also finds what `destroy --delete-data` must erase.
 */
import { randomUUID } from 'node:crypto'

import { disksOf, type DataDisk } from '../commands/data-disks.ts'
import { FORMAT_TIMEOUT_MS } from '../commands/device.ts'
import * as luks from '../commands/encryption.ts'
import { CRYPTTAB, KEY_ACCESS, KEY_FILE, type FoundEncryption } from '../commands/encryption.ts'
import { LOG_FOLDER } from '../commands/host-layout.ts'
import type { Command } from '../commands/shell.ts'
import { reloadUnits } from '../commands/units.ts'
import type { Look, Node } from '../hosts/node.ts'
import type { Pending } from '../plan/difference.ts'
import { HostError } from '../ssh/host-errors.ts'
import type { Host } from '../ssh/host.ts'
import { accessOf, lookForNoFile } from './files.ts'
import type { RecoveryKeys } from './recovery-keys.ts'

export const ENCRYPTION_PAGE = 'docs/security/encryption-at-rest.md'

const REQUIREMENTS: Readonly<Record<luks.Requirement, string>> = {
  cryptsetup: 'the package cryptsetup',
  'systemd-cryptsetup': 'the package systemd-cryptsetup',
  'dm-crypt': 'the kernel module dm-crypt (a container cannot use it)',
}

export interface DataDevice {
  readonly host: Host
  /** As cluster.yaml names it. */
  readonly name: string
  /** Where it is mounted. Default: LOG_FOLDER. */
  readonly folder?: string
  readonly encryption: FoundEncryption
}

export interface DeviceLook {
  readonly pending: readonly Pending[]
  /** What the operator should know, and brokerkit does not change. */
  readonly remarks: readonly string[]
  /** The remarks on file systems that cannot grow, which are among those above. */
  readonly sizeRemarks?: readonly string[]
}

/** Without `disk`, looks at the node's first one. */
export async function encryptionOf(
  { host, inventory }: Node,
  disk: DataDisk | undefined = disksOf(inventory)[0],
): Promise<FoundEncryption> {
  const look = luks.lookAtEncryption(
    disk?.device,
    KEY_FILE,
    CRYPTTAB,
    luks.mappingOf(disk?.folder ?? LOG_FOLDER),
  )
  return luks.parseEncryption((await host.run(look)).stdout)
}

/** Says why the first of a node's encrypted volumes that is not open is locked. Undefined if none is. */
export async function whyAnyLocked(node: Node): Promise<ReturnType<typeof luks.whyLocked>> {
  const found = await Promise.all(disksOrFirst(node).map((disk) => encryptionOf(node, disk)))
  return found.map((one) => luks.whyLocked(one)).find((why) => why !== undefined)
}

/** A host may have a volume that cluster.yaml no longer names. */
function disksOrFirst({ inventory }: Node): DataDisk[] {
  const disks = disksOf(inventory)
  return disks.length > 0 ? disks : [{ device: '', folder: LOG_FOLDER }]
}

/** Says what the host needs before it can use LUKS. Undefined if it has everything. */
export function lacking({ lacks }: FoundEncryption): string | undefined {
  return lacks.length === 0
    ? undefined
    : `the host lacks ${lacks.map((one) => REQUIREMENTS[one]).join(' and ')}`
}

/** A difference of the device that these commands remove. */
export function deviceChange(
  { host, name }: DataDevice,
  texts: Pick<Pending, 'before' | 'after' | 'done'>,
  ...commands: readonly Command[]
): Pending {
  const carryOut = async (): Promise<void> => {
    for (const command of commands) await host.run(command, { timeoutMs: FORMAT_TIMEOUT_MS })
  }
  return { kind: 'device', name, ...texts, carryOut }
}

/** For a device that is blank or has an empty volume. Throws HostError if the host cannot encrypt. */
export function lookAtNewVolume(device: DataDevice, keys: RecoveryKeys): DeviceLook {
  const { host, name, encryption } = device
  const lacks = lacking(encryption)
  if (lacks !== undefined) {
    throw new HostError(
      `${host.name}: ${name} (dataDevice) cannot be encrypted, because ${lacks}. Nothing was changed. Install what is missing. ` +
        'To store the records without encryption, write "encrypt: false" beside the dataDevice in cluster.yaml.',
    )
  }
  const uuid = randomUUID()
  const format: Pending = {
    kind: 'device',
    name,
    before: 'blank',
    after: 'ext4, encrypted with LUKS',
    done: `encrypted ${name}; keep a copy of its recovery key in ${keys.folder}`,
    makesKey: true,
    async carryOut() {
      const stdin = await keys.make(uuid)
      for (const command of [
        luks.makeVolume(name, uuid),
        luks.finishVolume(name, uuid),
        luks.addHostKey(name),
      ])
        await host.run(command, { stdin, timeoutMs: FORMAT_TIMEOUT_MS })
    },
  }
  return { pending: [format, ...opening(device, uuid)], remarks: [] }
}

/** For a volume that may hold records. Throws HostError if the host cannot open it. */
export async function lookAtVolume(
  device: DataDevice,
  uuid: string,
  keys: RecoveryKeys,
): Promise<DeviceLook> {
  const { host, name, encryption } = device
  const lacks = lacking(encryption)
  if (lacks !== undefined) {
    throw new HostError(
      `${host.name}: ${name} (dataDevice) is encrypted, and ${lacks}. Nothing was changed. Install what is missing.`,
    )
  }
  const stdin = await keys.read(uuid)
  const fits = stdin !== undefined && (await host.run(luks.tryRecoveryKey(name), { stdin })).stdout !== ''
  const flaw = `Its recovery key ${keys.fileOf(uuid)} ${stdin === undefined ? 'is missing' : 'does not fit'}`
  if (encryption.key?.fits === true) {
    const remark = `${host.name}: no other machine could open ${name}. ${flaw}. See ${ENCRYPTION_PAGE}`
    return { pending: opening(device, uuid), remarks: fits ? [] : [remark] }
  }
  if (!fits) {
    throw new HostError(
      `${host.name}: ${name} (dataDevice) is encrypted, and the host has no key for it. ${flaw}. Nothing was changed. ` +
        `Restore that file from your copy, and run this again. If the key is lost, see ${ENCRYPTION_PAGE}`,
    )
  }
  const addKey: Pending = {
    kind: 'device',
    name,
    before: 'this host has no key for it',
    after: `${KEY_FILE} opens it`,
    done: `used the recovery key of ${name} to add this host's key`,
    carryOut: async () => void (await host.run(luks.addHostKey(name), { stdin })),
  }
  return { pending: [addKey, ...opening(device, uuid)], remarks: [] }
}

/** The changes that open a volume, now and at every boot. */
function opening(device: DataDevice, uuid: string): Pending[] {
  const { host, name, folder = LOG_FOLDER } = device
  const mapping = luks.mappingOf(folder)
  const { key, atBoot, opened } = device.encryption
  const pending = key === undefined ? [] : accessOf(host, 'file', KEY_FILE, key, KEY_ACCESS)
  if (atBoot !== luks.crypttabLine(uuid, mapping)) {
    const before = atBoot ?? 'not opened at boot'
    const texts = { before, after: `opened at boot with ${KEY_FILE}`, done: `opens ${name} at boot` }
    pending.push(deviceChange(device, texts, luks.openAtBoot(uuid, CRYPTTAB, mapping), reloadUnits()))
  }
  if (opened === undefined) {
    const texts = {
      before: 'closed',
      after: `open as ${luks.mappedDeviceOf(folder)}`,
      done: `opened ${name}`,
    }
    pending.push(deviceChange(device, texts, luks.openVolume(name, mapping)))
  }
  return pending
}

/** Removes a former volume from crypttab, and erases a volume that is empty. With `withRecords`, also the host's own volume. */
export function lookForNoVolume(device: DataDevice, withRecords = false): Pending[] {
  const { name, encryption, folder = LOG_FOLDER } = device
  const mapping = luks.mappingOf(folder)
  const { volume, atBoot } = encryption
  const pending: Pending[] = []
  if (volume !== undefined && (volume.isEmpty || (withRecords && luks.isHostsVolume(encryption)))) {
    const texts = { before: 'encrypted', after: 'erased', done: `erased ${name}` }
    pending.push(deviceChange(device, texts, luks.closeVolume(mapping), luks.eraseVolume(name, volume.uuid)))
  }
  // The line goes last, because it shows the next run which volume is the host's.
  if (atBoot !== undefined) {
    const done = `removed ${mapping} from ${CRYPTTAB}`
    const texts = { before: 'opened at boot', after: 'not opened at boot', done }
    pending.push(
      deviceChange(
        device,
        texts,
        luks.closeVolume(mapping),
        luks.openAtBoot(undefined, CRYPTTAB, mapping),
        reloadUnits(),
      ),
    )
  }
  return pending
}

/** The changes that erase a node's encrypted volumes and their key. Unmount the volumes before them. */
export async function lookForErasure(node: Node): Look {
  const { host } = node
  const volumes = disksOrFirst(node).map(async (disk) => {
    const name = disk.device || luks.MAPPED_DEVICE
    return lookForNoVolume(
      { host, name, folder: disk.folder, encryption: await encryptionOf(node, disk) },
      true,
    )
  })
  return (await Promise.all([...volumes, lookForNoFile(host, KEY_FILE)])).flat()
}
