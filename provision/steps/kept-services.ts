/** Keeps an earlier release from turning off a service that clients use, such as the schema registry or the queues. */
import type { ClusterFile } from '../cluster-file/cluster-file.ts'
import type { Listed } from '../cluster-file/companions/list.ts'
import { MIRROR } from '../cluster-file/companions/mirror.ts'
import type { Node } from '../hosts/node.ts'
import { inLine } from '../../diagnosis/words.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { QUEUES_FEATURE } from '../release/features.ts'
import { isThere, releaseCan } from './files.ts'
import { listed } from './needed-features.ts'
import { shareGroupsOn } from './users.ts'

export interface Service {
  /** As `--turn-off` takes it. */
  readonly name: string
  readonly atStake: string
}

/**
 * Returns those of the `lacked` services that a host can run now, and has installed. No client depends on a default service.
 * The mirror matters only while it has topics (needed-features.ts).
 */
export async function servicesInUse(nodes: readonly Node[], lacked: readonly Listed[]): Promise<Listed[]> {
  const candidates = lacked.filter(({ isDefault, name }) => !isDefault && name !== MIRROR.name)
  const runs = async ({ host }: Node, { name, settings }: Listed): Promise<boolean> =>
    (await isThere(host, settings)) && releaseCan(host, 'current', name)
  const found = await Promise.all(
    candidates.map((service) => Promise.all(nodes.map((node) => runs(node, service)))),
  )
  return candidates.filter((_, index) => found[index]!.includes(true))
}

/** Returns the share groups that a node serves now, as one service or none. Undefined if the brokers do not say whether any exist. */
export async function queuesInUse(
  nodes: readonly Node[],
  file: Pick<ClusterFile, 'queues'> | undefined,
): Promise<Service[] | undefined> {
  const can = await Promise.all(nodes.map(({ host }) => releaseCan(host, 'current', QUEUES_FEATURE)))
  const serving = nodes.filter((_, index) => can[index])
  if (serving.length === 0) return []
  const groups = await shareGroupsOn(serving, []).catch(() => undefined)
  const names = [...new Set([...Object.keys(file?.queues ?? {}), ...(groups?.ids ?? [])])].toSorted()
  if (names.length === 0) return groups && []
  const shown = names.map((name) => inLine(name, 60))
  return [{ name: QUEUES_FEATURE, atStake: `share groups (${listed(shown, 5)})` }]
}

export function lostServicesText(release: string, services: readonly Service[]): string {
  return `release ${release} cannot run ${services.map(({ atStake }) => atStake).join(' and ')}, which would stop on all nodes`
}

export function turnOffCommand(services: readonly Service[]): string {
  return `npm run provision -- rollback --turn-off ${services.map(({ name }) => name).join(' ')}`
}

/** Throws ProvisionError unless the operator has named each of the services. */
export function refuseLostServices(
  release: string,
  services: readonly Service[],
  named: readonly string[] = [],
): void {
  if (services.every(({ name }) => named.includes(name))) return
  throw new ProvisionError(
    `${lostServicesText(release, services)}. Nothing was changed.\n` +
      `To roll back anyway, and keep the data for the next upgrade: ${turnOffCommand(services)}`,
  )
}
