/** Gives the brokers on this machine their master keys. Each broker's folder has a link to the cluster's one folder of keys. */
import { existsSync } from 'node:fs'
import { mkdir, symlink } from 'node:fs/promises'
import path from 'node:path'

import { MASTER_KEYS_FOLDER } from '../../broker/encryption/key-file.ts'
import type { Entry } from '../../broker/metadata/store.ts'
import { changeMasterKey, KeptKey, lostText, type KeyRequest } from '../certificates/master-keys.ts'
import { dataKeysIn } from '../cluster/topic-keys.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import type { DueFile } from './certificates-local.ts'
import { withFolderLock } from './folder-lock.ts'
import { presentCluster, writing, type LocalCluster } from './local-cluster.ts'
import { readMetadata, readUsersFile } from './users-local.ts'
import { silentProgress } from '../operator/progress.ts'

/** Returns the keys that topics in users.yaml name and that are missing, except lost ones. Changes nothing. */
export async function dueMasterKeys(cluster: LocalCluster): Promise<DueFile[]> {
  const missing = KeptKey.allIn(cluster.folder, await readUsersFile(cluster)).filter(({ isNew }) => isNew)
  const keys = await Promise.all(missing.map((key) => completed(cluster, key)))
  return keys.flatMap((key) => (key === undefined ? [] : { path: key.file, write: () => put(cluster, key) }))
}

/** Returns the key as it is afterwards. Throws ProvisionError. */
export function changeKeyHere(
  folder: string,
  name: string,
  request: KeyRequest,
  progress = silentProgress,
): Promise<KeptKey> {
  return withFolderLock(folder, async () => {
    const cluster = await presentCluster(folder)
    const kept = KeptKey.in(cluster.folder, name)
    const key = await completed(cluster, kept)
    if (key === undefined) throw new ProvisionError(lostText(kept))
    const changed = await changeMasterKey(key, request, {
      put: (next) => writing(cluster, () => put(cluster, next)),
      tree: () => treeOf(cluster),
    })
    const secrets = cluster.bucket && (await (await import('./bucket-local.ts')).keepSecretsHere(cluster))
    for (const remark of secrets?.remarks ?? []) progress.line(`  !! ${remark}`)
    return changed
  })
}

/** After a restore: gives the brokers the retired versions that the restored data keys need. */
export async function restoreRetiredVersions(cluster: LocalCluster): Promise<void> {
  for (const kept of KeptKey.allIn(cluster.folder, await readUsersFile(cluster))) {
    const key = await completed(cluster, kept)
    if (key !== undefined && key.text !== kept.text) await put(cluster, key)
  }
}

/** Adds retired versions that data keys need. Returns undefined if the key is lost. */
function completed(cluster: LocalCluster, key: KeptKey): Promise<KeptKey | undefined> {
  return key.with({ inUse: [], left: [] }, async () => dataKeysIn(await treeOf(cluster)))
}

async function treeOf(cluster: LocalCluster): Promise<readonly Entry[]> {
  return (await readMetadata(cluster, (metadata) => metadata.settings())) ?? []
}

async function put(cluster: LocalCluster, key: KeptKey): Promise<void> {
  await mkdir(path.dirname(key.file), { recursive: true, mode: 0o700 })
  await linkMasterKeys(cluster)
  await key.save()
}

/** Does nothing if the cluster has no folder of keys. */
export async function linkMasterKeys(cluster: LocalCluster): Promise<void> {
  if (!existsSync(path.join(cluster.folder, MASTER_KEYS_FOLDER))) return
  for (const broker of cluster.brokers) {
    const link = path.join(cluster.files(broker).folder, MASTER_KEYS_FOLDER)
    await mkdir(path.dirname(link), { recursive: true })
    if (!existsSync(link)) await symlink(`../${MASTER_KEYS_FOLDER}`, link)
  }
}
