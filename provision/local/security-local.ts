/** Reads from the metadata how secure the local cluster really is, and whether its brokers can use their master keys. */
import { existsSync, readdirSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

import { isKeyFile } from '../../broker/config/keys/broker-encryption.ts'
import { keyFileIn, MASTER_KEYS_FOLDER } from '../../broker/encryption/key-file.ts'
import type { MetadataImage } from '../../broker/metadata/image.ts'
import { nodeFiles } from '../../broker/storage/files.ts'
import { keyFilesOf, keyLacks, keysRefusal, type KeyFiles, type KeyLack } from '../cluster/topic-keys.ts'
import type { SecurityMode } from '../cluster-file/security.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { OPTIONAL_LISTENERS } from '../plan/security.ts'
import { brokersOfNodes, settingsOf } from './broker-settings.ts'
import type { LocalBroker, LocalCluster } from './local-cluster.ts'

/** A broker notices within this time that it has got a missing key. */
const KEYS_TIMEOUT_MS = 3_000

export interface SecurityHere {
  readonly mode: SecurityMode
  readonly missingKeys: readonly KeyLack[]
}

export async function securityHere(cluster: LocalCluster): Promise<SecurityHere> {
  const { readMetadata } = await import('./users-local.ts')
  const found = await readMetadata(cluster, (metadata) => [metadata.image, metadata.settings()] as const)
  const holders = await Promise.all(
    cluster.brokers.map(async (broker) => ({ id: broker.id, keyFiles: await keyFilesHere(cluster, broker) })),
  )
  const open = await Promise.all(cluster.brokers.map((broker) => isOpen(cluster, broker, found?.[0])))
  return {
    mode: cluster.security === undefined ? 'none' : open.includes(true) ? 'optional' : 'required',
    missingKeys: found === undefined ? [] : keyLacks(...found, holders),
  }
}

/** Throws ProvisionError instead of a restart that would take the data keys from a broker's memory for good. */
export async function refuseWithoutKeys(cluster: LocalCluster, { id }: LocalBroker): Promise<void> {
  if ((await securityHere(cluster)).missingKeys.length === 0) return
  await sleep(KEYS_TIMEOUT_MS)
  const { missingKeys } = await securityHere(cluster)
  if (missingKeys.length === 0) return
  throw new ProvisionError(
    `${keysRefusal(`broker ${id} was not restarted`, missingKeys)}\nTo continue anyway, stop the cluster first: npm run provision -- stop`,
  )
}

async function isOpen(cluster: LocalCluster, node: LocalBroker, image?: MetadataImage): Promise<boolean> {
  const inFile = (await settingsOf(cluster, node)).get(OPTIONAL_LISTENERS) ?? ''
  const dynamic = (whose: string): string | undefined =>
    image?.brokerConfigs.get(whose)?.get(OPTIONAL_LISTENERS)
  const ids = await brokersOfNodes(cluster, [node])
  return ids.some((id) => /[^\s,]/.test(dynamic(String(id)) ?? dynamic('') ?? inFile))
}

async function keyFilesHere(cluster: LocalCluster, broker: LocalBroker): Promise<KeyFiles | undefined> {
  if ((await settingsOf(cluster, broker)).has('encryption.keys.dir')) return undefined
  const folder = path.join(cluster.files(broker).folder, MASTER_KEYS_FOLDER)
  const names = (existsSync(folder) ? readdirSync(folder) : []).map((file) => path.basename(file, '.key'))
  const contents = names.filter(isKeyFile).flatMap((name) => {
    const content = nodeFiles.readFile(keyFileIn(folder, name))
    return content === undefined ? [] : [[name, content] as const]
  })
  return keyFilesOf(new Map(contents))
}
