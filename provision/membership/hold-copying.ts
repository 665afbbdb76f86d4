/** Limits the rate at which moving replicas are copied, and removes the limit. */
import { RATES } from '../../common/throttles.ts'
import type { MetadataImage } from '../../broker/metadata/image.ts'
import { viewCluster } from '../cluster/cluster-view.ts'
import type { Progress } from '../operator/progress.ts'
import { NodeFailure } from '../operator/provision-error.ts'
import { alterSettings } from '../cluster/broker-admin.ts'
import { nodesOf, type PlannedHost } from '../steps/services.ts'
import type { Move } from '../../common/replica-moves.ts'
import { keepTrying, type Trying } from './keep-trying.ts'
import { inSteps, throttleChanges, ownRateRemovals } from './throttle.ts'

const MIB = 2 ** 20

/** Limits these moves, and no others, to `throttleMiB` MiB/s from and to each node. `nodes`: the ids of all nodes. */
export function holdCopying(
  hosts: readonly PlannedHost[],
  moves: readonly Move[],
  throttleMiB: number,
  nodes: readonly number[],
  trying: Trying,
): Promise<void> {
  return alter(hosts, moves, throttleMiB * MIB, nodes, trying)
}

/** The move goes on, because a lost node must not wait for this. */
export function warnOfOwnRates(image: MetadataImage, progress: Pick<Progress, 'line'>): void {
  const commands = ownRateRemovals(image, RATES)
  if (commands.length === 0) return
  progress.line(
    'warning: some brokers have a throttle of their own, so --throttle has no effect there. To remove it:',
  )
  for (const command of commands) progress.line(`  ${command}`)
}

/** Removes the limit that this run or an earlier one has set, and puts the operator's throttles back. */
export function letCopy(hosts: readonly PlannedHost[], trying: Trying): Promise<void> {
  return alter(hosts, [], undefined, [], trying)
}

async function alter(
  hosts: readonly PlannedHost[],
  moves: readonly Move[],
  bytesPerSecond: number | undefined,
  nodes: readonly number[],
  trying: Trying,
): Promise<void> {
  const changes = throttleChanges(await imageOf(hosts, trying), moves, bytesPerSecond, nodes)
  for (const step of inSteps(changes, moves)) await keepTrying(() => alterSettings(hosts, step), trying)
}

/** Throws NodeFailure if the quorum does not answer for a minute. */
export function imageOf(hosts: readonly PlannedHost[], trying: Trying): Promise<MetadataImage> {
  return keepTrying(async () => {
    const { image } = await viewCluster(hosts[0]!, nodesOf(hosts))
    if (image === undefined) throw new NodeFailure('the quorum does not answer')
    return image
  }, trying)
}
