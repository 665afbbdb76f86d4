/**
 * Names the network as the cause of a symptom if the kernel sends the same packet to another node again and again. That alone is no
 * finding, because a machine that has just rebooted leaves such connections behind.
 */
import type { Problem, ProblemKind } from '../../diagnosis/known-problems.ts'
import { fix } from '../../diagnosis/steps.ts'
import { command } from '../commands/shell.ts'
import type { Node } from '../hosts/node.ts'
import { isSeen, type ClusterFacts } from './facts.ts'

const SYMPTOMS: readonly ProblemKind[] = [
  'partitions-under-min-isr',
  'partitions-under-replicated',
  'quorum-member-unwell',
]
const MANY_RETRIES = 3
/** A line of ss ends with the peer, and the timer with its retries. */
const RETRYING = /^(?!SYN).* \[?(?:::ffff:)?([\da-f.:]+)\]?:\d+ +timer:\(on,[^,]*,(\d+)\)/gm

/** The addresses that have accepted a connection of this host, but do not acknowledge its packets. */
export async function stuckPeers({ host }: Pick<Node, 'host'>): Promise<string[]> {
  const { stdout } = await host.attempt(command('ss', '-Htno'))
  const stuck = [...stdout.matchAll(RETRYING)].filter(([, , retries]) => Number(retries) >= MANY_RETRIES)
  return [...new Set(stuck.map(([, address]) => address!))]
}

export function withLostPackets(problem: Problem, { nodes }: ClusterFacts): Problem {
  if (problem.cause !== undefined || !SYMPTOMS.includes(problem.kind)) return problem
  const seen = nodes.filter(isSeen)
  const ways = seen.flatMap((from) =>
    seen
      .filter((to) => to !== from && from.host.stuckPeers?.includes(to.address))
      .map((to) => ({ from, to })),
  )
  if (ways[0] === undefined) return problem
  const list = ways.map(({ from, to }) => `from node ${from.id} to node ${to.id}`).join(', ')
  const { from, to } = ways[0]
  const isCut = from.host.unreachedMembers?.some(
    ({ address, isSilent }) => address === to.address && isSilent,
  )
  return {
    ...problem,
    cause: `the network loses packets ${list}. ${isCut ? 'New connections get no answer either' : 'The kernel keeps retransmitting the same data'}.`,
    ...(isCut
      ? fix`check the firewalls and routes between these nodes: [[${from.ssh} -- ping -c 5 ${to.address}]]`
      : fix`try large packets: [[${from.ssh} -- ping -c 5 -M do -s 1452 ${to.address}]]; if only small packets arrive, give all nodes the MTU of the network`),
  }
}
