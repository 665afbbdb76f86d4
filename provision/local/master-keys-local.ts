/** Gives the brokers on this machine their master keys. Each broker's folder has a link to the cluster's one folder of keys. */
import { existsSync } from 'node:fs'
import { mkdir, symlink } from 'node:fs/promises'
import path from 'node:path'

import { MASTER_KEYS_FOLDER } from '../../broker/encryption/key-file.ts'
import { changeMasterKey, KeptKey, type KeyWish } from '../certificates/master-keys.ts'
import type { DueFile } from './certificates-local.ts'
import { withFolderLock } from './folder-lock.ts'
import { presentCluster, writing, type LocalCluster } from './local-cluster.ts'
import { readMetadata, readUsersFile } from './users-local.ts'

/** Returns the keys that topics in users.yaml name and that are missing. Changes nothing. */
export async function dueMasterKeys(cluster: LocalCluster): Promise<DueFile[]> {
  const missing = KeptKey.allIn(cluster.folder, await readUsersFile(cluster)).filter(({ isNew }) => isNew)
  return missing.map((key) => ({ path: key.file, write: () => put(cluster, key) }))
}

/** Returns the key as it is afterwards. Throws ProvisionError. */
export function changeKeyHere(folder: string, name: string, wish: KeyWish): Promise<KeptKey> {
  return withFolderLock(folder, async () => {
    const cluster = await presentCluster(folder)
    return changeMasterKey(KeptKey.in(cluster.folder, name), wish, {
      put: (key) => writing(cluster, () => put(cluster, key)),
      tree: async () => (await readMetadata(cluster, (metadata) => metadata.settings())) ?? [],
    })
  })
}

async function put(cluster: LocalCluster, key: KeptKey): Promise<void> {
  await mkdir(path.dirname(key.file), { recursive: true, mode: 0o700 })
  for (const broker of cluster.brokers) {
    const link = path.join(cluster.files(broker).folder, MASTER_KEYS_FOLDER)
    await mkdir(path.dirname(link), { recursive: true })
    if (!existsSync(link)) await symlink(`../${MASTER_KEYS_FOLDER}`, link)
  }
  await key.save()
}
