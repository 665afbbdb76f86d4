/**
 * Finds problems of the quorum: its metadata, its majority, and each member. A member with unusable data gets it again from the
 * others, as long as these are a majority. Without a majority, the metadata is rebuilt from the brokers' logs.
 */
import {
  alarmProblems,
  quotaProblems,
  unwellMember,
  WITHOUT_MAJORITY,
} from '../../diagnosis/quorum-problems.ts'
import { quorumAlarm, type MemberView } from '../cluster/cluster-view.ts'
import { QUORUM_UNIT } from '../commands/host-layout.ts'
import type { ClusterFacts, NodeFacts, SeenNode } from './facts.ts'
import type { Problem } from '../../diagnosis/known-problems.ts'
import { quorumState, type QuorumState } from './quorum-state.ts'
import { hasEnded } from './service-problems.ts'
import { fix, run } from '../../diagnosis/steps.ts'

export function quorumProblems(facts: ClusterFacts): Problem[] {
  const { nodes, view } = facts
  const state = quorumState(facts)
  if (view === undefined) {
    const couldAsk = nodes.some(({ host }) => host?.vitals.release !== undefined)
    return couldAsk
      ? [{ kind: 'quorum-without-majority', text: 'no host can report the state of the quorum' }]
      : []
  }
  if (state === 'reset') {
    const { clusterId } = view.image!
    const knows = clusterId === undefined ? 'no cluster' : `another cluster, ${clusterId}`
    return [
      { kind: 'quorum-reset', text: `the quorum has lost the metadata of this cluster: it knows ${knows}` },
    ]
  }
  const alarm = quorumAlarm(view)
  const versions = new Set(view.members.flatMap(({ status }) => status?.version ?? []))
  return [
    ...(state === 'well' ? [] : [majorityProblem(nodes, state)]),
    ...alarmProblems(alarm, differingNode(view.members)),
    ...view.members.flatMap((member) => {
      const node = nodes.find(({ id }) => id === member.node)
      return node === undefined
        ? []
        : [...memberProblem(node, member, state), ...quotaProblems(node, member.status)]
    }),
    ...(versions.size > 1
      ? [
          {
            kind: 'quorum-versions',
            text: `the quorum's members run different versions: ${[...versions].join(', ')}`,
          } as const,
        ]
      : []),
  ]
}

function majorityProblem(nodes: readonly NodeFacts[], state: QuorumState): Problem {
  const kind = 'quorum-without-majority'
  if (state !== 'lost') return WITHOUT_MAJORITY
  const lost = nodes.filter(({ host }) => host?.memberLoss !== undefined).map(({ id }) => id)
  return {
    kind,
    text: `the quorum has lost its majority: its data is gone or damaged on node ${lost.join(', ')}`,
    cause: 'most members have no data that they can use.',
    ...run('npm run provision -- recover-quorum'),
  }
}

/** A member that is stopped, or whose host is off, has its own finding. */
function memberProblem(node: NodeFacts, { healthy, detail }: MemberView, state: QuorumState): Problem[] {
  if (healthy || node.host === undefined || state === 'lost') return []
  const { memberLoss } = node.host
  const name = `the quorum's member on node ${node.id}`
  if (memberLoss !== undefined) {
    const text = `${name} cannot use its data: ${memberLoss}`
    const advice = fix`once the other members are back: [[npm run provision -- replace-node --node ${node.id}]]`
    return [{ kind: 'quorum-data-lost', node, text, ...(state === 'silent' && advice) }]
  }
  // Without a majority, no running member can be healthy.
  if (state === 'silent' || hasEnded(node as SeenNode, QUORUM_UNIT)) return []
  return [unwellMember(node, detail)]
}

/** The alarm has the id of the member that differs. The id is 0 if no majority agrees. */
function differingNode(members: readonly MemberView[]): number | undefined {
  const errors = members.flatMap(({ status }) => status?.errors ?? []).join(' ')
  const id = /memberID:(\d+) alarm:CORRUPT/.exec(errors)?.[1]
  return members.find(({ status }) => status?.memberId === id)?.node
}
