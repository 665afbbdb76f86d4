/**
 * Restarts nodes one at a time, the controller's last. All brokers of a node restart together. Before each restart, it
 * checks that all partitions stay available, and that the brokers can use the master keys of their topics. After it, it waits until the brokers lead and follow their partitions
 * again. So if a node does not come back, the others still serve.
 */
import { nodeOfBroker } from '../../common/broker-ids.ts'
import type { MetadataImage } from '../../broker/metadata/image.ts'
import type { Clock } from '../../common/runtime/clock.ts'
import { firstLines } from '../../common/runtime/words.ts'
import { viewCluster, type ClusterView } from '../cluster/cluster-view.ts'
import { disruptionLines, disruptionsWithout, isUnavoidable, type Disruption } from '../cluster/disruption.ts'
import { keysRefusal } from '../cluster/topic-keys.ts'
import { BROKER_UNIT } from '../commands/host-layout.ts'
import { endWork } from '../hosts/planned-work.ts'
import { tellNowAndThen, type Progress } from '../operator/progress.ts'
import { NodeFailure, ProvisionError } from '../operator/provision-error.ts'
import { ledByNode, missingLines, missingOnNode } from '../cluster/standing.ts'
import { electPreferred } from '../cluster/broker-admin.ts'
import { awaitServices, nodesOf, restart, type PlannedHost, type ServiceStart } from '../steps/services.ts'
import { checkClientAccess, checkOtherNodes, recordClientAccess } from './client-access.ts'
import { lacksInTheWay } from '../steps/keys-before-restart.ts'

export interface RollOptions {
  readonly progress: Progress
  readonly clock: Clock
  /** The operator accepts that partitions are unavailable during restarts. */
  readonly acceptUnavailable: boolean
  /** The operator accepts that a node's ports for clients are no longer reachable after its restart. */
  readonly acceptUnreachable?: boolean | undefined
  /** Throws if this run has lost the lock of a host. */
  readonly assertLocked: () => void
  /** Records on the hosts that the run begins to change them. */
  readonly beforeChanges?: () => Promise<void>
  /** Hears why a change of a companion has failed. The run goes on. */
  readonly onCompanionFailure?: (service: string, message: string) => void
}

/** Replicas that are behind may catch up within this time. */
const SAFE_TIMEOUT_MS = 30_000
/** A broker notices within this time that it has got a missing key. */
const KEYS_TIMEOUT_MS = 10_000
/** A broker that was away for seconds has little to fetch, but thousands of partitions take time. */
const RETURN_TIMEOUT_MS = 600_000
const POLL_MS = 250
const ELECTION_POLL_MS = 1_000

/** Puts the host of the controller last, so that the controller moves only once. */
export function controllerLast<T extends Pick<PlannedHost, 'inventory'>>(
  hosts: readonly T[],
  image: Pick<MetadataImage, 'controller'> | undefined,
): T[] {
  const ids = hosts.map(({ inventory }) => inventory.id)
  const node = nodeOfBroker(image?.controller?.brokerId ?? -1, ids)
  const isController = ({ inventory }: T): boolean => inventory.id === node
  return [...hosts.filter((host) => !isController(host)), ...hosts.filter(isController)]
}

/** What stopping the brokers of this host would make unavailable now. */
export function disruptionsOf(host: PlannedHost, image: MetadataImage): Disruption[] {
  return disruptionsWithout(host.inventory.id, image, minInsyncOf(host))
}

function minInsyncOf({ plan }: PlannedHost): number {
  return Number(plan.settings.get('min.insync.replicas') ?? 1)
}

/**
 * Throws if a partition cannot do without one of these hosts, however long the run waits. Call it before any change. If the run
 * can start brokers only on `reached` hosts, the other brokers that are down do not count.
 */
export function refuseLastCopies(
  hosts: readonly PlannedHost[],
  { image }: ClusterView,
  { acceptUnavailable }: Pick<RollOptions, 'acceptUnavailable'>,
  reached?: readonly PlannedHost[],
): void {
  if (image === undefined || acceptUnavailable) return
  const ids = reached?.map(({ inventory }) => inventory.id)
  const canCatchUp = (broker: number): boolean =>
    ids === undefined || image.brokers.has(broker) || ids.includes(nodeOfBroker(broker, ids))
  const found = hosts.map((host) =>
    disruptionsOf(host, image).filter((one) =>
      isUnavoidable(one, host.inventory.id, image, minInsyncOf(host), canCatchUp),
    ),
  )
  const needed = hosts.filter((_, index) => found[index]!.length > 0)
  if (needed.length > 0) throw new ProvisionError(refusal(needed, found.flat()))
}

/**
 * Waits until the broker can stop without making partitions unavailable, and returns the image of that moment. With
 * `acceptUnavailable`, returns the present image at once.
 */
