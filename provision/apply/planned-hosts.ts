/** Checks the hosts and gives each its release and its plan. Looking and applying start from the result. */
import path from 'node:path'

import { systemClock } from '../../common/runtime/clock.ts'
import { authorityOf, authorityPlace, usersAuthorityOf } from '../certificates/cluster-authority.ts'
import { ACCEPTABLE_FINDINGS, type ClusterFile } from '../cluster-file/cluster-file.ts'
import { clusterSettings, settingsOf, type HostsTarget } from '../hosts/fleet.ts'
import { withUsableEtcd } from '../steps/kept-etcd.ts'
import { usedBy } from '../steps/kept-host.ts'
import { isLost, namedRelease, type ChosenRelease } from '../steps/named-release.ts'
import { syncLines, waitsForDisk, type DiskSync } from '../plan/disk-sync.ts'
import { diskSyncsOf } from '../steps/disk-syncs.ts'
import { planNode, type ClusterSettings } from '../plan/plan.ts'
import type { Progress } from '../operator/progress.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { releaseMeant, releaseToJoin } from './release-meant.ts'
import type { Architecture } from '../commands/facts.ts'
import { DEFAULT_ETCD } from '../release/sources.ts'
import {
  buildRelease,
  isInstalled,
  releaseIdOf,
  type BuiltRelease,
  type ReleaseOptions,
} from '../release/release.ts'
import {
  architectureOf,
  clockFinding,
  findings,
  internetFinding,
  isAccepted,
  survey,
} from '../steps/preflight.ts'
import type { Shortcoming } from '../steps/preflight.ts'
import { hasMemberData, type ReleasedHost } from '../steps/services.ts'
import type { Node } from '../hosts/node.ts'
import { unitTemplates } from '../release/unit-templates.ts'
import { automaticOn, wantedProcesses, withOpenPorts, type WantedProcesses } from './wanted-processes.ts'
import { wantedSecurity } from './wanted-security.ts'
import { BROKERS_PORT } from '../commands/host-layout.ts'
import type { SecuritySettings } from '../plan/security.ts'
import { wantedMasterKeys } from '../steps/master-keys.ts'
import { readOwnCertificate } from '../steps/client-certificates.ts'
import { wantedBucket } from '../steps/bucket.ts'
import { refuseLostBucket } from './lost-bucket.ts'
import { propertiesOn } from '../cluster/security-mode.ts'
import { companionPorts } from '../cluster-file/companions/list.ts'
import { nodeMemory } from '../cluster-file/companions/memory.ts'
import { wantedCompanions } from '../steps/companions/list.ts'

export interface HostsOptions {
  readonly progress: Progress
  /** The checkout to release. Default: the one that this program belongs to. */
  readonly root?: string
  /** The folder for releases and downloads. Default: .brokerkit in the checkout, or beside cluster.yaml. */
  readonly cache?: string
  /** Nodes that the operator leaves out. Undefined if a verb needs all nodes. */
  readonly without?: readonly number[]
  /**
   * The operator confirms with this name which cluster is on the hosts, although cluster.yaml describes it differently.
   */
  readonly clusterName?: string
  /** As in `RollOptions`. */
  readonly acceptUnreachable?: boolean | undefined
  /** The operator undoes the changes of the recorded runs up to this number, although the checkout has not seen them. */
  readonly undo?: number | undefined
  /** A restore from the bucket prepares the hosts. So the prefix may be another cluster's, and nothing is written there. */
  readonly isRestoring?: boolean
}

export const ROOT = path.resolve(import.meta.dirname, '../..')

/** True if the run leaves each node on its release, although cluster.yaml names none. */
export function keepsReleases(verb: string | undefined, { release }: ClusterFile): boolean {
  return release === undefined && ['add-node', 'remove-node', 'replace-node'].includes(verb ?? '')
}

/**
 * Checks that the hosts are suitable, and prepares their releases. Throws ProvisionError with all problems found. For
 * `upgrade`, hosts get the release of this checkout even if cluster.yaml names another one. Only `secure` may add security.
 */
