/** Finds ports that brokers are about to use, but that a firewall keeps closed. Changes nothing. */
import path from 'node:path'

import { counted } from '../../common/runtime/words.ts'
import type { ClusterFile } from '../cluster-file/cluster-file.ts'
import { brokersOpenedByStack } from '../cluster-file/inventory.ts'
import { portsOfBrokers } from '../cluster-file/processes.ts'
import { listenForCheck, lookForBlocked } from '../commands/addresses.ts'
import { replicationPort } from '../commands/host-layout.ts'
import type { Node } from '../hosts/node.ts'

/**
 * Returns a line for each host that cannot reach a port on some nodes. Ends with the first such port, because each one takes
 * seconds. With `mustListen`, brokers listen on the ports already.
 */
export async function blockedBetween(
  nodes: readonly Node[],
  ports: readonly number[],
  { mustListen = false } = {},
): Promise<string[]> {
  for (const port of ports) {
    const blocked = await blockedAt(port, nodes, nodes, mustListen)
    if (blocked.length > 0) return blocked
    const rejected = mustListen ? [] : await rejectedAt(port, nodes)
    if (rejected.length > 0) return rejected
  }
  return []
}

async function blockedAt(
  port: number,
  from: readonly Node[],
  to: readonly Node[],
  mustListen: boolean,
): Promise<string[]> {
  const addresses = to.map(({ inventory }) => inventory.address)
  const blocked = await Promise.all(
    from.map(async ({ host }) => {
      const found = (await host.run(lookForBlocked(port, addresses, { mustListen }))).stdout.trim()
      return found === '' ? [] : [`${host.name} cannot reach port ${port} of ${found.replaceAll('\n', ', ')}`]
    }),
  )
  return blocked.flat()
}

/**
 * A firewall that rejects connections looks like a port without a listener. So each node listens on the port, at its own
 * address, while the others try it. A node that cannot listen is left out.
 */
async function rejectedAt(port: number, nodes: readonly Node[]): Promise<string[]> {
  if ((await blockedAt(port, nodes, nodes, true)).length === 0) return []
  const listening = new Set<Node>()
  const held = await Promise.allSettled(
    nodes.map((node) =>
      node.host.hold(listenForCheck({ host: node.inventory.address, port }), (stdout) => {
        if (stdout.includes('listening')) listening.add(node)
        return stdout.includes('\n')
      }),
    ),
  )
  try {
    return await blockedAt(port, nodes, [...listening], true)
  } finally {
    await Promise.all(held.flatMap((one) => (one.status === 'fulfilled' ? [one.value.release()] : [])))
  }
}

/** Says why the firewall does not let each node run this many brokers, and what to do. Undefined if it does. */
export async function closedForExtraBrokers(
  nodes: readonly Node[],
  file: ClusterFile,
  { processes, isSecure }: { readonly processes: number; readonly isSecure: boolean },
): Promise<string | undefined> {
  const opened = await brokersOpenedByStack(file)
  if (opened !== undefined && opened < processes) {
    return (
      `the security group on AWS has the ports of ${counted(opened, 'broker')} on each node, not of ${processes}. To open ` +
      `the others, have "processes: ${processes}" under "broker:" in ${path.basename(file.path)}, and run: npm run deploy`
    )
  }
  const extra = (port: number): number[] => portsOfBrokers(port, processes).slice(1)
  const ports = extra(replicationPort(isSecure))
  const blocked = await blockedBetween(nodes, ports)
  if (blocked.length === 0) return undefined
  return [
    ...blocked,
    `With ${processes} brokers on a node, your firewall must open port ${ports.join(', ')} between the nodes, and port ` +
      `${extra(9092).join(', ')} to all clients that reach 9092`,
  ].join('\n')
}
