/** Gives the restores their Site on this machine. The jobs of all nodes run in this process. */
import { existsSync, readdirSync, renameSync } from 'node:fs'
import path from 'node:path'

import { replaceFile } from '../../common/runtime/replace-file.ts'
import { type Config, loadConfig } from '../../broker/config/config.ts'
import { type MeasureSpace, measureSpace } from '../../broker/storage/disk-space.ts'
import { systemClock } from '../../common/runtime/clock.ts'
import { BUCKET_SETTINGS, bucketProperties } from '../cluster-file/bucket.ts'
import { loadEntries } from '../on-host/load-entries.ts'
import { askHere } from '../on-host/restore/jobs.ts'
import type { Outcome } from '../operator/outcome.ts'
import { ProvisionError, UsageError } from '../operator/provision-error.ts'
import type { OpenedBackup } from '../recovery/bucket/open-backup.ts'
import {
  type ClusterConsent,
  finishCluster,
  type NewSite,
  restoreCluster,
} from '../recovery/bucket/restore-cluster.ts'
import type { Site } from '../recovery/bucket/site.ts'
import { putIntoFolder, readFolder } from '../secrets/folder.ts'
import { recipientsText } from '../secrets/in-bucket.ts'
import { AUTHORITY } from '../secrets/kinds.ts'
import { merge } from '../secrets/merge.ts'
import { ensureSettings, settingsOf, writeSettings } from './broker-settings.ts'
import { wantedBucket } from './bucket-local.ts'
import { withFolderLock } from './folder-lock.ts'
import {
  CLUSTER_NAME,
  DEFAULT_PORT,
  type LocalBroker,
  LocalCluster,
  presentCluster,
  readLocalCluster,
  writing,
} from './local-cluster.ts'
import { linkMasterKeys, restoreRetiredVersions } from './master-keys-local.ts'
import { assertPortsFree } from './preflight.ts'
import { type ProvisionLocalOptions, type ProvisionLocalResult, wanted } from './provision-local.ts'
import { stopAll } from './stop-local.ts'
import { givenSettings } from '../../broker/bucket/given-settings.ts'
import { readUsersFile } from './users-local.ts'

type Here = Omit<ProvisionLocalOptions, 'cancel'>

/** For work with a cluster that has run. Work that changes something locks its folder. */
export function withSiteHere(
  place: Here,
  changes: boolean,
  work: (site: Site) => Promise<Outcome>,
): Promise<Outcome> {
  const run = async (): Promise<Outcome> => {
    const { metadataFile } = await presentCluster(place.folder)
    if (!existsSync(metadataFile))
      throw new ProvisionError('the cluster has never run. To start it: npm run provision')
    return work(await siteHere(place))
  }
  return changes ? withFolderLock(place.folder, run) : run()
}

/** The folder need not have a cluster, if the command line names the bucket. Writes nothing. */
export async function siteHere(place: Here): Promise<Site> {
  const { existing, cluster, configs } = await configsHere(place)
  const url = configs[0]!.get(BUCKET_SETTINGS.url)
  if (url === null)
    throw new UsageError(
      'no cluster with a bucket is here. Name the bucket: --bucket URL --bucket-login FILE. For hosts: --cluster FILE',
    )
  // The nodes share one disk.
  const measure: MeasureSpace = async (directory) => {
    const space = await measureSpace(directory)
    return { ...space, usableBytes: Math.floor(space.usableBytes / cluster.brokers.length) }
  }
  const route = () => existing?.route() ?? Promise.reject(new Error('no cluster is here'))
  const onWait = (text: string): void => place.progress.line(`  ${text}`)
  const nodes = configs.map((config) => ({
    id: config.brokerId,
    ask: askHere({ config, route, measure, onWait }),
  }))
  const { progress } = place
  return {
    name: CLUSTER_NAME,
    url,
    nodes,
    settings: configs.map((config) => new Map(Object.entries(givenSettings(config)))),
    ask: nodes[0]!.ask,
    progress,
    clock: systemClock,
    changing: (_what, work) => work(),
  }
}

