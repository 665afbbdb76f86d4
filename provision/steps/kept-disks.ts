/**
 * Keeps the disks of a node when it goes back to an earlier release. The files that were kept of that release may name other disks,
 * but the replicas lie on the present ones.
 */
import { parseProperties } from '../../common/properties/properties-file.ts'
import { logFoldersIn } from '../commands/data-disks.ts'
import { BROKER_UNIT } from '../commands/host-layout.ts'
import type { Node } from '../hosts/node.ts'
import { propertiesText, type NodePlan } from '../plan/plan.ts'
import { textsOn } from './settings.ts'

/** The parts of the broker's unit that name the disks. */
const DISK_LINES = [
  /(?:^Wants=.*\.mount\n)+/m,
  /(?:^After=.*\.mount\n)+/m,
  /(?:^AssertPathIsMountPoint=.*\n)+/m,
  /(?:^ReadWritePaths=.*\n)+/m,
]

type Texts = Pick<NodePlan, 'serverProperties' | 'quorumConfig' | 'units'>

/** Returns the `kept` texts of a release with the disks of the `present` settings. */
export async function withPresentDisks(
  node: Node,
  kept: Texts,
  present: ReadonlyMap<string, string>,
): Promise<Texts> {
  const settings = parseProperties(kept.serverProperties)
  const folders = logFoldersIn(present)
  if (logFoldersIn(settings).join() === folders.join()) return kept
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
