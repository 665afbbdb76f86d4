/** Finds out whether a release without share groups would stop queues. It keeps their settings and their state, and ignores both. */
import type { ClusterFile } from '../cluster-file/cluster-file.ts'
import type { Node } from '../hosts/node.ts'
import { inLine } from '../operator/printable.ts'
import { QUEUES_FEATURE } from '../release/features.ts'
import { releaseCan } from './files.ts'
import type { Service } from './kept-services.ts'
import { shareGroupsOn } from './users.ts'

const SHOWN = 5

export interface QueuesInUse {
  /** Empty if no queue would stop. */
  readonly lost: readonly Service[]
  readonly remarks: readonly string[]
}

export const NO_QUEUES: QueuesInUse = { lost: [], remarks: [] }

/** `release` is one without share groups. */
export async function queuesInUse(
  nodes: readonly Node[],
  release: string,
  file: Pick<ClusterFile, 'queues'> | undefined,
): Promise<QueuesInUse> {
  const can = await Promise.all(nodes.map(({ host }) => releaseCan(host, 'current', QUEUES_FEATURE)))
  const serving = nodes.filter((_, index) => can[index])
  if (serving.length === 0) return NO_QUEUES
  const groups = await shareGroupsOn(serving, []).catch(() => undefined)
  const names = [...new Set([...Object.keys(file?.queues ?? {}), ...(groups?.ids ?? [])])].toSorted()
  if (names.length === 0) {
    const doubt = `release ${release} has no share groups, and the brokers do not say whether any exist. Their workers would get no jobs until the next upgrade`
    return groups === undefined ? { lost: [], remarks: [doubt] } : NO_QUEUES
  }
  const shown = names.slice(0, SHOWN).map((name) => inLine(name, 60))
  const more = names.length > SHOWN ? ` and ${names.length - SHOWN} more` : ''
  return {
    lost: [{ name: QUEUES_FEATURE, atStake: `share groups (${shown.join(', ')}${more})` }],
    remarks: [
      'the queues keep their jobs and their settings until the next upgrade, but retention goes on deleting old jobs',
    ],
  }
}
