/** Finds and refuses releases that are too old for this kit (release/versions.ts). */
import { namesOf } from '../../diagnosis/words.ts'
import { readFile } from '../commands/files.ts'
import { HOME } from '../commands/host-layout.ts'
import type { Node } from '../hosts/node.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import {
  isTooOld,
  KIT_BEFORE,
  RELEASE_BEFORE,
  releaseText,
  TOO_OLD_PAGE,
  UPGRADE_WITH_STOP,
  versionOfManifest,
} from '../release/versions.ts'
import type { Host } from '../ssh/host.ts'
import { memberLoss } from './member-data.ts'

export interface OldNode {
  readonly id: number
  readonly version: string
}

/** The version of brokerkit that made a release on the host. Without `id`, the release in use. */
export async function releaseVersion(host: Host, id?: string): Promise<string | undefined> {
  const folder = id === undefined ? `${HOME}/current` : `${HOME}/releases/${id}`
  return versionOfManifest((await host.attempt(readFile(`${folder}/package.json`))).stdout)
}

/** A machine without quorum data is new or lost, so its release does not count. */
export async function oldNodesOf(nodes: readonly Node[]): Promise<OldNode[]> {
  const found = await Promise.all(
    nodes.map(async (node) => {
      const version = await releaseVersion(node.host)
      const counts = isTooOld(version) && (await memberLoss(node)) === undefined
      return counts ? [{ id: node.inventory.id, version: version! }] : []
    }),
  )
  return found.flat()
}

/** For example "version 0.5.0 on nodes 1, 2 is too old for this brokerkit, which works with 0.6.0 and later". */
export function tooOldText(old: readonly OldNode[]): string {
  const versions = [...new Set(old.map(({ version }) => version))].join(' and ')
  return `version ${versions} on ${namesOf(old)} is too old for this brokerkit, which works with ${RELEASE_BEFORE.version} and later`
}

/** Throws ProvisionError unless `old` is empty. */
export function refuseOldNodes(old: readonly OldNode[]): void {
  if (old.length === 0) return
  throw new ProvisionError(
    [
      `${tooOldText(old)}. Nothing was changed.`,
      `To upgrade, with a stop of all brokers: ${UPGRADE_WITH_STOP}`,
      `To upgrade without a stop, or to run another command first, use ${KIT_BEFORE}: ${TOO_OLD_PAGE}`,
    ].join('\n'),
  )
}

/** Throws ProvisionError if the hosts cannot go to this release. */
export function refuseOldRelease(id: string, version: string | undefined, advice: string): void {
  if (!isTooOld(version)) return
  throw new ProvisionError(
    `release ${releaseText(id, version)} is too old for this brokerkit, which goes back to ${RELEASE_BEFORE.version} and no further. Nothing was changed.\n${advice}`,
  )
}