export async function hasBucketHere(place: Here): Promise<boolean> {
  return (await configsHere(place)).configs[0]!.get(BUCKET_SETTINGS.url) !== null
}

/** `start` provisions the cluster. */
export async function restoreHere(
  place: Here,
  consent: ClusterConsent,
  start: () => Promise<ProvisionLocalResult>,
): Promise<Outcome> {
  const isSecure = (backup: OpenedBackup): boolean =>
    place.secure ?? (site.secrets.has(AUTHORITY) || backup.shared?.secrets.has(AUTHORITY) === true)
  // Wrong options are refused before the question.
  const { cluster: planned } = await wanted(place)
  const site: NewSite = {
    ...(await siteHere(place)),
    secrets: (await readFolder(place.folder)).secrets,
    modeFor: (backup) => (isSecure(backup) ? 'required' : 'none'),
    prepare: (backup) => prepare({ ...place, secure: isSecure(backup) }, backup),
    topics: (await readUsersFile(planned)).topics,
    async addSettings(settings) {
      const { cluster } = await configsHere(place)
      for (const node of cluster.brokers) await writeSettings(cluster, node, settings)
    },
    async load(entries) {
      const { cluster, configs } = await configsHere(place)
      setMetadataAside(cluster)
      await loadEntries(configs[0]!, entries)
      await restoreRetiredVersions(cluster)
    },
  }
  const restored = await withFolderLock(place.folder, () => restoreCluster(site, consent))
  const { bootstrap, remarks } = await start()
  const missing = [planned.servicesFile, planned.consoleFiles.alerts].filter((file) => !existsSync(file))
  const ofFiles = missing.map(
    (file) =>
      `${file} is not in a backup. If the old cluster had it, write it again, and run: npm run provision`,
  )
  return finishCluster(site, restored, { bootstrap, remarks: [...ofFiles, ...remarks] })
}

async function configsHere(
  place: Here,
): Promise<{ existing: LocalCluster | undefined; cluster: LocalCluster; configs: Config[] }> {
  const existing = await readLocalCluster(place.folder)
  const cluster = existing ?? LocalCluster.planned(place.folder, place.port ?? DEFAULT_PORT)
  const bucket = wantedBucket(existing?.bucket, place.bucket)
  const configOf = async (broker: LocalBroker): Promise<Config> => {
    const replaced: string[] = bucket === undefined ? [] : Object.values(BUCKET_SETTINGS)
    const kept = [...(await settingsOf(cluster, broker))].filter(([key]) => !replaced.includes(key))
    const settings = { ...Object.fromEntries(kept), ...(bucket && bucketProperties(bucket)) }
    return loadConfig(settings, { file: cluster.files(broker).properties })
  }
  return { existing, cluster, configs: await Promise.all(cluster.brokers.map(configOf)) }
}

async function prepare(place: Here, { shared }: OpenedBackup): Promise<void> {
  const { cluster } = await wanted(place)
  await stopAll(cluster, place.progress)
  await assertPortsFree(cluster.brokers.map((broker) => cluster.listeners(broker)[0]!))
  await writing(cluster, async () => {
    await cluster.save()
    const { secrets } = merge(shared?.secrets ?? new Map(), (await readFolder(cluster.folder)).secrets)
    for (const [name, { text }] of secrets)
      await putIntoFolder(path.join(cluster.folder, path.dirname(name)), path.basename(name), text)
    if (shared !== undefined) await replaceFile(cluster.recipientsFile, recipientsText(shared.team))
    for (const broker of cluster.brokers) await ensureSettings(cluster, broker)
    await linkMasterKeys(cluster)
  })
}

/** SQLite's other files come first, because they must not meet a new database. */
function setMetadataAside({ folder, metadataFile }: LocalCluster): void {
  const [database, time] = [path.basename(metadataFile), systemClock.now()]
  for (const name of readdirSync(folder).sort().reverse()) {
    if (name !== database && !name.startsWith(`${database}-`)) continue
    renameSync(path.join(folder, name), `${metadataFile}.set-aside.${time}${name.slice(database.length)}`)
  }
}
