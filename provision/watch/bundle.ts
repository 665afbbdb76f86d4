/**
 * Writes the support archive: what a person who helps needs to know about a cluster. It names the hosts that cannot be reached.
 * It contains no records and no keys, and scrub.ts removes secrets from all its texts.
 *
 *   README.txt, status.json, findings.txt, metadata.json, cluster.yaml, node-<id>/…
 */
import { existsSync } from 'node:fs'

import { parseProperties } from '../../common/properties/properties-file.ts'
import { readYamlText } from '../cluster-file/yaml-source.ts'
import { writeArchive } from '../release/archive.ts'
import { connectWherePossible, disconnect, type HostsTarget } from '../hosts/fleet.ts'
import type { Host } from '../ssh/host.ts'
import { bootstrapOf } from '../cluster-file/inventory.ts'
import type { Progress } from '../operator/progress.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { statusFrom } from './status.ts'
import { BUNDLE_ITEMS } from './bundle-items.ts'
import { diagnose } from './diagnosis.ts'
import { formatFindings } from './doctor-text.ts'
import type { ClusterFacts } from './facts.ts'
import { gatherFacts } from './gather.ts'
import { metadataSummary } from './metadata-summary.ts'
import { scrub, secretsIn } from './scrub.ts'

export interface BundleEntry {
  readonly path: string
  readonly about: string
  readonly bytes: number
}

export interface Bundle {
  readonly file: string
  readonly entries: readonly BundleEntry[]
  /** Why the archive has nothing of these hosts. */
  readonly unreachable: readonly string[]
}

interface Collected {
  readonly path: string
  readonly about: string
  readonly text: string
}

const ITEM_TIMEOUT_MS = 60_000
const SETTINGS_FILE = 'server.properties'

/** Writes the archive, which only its owner may read. Throws ProvisionError, for example if the file already exists. */
export async function writeBundle(
  target: HostsTarget,
  file: string,
  { progress }: { readonly progress: Progress },
): Promise<Bundle> {
  if (existsSync(file)) throw new ProvisionError(`${file} already exists: pass another name with --output`)
  const facts = await progress.step('cluster', () => gatherFacts(target))
  const ofCluster = await collectCluster(target, facts)
  const { ofHosts, unreachable } = await progress.step('hosts', () => collectHosts(target))
  const known = [
    ...ofHosts.filter(({ path }) => path.endsWith(SETTINGS_FILE)).map(({ text }) => parseProperties(text)),
    ...(facts.view?.image?.brokerConfigs.values() ?? []),
    Object.entries(target.clusterFile?.broker.settings ?? {}),
  ].flatMap(secretsIn)
  const clean = [...ofCluster, ...ofHosts].map(({ path, about, text }) => ({
    path,
    about,
    text: scrub(text, known),
  }))
  const all = [{ path: 'README.txt', about: 'this list', text: readme(target, clean, unreachable) }, ...clean]
  const contents = all.map(({ path, text }) => ({ path, mode: 0o644 as const, content: Buffer.from(text) }))
  await progress.step('archive', () => writeArchive(file, contents, 0o600))
  const entries = all.map(({ path, about, text }) => ({ path, about, bytes: Buffer.byteLength(text) }))
  return { file, entries, unreachable }
}

async function collectCluster(target: HostsTarget, facts: ClusterFacts): Promise<Collected[]> {
  const status = statusFrom(facts, bootstrapOf(target.inventory), null)
  const { clusterFile } = target
  const image = facts.view?.image
  return [
    { path: 'status.json', about: 'what status says', text: json(status) },
    {
      path: 'findings.txt',
      about: 'what doctor says',
      text: `${formatFindings(facts.cluster, diagnose(facts))}\n`,
    },
    ...(image === undefined
      ? []
      : [
          {
            path: 'metadata.json',
            about: 'brokers, topics and their replicas',
            text: json(metadataSummary(image)),
          },
        ]),
    ...(clusterFile === undefined || !existsSync(clusterFile.path)
      ? []
      : [
          {
            path: 'cluster.yaml',
            about: 'the description of the cluster, secrets masked',
            text: readYamlText(clusterFile.path),
          },
        ]),
  ]
}

async function collectHosts(target: HostsTarget): Promise<{ ofHosts: Collected[]; unreachable: string[] }> {
  const { reached, failures } = await connectWherePossible(target)
  try {
    const found = await Promise.all(reached.map(({ inventory, host }) => collectHost(inventory.id, host)))
    return { ofHosts: found.flat(), unreachable: failures }
  } finally {
    disconnect(reached)
  }
}

/** Runs one command after another, because their output together may be too large for one response. */
async function collectHost(id: number, host: Host): Promise<Collected[]> {
  const found: Collected[] = []
  for (const { file, about, command } of BUNDLE_ITEMS) {
    const text = await host.attempt(command, { timeoutMs: ITEM_TIMEOUT_MS }).then(
      ({ stdout }) => stdout,
      (error: unknown) =>
        `could not be collected: ${error instanceof Error ? error.message : String(error)}\n`,
    )
    found.push({ path: `node-${id}/${file}`, about, text })
  }
  return found
}

function readme(
  { inventory }: HostsTarget,
  all: readonly Collected[],
  unreachable: readonly string[],
): string {
  const lines = all.map(({ path, about, text }) => `  ${path}: ${about} (${Buffer.byteLength(text)} bytes)`)
  return [
    `brokerkit collected this from the cluster ${inventory.cluster} at ${new Date().toISOString()}.`,
    'Passwords and other secrets are masked as ********. It contains no records and no keys.',
    'It does contain addresses and the names of topics, groups and users.',
    '',
    ...lines,
    ...(unreachable.length === 0 ? [] : ['', 'Not reached:', ...unreachable.map((reason) => `  ${reason}`)]),
    '',
  ].join('\n')
}

function json(value: object): string {
  return `${JSON.stringify(value, undefined, 2)}\n`
}