export async function awaitSafe(
  hosts: readonly PlannedHost[],
  host: PlannedHost,
  { clock, acceptUnavailable }: RollOptions,
  request: 'restarted' | 'stopped' = 'restarted',
): Promise<MetadataImage> {
  const deadline = clock.monotonicMs() + SAFE_TIMEOUT_MS
  const keysDeadline = clock.monotonicMs() + KEYS_TIMEOUT_MS
  for (;;) {
    const { image, tree } = await viewCluster(hosts[0]!, nodesOf(hosts))
    if (image === undefined) {
      throw new NodeFailure(
        `${host.host.name}: its broker was not ${request}. Node ${hosts[0]!.inventory.id} gets no answer from the quorum, without which no other broker could take over.`,
      )
    }
    if (acceptUnavailable) return image
    const found = disruptionsOf(host, image)
    const lacks = await lacksInTheWay(hosts, host, { image, entries: tree?.entries ?? [] }, request)
    if (found.length + lacks.length === 0) return image
    if (lacks.length > 0 && clock.monotonicMs() > keysDeadline) {
      const { id } = host.inventory
      const goOn = 'Or pass --accept-unavailable to continue anyway'
      throw new ProvisionError([keysRefusal(`node ${id} was not ${request}`, lacks), goOn].join('\n'))
    }
    if (found.some(({ why }) => why === 'only copy' || clock.monotonicMs() > deadline)) {
      const Failure = found.some(({ why }) => why === 'only copy') ? ProvisionError : NodeFailure
      throw new Failure(refusal([host], found, request))
    }
    await clock.sleep(POLL_MS)
  }
}

/** Makes the checks that come before `restartBroker`, and returns the image for it. */
export async function prepareRestart(
  hosts: readonly PlannedHost[],
  host: PlannedHost,
  options: RollOptions,
): Promise<MetadataImage> {
  await checkOtherNodes(hosts, host, options)
  const image = await awaitSafe(hosts, host, options)
  await recordClientAccess(hosts, host, { image }, options)
  return image
}

export function refusal(
  hosts: readonly PlannedHost[],
  found: readonly Disruption[],
  request: 'restarted' | 'stopped' = 'restarted',
): string {
  const nodes = hosts.map(({ inventory }) => inventory.id).join(', ')
  const lines = disruptionLines(found)
  return [
    `node ${nodes} cannot be ${request} without making partitions unavailable:`,
    ...firstLines(lines, 20).map((line) => `  ${line}`),
    'If another node is down, bring it back first. Otherwise add replicas (in the web UI, or with kafka-reassign-partitions) and wait until they are in sync, lower a min.insync.replicas that needs all replicas, or pass --accept-unavailable to continue anyway',
  ].join('\n')
}

/**
 * Restarts the brokers of a host that can stop safely, and waits until they lead and follow again what they did in `image`.
 * Adds the restart to `deeds` before it waits. Returns the image of that moment.
 */
export async function restartBroker(
  hosts: readonly PlannedHost[],
  host: PlannedHost,
  image: MetadataImage,
  options: RollOptions,
  deeds: ServiceStart[],
): Promise<MetadataImage> {
  const node = host.inventory.id
  await restart(host, BROKER_UNIT)
  deeds.push({ node, unit: BROKER_UNIT, what: 'restarted' })
  const after = await awaitReturn(hosts, host, image, options)
  endWork(host)
  return after
}

async function awaitReturn(
  hosts: readonly PlannedHost[],
  host: PlannedHost,
  before: MetadataImage,
  options: RollOptions,
): Promise<MetadataImage> {
  const { progress, clock } = options
  const node = nodesOf([host])[0]!
  const deadline = clock.monotonicMs() + RETURN_TIMEOUT_MS
  const tell = tellNowAndThen(progress, clock, 'still waiting: ')
  const left = (): number => Math.max(0, deadline - clock.monotonicMs())
  const follows = ({ image }: ClusterView): readonly string[] => {
    if (image === undefined) return tell(['the quorum does not answer'])
    return tell(
      missingOnNode(node, before, image).flatMap(([id, missing]) =>
        missingLines(id, { ...missing, notLed: [] }),
      ),
    )
  }
  const view = await awaitServices(hosts, BROKER_UNIT, follows, clock, [host], left())
  await checkClientAccess(hosts, host, view, options)
  const leads = ({ image }: ClusterView): readonly string[] => {
    if (image === undefined) return ['the quorum does not answer']
    return tell(missingOnNode(node, before, image).flatMap(([id, missing]) => missingLines(id, missing)))
  }
  const elect = async (): Promise<void> => {
    await electPreferred(host, hosts, ledByNode(node, before))
    await awaitServices(hosts, BROKER_UNIT, leads, clock, [host], Math.min(ELECTION_POLL_MS, left()))
  }
  for (;;) {
    const now = await viewCluster(hosts[0]!, nodesOf(hosts))
    if (leads(now).length === 0) return now.image!
    await elect().catch(async (error: unknown) => {
      if (left() === 0) throw error
      await clock.sleep(ELECTION_POLL_MS)
    })
  }
}
