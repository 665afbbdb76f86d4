/**
 * Finds a release that another checkout has made. On a host that has it, the release itself says which settings and
 * units its services need. Its archive is needed only if some hosts lack the release. It comes from .brokerkit or from
 * a host, and is checked against the release's id.
 */
import { mkdir, mkdtemp, open, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import process from 'node:process'

import { unpackArchive } from '../release/archive.ts'
import { programOf, PRINT_KEYS } from '../commands/on-host.ts'
import { lookAtRelease, packRelease, parseRelease, type FoundRelease } from '../commands/release.ts'
import type { Output } from '../ssh/host.ts'
import { propertiesOn } from '../cluster/security-mode.ts'
import { usedBy } from './kept-host.ts'
import { HOME, USER } from '../commands/host-layout.ts'
import { planFromTexts, type ClusterSettings, type NodePlan } from '../plan/plan.ts'
import type { Answer } from '../on-host/plan-program.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { digestOf, exists } from '../release/sources.ts'
import { archiveOf, idOfSums, parseSums, type Release, type ReleaseOptions } from '../release/release.ts'
import type { Node } from '../hosts/node.ts'
import { versionOfManifest } from '../release/versions.ts'
import { readFile as readOnHost } from '../commands/files.ts'
import {
  ignoredKeys,
  keysIn,
  keysKnownTo,
  refusedKeys,
  saferDefaults,
  type KnownKeys,
} from './kept-settings.ts'
import { refuseOldRelease, releaseVersion } from './old-release.ts'
import type { Settings } from '../plan/weakening.ts'

export interface ChosenRelease {
  readonly release: Release
  /** Returns the plans of these nodes for the release. */
  readonly plan: (nodes: readonly Node[], settings: ClusterSettings) => Promise<readonly NodePlan[]>
}

type Options = Pick<ReleaseOptions, 'architecture' | 'cache' | 'report'>
type Archive = Pick<Release, 'file' | 'sha256' | 'sizeBytes' | 'unpackedBytes'>

/** For a release that all hosts already have, so that nothing is sent. */
const NONE: Archive = { file: '', sha256: '', sizeBytes: 0, unpackedBytes: 0 }
const PROGRAM = 'provision/on-host/plan-program.ts'
const ASK_TIMEOUT_MS = 60_000
const FETCH_TIMEOUT_MS = 30 * 60_000

/** `nodes` are all nodes of the release's architecture. Throws ProvisionError if the release cannot be found. */
export async function namedRelease(
  id: string,
  nodes: readonly Node[],
  options: Options,
): Promise<ChosenRelease> {
  const found = await foundOn(nodes, id)
  const having = nodes.filter((_, index) => isWhole(found[index]!))
  const archive = having.length === nodes.length ? NONE : await archiveFrom(having[0], id, options)
  const [first] = having
  const ask = (settings: ClusterSettings): Promise<Answer> =>
    first === undefined
      ? whileUnpacked(archive.file, id, async (folder) => answerOf(id, await askHere(folder, settings)))
      : plannedBy(first, id, settings)
  const version = await (first === undefined
    ? whileUnpacked(archive.file, id, async (folder) =>
        versionOfManifest(await readFile(path.join(folder, 'package.json'), 'utf8')),
      )
    : releaseVersion(first.host, id))
  refuseOldRelease(
    id,
    version,
    'Remove the value of release from cluster.yaml. The hosts then keep the release that they use, and new hosts get the release of this checkout.',
  )
  return {
    release: { id, architecture: options.architecture, ...archive },
    async plan(those, settings) {
      const [known, present] = await Promise.all([
        first === undefined ? whileUnpacked(archive.file, id, keysHere) : keysKnownTo(first.host, id),
        propertiesOn(nodes),
      ])
      // Hosts that have only ever used the release keep its defaults.
      const goesBack = found.some(({ current }) => current !== undefined && current !== id)
      const safer = [...saferDefaults(known)].filter(
        ([key, value]) => goesBack || present.some((one) => one.get(key) === value),
      )
      const brokerSettings = { ...Object.fromEntries(safer), ...settings.brokerSettings }
      const answer = await ask({ ...settings, brokerSettings })
      const plans = those.map(({ inventory }) => {
        const texts = answer[settings.nodes.findIndex((one) => one.id === inventory.id)]!
        return planFromTexts(inventory, texts, settings.trust)
      })
      const ignored = ignoredBy(id, known, plans[0]!.settings, options)
      return plans.map((plan, index) =>
        found[nodes.indexOf(those[index]!)]?.current === id ? plan : { ...plan, ignored },
      )
    },
  }
}

/** True if neither one of these hosts nor this machine has the release. */
export async function isLost(id: string, nodes: readonly Node[], options: Options): Promise<boolean> {
  return !(await foundOn(nodes, id)).some(isWhole) && !(await exists(archiveOf(id, options)))
}

function foundOn(nodes: readonly Node[], id: string): Promise<FoundRelease[]> {
  return Promise.all(
    nodes.map(async ({ host }) => parseRelease((await host.run(lookAtRelease(HOME, id))).stdout)),
  )
}

function isWhole({ present, altered }: FoundRelease): boolean {
  return present && altered.length === 0
}

/** Names the settings that the release ignores. Throws ProvisionError if it would not start with one. */
function ignoredBy(id: string, known: KnownKeys, settings: Settings, { report }: Options): string[] {
  const refused = refusedKeys(known, settings)
  if (refused.length > 0) {
    throw new ProvisionError(
      `release ${id} does not start with this value of ${refused.join(', ')}. Nothing was changed. Change the value in ` +
        'cluster.yaml, or use the release of this checkout: npm run provision -- upgrade',
    )
  }
  const ignored = ignoredKeys(known, settings)
  if (ignored.length > 0) report(`release ${id} ignores ${ignored.join(', ')}`)
  return ignored
}

async function keysHere(folder: string): Promise<KnownKeys> {
  const { execa } = await import('execa')
  const { exitCode = null, stdout } = await execa(process.execPath, PRINT_KEYS, {
    cwd: folder,
    reject: false,
    timeout: ASK_TIMEOUT_MS,
  })
  return keysIn({ exitCode, stdout })
}

/** Returns a release of this host with its archive, for a host that lacks it. */
export async function releaseFrom(
  holder: Node,
  id: string,
  options: Omit<Options, 'architecture'>,
): Promise<Release> {
  const { architecture } = JSON.parse(
    (await holder.host.run(readOnHost(`${HOME}/releases/${id}/RELEASE`))).stdout,
  ) as Release
  if (architecture !== 'x64' && architecture !== 'arm64')
    throw new ProvisionError(`${holder.host.name}: the file RELEASE of release ${id} is damaged`)
  return { id, architecture, ...(await archiveFrom(holder, id, { ...options, architecture })) }
}

/** Returns the text of server.properties that the release in use writes for a node. Undefined if the node has no release. */
export async function propertiesByRelease(
  node: Node,
  settings: ClusterSettings,
): Promise<string | undefined> {
  const { current } = await usedBy(node)
  const answer = current === undefined ? undefined : await plannedBy(node, current, settings)
  return answer?.[settings.nodes.findIndex(({ id }) => id === node.inventory.id)]?.serverProperties
}

/** Asks a release on a host for the settings and units of all nodes. */
async function plannedBy({ host }: Node, id: string, settings: ClusterSettings): Promise<Answer> {
  return answerOf(
    id,
    await host.attempt(programOf(`${HOME}/releases/${id}`, USER, PROGRAM), {
      stdin: JSON.stringify(settings),
    }),
  )
}

function answerOf(id: string, { exitCode, stdout, stderr }: Output): Answer {
  if (exitCode === 0) return JSON.parse(stdout) as Answer
  const why = /^\w*Error: (.*)$/m.exec(stderr)?.[1] ?? stderr
  throw new ProvisionError(`release ${id} cannot be started with these settings: ${why}`)
}

/** `source` is a host that has the release, if there is one. */
async function archiveFrom(source: Node | undefined, id: string, options: Options): Promise<Archive> {
  const file = archiveOf(id, options)
  const isHere = await exists(file)
  if (!isHere && source === undefined) {
    throw new ProvisionError(
      `cluster.yaml names release ${id}, but it is neither on a host nor in ${path.dirname(file)}. Nothing was changed. To restore it, ` +
        'run this in the checkout that made it. To use the release of this checkout instead: npm run provision -- upgrade. For a new cluster, ' +
        'leave the value of release out. If all machines were lost: npm run provision -- restore --from-bucket',
    )
  }
  if (!isHere) {
    options.report(`fetching release ${id} from ${source!.host.name}`)
    await fetchFrom(source!, id, file)
  }
  return { file, sha256: await digestOf(file, 'sha256', 'hex'), ...(await sizesOf(file)) }
}

async function fetchFrom({ host }: Node, id: string, file: string): Promise<void> {
  const { stdout } = await host.run(packRelease(HOME, id), { timeoutMs: FETCH_TIMEOUT_MS })
  const partial = `${file}.${process.pid}.partial`
  await mkdir(path.dirname(file), { recursive: true })
  try {
    await writeFile(partial, Buffer.from(stdout, 'base64'), { flush: true })
    await whileUnpacked(partial, id, async () => {})
    await rename(partial, file)
  } finally {
    await rm(partial, { force: true })
  }
}

async function sizesOf(file: string): Promise<Pick<Archive, 'sizeBytes' | 'unpackedBytes'>> {
  const handle = await open(file)
  try {
    const { size } = await handle.stat()
    // The last four bytes of a gzip file are the size of its content.
    const { buffer } = await handle.read(Buffer.alloc(4), 0, 4, size - 4)
    return { sizeBytes: size, unpackedBytes: buffer.readUInt32LE() }
  } finally {
    await handle.close()
  }
}

/**
 * Unpacks and checks an archive, and runs `work` in that folder. Leaves out the programs in bin/, because each host
 * checks them itself.
 */
async function whileUnpacked<T>(file: string, id: string, work: (folder: string) => Promise<T>): Promise<T> {
  const folder = await mkdtemp(path.join(tmpdir(), 'brokerkit-named-'))
  const isInside = (place: string, parent: string): boolean => place.startsWith(parent + path.sep)
  try {
    await unpackArchive(file, (name) => {
      const place = path.join(folder, name)
      return isInside(place, folder) && !isInside(place, path.join(folder, 'bin')) ? place : undefined
    })
    if (!(await isRelease(folder, id))) {
      throw new ProvisionError(
        `${file} is not the original release ${id}. Nothing was changed. If the file exists, delete it and run this again. If it came from a ` +
          'host, somebody changed the release there.',
      )
    }
    return await work(folder)
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}

async function isRelease(folder: string, id: string): Promise<boolean> {
  const sums = parseSums(await readFile(path.join(folder, 'SHA256SUMS'), 'utf8').catch(() => ''))
  for (const [name, sum] of sums) {
    if (name.startsWith('bin/')) continue
    const found = await digestOf(path.join(folder, name), 'sha256', 'hex').catch(() => undefined)
    if (found !== sum) return false
  }
  return idOfSums(sums) === id
}

async function askHere(folder: string, settings: ClusterSettings): Promise<Output> {
  const program = path.join(folder, PROGRAM)
  const { execa } = await import('execa')
  const {
    exitCode = null,
    stdout,
    stderr,
  } = await execa(process.execPath, [program], { input: JSON.stringify(settings), reject: false })
  return { exitCode, stdout, stderr }
}
