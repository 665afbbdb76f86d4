/** Compares one companion on all hosts with its description. The hosts are read together, because they share their secrets. */
import type { MetadataImage } from '../../../broker/metadata/image.ts'
import type { Companion } from '../../cluster-file/companions/companion.ts'
import { removePath } from '../../commands/removal.ts'
import type { Node } from '../../hosts/node.ts'
import { ProvisionError } from '../../operator/provision-error.ts'
import type { Pending } from '../../plan/difference.ts'
import { plannedMode } from '../../plan/plan.ts'
import { agreedSecrets, passwordOf } from '../../secrets/service-secrets.ts'
import { serviceUserChanges, serviceUserRemoval } from '../../users/service-users.ts'
import {
  NOTHING_DUE,
  isForeign,
  on,
  unitRemoval,
  userChanges,
  type CompanionHost,
  type CompanionsLook,
  type NodeChange,
} from '../companion.ts'
import { installation, remembered, desiredOn } from './host.ts'
import type { Installer, Scene, Wanted } from './installer.ts'

/**
 * `wanted` is null for a cluster without the companion. `image` is undefined if the cluster is new or stopped. The changes of the
 * Kafka user are then made in any case. Throws ProvisionError.
 */
export async function lookAtCompanion(
  installer: Installer,
  all: readonly CompanionHost[],
  wanted: Wanted | null,
  image: MetadataImage | undefined,
  nowMs: number,
): Promise<CompanionsLook> {
  const { companion } = installer
  const ours = all.filter(({ found }) => !isForeign(companion, found))
  const hosts =
    wanted === null ? ours.filter(({ found }) => (found.desired ?? found.secrets) !== undefined) : ours
  if (wanted === null && hosts.length === 0) return NOTHING_DUE
  if (wanted === null) installer.refuseRemoval?.('cluster.yaml', image)
  const isOn = wanted !== null && installer.isOff?.(wanted.desired) !== true
  const foreign = all.filter((one) => isOn && !ours.includes(one)).map((one) => giveWay(companion, one))
  const secrets = agreedSecrets(
    hosts.map(({ found }) => found.secrets?.text),
    wanted?.secrets ?? new Map(),
    nowMs,
  )
  const isSecure = plannedMode(all[0]!.plan) !== 'none'
  const ofUser = []
  if (!isOn && image !== undefined && isSecure) ofUser.push(...serviceUserRemoval(companion.user, image))
  if (isOn && isSecure && hosts.length > 0)
    ofUser.push(
      ...(await serviceUserChanges(
        companion.user,
        installer.grants(wanted.desired),
        image,
        passwordOf(secrets),
      )),
    )
  const scene = { wanted, kept: desiredOn(installer, hosts), hosts, secrets, isSecure, image, ofUser }
  const [changes, { first = [], last = [], remarks = [], weakened = [] } = {}] = await Promise.all([
    wanted === null ? removal(companion, scene) : upkeep(installer, wanted, scene, all, nowMs),
    installer.besides?.(scene),
  ])
  return { changes: [...first, ...changes, ...last], remarks: [...foreign, ...remarks], weakened }
}

/** Returns a remark. Throws ProvisionError if the operator has asked for the companion. */
function giveWay({ name, unit, atStake, isDefault }: Companion, { host }: Node): string {
  if (isDefault) return `${host.name} runs no ${name}, because another program has the unit ${unit}`
  throw new ProvisionError(
    `${host.name}: another program has the unit ${unit}. Rename that unit, or take ${atStake} out of cluster.yaml`,
  )
}

/** If the companion is off, only its unit goes. Its settings, secrets and data stay for its return. */
async function upkeep(
  installer: Installer,
  wanted: Wanted,
  { hosts, secrets, ofUser }: Scene<Wanted>,
  all: readonly CompanionHost[],
  nowMs: number,
): Promise<NodeChange[]> {
  const ofHosts = hosts.map(async (one) => {
    if (installer.isOff?.(wanted.desired) === true)
      return on(one, [
        ...(one.found.folder ?? []),
        ...remembered(installer, one, wanted.desired),
        ...unitRemoval(one.host, installer.companion, one.found),
      ])
    return on(one, await installation(installer, one, { ...wanted, secrets }, nowMs))
  })
  return [...userChanges(all, ofUser), ...(await Promise.all(ofHosts)).flat()]
}

/** Its topics and its state stay. */
function removal(companion: Companion, { hosts, image, ofUser }: Scene<Wanted>): NodeChange[] {
  const { folder, title } = companion
  const folderRemoval = ({ host }: Node): Pending => ({
    kind: 'folder',
    name: folder,
    before: `${title}'s settings and secrets`,
    after: null,
    done: `removed ${folder}`,
    carryOut: async () => void (await host.run(removePath(folder))),
  })
  return [
    ...hosts.flatMap((one) => on(one, unitRemoval(one.host, companion, one.found))),
    ...userChanges(hosts, ofUser),
    // The folder goes last, because it tells the next run that the user may be left.
    ...(image === undefined ? [] : hosts.flatMap((one) => on(one, [folderRemoval(one)]))),
  ]
}