export async function plannedHosts(
  nodes: readonly Node[],
  target: HostsTarget,
  options: HostsOptions,
  verb?: string,
): Promise<readonly ReleasedHost[]> {
  const file = settingsOf(target)
  const { progress } = options
  const [security, present, bucket] = await Promise.all([
    wantedSecurity(nodes, file, verb === 'secure'),
    propertiesOn(nodes),
    wantedBucket(nodes, file, options.isRestoring),
  ])
  const forListeners = security && (await certificatesForListeners(nodes, target, security))
  const companions = await wantedCompanions(target, security !== undefined)
  const masterKeys = await wantedMasterKeys(nodes, file, (line) => progress.line(line))
  const { architectures, processes, automatic, diskSyncs } = await progress.step('preflight', (result) =>
    preflight(nodes, file, security, progress, result),
  )
  for (const line of syncLines(diskSyncs ?? [])) progress.line(line)
  const chosen = await progress.step('release', (result) =>
    choose(architectures, file, options, verb, result),
  )
  const authority = await authorityOf(target, nodes, systemClock.now())
  const settings = clusterSettings(target, file, authority.trust, { security, processes })
  const planned = new Map<Node, ReleasedHost>()
  for (const [{ release, plan }, those] of chosen) {
    const plans = await plan(those, settings)
    for (const [index, node] of those.entries())
      planned.set(node, {
        ...node,
        ...forListeners,
        ...automatic,
        diskSyncs: diskSyncs?.filter((disk) => disk.node === node.inventory.id),
        masterKeys,
        bucket,
        companions,
        release,
        authority,
        plan: plans[index]!,
      })
  }
  const hosts = nodes.map((node) => planned.get(node)!)
  await refuseLostBucket(hosts, present)
  return withUsableEtcd(hosts, ({ release }) => release, target.inventory.nodes, progress)
}

/** Some verbs compare only server.properties. The trusted authorities are in a file of their own. */
export async function settingsWithoutTrust(
  nodes: readonly Node[],
  target: HostsTarget,
): Promise<ClusterSettings> {
  const file = settingsOf(target)
  const [security, { processes }] = await Promise.all([
    wantedSecurity(nodes, file),
    wantedProcesses(nodes, file),
  ])
  return clusterSettings(target, file, '', { security, processes })
}

async function certificatesForListeners(
  nodes: readonly Node[],
  target: HostsTarget,
  { logins }: SecuritySettings,
): Promise<Pick<ReleasedHost, 'usersAuthority' | 'forClients'>> {
  const { tls } = settingsOf(target)
  return {
    ...(tls !== undefined && { forClients: await readOwnCertificate(tls) }),
    ...(Object.values(logins).includes('certificate') && {
      usersAuthority: await usersAuthorityOf(authorityPlace(target), nodes, systemClock.now()),
    }),
  }
}

/** What preflight has found out about hosts that fit. */
interface Fit extends WantedProcesses {
  readonly architectures: ReadonlyMap<Node, Architecture>
  readonly automatic: Pick<ReleasedHost, 'automaticProcesses'>
  readonly diskSyncs: readonly DiskSync[] | undefined
}

async function preflight(
  nodes: readonly Node[],
  file: ClusterFile,
  security: SecuritySettings | undefined,
  progress: Progress,
  result: (text: string) => void,
): Promise<Fit> {
  const names = nodes.flatMap(({ inventory: { id, hostName, address } }) =>
    hostName === undefined ? [] : [{ id, hostName, address }],
  )
  const surveyed = await Promise.all(
    nodes.map(async (node) => [node, await survey(node, { names })] as const),
  )
  const surveys = new Map(surveyed)
  const request = await wantedProcesses(nodes, file, surveys)
  const brokers = await withOpenPorts(nodes, file, request, { isSecure: security !== undefined, progress })
  const wanted = {
    ...nodeMemory(file),
    companionPorts: companionPorts(file).filter(({ companion }) => !companion.isDefault),
    brokerPorts: [
      ...Object.values(file.listeners).map(({ port }) => port),
      ...(security ? [BROKERS_PORT] : []),
    ],
    settings: file.broker.settings,
    processes: brokers.processes,
    names,
  }
  const found = surveyed.flatMap(([{ host }, facts]) =>
    findings(facts, wanted).map((finding) => ({ ...finding, text: `${host.name} ${finding.text}` })),
  )
  const clocks = clockFinding(new Map(surveyed.map(([{ host }, facts]) => [host.name, facts])))
  if (clocks !== undefined) found.push(clocks)
  for (const [{ host, inventory }, { hasServed }] of surveyed) {
    const finding = internetFinding(inventory)
    if (finding === undefined || security?.mode === 'required') continue
    const text = `${host.name} ${finding.text}`
    // Do not refuse a cluster that already runs. Only print a notice.
    if (!hasServed) found.push({ ...finding, text })
    else if (!isAccepted(finding, file.accept)) progress.line(`  ${text}: accept: [public]`)
  }
  const refused = found.filter((finding) => !isAccepted(finding, file.accept))
  if (refused.length > 0) throw new ProvisionError(refusal(refused))
  const accepted = [...new Set(found.map(({ kind }) => kind))]
  result(accepted.length === 0 ? 'all fit' : `accepted by cluster.yaml: ${accepted.join(', ')}`)
  return {
    ...brokers,
    automatic: file.broker.processes === 'auto' ? { automaticProcesses: automaticOn(surveys, file) } : {},
    architectures: new Map(surveyed.map(([node, facts]) => [node, architectureOf(facts)])),
    diskSyncs: waitsForDisk(new Map(Object.entries(file.broker.settings)))
      ? (await Promise.all(nodes.map((node) => diskSyncsOf(node)))).flat()
      : undefined,
  }
}

