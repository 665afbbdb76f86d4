/**
 * Builds a release on the control machine: one archive per architecture, with all that a host needs.
 *
 *   RELEASE          its id and architecture (JSON)
 *   SHA256SUMS       of every other file, for `sha256sum --check`; RELEASE is not in it
 *   features.json    what it can do, for the kit of 0.6
 *   LICENSE, THIRD-PARTY-NOTICES.txt          our licence, and those of Node, etcd and the packages (notices.ts)
 *   bin/             node, etcd, and the scripts of Kafka's tools with and without .sh; packaging/ has what they start
 *   broker/ cli/ client/ common/ provision/   our sources, and package.json, which has the version and makes them ES modules
 *   console/ diagnosis/ lib/console/          the console, and its page as browsers get it
 *   schemas/         the schema registry, and the formats
 *   connect/         the worker and its connectors
 *   streams/         for the word count that kafka-run-class starts
 *   tools/           the paths by which kits start two programs of provision/on-host/
 *   systemd/         the units that it is started with, before they are rendered
 *   node_modules/    the packages that those import, from package-lock.json; for another architecture from the registry
 *
 * The id is a digest of paths, modes and contents, so the same inputs have the same id wherever they are built. A host
 * refuses an archive whose files do not match the id (commands/release.ts).
 */
import { createHash } from 'node:crypto'
import { mkdir, readFile, readdir, rm, stat } from 'node:fs/promises'
import path from 'node:path'
import { writeArchive, type ArchiveEntry } from './archive.ts'
import { FileDigests, type Digest } from './file-digests.ts'
import { NOTICES_FILE, thirdPartyNotices } from './notices.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { importedModules, importedPackages, neededPackages } from './packages.ts'
import type { Architecture } from '../commands/facts.ts'
import type { Lock, NeededPackage } from './packages.ts'
import { checkMachine, etcdBinary, etcdVersionOf, exists, fetchPackage } from './sources.ts'
import type { Downloads, EtcdSource } from './sources.ts'
import { COMPANION_NAMES } from '../cluster-file/companions/list.ts'
import { CHECK_PROGRAM } from '../commands/host-layout.ts'
import { unitTemplate } from './unit-templates.ts'
import { releaseDateIn } from './changelog.ts'
import { hideFromGit } from '../operator/gitignore.ts'

export interface Release {
  readonly id: string
  readonly architecture: Architecture
  readonly file: string
  readonly sha256: string
  readonly sizeBytes: number
  /** The total size of its unpacked files. */
  readonly unpackedBytes: number
  /** Undefined if only the hosts know it. */
  readonly etcdVersion?: string | undefined
}

export interface BuiltRelease extends Release {
  /**
   * The digest of the etcd in the release. The quorum's unit uses it instead of the release id, so changed broker
   * sources do not restart the quorum.
   */
  readonly etcdSha256: string
  /** True if the archive already existed. */
  readonly cached: boolean
}

export interface ReleaseOptions {
  /** The checkout, or the installed package, to release. */
  readonly root: string
  readonly architecture: Architecture
  readonly etcd: EtcdSource
  /** The folder for releases and downloads (`.brokerkit`). */
  readonly cache: string
  readonly report: (line: string) => void
  readonly fetch?: typeof fetch
}

/** Their programs load modules by computed names, so a release has all their sources. */
const WHOLE_FOLDERS = ['broker', 'cli', ...COMPANION_NAMES]
/** Browsers get these files, which are built from the sources in that folder. */
const PAGE = { sources: 'console/page/', built: ['lib/console/page.js', 'lib/console/page.css'] }
/** Without this list, the kit of 0.6 would take a release for one that lacks these features. */
const FEATURES = [
  'bucket',
  'connector-confirm',
  'disks',
  'processes',
  'proxy',
  'queues',
  'security',
  'sign-on',
  'tiering',
  'topic-keys',
  ...COMPANION_NAMES,
]
/** Kits start these programs of provision/on-host/ as tools/NAME. */
const IN_TOOLS = ['probe.ts', 'broker-admin.ts']
const ENTRY_POINTS = [
  ...IN_TOOLS.map((name) => `provision/on-host/${name}`),
  'provision/on-host/ask-bucket.ts',
  'provision/on-host/bucket-metrics.ts',
  'provision/on-host/symptoms.ts',
  'provision/on-host/restore-job.ts',
  'provision/on-host/take-backup.ts',
  'provision/on-host/read-node.ts',
  'provision/on-host/load-metadata.ts',
  'provision/on-host/quorum-members.ts',
  'provision/on-host/defragment.ts',
  'provision/on-host/anonymous-rights.ts',
  'provision/on-host/plan-program.ts',
  'provision/on-host/ask-worker.ts',
  'provision/on-host/ask-registry.ts',
  'provision/on-host/ask-mirror.ts',
  'provision/on-host/quorum-view.ts',
  'provision/on-host/oauth-keys.ts',
  CHECK_PROGRAM,
]
const UNITS = ['broker.service', 'quorum.service']
const LAUNCHERS = ['packaging/launch.sh', 'packaging/brokerkit.cjs']
const ARCHITECTURES: readonly Architecture[] = ['x64', 'arm64']
const RELEASE_LOCK = 'packaging/release-lock.json'
const OLDEST_ETCD = '3.4'
const KEPT_ARCHIVES = 3
/** Files that a running program does not need. Only bundlers read dist-es of the AWS SDK. Licences stay. */
const SUPERFLUOUS = /\.(d\.[cm]?ts|map|flow)$|^@(aws-sdk|smithy)\/[^/]+\/dist-es\//

