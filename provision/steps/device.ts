/**
 * Prepares the data device that the inventory names: encrypts it, creates its file system and mounts it at every boot.
 * Existing data is safe: only an empty device is formatted, and no device is mounted over files.
 */
import type { ClusterFile } from '../cluster-file/cluster-file.ts'
import * as devices from '../commands/device.ts'
import type { FoundDevice } from '../commands/device.ts'
import { MAPPED_DEVICE } from '../commands/encryption.ts'
import { reloadUnits } from '../commands/units.ts'
import type { Pending } from '../plan/difference.ts'
import { HostError } from '../ssh/host.ts'
import { LOG_ACCESS, LOG_FOLDER } from '../commands/host-layout.ts'
import type { Node } from '../hosts/node.ts'
import {
  ENCRYPTION_PAGE,
  deviceChange,
  encryptionOf,
  lacking,
  lookAtNewVolume,
  lookAtVolume,
  lookForNoVolume,
  type DataDevice,
  type DeviceLook,
} from './encryption.ts'
import { RecoveryKeys } from './recovery-keys.ts'

/** The file system that an empty device gets. */
const MADE = 'ext4'
const USABLE = [MADE, 'xfs']

export async function lookAtDevice(
  node: Node,
  file: Pick<ClusterFile, 'path' | 'name' | 'aws'>,
): Promise<DeviceLook> {
  const { host, inventory } = node
  const name = inventory.dataDevice
  if (name === undefined) return { pending: [], remarks: [] }
  const [{ stdout }, encryption] = await Promise.all([
    host.run(devices.lookAtDevice(name, LOG_FOLDER)),
    encryptionOf(node),
  ])
  const found = devices.parseDevice(stdout)
  const device = { host, name, encryption }
  const real = usable(device, found)
  // EBS encrypts the volumes on AWS. With LUKS, a new instance and each snapshot would need a file of the control machine.
  const encrypt = inventory.encrypt ?? (file.aws === undefined ? undefined : false)
  const { volume } = encryption
  const keys = new RecoveryKeys(file)
  const encrypted = ({ pending, remarks }: DeviceLook): DeviceLook => {
    return { pending: [...pending, ...mounting(device, found, MAPPED_DEVICE)], remarks }
  }
  if (volume?.isEmpty === false) return encrypted(await lookAtVolume(device, volume.uuid, keys))
  const isEmpty = found.fileSystem === undefined || volume !== undefined
  if (isEmpty && encrypt !== false) return encrypted(lookAtNewVolume(device, keys))
  if (encrypt === true) {
    throw new HostError(
      `${host.name}: ${name} (dataDevice) holds ${found.fileSystem} without encryption, and only an empty device can be encrypted. ` +
        `Nothing was changed. Remove "encrypt: true" from the node until you have emptied the device: ${ENCRYPTION_PAGE}`,
    )
  }
  const texts = { before: 'blank', after: MADE, done: `made a file system on ${name}` }
  const format = isEmpty ? [deviceChange(device, texts, devices.makeFileSystem(real))] : []
  return {
    pending: [...lookForNoVolume(device), ...format, ...mounting(device, found, real)],
    remarks: encrypt === false ? [] : [notEncrypted(device)],
  }
}

/** The changes that mount the file system on `source`, now and at every boot. */
function mounting(device: DataDevice, found: FoundDevice, source: string): Pending[] {
  const { name } = device
  const { uuid, atBoot, mounted } = found
  const pending: Pending[] = []
  const inTable = source === MAPPED_DEVICE ? source : `UUID=${uuid}`
  if (atBoot?.source !== inTable || !atBoot.options.includes('nofail')) {
    const after = `mounted on ${LOG_FOLDER} at boot, by its UUID`
    const texts = { before: atBootText(found), after, done: `mounts ${name} on ${LOG_FOLDER} at boot` }
    pending.push(deviceChange(device, texts, devices.mountAtBoot(source, LOG_FOLDER), reloadUnits()))
  }
  if (mounted === undefined) {
    const after = `mounted on ${LOG_FOLDER}`
    const texts = { before: `not ${after}`, after, done: `mounted ${name} on ${LOG_FOLDER}` }
    pending.push(deviceChange(device, texts, devices.mount(LOG_FOLDER, LOG_ACCESS)))
  }
  return pending
}

/** Returns the real device. Throws if brokerkit must not use the device or the folder. */
function usable(
  { host, name, encryption }: DataDevice,
  { device, fileSystem, mounted, hidden }: FoundDevice,
): string {
  if (device === undefined) {
    throw new HostError(
      `${host.name}: there is no block device ${name} (dataDevice); is the volume attached?`,
    )
  }
  if (fileSystem !== undefined && !USABLE.includes(fileSystem) && encryption.volume === undefined) {
    const content =
      fileSystem === 'crypto_LUKS'
        ? 'a LUKS volume that brokerkit did not make'
        : `${fileSystem}, not ${USABLE.join(' or ')}`
    throw new HostError(
      `${host.name}: ${name} holds ${content}. If nothing on it is needed, ` +
        `run "wipefs --all ${name}" on the host and provision again.`,
    )
  }
  if (mounted !== undefined && mounted !== (encryption.opened ?? device)) {
    throw new HostError(
      `${host.name}: ${mounted} is mounted on ${LOG_FOLDER}, not ${name} (dataDevice: ${device}). Set dataDevice to ` +
        `the one that holds this node's records, or stop the broker and unmount the other.`,
    )
  }
  if (hidden !== undefined) {
    throw new HostError(
      `${host.name}: ${LOG_FOLDER} has files on the system's disk (${hidden}), and mounting ${name} would hide them. ` +
        `Stop the broker, move them away (to the volume, if you need these records), and provision again.`,
    )
  }
  return device
}

function notEncrypted({ host, name, encryption }: DataDevice): string {
  const lacks = lacking(encryption)
  return (
    `${host.name}: ${name} is not encrypted${lacks === undefined ? '' : `, and ${lacks}`}. ` +
    `To encrypt it, see ${ENCRYPTION_PAGE}. To keep it so, write "encrypt: false" beside the dataDevice`
  )
}

function atBootText({ atBoot }: FoundDevice): string {
  if (atBoot === undefined) return 'not mounted at boot'
  return `${atBoot.source} mounted on ${LOG_FOLDER} at boot (${atBoot.options.join(',')})`
}
