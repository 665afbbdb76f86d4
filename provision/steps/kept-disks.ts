/**
 * Keeps the disks of a node when it goes back to an earlier release. The files that were kept of that release may name other disks,
 * but the replicas lie on the present ones.
 */
import { parseProperties } from '../../common/properties/properties-file.ts'
import { DISKS_PAGE, logFoldersIn, logFoldersOf } from '../commands/data-disks.ts'
import { BROKER_UNIT } from '../commands/host-layout.ts'
import type { Node } from '../hosts/node.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { propertiesText, type NodePlan } from '../plan/plan.ts'
import { SIGNS } from '../release/features.ts'
import { releaseCan } from './files.ts'
import { textsOn } from './settings.ts'

export const SIGN_OF_DISKS = SIGNS.disks
/** The parts of the broker's unit that name the disks. */
const DISK_LINES = [
  /(?:^Wants=.*\.mount\n)+/m,
  /(?:^After=.*\.mount\n)+/m,
  /(?:^AssertPathIsMountPoint=.*\n)+/m,
  /(?:^ReadWritePaths=.*\n)+/m,
]

type Texts = Pick<NodePlan, 'serverProperties' | 'quorumConfig' | 'units'>

/** Returns the `kept` texts of a release with the disks of the `present` settings. Throws ProvisionError if it knows one disk only. */
export async function withPresentDisks(
  node: Node,
  release: string,
  kept: Texts,
  present: ReadonlyMap<string, string>,
  holder = node,
): Promise<Texts> {
  const settings = parseProperties(kept.serverProperties)
  const folders = logFoldersIn(present)
  if (logFoldersIn(settings).join() === folders.join()) return kept
  if (!(await releaseCan(holder.host, release, 'disks'))) throw lacksDisks(release, node.inventory.id)
  const unit = withDisksOf((await textsOn(node)).units[BROKER_UNIT], kept.units[BROKER_UNIT])
  const serverProperties = propertiesText(new Map(settings).set('log.dirs', folders.join()))
  return { ...kept, serverProperties, units: { ...kept.units, [BROKER_UNIT]: unit } }
}

/** Returns the text of a broker's unit, with the disks of the `present` one. */
export function withDisksOf(present: string, unit: string): string {
  return DISK_LINES.reduce(
    (text, lines) => text.replace(lines, (former) => lines.exec(present)?.[0] ?? former),
    unit,
  )
}

/** Throws ProvisionError if a release has planned other disks than cluster.yaml names. */
export function refuseOtherDisks(release: string, plans: readonly NodePlan[]): void {
  const other = plans.find(
    ({ node, settings }) => logFoldersIn(settings).join() !== logFoldersOf(node).join(),
  )
  if (other !== undefined) throw lacksDisks(release, other.node.id)
}

function lacksDisks(release: string, node: number): ProvisionError {
  return new ProvisionError(
    [
      `release ${release} supports only one data disk on a node, but node ${node} has several (dataDevices). Nothing was changed.`,
      'To use several disks, use the release of this checkout: npm run provision -- upgrade',
      `To roll back to that release, first remove the extra disks: ${DISKS_PAGE}`,
    ].join('\n'),
  )
}
