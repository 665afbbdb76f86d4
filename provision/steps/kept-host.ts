/** Reads which releases a host has used, and the files that it kept of each. */
import { readFile } from '../commands/files.ts'
import { keptFile, lookAtUsed, parseUsed } from '../commands/release.ts'
import { withAddresses } from '../plan/node-addresses.ts'
import { BROKER_UNIT, BUCKET_PROGRAM, CONFIG_FILES, HOME, QUORUM_UNIT } from '../commands/host-layout.ts'
import { planFromTexts, processesOf, propertiesText } from '../plan/plan.ts'
import type { PlannedNode } from '../cluster-file/inventory.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import type { HostReleases } from '../release/rollback-target.ts'
import type { PlannedHost } from './services.ts'
import type { Node } from '../hosts/node.ts'
import { unitFileOf } from './units.ts'
import { parseProperties } from '../../common/properties/properties-file.ts'
import { propertiesOn } from '../cluster/security-mode.ts'
import { securityModeOf, withSecurityOf } from '../plan/security.ts'
import { releaseHas } from './files.ts'
import { withPresentDisks } from './kept-disks.ts'
import { SIGN_OF_TOPIC_KEYS } from './kept-topic-keys.ts'
import { withPresentProcesses } from './kept-processes.ts'

/** Only releases that can run a secure cluster have this file. */
export const SIGN_OF_SECURITY = 'provision/on-host/anonymous-rights.ts'

export async function usedBy({ host }: Node): Promise<HostReleases> {
  return { name: host.name, ...parseUsed((await host.run(lookAtUsed(HOME))).stdout) }
}

/**
 * Returns the plan that a host had with an earlier release, from the files that were kept when another release replaced
 * it.
 *
 * If the release is in use, its files are read from their normal places. The exception is an unfinished rollback, which
 * may not have restored all files yet. The nodes keep their present addresses, security, key services, bucket, disks and number
 * of brokers.
 */
export async function keptHost(
  node: Node,
  places: readonly PlannedNode[],
  used: HostReleases,
  release: string,
): Promise<PlannedHost> {
  const lies = used.current === release && used.backTo === undefined
  const place = (file: string): string => (lies ? file : keptFile(HOME, release, file))
  const text = async (file: string): Promise<string> => {
    const { exitCode, stdout } = await node.host.attempt(readFile(place(file)))
    if (exitCode === 0) return stdout
    throw new ProvisionError(
      `${node.host.name}: the settings and units of release ${release} were not kept (${place(file)} is missing). To bring ` +
        'that release back, run this in its checkout: npm run provision -- upgrade',
    )
  }
  const [serverProperties, quorumConfig, broker, quorum] = await Promise.all([
    text(CONFIG_FILES[BROKER_UNIT]),
    text(CONFIG_FILES[QUORUM_UNIT]),
    text(unitFileOf(BROKER_UNIT)),
    text(unitFileOf(QUORUM_UNIT)),
  ])
  const present = await presentSettings(node)
  const secured = await withPresentSecurity(node, release, serverProperties, present)
  const withKeys = await withPresentKeyServices(node, release, secured, present)
  const texts = {
    serverProperties: await withPresentBucket(node, release, withKeys, present),
    quorumConfig,
    units: { [BROKER_UNIT]: broker, [QUORUM_UNIT]: quorum },
  }
  const withDisks = await withPresentDisks(node, release, texts, present)
  const kept = await withPresentProcesses(node, release, withDisks, processesOf(present))
  return { ...node, plan: planFromTexts(node.inventory, withAddresses(kept, node.inventory, places)) }
}

export function lacksSecurity(release: string): ProvisionError {
  return new ProvisionError(
    `release ${release} has no TLS, logins or ACLs, so it cannot run a secure cluster. Nothing was changed. To use the release of this ` +
      'checkout: npm run provision -- upgrade',
  )
}

async function presentSettings(node: Node): Promise<ReadonlyMap<string, string>> {
  const [present] = await propertiesOn([node])
  if (present !== undefined) return present
  throw new ProvisionError(
    `${node.host.name}: ${CONFIG_FILES[BROKER_UNIT]} is missing or has no listeners. First run: npm run provision -- apply`,
  )
}

/** The `kept` settings may be from a time when the cluster was more open. */
async function withPresentSecurity(
  node: Node,
  release: string,
  kept: string,
  present: ReadonlyMap<string, string>,
): Promise<string> {
  if (securityModeOf(present) === 'none') return kept
  if (!(await releaseHas(node.host, release, SIGN_OF_SECURITY))) throw lacksSecurity(release)
  return propertiesText(withSecurityOf(present, parseProperties(kept)))
}

/** A rollback neither ends the backup nor returns to a former bucket, unless the release knows none. */
async function withPresentBucket(
  { host }: Node,
  release: string,
  kept: string,
  present: ReadonlyMap<string, string>,
): Promise<string> {
  const isOfBucket = ([key]: readonly [string, string]): boolean => key.startsWith('bucket.')
  const [before, wanted] = [[...parseProperties(kept)], [...present].filter(isOfBucket)]
  if (
    String(before.filter(isOfBucket)) === String(wanted) ||
    !(await releaseHas(host, release, BUCKET_PROGRAM))
  )
    return kept
  return propertiesText(new Map([...before.filter((line) => !isOfBucket(line)), ...wanted]))
}

/** Topics may have got keys in Vault or AWS KMS since the `kept` settings were in use. */
async function withPresentKeyServices(
  { host }: Node,
  release: string,
  kept: string,
  present: ReadonlyMap<string, string>,
): Promise<string> {
  const before = parseProperties(kept)
  const changed = [...present].filter(
    ([key, value]) => /^encryption\.(aws|vault)\./.test(key) && before.get(key) !== value,
  )
  if (changed.length === 0 || !(await releaseHas(host, release, SIGN_OF_TOPIC_KEYS))) return kept
  return propertiesText(new Map([...before, ...changed]))
}
