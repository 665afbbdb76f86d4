/**
 * Finds ports that clients or the quorum's members cannot reach. At the clients' ports, a firewall may rightly shut out the
 * nodes or this machine, so a failed try alone means nothing. It counts only beside a try that has succeeded:
 *
 * - If this machine reaches a port of a listener, it is in the place of a client, and must reach all ports of that listener.
 * - Nodes may be let in at some ports only, such as 9092 from the time before `secure`. So their tries are compared port by
 *   port: a port is blocked if nobody reaches it, but nodes reach the same port of another node.
 */
import type { TryResult } from '../commands/addresses.ts'
import { BROKER_UNIT, QUORUM_UNIT } from '../commands/host-layout.ts'
import { hostAndPort } from '../operator/host-and-port.ts'
import { isSeen, type ClusterFacts, type NodeFacts } from './facts.ts'
import { namesOf } from '../../diagnosis/words.ts'
import type { ClientPort } from '../cluster/ports.ts'
import type { TriedPort } from './gather-ports.ts'
import { portNames } from './extra-ports.ts'
import type { Problem } from '../../diagnosis/known-problems.ts'
import { nodeOf } from './node-brokers.ts'
import { quorumState } from './quorum-state.ts'
import { fix } from '../../diagnosis/steps.ts'

/** A member that started within this time may have opened its ports between the tries of two hosts. */
const JUST_STARTED_MS = 10_000

export interface ClientPortStatus extends ClientPort {
  readonly node: number
  /** unknown: no try has succeeded, but the firewall may let only clients in. */
  readonly state: 'open' | 'blocked' | 'unknown'
  /** `from` is a node's id, or null for this machine. A node's tries of its own ports are left out. */
  readonly tries: readonly { readonly from: number | null; readonly result: TryResult }[]
}

/** Undefined if the ports were not tried. */
export function clientPortsOf(facts: ClusterFacts): ClientPortStatus[] | undefined {
  const ports = facts.clientPorts
    ?.map((port) => ({ ...port, node: nodeOf(port.broker, facts) }))
    // A broker that has just ended is still registered. Its service has its own finding.
    .filter(({ node }) => (nodeWith(node, facts)?.host?.units[BROKER_UNIT].active ?? 'active') === 'active')
  return ports?.map((one) => {
    const { here, fromNodes: _fromNodes, ...port } = one
    const ofListener = ports.filter(({ listener }) => listener === one.listener)
    const alike = ofListener.filter(({ broker, node }) => broker - node === one.broker - one.node)
    const byNodes = triesOfNodes(one)
    const isBlocked = ofListener.some((other) => other.here === 'open')
      ? here !== 'open'
      : byNodes.length > 0 && !isOpen(byNodes) && alike.some((other) => isOpen(triesOfNodes(other)))
    const tries = [...(here === undefined ? [] : [{ from: null, result: here }]), ...byNodes]
    return { ...port, state: isBlocked ? 'blocked' : isOpen(tries) ? 'open' : 'unknown', tries }
  })
}

function triesOfNodes({ fromNodes, node }: TriedPort & { readonly node: number }): ClientPortStatus['tries'] {
  return [...fromNodes].filter(([from]) => from !== node).map(([from, result]) => ({ from, result }))
}

function isOpen(tries: ClientPortStatus['tries']): boolean {
  return tries.some(({ result }) => result === 'open')
}

function nodeWith(id: number, { nodes }: ClusterFacts): NodeFacts | undefined {
  return nodes.find((node) => node.id === id)
}

export function clientPortProblems(facts: ClusterFacts): Problem[] {
  const blocked = (clientPortsOf(facts) ?? []).filter(({ state }) => state === 'blocked')
  return facts.nodes.flatMap((node) => {
    const own = blocked.filter((port) => port.node === node.id)
    return [...Map.groupBy(own, ({ host }) => host)].map(([host, ports]) => problemOf(node, host, ports))
  })
}

