/** `set-address` moves a node to another address. */
import { Argument } from 'commander'

import { EXIT_CODES } from '../operator/outcome.ts'
import {
  acceptUnavailableOption,
  acceptUnreachableOption,
  clusterNameOption,
  parseId,
  verb,
  type AcceptUnavailable,
} from './verb.ts'

export const setAddress = verb<AcceptUnavailable>({
  name: 'set-address',
  summary: 'tell the cluster that a node has a new IP address',
  description:
    'Run this when the machine of a node has a new IP address. Updates the quorum, its certificates, the settings of all nodes ' +
    'and cluster.yaml, one node at a time.',
  arguments: [
    new Argument('<node>', 'id of the node').argParser(parseId),
    new Argument('[ip]', 'its new address (default: the one in cluster.yaml, or from the AWS stack)'),
  ],
  options: [acceptUnavailableOption(), acceptUnreachableOption(), clusterNameOption()],
  async hosts({ target, ...options }, { acceptUnavailable = false }, [node, ip]) {
    const { setAddress: move } = await import('../membership/set-address.ts')
    const moved = await move(target, { ...options, acceptUnavailable }, Number(node), ip)
    const changed = moved.changes.length + moved.deeds.length
    return {
      exitCode: EXIT_CODES.done,
      text:
        changed === 0
          ? `0 changed: node ${moved.node} is at ${moved.address}, and all nodes know it`
          : `Node ${moved.node} is at ${moved.address} now, and all nodes know it.`,
      json: { ok: true, ...moved, changed },
    }
  },
  local: { instead: 'its brokers are at 127.0.0.1; --port sets the port of the first one' },
})
