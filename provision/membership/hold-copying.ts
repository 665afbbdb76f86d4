/** Limits the rate at which moving replicas are copied, and removes the limit. */
import type { MetadataImage } from '../../broker/metadata/image.ts'
import type { SettingsToAlter } from '../on-host/broker-admin.ts'
import { viewCluster } from '../cluster/cluster-view.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { alterSettings } from '../cluster/broker-admin.ts'
import { nodesOf, type PlannedHost } from '../steps/services.ts'
import type { Move } from './assignment.ts'
import { throttleChanges } from './throttle.ts'

const MIB = 2 ** 20

/** Limits these moves, and no others, to `throttleMiB` MiB/s from and to each node. `nodes`: the ids of all nodes. */
export function holdCopying(
  hosts: readonly PlannedHost[],
  moves: readonly Move[],
  throttleMiB: number,
  nodes: readonly number[],
): Promise<void> {
  return alter(hosts, (image) => throttleChanges(image, moves, throttleMiB * MIB, nodes))
}

/** Removes the limit that this run or an earlier one has set. */
export function letCopy(hosts: readonly PlannedHost[]): Promise<void> {
  return alter(hosts, (image) => throttleChanges(image, [], undefined))
}

async function alter(
  hosts: readonly PlannedHost[],
  changesFor: (image: MetadataImage) => SettingsToAlter | undefined,
): Promise<void> {
  const changes = changesFor(await imageOf(hosts))
  if (changes !== undefined) await alterSettings(hosts, changes)
}

/** Throws ProvisionError if the quorum does not answer. */
export async function imageOf(hosts: readonly PlannedHost[]): Promise<MetadataImage> {
  const { image } = await viewCluster(hosts[0]!, nodesOf(hosts))
  if (image !== undefined) return image
  throw new ProvisionError(
    'the quorum does not answer, so no more replicas are moved. Run the same command again',
  )
}
