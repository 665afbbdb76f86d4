/**
 * Finds disks that are full or soon will be. Says how much is free, what takes the space, and whether the broker still accepts
 * records.
 */
import { LEAD_ABOVE } from '../../broker/storage/directories/disk-reserve.ts'
import { usedPercent } from '../commands/vitals.ts'
import { LOG_FOLDER } from '../commands/host-layout.ts'
import { failedDisks, type DiskFacts } from './data-disks.ts'
import type { ClusterFacts, SeenNode } from './facts.ts'
import type { Problem } from './known-problems.ts'
import { brokersOn } from './node-brokers.ts'

const NO_SPACE_BYTES = 16 * 2 ** 20
const FULL_PERCENT = 85
const NEARLY_FULL_PERCENT = 95
const EMPTIER_PERCENT = 20
const INODES_PERCENT = 90
const FORECAST_WARNING_DAYS = 14
const FORECAST_CRITICAL_DAYS = 2

export function diskProblems(node: SeenNode, facts: ClusterFacts): Problem[] {
  const {
    vitals: { logs, quorum },
    disks,
  } = node.host
  const usable = disks?.filter(({ flaw }) => flaw === undefined)
  return [
    ...failedDisks(node, facts),
    ...(usable?.flatMap((disk) => oneOfSeveral(node, facts, disk)) ?? spaceProblems(node, facts)),
    ...(usedPercent(quorum) === usedPercent(logs)
      ? []
      : usedProblem(
          node,
          `the quorum disk on node ${node.id}`,
          usedPercent(quorum),
          usedPercent(quorum) >= NEARLY_FULL_PERCENT ? 'critical' : 'warning',
        )),
  ]
}

/** The forecast is for all disks together, so only the fullest one reports it. */
function oneOfSeveral(node: SeenNode, facts: ClusterFacts, disk: DiskFacts): Problem[] {
  const { vitals, forecast } = node.host
  const own = {
    reserveBytes: disk.reserveBytes,
    logBytes: undefined,
    forecast: disk === vitals.logs ? forecast : undefined,
  }
  const host = { ...node.host, ...own, vitals: { ...vitals, logs: disk } }
  return spaceProblems({ ...node, host }, facts, disk.folder)
}

/** `folder` names the disk if the node has several. */
function spaceProblems(node: SeenNode, facts: ClusterFacts, folder?: string): Problem[] {
  const {
    vitals: { logs },
    reserveBytes,
  } = node.host
  const where = `the log disk ${folder === undefined ? '' : `${folder} `}on node ${node.id}`
  const inodes = usedPercent({ ...logs, usedBytes: logs.usedInodes, freeBytes: logs.freeInodes })
  const text = `${inodes} % of the inodes of ${where} are used`
  const isShort =
    (folder === undefined || logs.freeBytes < reserveBytes * LEAD_ABOVE) &&
    brokersOn(node, facts).some(({ id }) => facts.view?.image?.brokers.get(id)?.shortOfSpace)
  return [
    ...(isShort || logs.freeBytes < Math.max(reserveBytes, NO_SPACE_BYTES)
      ? [shortProblem(node, facts, folder)]
      : [...fillingProblem(node, where), ...usedProblem(node, where, usedPercent(logs), 'warning')].map(
          (problem) => ({ ...problem, ...rebalancing(node, facts) }),
        )),
    ...(inodes >= INODES_PERCENT ? [{ kind: 'inodes-nearly-used', node, text } as const] : []),
  ]
}

/** Advises `rebalance` if replicas can go to a disk that is clearly emptier. Of three nodes, each usually has all partitions. */
function rebalancing({ host }: SeenNode, { nodes }: ClusterFacts): Pick<Problem, 'command'> {
  const others = nodes.length > 3 ? nodes.flatMap((other) => other.host?.vitals.logs ?? []) : []
  const own = host.disks?.filter(({ flaw }) => flaw === undefined) ?? []
  const least = Math.min(...[...own, ...others].map((disk) => usedPercent(disk)))
  if (usedPercent(host.vitals.logs) - least < EMPTIER_PERCENT) return {}
  return { command: `another disk is only ${least} % full: npm run provision -- rebalance --preview` }
}

/** Other nodes take over the leadership of this node's partitions where they can. */
function shortProblem(node: SeenNode, facts: ClusterFacts, folder?: string): Problem {
  const { id, ssh, host } = node
  const { usedBytes, freeBytes } = host.vitals.logs
  const { logBytes, reserveBytes } = host
  const isFull = freeBytes < NO_SPACE_BYTES
  const leadsNone = brokersOn(node, facts).every(({ leads }) => leads === 0)
  const leading = leadsNone
    ? `; other brokers lead its partitions until ${gib(reserveBytes * LEAD_ABOVE)} GiB are free`
    : '; it refuses records for partitions that only it can lead'
  const taken =
    logBytes === undefined ? '' : `; logs take ${gib(logBytes)} of ${gib(usedBytes + freeBytes)} GiB`
  const areOthers = logBytes !== undefined && logBytes < usedBytes / 2
  return {
    kind: isFull ? 'disk-full' : 'disk-below-reserve',
    node,
    text: `node ${id} has ${gib(freeBytes)} GiB free${folder === undefined ? '' : ` in ${folder}`}${leading}${taken}`,
    cause: areOthers
      ? 'other files, not records, fill the disk.'
      : 'records arrive faster than retention deletes them. The last free space is reserved for the cluster itself.',
    command: areOthers
      ? `${ssh} -- 'sudo du -xh --max-depth=2 / ${LOG_FOLDER} | sort -h | tail'`
      : `${folder === undefined ? '' : 'to use the other disks: npm run provision -- rebalance. Or '}delete topics or records (kafka-delete-records), shorten retention.ms (kafka-configs), or enlarge the volume`,
    ...(leadsNone &&
      !isFull && {
        severity: 'warning',
        why: 'the broker still follows its partitions until the disk is full. Then they have one replica fewer.',
      }),
  }
}

function fillingProblem(node: SeenNode, where: string): Problem[] {
  const { forecast } = node.host
  const days = forecast?.daysUntilReserve ?? Infinity
  if (days >= FORECAST_WARNING_DAYS) return []
  const severity = days < FORECAST_CRITICAL_DAYS ? 'critical' : 'warning'
  const text = `${where} will reach its reserve in ${days} days: its data grows by ${gib(forecast!.growsBytesPerDay)} GiB a day`
  return [{ kind: 'disk-fills', node, severity, text }]
}

function usedProblem(
  node: SeenNode,
  where: string,
  percent: number,
  severity: 'critical' | 'warning',
): Problem[] {
  if (percent < FULL_PERCENT) return []
  return [{ kind: 'disk-nearly-full', node, severity, text: `${where} is ${percent} % full` }]
}

function gib(bytes: number): string {
  return (bytes / 2 ** 30).toFixed(1)
}
