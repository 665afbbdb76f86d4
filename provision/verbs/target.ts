/** Chooses the machines for a command: the hosts that a file names, or this machine. */
import { existsSync } from 'node:fs'
import path from 'node:path'

import { UsageError } from '../operator/provision-error.ts'
import type { ClusterFile } from '../cluster-file/cluster-file.ts'
import type { HostsTarget } from '../hosts/fleet.ts'
import { clusterFolder, inventoryOf, readInventory, withListeners } from '../cluster-file/inventory.ts'
import type { BucketSettings } from '../cluster-file/bucket.ts'

export const CLUSTER_FILE = 'cluster.yaml'

export interface TargetOptions {
  readonly inventory?: string
  readonly cluster?: string
  /** The environment to use, if the cluster file has several. */
  readonly environment?: string
  readonly local?: true
  readonly folder?: string
  readonly port?: number
  readonly listen?: string
  readonly secure?: boolean
  readonly bucket?: string | false
  readonly bucketLogin?: string
  readonly bucketRegion?: string
  readonly bucketAuthority?: string
  readonly bucketInterval?: string
}

/** Undefined if the command line says nothing of the bucket. */
export function bucketOptionsOf(options: TargetOptions): BucketSettings | false | undefined {
  if (options.bucket === false) return false
  const given = {
    url: options.bucket,
    loginFile: options.bucketLogin,
    region: options.bucketRegion,
    authority: options.bucketAuthority,
    interval: options.bucketInterval,
  }
  return Object.values(given).some((value) => value !== undefined) ? given : undefined
}

/**
 * Returns undefined for this machine. Looks for `cluster.yaml` in `cwd`. Throws UsageError, or the error of a file that
 * cannot be read.
 */
export async function resolveTarget(options: TargetOptions, cwd: string): Promise<HostsTarget | undefined> {
  assertConsistent(options)
  if (options.inventory !== undefined) return fromInventory(options.inventory, options)
  const clusterFile = await clusterFileOf(options, cwd)
  return clusterFile && { inventory: await inventoryOf(clusterFile), clusterFile }
}

/** Like resolveTarget(), but returns only the cluster's folder. So a stack need not have made the hosts yet. */
export async function resolveClusterFolder(options: TargetOptions, cwd: string): Promise<string | undefined> {
  assertConsistent(options)
  if (options.inventory !== undefined) return folderOf(await fromInventory(options.inventory, options))
  const clusterFile = await clusterFileOf(options, cwd)
  return clusterFile && clusterFolder(clusterFile)
}

/** Whether the cluster file of the command line has a bucket. */
export async function namesBucket(options: TargetOptions, cwd: string): Promise<boolean> {
  const { inventory } = options
  const file = inventory
    ? (await fromInventory(inventory, options)).clusterFile
    : await clusterFileOf(options, cwd)
  return file?.bucket !== undefined
}

export function folderOf({ inventory, clusterFile }: HostsTarget): string {
  return clusterFolder(clusterFile ?? { path: path.resolve(CLUSTER_FILE), name: inventory.cluster })
}

async function clusterFileOf(options: TargetOptions, cwd: string): Promise<ClusterFile | undefined> {
  if (options.local === true) return undefined
  const implied = path.join(cwd, CLUSTER_FILE)
  const file = options.cluster ?? (existsSync(implied) ? implied : undefined)
  if (file === undefined) return undefined
  assertNoLocalOptions(options, file)
  const { readClusterFile } = await import('../cluster-file/cluster-file.ts')
  return readClusterFile(file, options.environment)
}

/** Uses the named cluster file, or the one beside the inventory. */
async function fromInventory(
  inventoryFile: string,
  { cluster, environment }: TargetOptions,
): Promise<HostsTarget> {
  const beside = path.join(path.dirname(inventoryFile), CLUSTER_FILE)
  const file = cluster ?? (existsSync(beside) ? beside : undefined)
  const inventory = await readInventory(inventoryFile)
  if (file === undefined) return { inventory }
  const { readClusterFile } = await import('../cluster-file/cluster-file.ts')
  const clusterFile = await readClusterFile(file, environment)
  return { inventory: withListeners(inventory, clusterFile), clusterFile }
}

function assertConsistent(options: TargetOptions): void {
  const hosts = options.inventory === undefined ? options.cluster : options.inventory
  if (hosts === undefined) return
  if (options.local === true)
    throw new UsageError(`--local means this machine, but ${hosts} names hosts: choose one`)
  assertNoLocalOptions(options, hosts)
}

function assertNoLocalOptions(options: TargetOptions, file: string): void {
  if (bucketOptionsOf(options) !== undefined) {
    throw new UsageError(
      `--bucket and its options are for a local cluster, but ${path.basename(file)} names hosts. Add --local, or use ` +
        `the key bucket of ${CLUSTER_FILE}: docs/bucket.md`,
    )
  }
  if (options.secure !== undefined) {
    throw new UsageError(
      `--secure and --no-secure are for a local cluster, but ${path.basename(file)} names hosts. New hosts are secure by ` +
        'default. For hosts that run in plaintext: npm run provision -- secure',
    )
  }
  if (options.folder === undefined && options.port === undefined && options.listen === undefined) return
  throw new UsageError(
    `--folder, --port and --listen are for a local cluster, but ${path.basename(file)} names hosts: add --local, or leave them out`,
  )
}
