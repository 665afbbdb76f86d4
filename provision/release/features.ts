/** Which version a release is, and what it can do. A release lists its features in a file, so that a kit need not know where its sources lie. */
import { COMPANION_NAMES } from '../cluster-file/companions/list.ts'

export const FEATURES_FILE = 'features.json'

/**
 * A release without that file has a feature if it has the source at this path. Earlier kits look for the same paths in
 * every release, so these files must stay. A new feature gets no path.
 */
export const SIGNS = {
  security: 'provision/on-host/anonymous-rights.ts',
  processes: 'broker/config/node-brokers.ts',
  'topic-keys': 'broker/encryption/encryption.ts',
  disks: 'provision/commands/data-disks.ts',
  bucket: 'provision/on-host/ask-bucket.ts',
  tiering: 'broker/bucket/tier/tiered-storage.ts',
  console: 'console/main.ts',
  connect: 'provision/on-host/ask-worker.ts',
} as const

/** The releases before 0.5 do not state their version. Each of them was the first with one of these files. */
const FIRST_FILES = {
  '0.4.0': FEATURES_FILE,
  '0.3.0': SIGNS.console,
  '0.2.0': SIGNS['topic-keys'],
  '0.1.0': 'broker/main.ts',
}

/** Share groups. They need no service, but `rollback --turn-off` takes this name like that of one. */
export const QUEUES_FEATURE = 'queues'

/** The features of the release that this kit makes. The feature of a service is its name. */
export const FEATURES: readonly string[] = [
  ...new Set([
    ...Object.keys(SIGNS),
    'sign-on',
    'proxy',
    'connector-confirm',
    QUEUES_FEATURE,
    ...COMPANION_NAMES,
  ]),
]

/** Other versions of brokerkit read this, so fields may only be added. */
interface Declared {
  readonly features: readonly string[]
}

/** The files of a release, on a host or on this machine. Paths are relative to its folder. */
export interface ReleaseFiles {
  has(file: string): Promise<boolean>
  read(file: string): Promise<string>
}

export function featuresText(): string {
  const declared: Declared = { features: [...new Set(FEATURES)].toSorted() }
  return `${JSON.stringify(declared, undefined, 2)}\n`
}

/** Returns those of the `wanted` features that a release lacks. A release that is not there lacks all. */
export async function lackedBy(files: ReleaseFiles, wanted: readonly string[]): Promise<string[]> {
  const declared = (await files.has(FEATURES_FILE)) ? featuresIn(await files.read(FEATURES_FILE)) : undefined
  if (declared !== undefined) return wanted.filter((feature) => !declared.includes(feature))
  const signs = new Map<string, string>(Object.entries(SIGNS))
  const found = await Promise.all(wanted.map(async (one) => signs.has(one) && files.has(signs.get(one)!)))
  return wanted.filter((_, index) => !found[index])
}

/** Undefined if the release is not there, or if its package.json is damaged. */
export async function versionOf(files: ReleaseFiles): Promise<string | undefined> {
  const manifest = await files
    .read('package.json')
    .then((text) => ({ ...(JSON.parse(text) as { version?: string }) }))
    .catch(() => undefined)
  if (manifest === undefined || manifest.version !== undefined) return manifest?.version
  for (const [version, file] of Object.entries(FIRST_FILES)) if (await files.has(file)) return version
  return undefined
}

/** For example "3f2a91c8d0e1aa07 (version 0.5.0)". */
export function releaseText(id: string, version: string | null | undefined): string {
  return version ? `${id} (version ${version})` : id
}

/** Undefined for a damaged file. The check of the release's sums reports that file, and `apply` replaces it. */
function featuresIn(text: string): readonly string[] | undefined {
  try {
    const { features } = JSON.parse(text) as Declared
    return Array.isArray(features) ? features : undefined
  } catch {
    return undefined
  }
}
