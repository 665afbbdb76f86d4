/** The rules of a node's `dataDevices`. */
import { disksOf, NO_DEVICE, type NodeWithDisks } from '../commands/data-disks.ts'

export const ONE_VOLUME_ON_AWS =
  'on AWS a node has one volume, which grows while the node runs; leave this out, and raise aws.dataVolume.sizeGiB'

/** Returns what is wrong with `dataDevices`. Undefined if nothing is. */
export function disksProblem(node: NodeWithDisks): string | undefined {
  const { dataDevice, dataDevices } = node
  if (dataDevices === undefined) return undefined
  if (dataDevice !== undefined)
    return `the node also has a dataDevice; put ${dataDevice} first in this list, and remove dataDevice`
  if (dataDevices[0] === NO_DEVICE) return `the first disk cannot be ${NO_DEVICE}; name a device`
  const devices = disksOf(node).map(({ device }) => device)
  const twice = devices.find((device, index) => devices.indexOf(device) !== index)
  return twice === undefined ? undefined : `${twice} is named twice; name each disk once`
}
