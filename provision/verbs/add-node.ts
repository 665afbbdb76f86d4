/** `add-node` adds a node that is new in cluster.yaml. */
import { EXIT_CODES } from '../operator/outcome.ts'
import {
  DEFAULT_THROTTLE_MIB,
  acceptUnavailableOption,
  acceptUnreachableOption,
  clusterNameOption,
  nodeOption,
  throttleOption,
  verb,
  type AcceptUnavailable,
  type Throttle,
} from './verb.ts'

export const addNode = verb<AcceptUnavailable & Throttle & { readonly node: number }>({
  name: 'add-node',
  summary: 'add a node that is new in cluster.yaml',
  description:
    'Adds a node to the cluster: an empty machine that is new in cluster.yaml. The node joins the quorum. ' +
    'The settings of the other nodes are updated, one node at a time. Then the new node gets its share of the replicas.',
  options: [
    nodeOption('the new node').makeOptionMandatory(),
    throttleOption(),
    acceptUnavailableOption(),
    acceptUnreachableOption(),
    clusterNameOption(),
  ],
  async hosts({ target, ...options }, { node, throttle = DEFAULT_THROTTLE_MIB, acceptUnavailable = false }) {
    const { addNode: add } = await import('../membership/add-node.ts')
    const added = await add(target, { ...options, acceptUnavailable, throttleMiB: throttle }, node)
    const { changes, deeds, moved } = added
    return {
      exitCode: EXIT_CODES.done,
      text: `Node ${node} is in the cluster. It is a member of the quorum and has its share of the replicas (${moved.replicas} moved).`,
      json: { ok: true, ...added, changed: changes.length + deeds.length + moved.replicas },
    }
  },
  local: { instead: 'it always has three brokers' },
})
