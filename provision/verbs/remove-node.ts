/** `remove-node` removes a node. The cluster keeps all records. */
import { rackProblems } from '../../diagnosis/rack-problems.ts'
import type { RemovedNode } from '../membership/remove-node.ts'
import type { HostsTarget } from '../hosts/fleet.ts'
import { EXIT_CODES } from '../operator/outcome.ts'
import {
  DEFAULT_THROTTLE_MIB,
  LOST_CERTIFICATE,
  acceptUnavailableOption,
  acceptUnreachableOption,
  clusterNameOption,
  nodeOption,
  throttleOption,
  verb,
  type AcceptUnavailable,
  type Throttle,
} from './verb.ts'

export const removeNode = verb<AcceptUnavailable & Throttle & { readonly node: number }>({
  name: 'remove-node',
  summary: 'move the replicas of a node to the others, and remove it',
  description:
    'Removes a node from the cluster and from cluster.yaml. Its replicas move to the other nodes first. ' +
    'Then the settings of the other nodes are updated, one node at a time. Also works for a node that is lost for good.\n\n' +
    'Refused if records would be lost, or if too few nodes would be left.',
  options: [
    nodeOption('node to remove').makeOptionMandatory(),
    throttleOption(),
    acceptUnavailableOption(),
    acceptUnreachableOption(),
    clusterNameOption(),
  ],
  async hosts({ target, ...options }, { node, throttle = DEFAULT_THROTTLE_MIB, acceptUnavailable = false }) {
    const { removeNode: remove } = await import('../membership/remove-node.ts')
    const removed = await remove(target, { ...options, acceptUnavailable, throttleMiB: throttle }, node)
    const { changes, deeds, moved } = removed
    return {
      exitCode: EXIT_CODES.done,
      text: [
        `Node ${node} is out of the cluster (${moved.replicas} replicas moved).`,
        ...whatNext(target, removed),
      ].join('\n'),
      json: { ok: true, ...removed, changed: changes.length + deeds.length + moved.replicas },
    }
  },
  local: { instead: 'it always has three brokers' },
})

function whatNext(
  { clusterFile, inventory }: HostsTarget,
  { node, left, isOutOfFile }: RemovedNode,
): string[] {
  const machine =
    left === undefined
      ? [
          'Its machine could not be reached. If that machine comes back as it is, its broker joins the cluster again. ' +
            'To prevent that, run this on it: sudo systemctl disable --now broker quorum',
          LOST_CERTIFICATE,
        ]
      : left.map((line) => `${line}. The cluster no longer needs them.`)
  const deploy =
    clusterFile?.aws === undefined
      ? []
      : [
          `To delete its machine and its data volume: npm run deploy -- --allow-delete ${inventory.cluster}-${node}`,
        ]
  const whose =
    clusterFile?.environment === undefined ? '' : ` of the environment ${clusterFile.environment} only`
  const file = isOutOfFile
    ? []
    : [`Now remove node ${node} from the list of nodes${whose}, before you run anything else.`]
  const racks = rackProblems(inventory.nodes.filter(({ id }) => id !== node)).map(
    ({ text }) => `Warning: ${text}. If it fails, the quorum stops (docs/runbooks/nodes.md).`,
  )
  return [...machine, ...racks, ...file, ...deploy]
}
