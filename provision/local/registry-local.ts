/** Reaches the schema registry of the cluster on this machine. */
import path from 'node:path'

import { SCHEMAS, type DesiredRegistry } from '../cluster-file/companions/schemas.ts'
import type { RegistryAnswer, RegistryCall } from '../on-host/registry-call.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { runningProcess } from './companion-process.ts'
import { type LocalCluster, presentCluster } from './local-cluster.ts'
import { desiredHere } from './companions-local.ts'

/** Undefined unless services.yaml asks for a registry. `ensureCompanions` reports a mistake in that file. */
export async function registryPortHere(cluster: LocalCluster): Promise<number | undefined> {
  const all = await desiredHere(cluster).catch(() => undefined)
  return (all?.get(SCHEMAS)?.desired as DesiredRegistry | undefined)?.port
}

/** Throws ProvisionError if no registry runs. */
export async function localRegistry(
  folder: string,
): Promise<(call: RegistryCall) => Promise<RegistryAnswer>> {
  const cluster = await presentCluster(folder)
  const files = cluster.companionFiles(SCHEMAS)
  if ((await runningProcess(files)) === undefined)
    throw new ProvisionError(
      `the cluster in ${cluster.folder} runs no schema registry. Write schemas: true into ${cluster.servicesFile}, and run: npm run provision`,
    )
  const { callRegistry } = await import('../on-host/registry-call.ts')
  return (call) => callRegistry(path.join(files.folder, SCHEMAS.settingsFile), call)
}
