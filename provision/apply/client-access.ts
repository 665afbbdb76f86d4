/**
 * What reached a node's ports for clients before its restart must reach them afterwards, or the roll stops. A host keeps the list
 * until that is shown, so a second run stops too. A port that was never reachable does not count, because a firewall may admit only clients.
 */
import { hostname } from 'node:os'

import { nodeOf } from '../../broker/metadata/nodes.ts'
import { viewCluster, type ClusterView } from '../cluster/cluster-view.ts'
import { advertisedPorts, tryFrom, tryFromHere } from '../cluster/ports.ts'
import type { Port, TryResult } from '../commands/addresses.ts'
import { AUDIT_FOLDER } from '../commands/audit.ts'
import { putFile, readFile, removeFile } from '../commands/files.ts'
import { ROOT_ONLY } from '../commands/host-layout.ts'
import type { Node } from '../hosts/node.ts'
import { hostAndPort } from '../operator/host-and-port.ts'
import { tellNowAndThen } from '../operator/progress.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { jsonIn } from '../steps/companion.ts'
import { nodesOf, type PlannedHost } from '../steps/services.ts'
import type { RollOptions } from './roll.ts'

export interface ServedPort extends Port {
  /** A broker's listener, or the title of another service. */
  readonly listener: string
  readonly broker?: number
}

interface Route extends ServedPort {
  /** A node's id, or the host name of a workstation. */
  readonly from: number | string
  readonly atMs: number
  readonly hasMoved?: boolean
}

type View = Pick<ClusterView, 'image'>
type Tried = Route & { readonly result: TryResult }

const ROUTES_FILE = `${AUDIT_FOLDER}/client-routes.json`
/** After a day, the network may have been changed on purpose. */
const VALID_MS = 24 * 3_600_000
/** Another address than the node's own may be that of a load balancer, which takes minutes to notice that its target is back. */
const PATIENCE_MS = { ownAddress: 15_000, other: 180_000 }
const POLL_MS = 3_000

/** Throws ProvisionError if clients use `node`, and an earlier run has left another node closed to them. It may wait for minutes. */
export async function checkOtherNodes(
  hosts: readonly PlannedHost[],
  node: PlannedHost,
  options: RollOptions,
): Promise<void> {
  for (const other of othersOf(node, hosts)) {
    if ((await recordedOn(other, options)).length === 0) continue
    const view = await viewCluster(hosts[0]!, nodesOf(hosts))
    if (portsOf(node, view).length > 0) await checkClientAccess(hosts, other, view, options)
  }
}

/** Call it once nothing refuses the restart of `node`. */
export async function recordClientAccess(
  hosts: readonly PlannedHost[],
  node: PlannedHost,
  view: View,
  options: RollOptions,
  services: readonly ServedPort[] = [],
): Promise<void> {
  const ports = [...portsOf(node, view), ...services]
  if (ports.length === 0) return
  const origins = [hostname(), ...othersOf(node, hosts).map(({ inventory }) => inventory.id)]
  const routes = origins.flatMap((from) =>
    ports.map((port) => ({ ...port, from, atMs: options.clock.now() })),
  )
  const open = (await tryRoutes(routes, hosts)).filter(({ result }) => result === 'open')
  const all = [...(await recordedOn(node, options)), ...open]
  const unique = new Map(all.map((one) => [`${one.from} ${one.host} ${one.port}`, one]))
  await node.host.run(putFile(ROUTES_FILE, ROOT_ONLY), { stdin: JSON.stringify([...unique.values()]) })
}