/** Returns the id of the release that a checkout makes, without building it. */
export async function releaseIdOf(options: ReleaseOptions): Promise<string> {
  const { id, digests } = await identified(options)
  await digests.save()
  return id
}

/** The path of a release's archive. */
export function archiveOf(
  id: string,
  { architecture, cache }: Pick<ReleaseOptions, 'architecture' | 'cache'>,
): string {
  return path.join(cache, 'releases', `brokerkit-${id}-${architecture}.tar.gz`)
}

async function identified(options: ReleaseOptions): Promise<{
  readonly id: string
  readonly contents: readonly ArchiveEntry[]
  readonly found: ReadonlyMap<string, Digest>
  readonly digests: FileDigests
}> {
  const { architecture, cache } = options
  await mkdir(path.join(cache, 'releases'), { recursive: true })
  // The folder may be in the user's repository, and an archive has tens of megabytes.
  await hideFromGit(cache)
  const digests = await FileDigests.open(path.join(cache, `digests-${architecture}.json`))
  const contents = await contentsOf(options)
  const found = await digestsOf(contents, digests)
  const id = releaseId(
    contents.map(({ path: name, mode }) => ({ name, mode, sha256: found.get(name)!.sha256 })),
  )
  return { id, contents, found, digests }
}

/** Builds the release, unless its archive already exists. */
export async function buildRelease(options: ReleaseOptions): Promise<BuiltRelease> {
  const { architecture } = options
  const etcdVersion = await etcdVersionOf(options.etcd)
  refuseOldEtcd(etcdVersion)
  const { id, contents, found, digests } = await identified(options)
  const file = archiveOf(id, options)
  const cached = await exists(file)
  if (!cached) {
    options.report(`packing ${path.basename(file)}`)
    await writeArchive(file, [
      ...contents,
      text('SHA256SUMS', [...found].map(([name, { sha256 }]) => `${sha256}  ${name}\n`).join('')),
      text('RELEASE', `${JSON.stringify({ id, architecture }, undefined, 2)}\n`),
    ])
  }
  await removeOld(path.dirname(file), path.basename(file), architecture)
  const { sha256, sizeBytes } = await digests.of(file)
  await digests.save()
  const unpackedBytes = [...found.values()].reduce((sum, one) => sum + one.sizeBytes, 0)
  const etcdSha256 = found.get('bin/etcd')!.sha256
  return { id, architecture, file, sha256, sizeBytes, unpackedBytes, etcdSha256, etcdVersion, cached }
}

/** Earlier versions have neither learners nor the gateway's path /v3. */
function refuseOldEtcd(version: string | undefined): void {
  if (version === undefined || version.localeCompare(OLDEST_ETCD, 'en', { numeric: true }) >= 0) return
  throw new ProvisionError(
    `cluster.yaml: quorum.etcd is etcd ${version}, but the brokers need ${OLDEST_ETCD} or later. Nothing was changed. ` +
      'Name a later one, or take quorum.etcd out',
  )
}

/**
 * Keeps this archive and the most recent others, because each has tens of megabytes. Also removes old partial files of
 * killed runs.
 */
async function removeOld(folder: string, current: string, architecture: Architecture): Promise<void> {
  const suffix = `-${architecture}.tar.gz`
  const archives = (await readdir(folder)).filter(
    (name) => name !== current && (name.endsWith(suffix) || name.endsWith('.partial')),
  )
  const aged = await Promise.all(
    archives.map(async (name) => ({ name, madeMs: (await stat(path.join(folder, name))).mtimeMs })),
  )
  const old = aged.toSorted((a, b) => b.madeMs - a.madeMs).slice(KEPT_ARCHIVES - 1)
  await Promise.all(old.map(({ name }) => rm(path.join(folder, name), { force: true })))
}