function refusal(found: readonly Shortcoming[]): string {
  const acceptable = found.filter((finding) => isAccepted(finding, ACCEPTABLE_FINDINGS))
  const kinds = [...new Set(acceptable.map(({ kind }) => kind))]
  const lines = found.map(({ kind, text }) => `${text} [${kind}]`)
  if (kinds.length > 0)
    lines.push(`to continue anyway, write in cluster.yaml what you accept: accept: [${kinds.join(', ')}]`)
  return lines.join('\n')
}

/** Chooses the releases, each with the nodes that get it. */
async function choose(
  architectures: ReadonlyMap<Node, Architecture>,
  file: ClusterFile,
  { progress, root = ROOT, cache = cacheOf(root, file), isRestoring = false }: HostsOptions,
  verb: string | undefined,
  result: (text: string) => void,
): Promise<readonly (readonly [ChosenRelease, readonly Node[]])[]> {
  const chosen: [ChosenRelease, readonly Node[]][] = []
  const said: string[] = []
  const report = (line: string): void => progress.line(`  ${line}`)
  for (const [architecture, entries] of Map.groupBy(architectures, ([, architecture]) => architecture)) {
    const all = entries.map(([node]) => node)
    const own = { root, architecture, etcd: file.quorum.etcd ?? DEFAULT_ETCD, cache, report }
    const ids = await releasesMeant(all, file, verb, own)
    // A checkout without installed packages cannot compute its release id. It is only compared with the other ones.
    const made = ids.some(Boolean) ? await releaseIdOf(own).catch(() => undefined) : undefined
    for (const [id, nodes] of Map.groupBy(all, (_, index) => ids[index])) {
      if (id === undefined || id === made || (isRestoring && (await isLost(id, nodes, own)))) {
        const built = await buildRelease(own)
        const size = `${(built.sizeBytes / 2 ** 20).toFixed(0)} MiB${built.cached ? ', as before' : ''}`
        said.push(`${built.id} for ${architecture}, ${size}`)
        chosen.push([planningHere(built), nodes])
      } else {
        said.push(`${id}, ${file.release === undefined ? 'which the nodes use' : 'as named in cluster.yaml'}`)
        if (made !== undefined)
          report(`this checkout builds release ${made}. To use it: npm run provision -- upgrade`)
        chosen.push([await namedRelease(id, nodes, own), nodes])
      }
    }
  }
  result(said.join('; '))
  return chosen
}

/** Returns a release id for each of these nodes, which have one architecture. Undefined stands for the checkout's release. */
async function releasesMeant(
  nodes: readonly Node[],
  file: ClusterFile,
  verb: string | undefined,
  options: ReleaseOptions,
): Promise<readonly (string | undefined)[]> {
  if (keepsReleases(verb, file)) return keptReleases(nodes, options)
  const id =
    verb === 'upgrade' || file.release === undefined
      ? undefined
      : releaseMeant(file.release, await Promise.all(nodes.map(usedBy)))
  return nodes.map(() => id)
}

/** A machine without quorum data is new or lost. It gets the release of the others, whatever it has. */
async function keptReleases(
  nodes: readonly Node[],
  options: ReleaseOptions,
): Promise<readonly (string | undefined)[]> {
  const members = await Promise.all(
    nodes.map(async (node) => ((await hasMemberData(node)) ? usedBy(node) : undefined)),
  )
  const id = releaseToJoin(members.filter((used) => used !== undefined))
  if (id !== undefined && !(await isLost(id, nodes, options)))
    return members.map((used) => used?.current ?? id)
  const why =
    id === undefined
      ? `no other node is an ${options.architecture} machine`
      : `release ${id} is damaged on all nodes`
  options.report(`!! ${why}, so this run uses the release of this checkout`)
  return nodes.map(() => undefined)
}

/** Do not write into a package that npm installed. Its releases are built beside cluster.yaml. */
export function cacheOf(root: string, file: Pick<ClusterFile, 'path'>): string {
  return path.join(isInstalled(root) ? path.dirname(file.path) : root, '.brokerkit')
}

function planningHere(release: BuiltRelease): ChosenRelease {
  const templates = unitTemplates()
  return {
    release,
    plan: async (nodes, settings) =>
      nodes.map(({ inventory }) => planNode(inventory, settings, release, templates)),
  }
}