/** Call it once the node's brokers are back, and before they lead. Throws ProvisionError. */
export async function checkClientAccess(
  hosts: readonly PlannedHost[],
  node: PlannedHost,
  view: View,
  options: RollOptions,
): Promise<void> {
  const { clock, progress, acceptUnreachable } = options
  const recorded = await recordedOn(node, options)
  const ports = portsOf(node, view)
  if (recorded.length === 0 || ports.length === 0) return
  const routes = recorded.flatMap((route) => presentRoute(route, ports))
  const beganMs = clock.monotonicMs()
  const tell = tellNowAndThen(progress, clock)
  for (;;) {
    const closed = (await tryRoutes(routes, hosts)).filter(({ result }) => result !== 'open')
    // The nodes need not reach an address that was changed for outside clients.
    if (acceptUnreachable || closed.every(({ hasMoved, from }) => hasMoved && typeof from === 'number')) {
      for (const line of linesOf(closed)) progress.line(`  warning: ${line}`)
      return void (await node.host.run(removeFile(ROUTES_FILE)))
    }
    const isOwn = closed.some(({ host }) => [node.inventory.address, node.inventory.hostName].includes(host))
    if (clock.monotonicMs() - beganMs > PATIENCE_MS[isOwn ? 'ownAddress' : 'other'])
      throw new ProvisionError(refusal(node.inventory.id, closed))
    tell(linesOf(closed))
    await clock.sleep(POLL_MS)
  }
}

function othersOf(node: Node, hosts: readonly PlannedHost[]): PlannedHost[] {
  return hosts.filter(({ inventory }) => inventory.id !== node.inventory.id)
}

function portsOf({ inventory }: Node, { image }: View): ServedPort[] {
  return image
    ? advertisedPorts(image).filter(({ broker }) => nodeOf(broker, image.brokers) === inventory.id)
    : []
}

async function recordedOn({ host }: Node, { clock }: RollOptions): Promise<Route[]> {
  const routes: unknown = jsonIn({ text: (await host.attempt(readFile(ROUTES_FILE))).stdout })
  return Array.isArray(routes) ? (routes as Route[]).filter(({ atMs }) => clock.now() - atMs < VALID_MS) : []
}

/** The restart may have renamed, moved or removed the listener. */
function presentRoute(route: Route, ports: readonly ServedPort[]): Route[] {
  if (route.broker === undefined) return [route]
  const own = ports.filter(({ broker }) => broker === route.broker)
  const now =
    own.find(({ listener }) => listener === route.listener) ?? own.find(({ port }) => port === route.port)
  return now ? [{ ...route, ...now, hasMoved: now.host !== route.host || now.port !== route.port }] : []
}

/** Leaves out the routes from machines that this run cannot ask. */
async function tryRoutes(routes: readonly Route[], nodes: readonly Node[]): Promise<Tried[]> {
  const tries = [...Map.groupBy(routes, ({ from }) => from)].map(async ([from, ports]) => {
    const node = nodes.find(({ inventory }) => inventory.id === from)
    const results =
      from === hostname()
        ? await Promise.all(ports.map(async (port) => (await tryFromHere(port)).result))
        : node && (await tryFrom(node, ports))
    return results?.map((result, index) => ({ ...ports[index]!, result })) ?? []
  })
  return (await Promise.all(tries)).flat()
}

function linesOf(closed: readonly Tried[]): string[] {
  return closed.map(({ from, host, port, broker, listener, result }) => {
    const origin = typeof from === 'number' ? `node ${from}` : 'this machine'
    const use = broker === undefined ? listener : `broker ${broker}, ${listener}`
    return `${origin} cannot connect to ${hostAndPort(host, port)} (${use}): ${result}`
  })
}

function refusal(id: number, closed: readonly Tried[]): string {
  const fix = closed.some(({ hasMoved }) => hasMoved)
    ? 'The address has changed. Correct it in cluster.yaml, or open it in the firewall.'
    : 'Check the firewall: a reboot drops the rules that were not saved. Open the port, and save the rule.'
  return [
    `node ${id} was reachable before its restart, but now:`,
    ...linesOf(closed).map((line) => `  ${line}`),
    'No further node was restarted, because clients may be shut out too.',
    `${fix} Then run this command again.`,
    `If that takes long, let the other nodes serve its partitions: npm run provision -- stop --node ${id}`,
    `  and after the fix: npm run provision -- start --node ${id}`,
    'If your clients do reach the node, run this command again with --accept-unreachable.',
  ].join('\n')
}