/** Every file of the release except SHA256SUMS and RELEASE, sorted by path. */
async function contentsOf(options: ReleaseOptions): Promise<ArchiveEntry[]> {
  const { root, architecture } = options
  const downloads: Downloads = {
    cache: options.cache,
    report: options.report,
    fetch: options.fetch ?? fetch,
  }
  const sources = await sourcesOf(root)
  const lock = await readLock(path.join(root, isInstalled(root) ? RELEASE_LOCK : 'package-lock.json'))
  const packages = neededPackages(lock, await packagesOf(root, sources), architecture)
  const node = await nodeFolder(options, lock, downloads)
  const version = await versionOfKit(root)
  const releasedOn = await releaseDateIn(root, version)
  const manifest = { name: 'brokerkit', version, releasedOn, private: true, type: 'module' }
  const entries: ArchiveEntry[] = [
    text('package.json', `${JSON.stringify(manifest, undefined, 2)}\n`),
    text('features.json', `${JSON.stringify({ features: FEATURES }, undefined, 2)}\n`),
    { path: 'bin/node', mode: 0o755, content: { file: path.join(node, 'bin/node') } },
    {
      path: 'bin/etcd',
      mode: 0o755,
      content: { file: await etcdBinary(options.etcd, architecture, downloads) },
    },
    ...(await toolScripts(root)),
    ...IN_TOOLS.map((name) => text(`tools/${name}`, `import "../provision/on-host/${name}"\n`)),
    ...UNITS.map((unit) => text(`systemd/${unit}`, unitTemplate(unit, root))),
    ...['LICENSE', ...LAUNCHERS, ...PAGE.built, ...sources].map((file): ArchiveEntry => ({
      path: file,
      mode: 0o644,
      content: { file: path.join(root, file) },
    })),
  ]
  const shipped = [node]
  for (const wanted of packages) {
    const folder = await packageFolder(root, wanted, downloads)
    shipped.push(folder)
    entries.push(...(await packageEntries(folder, wanted)))
  }
  entries.push(text(NOTICES_FILE, thirdPartyNotices(root, shipped)))
  return entries.toSorted((a, b) => (a.path < b.path ? -1 : 1))
}

async function toolScripts(root: string): Promise<ArchiveEntry[]> {
  const scripts = (await readdir(path.join(root, 'bin'))).filter((name) => name.endsWith('.sh'))
  return scripts.flatMap((script) =>
    [script, path.basename(script, '.sh')].map((name): ArchiveEntry => ({
      path: `bin/${name}`,
      mode: 0o755,
      content: { file: path.join(root, 'bin', script) },
    })),
  )
}

/**
 * Returns the part of package-lock.json that releases need, for all architectures. npm does not pack package-lock.json,
 * so an installed package has this instead.
 */
export async function releaseLock(root: string): Promise<Lock> {
  const lock = await readLock(path.join(root, 'package-lock.json'))
  const names = await packagesOf(root, await sourcesOf(root))
  const needed = ARCHITECTURES.flatMap((one) => neededPackages(lock, [...names, nodePackage(one)], one))
  const places = new Set(needed.map(({ place }) => place).toSorted())
  return { packages: Object.fromEntries([...places].map((place) => [place, lock.packages[place]!])) }
}

/** The version of the checkout or installed package in `root`. */
export async function versionOfKit(root: string): Promise<string> {
  return (JSON.parse(await readFile(path.join(root, 'package.json'), 'utf8')) as { version: string }).version
}

/** True if npm installed this package. Its dependencies are then beside it. */
export function isInstalled(root: string): boolean {
  return path.basename(path.dirname(root)) === 'node_modules'
}

async function readLock(file: string): Promise<Lock> {
  return JSON.parse(await readFile(file, 'utf8')) as Lock
}

/** The names of the packages that these sources import. */
async function packagesOf(root: string, sources: readonly string[]): Promise<string[]> {
  const texts = await Promise.all(sources.map((file) => readFile(path.join(root, file), 'utf8')))
  return texts.flatMap((source) => importedPackages(source))
}