function problemOf(node: NodeFacts, host: string, ports: readonly ClientPortStatus[]): Problem {
  const failed = ports.flatMap(({ tries }) => tries.filter(({ result }) => result !== 'open'))
  const results = [...new Set(failed.map(({ result }) => result))]
  const list = ports.map(
    ({ port, broker, listener }) => `${hostAndPort(host, port)} (broker ${broker}, ${listener})`,
  )
  const text = `clients cannot connect to node ${node.id} at ${list.join(', ')}: ${results.join(', ')}; tried from ${placesOf(failed)}`
  const common = { node, about: host, text }
  if (node.advertised?.includes(host) === false) {
    const cause = `the broker gives clients the address ${host}, but cluster.yaml has ${node.advertised.join(', ')} for this node.`
    return { ...common, kind: 'wrong-advertised-address', cause }
  }
  if (results.every((result) => result === 'unknown name')) {
    return {
      ...common,
      kind: 'wrong-advertised-address',
      cause: `the broker gives clients the name ${host}, and DNS does not know that name.`,
      ...fix`add ${host} to DNS; or correct it in cluster.yaml, then: [[npm run provision -- apply]]`,
    }
  }
  const advice = fix`open TCP ${portNames(ports.map(({ port }) => port))} of ${host} to all who reach the other brokers. On AWS: [[npm run deploy]]`
  return { ...common, kind: 'client-port-blocked', ...advice }
}

/** "this machine and nodes 1 and 3". */
function placesOf(tries: ClientPortStatus['tries']): string {
  const places = new Set(tries.map(({ from }) => from))
  const nodes = [...places].flatMap((id) => (id === null ? [] : [{ id }])).toSorted((a, b) => a.id - b.id)
  return [...(places.has(null) ? ['this machine'] : []), ...(nodes.length > 0 ? [namesOf(nodes)] : [])].join(
    ' and ',
  )
}

/** Says how many ports are open, and from where. */
export function clientPortsText(ports: readonly ClientPortStatus[]): string {
  const open = ports.filter(({ state }) => state === 'open')
  const unknown = ports.filter(({ state }) => state === 'unknown').length
  const reach = (isMeant: (from: number | null) => boolean): number =>
    open.filter(({ tries }) => isOpen(tries.filter(({ from }) => isMeant(from)))).length
  const counts = `${reach((from) => from === null)} from this machine, ${reach((from) => from !== null)} from other nodes`
  if (open.length === 0) return `not known: neither this machine nor another node reaches a port`
  return `${open.length} of ${ports.length} ports open (${counts})${unknown === 0 ? '' : `; ${unknown} not known, because a firewall may let only clients in`}`
}

/** A member's own host shows that the member listens. One finding has all blocked ways, because they often have one cause. */
export function quorumPortProblems(facts: ClusterFacts): Problem[] {
  const seen = facts.nodes.filter(isSeen)
  const ways = facts.nodes.flatMap((to) => {
    const { startedMs = 0, seenMs = 0 } = to.host?.units[QUORUM_UNIT] ?? {}
    const missedBy = ({ host }: (typeof seen)[number]): number[] =>
      (host.unreachedMembers ?? [])
        .filter(({ address, isSilent }) => address === to.address && (isSeen(to) || isSilent))
        .map(({ port }) => port)
    // If the host was not seen, a registered broker shows that it runs. It would then answer or refuse.
    const shouldAnswer = isSeen(to)
      ? seenMs - startedMs >= JUST_STARTED_MS && missedBy(to).length === 0
      : facts.view?.image?.brokers.has(to.id)
    if (!shouldAnswer) return []
    return seen.flatMap((from) => (missedBy(from).length === 0 ? [] : [{ from, to, ports: missedBy(from) }]))
  })
  if (ways.length === 0) return []
  const texts = ways.map(
    ({ from, to, ports }) => `node ${from.id} cannot connect to ${portNames(ports)} of node ${to.id}`,
  )
  const common = facts.nodes.filter((node) => ways.every(({ from, to }) => node === from || node === to))
  return [
    {
      kind: 'quorum-port-blocked',
      text: texts.join('; '),
      ...(quorumState(facts) === 'silent' && { severity: 'critical' }),
      ...(common.length === 1 && { node: common[0]! }),
    },
  ]
}
