/**
 * Three hosts with a cluster that has no topics yet. The first suite that needs them provisions them, and
 * keeps their disks in the tools folder. The other suites start from these disks, and so do later runs with
 * unchanged sources.
 */
import { createHash } from 'node:crypto'
import { mkdtemp, readdir, readFile, rename, rm, stat } from 'node:fs/promises'
import path from 'node:path'

import type { EtcdProgram } from '../setup/etcd.ts'
import type { HostsImage } from '../setup/hosts-image.ts'
import { TOOLS_FOLDER } from '../setup/prerequisite.ts'
import { CHECKOUT, ProvisionedHosts, SECURE } from './provisioned-hosts.ts'
import { claimSubnet, type KeptHosts, subnetOf } from './systemd-hosts.ts'

const ROOT = path.resolve(import.meta.dirname, '../..')
const PREFIX = 'hosts-cluster-'
const HOST_MAKERS = ['tests/support/systemd-hosts.ts', 'tests/support/hardened-host.ts']

/** Returns a cluster whose subnet is free in this network namespace. Makes one where there is none. */
export async function keptCluster(
  image: HostsImage,
  etcd: EtcdProgram,
  isSecure = false,
): Promise<KeptHosts> {
  const present = `${PREFIX}${await digestOf(image, etcd)}-`
  const own = `${present}${isSecure ? 'secure' : 'plain'}-`
  const folders = await readdir(TOOLS_FOLDER)
  await removeFormer(folders.filter((name) => name.startsWith(PREFIX) && !name.startsWith(present)))
  for (const name of folders.filter((known) => known.startsWith(own))) {
    const subnet = await claimSubnet(name.slice(own.length))
    if (subnet !== undefined) return { folder: path.join(TOOLS_FOLDER, name), subnet }
  }
  await make(own, image, etcd, isSecure)
  return keptCluster(image, etcd, isSecure)
}

/** Fills a partial folder and renames it, so that an unfinished cluster is never used. */
async function make(name: string, image: HostsImage, etcd: EtcdProgram, isSecure: boolean): Promise<void> {
  const trial = await ProvisionedHosts.start(image, etcd.path)
  const folder = path.join(TOOLS_FOLDER, `${name}${subnetOf(trial.host(1).address)}`)
  const partial = await mkdtemp(path.join(TOOLS_FOLDER, `partial-${name}`))
  try {
    if (isSecure) trial.keys = SECURE
    await trial.provision()
    await trial.waitUntilHealthy()
    await trial.keep(partial)
    await rename(partial, folder).catch((error: NodeJS.ErrnoException) => {
      // A suite in another network namespace may have made the same cluster meanwhile.
      if (error.code !== 'ENOTEMPTY') throw error
    })
  } finally {
    await trial.stop()
    await rm(partial, { recursive: true, force: true })
  }
}

/**
 * Removes clusters of other sources, unless hosts run from them. Each of them takes hundreds of megabytes.
 */
async function removeFormer(names: readonly string[]): Promise<void> {
  const mounts = await readFile('/proc/mounts', 'utf8')
  for (const name of names)
    if (!mounts.includes(name)) await rm(path.join(TOOLS_FOLDER, name), { recursive: true, force: true })
}

async function digestOf(image: HostsImage, etcd: EtcdProgram): Promise<string> {
  const hash = createHash('sha256')
    .update(image.root)
    .update(await readFile(etcd.path))
  for (const name of [...CHECKOUT, ...HOST_MAKERS]) {
    const place = path.join(ROOT, name)
    const files = (await stat(place)).isFile() ? [place] : await filesBelow(place)
    for (const file of files) hash.update(path.relative(ROOT, file)).update(await readFile(file))
  }
  return hash.digest('hex').slice(0, 12)
}

async function filesBelow(folder: string): Promise<string[]> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true })
  return entries
    .filter((entry) => entry.isFile())
    .map((entry) => path.join(entry.parentPath, entry.name))
    .toSorted()
}
