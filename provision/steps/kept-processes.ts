/**
 * Keeps the number of a node's brokers when it goes back to an earlier release. The files that were kept of that release may
 * have another number, but the replicas lie where the present number has put them.
 */
import { parseProperties } from '../../common/properties/properties-file.ts'
import { BROKER_UNIT } from '../commands/host-layout.ts'
import type { Node } from '../hosts/node.ts'
import { PROCESSES, processesOf, propertiesText, type NodePlan } from '../plan/plan.ts'
import { textsOn } from './settings.ts'

/** The parts of the broker's unit that share out the node's memory. */
const MEMORY_LIMITS = [/--max-old-space-size=\d+/, /^MemoryHigh=.*$/m, /^MemoryMax=.*$/m]

type Texts = Pick<NodePlan, 'serverProperties' | 'quorumConfig' | 'units'>

/**
 * Returns the `kept` texts of a release with `processes`, the node's present number. If that changes the number, the present
 * memory limits come with it.
 */
export async function withPresentProcesses(node: Node, kept: Texts, processes: number): Promise<Texts> {
  const settings = parseProperties(kept.serverProperties)
  if (processesOf(settings) === processes) return kept
  const present = (await textsOn(node)).units[BROKER_UNIT]
  const unit = MEMORY_LIMITS.reduce(
    (text, limit) => text.replace(limit, (former) => limit.exec(present)?.[0] ?? former),
    kept.units[BROKER_UNIT],
  )
  const lines = [...settings].filter(([key]) => key !== PROCESSES)
  // A plan has the number in the same place, so the next one finds no difference.
  if (processes > 1) lines.splice(1, 0, [PROCESSES, String(processes)])
  const serverProperties = propertiesText(new Map(lines))
  return { ...kept, serverProperties, units: { ...kept.units, [BROKER_UNIT]: unit } }
}