/** The sources of the broker, of the tools and of the other entry points, with everything that they import. */
async function sourcesOf(root: string): Promise<string[]> {
  const found = new Set<string>()
  const queue = [...ENTRY_POINTS]
  for (const folder of WHOLE_FOLDERS) {
    const files = await filesBelow(path.join(root, folder))
    const paths = files.map((file) => `${folder}/${file}`)
    queue.push(...paths.filter((file) => file.endsWith('.ts') && !file.startsWith(PAGE.sources)))
  }
  for (let file = queue.pop(); file !== undefined; file = queue.pop()) {
    if (found.has(file)) continue
    const source = await readFile(path.join(root, file), 'utf8')
    found.add(file)
    for (const module of importedModules(source).filter((module) => module.startsWith('.'))) {
      const target = path.posix.join(path.posix.dirname(file), module)
      // Tools load provisioning only to read a cluster.yaml. Hosts have none, and would get thirty more packages for it.
      if (!(file.startsWith('cli/') && target.startsWith('provision/'))) queue.push(target)
    }
  }
  return [...found].toSorted()
}

/** The Node that package-lock.json names for the hosts. The tests run on the same version. */
async function nodeFolder(
  { root, architecture }: ReleaseOptions,
  lock: Lock,
  downloads: Downloads,
): Promise<string> {
  const wanted = neededPackages(lock, [nodePackage(architecture)], architecture)[0]!
  const folder = await packageFolder(root, wanted, downloads)
  await checkMachine(path.join(folder, 'bin/node'), architecture)
  return folder
}

function nodePackage(architecture: Architecture): string {
  return `node-linux-${architecture}`
}

async function packageEntries(folder: string, wanted: NeededPackage): Promise<ArchiveEntry[]> {
  const files = (await filesBelow(folder)).filter((file) => !SUPERFLUOUS.test(`${wanted.name}/${file}`))
  return files.map((file) => ({
    path: `${wanted.place}/${file}`,
    mode: 0o644,
    content: { file: path.join(folder, file) },
  }))
}

/**
 * Returns the folder in which npm installed a package. A package for another architecture is downloaded. For an
 * installed brokerkit, npm may have chosen another version, so the right one is downloaded, too.
 */
async function packageFolder(root: string, wanted: NeededPackage, downloads: Downloads): Promise<string> {
  const folder = path.join(isInstalled(root) ? path.resolve(root, '../..') : root, wanted.place)
  const manifest = await readFile(path.join(folder, 'package.json'), 'utf8').catch(() => undefined)
  if (manifest === undefined) return fetchPackage(wanted, downloads)
  const { version } = JSON.parse(manifest) as { version?: string }
  if (version === wanted.version) return folder
  if (isInstalled(root)) return fetchPackage(wanted, downloads)
  throw new ProvisionError(
    `${wanted.place} is version ${version}, but package-lock.json says ${wanted.version}: run npm ci --omit=dev`,
  )
}

/** Digests by path in the release. Computed one after another, because each unknown file must be read completely. */
async function digestsOf(
  contents: readonly ArchiveEntry[],
  digests: FileDigests,
): Promise<Map<string, Digest>> {
  const found = new Map<string, Digest>()
  for (const { path: name, content } of contents) {
    found.set(name, Buffer.isBuffer(content) ? digestOfText(content) : await digests.of(content.file))
  }
  return found
}

function digestOfText(content: Buffer): Digest {
  return { sha256: createHash('sha256').update(content).digest('hex'), sizeBytes: content.length }
}

interface Summed {
  readonly name: string
  readonly mode: number
  readonly sha256: string
}

function releaseId(files: readonly Summed[]): string {
  const hash = createHash('sha256')
  for (const { name, mode, sha256 } of files) hash.update(`${sha256} ${mode.toString(8)} ${name}\n`)
  return hash.digest('hex').slice(0, 16)
}

/** Computes the id from a release's SHA256SUMS, which lists the files in the same order. */
export function idOfSums(sums: ReadonlyMap<string, string>): string {
  return releaseId([...sums].map(([name, sha256]) => ({ name, sha256, mode: modeOf(name) })))
}

export function parseSums(text: string): ReadonlyMap<string, string> {
  return new Map([...text.matchAll(/^([0-9a-f]{64}) {2}(.+)$/gm)].map(([, sum, name]) => [name!, sum!]))
}

function modeOf(name: string): 0o644 | 0o755 {
  return name.startsWith('bin/') ? 0o755 : 0o644
}

/**
 * Regular files below a folder, as relative paths. Leaves out nested node_modules, because their packages are listed
 * separately.
 */
async function filesBelow(folder: string): Promise<string[]> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true })
  return entries
    .filter((entry) => entry.isFile())
    .map((entry) => path.relative(folder, path.join(entry.parentPath, entry.name)).replaceAll(path.sep, '/'))
    .filter((file) => !file.split('/').includes('node_modules'))
}

function text(name: string, content: string): ArchiveEntry {
  return { path: name, mode: 0o644, content: Buffer.from(content) }
}
