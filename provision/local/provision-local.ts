/**
 * Provisions a cluster of three brokers on this machine. It looks first, and does only what is missing: it writes settings
 * files, starts brokers that do not run, and restarts brokers whose listeners have to change. Then it writes and reads a record
 * through each broker that it started. If that fails, it stops them again.
 */
import { isDeepStrictEqual } from 'node:util'

import { formatBytes } from '../../common/units.ts'
import type { Progress } from '../operator/progress.ts'
import { refuseOldBrokers } from './versions-local.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { securityModeOf } from '../plan/security.ts'
import { bringUp, restartBroker } from './bring-up.ts'
import { boundOutput, runningBroker } from './broker-process.ts'
import { checkSettings, ensureSettings, hasBucket, listensThere, settingsOf } from './broker-settings.ts'
import type { DueFile } from './certificates-local.ts'
import { ensureConsole, pageOf, wantedPage } from './console-local.ts'
import { withFolderLock } from './folder-lock.ts'
import { checkHealth, stateOf } from './health.ts'
import { assertCanListen, placeForOthers } from './listen-for-others.ts'
import {
  CLUSTER_NAME,
  DEFAULT_PORT,
  LocalCluster,
  brokerNames,
  readLocalCluster,
  writing,
} from './local-cluster.ts'
import type { LocalBroker, LocalBucket } from './local-cluster.ts'
import { diskSyncsHere } from './disk-sync-local.ts'
import { syncLines, type DiskSync } from '../plan/disk-sync.ts'
import { preflight } from './preflight.ts'
import { stopAll } from './stop-local.ts'
import type { UsersResult } from './users-local.ts'
import type { BucketSettings } from '../cluster-file/bucket.ts'
import { ensureCompanions, planCompanions } from './companions-local.ts'
import { registryPortHere } from './registry-local.ts'
import { hideFromGit } from '../operator/gitignore.ts'

export interface ProvisionLocalOptions {
  readonly folder: string
  /**
   * The port of the first broker. The other brokers have the next ports. By default, the port that the cluster has, or 9092.
   */
  readonly port?: number
  /** Where to listen for containers and other machines, as in `--listen`. By default, as before. */
  readonly listen?: string
  /** Whether clients need TLS and a login. By default, as before; a new cluster is not secure. */
  readonly secure?: boolean
  /** What changes of the bucket. False turns the backup off. By default, as before. */
  readonly bucket?: BucketSettings | false
  readonly progress: Progress
  /** Aborted when the operator interrupts the command. Brokers that this run started are then stopped. */
  readonly cancel: AbortSignal
}

export interface ProvisionLocalResult extends UsersResult {
  readonly secure: boolean
  readonly cluster: string
  readonly folder: string
  readonly bootstrap: readonly string[]
  /** The bootstrap servers for containers and other machines. Empty if no broker listens for them. */
  readonly bootstrapForOthers: readonly string[]
  /** The URL of the schema registry, if services.yaml asks for one. */
  readonly schemaRegistry?: string
  /** The address of the web page. Null if the console is switched off, or could not start. */
  readonly console: string | null
  /** The URL of the backup, if there is one. */
  readonly bucket?: string
  /** What this run did, in words. Empty if there was nothing to do. */
  readonly changes: readonly string[]
  readonly brokers: readonly { readonly id: number; readonly port: number; readonly pid: number }[]
  /** The partitions that have no leader, although all brokers run. Absent if there are none. */
  readonly offline?: readonly string[]
  /** Measured only before brokers start. */
  readonly diskSyncs: readonly DiskSync[]
}

/** Throws ProvisionError. Brokers that did not run before do not run then. */
export async function provisionLocal(options: ProvisionLocalOptions): Promise<ProvisionLocalResult> {
  return withFolderLock(options.folder, async () => {
    const { existing, cluster } = await wanted(options)
    if (existing !== undefined) await refuseOldBrokers(existing)
    const { stopped, elsewhere, switches, reason, diskSyncs } = await lookStep(cluster, options.progress)
    const backup = cluster.bucket && (await import('./bucket-local.ts'))
    await backup?.checkBucketHere(existing, cluster, options.progress)
    const changes = existing === undefined ? [`made ${cluster.folder}`] : []
    if (switches) await stopAll(cluster, options.progress)
    await writing(cluster, () =>
      isDeepStrictEqual(existing, cluster) ? hideFromGit(cluster.folder) : cluster.save(),
    )
    if (await backup?.ensureRecipients(cluster, options.progress))
      changes.push(`wrote ${cluster.recipientsFile}`)
    for (const file of await secretsDue(cluster)) {
      await writing(cluster, file.write)
      changes.push(`wrote ${file.path}`)
    }
    const settled = cluster.brokers.filter((broker) => !elsewhere.includes(broker))
    changes.push(...(await options.progress.step('settings', (result) => settle(cluster, settled, result))))
    if (stopped.length > 0) {
      await bringUp(cluster, stopped, options)
      changes.push(`started ${brokerNames(stopped)}`)
    }
    for (const broker of elsewhere) await restart(cluster, broker, reason, options)
    if (elsewhere.length > 0) changes.push(`restarted ${brokerNames(elsewhere)}, ${reason}`)
    if (stopped.length + elsewhere.length === 0) {
      await options.progress.step('health', (result) => checkHealth(cluster, result))
    }
    const brokers = await pids(cluster)
    const users = cluster.appliesUsersFile
      ? await (await import('./users-local.ts')).applyUsers(cluster, options.progress)
      : undefined
    const secrets = await backup?.keepSecretsHere(cluster)
    const page = await ensureConsole(cluster, options.progress)
    const ofCompanions = await ensureCompanions(cluster, options.progress)
    const registryPort = await registryPortHere(cluster)
    const { offline = [] } = (await stateOf(cluster).catch(() => undefined)) ?? {}
    return {
      cluster: CLUSTER_NAME,
      secure: cluster.security !== undefined,
      folder: cluster.folder,
      bootstrap: cluster.bootstrap,
      bootstrapForOthers: cluster.bootstrapForOthers,
      console: page.url,
      ...(registryPort !== undefined && { schemaRegistry: `http://127.0.0.1:${registryPort}` }),
      ...(cluster.bucket && { bucket: cluster.bucket.url }),
      ...users,
      remarks: [...(users?.remarks ?? []), ...(secrets?.remarks ?? []), ...page.remarks],
      changes: [
        ...changes,
        ...(users?.changes ?? []),
        ...(secrets?.changes ?? []),
        ...page.changes,
        ...ofCompanions,
      ],
      brokers,
      ...(offline.length > 0 && { offline }),
      diskSyncs,
    }
  })
}

/** Only a secure cluster loads the code for certificates, which takes a while. */
async function secretsDue(cluster: LocalCluster): Promise<readonly DueFile[]> {
  if (!cluster.appliesUsersFile) return []
  const certificates =
    cluster.security && (await (await import('./certificates-local.ts')).dueCertificates(cluster))
  const { dueMasterKeys } = await import('./master-keys-local.ts')
  return [...(certificates ?? []), ...(await dueMasterKeys(cluster))]
}

function assertPort(cluster: LocalCluster, port: number | undefined): void {
  const first = cluster.brokers[0]!.port
  if (port === undefined || port === first) return
  throw new ProvisionError(
    `the cluster in ${cluster.folder} has its first broker on port ${first}, not ${port}. Leave out --port, ` +
      'or create another cluster with --folder, or destroy this one and its records first',
  )
}

export interface LocalPlan extends Pick<ProvisionLocalResult, 'remarks' | 'diskSyncs'> {
  readonly cluster: string
  readonly folder: string
  /** What `provisionLocal` would do, in words. Empty if there is nothing to do. */
  readonly changes: readonly string[]
}

/** Changes nothing and takes no lock. Throws ProvisionError if `provisionLocal` would refuse before it changes anything. */
export async function planLocal(options: Omit<ProvisionLocalOptions, 'cancel'>): Promise<LocalPlan> {
  const { existing, cluster } = await wanted(options)
  const { stopped, elsewhere, switches, reason, diskSyncs } = await lookStep(cluster, options.progress)
  const users = cluster.appliesUsersFile
    ? await (await import('./users-local.ts')).planUsers(cluster)
    : undefined
  const changes = [
    ...(existing === undefined ? [`make ${cluster.folder}`] : []),
    ...(cluster.bucket && cluster.bucket.url !== existing?.bucket?.url
      ? [`test the bucket ${cluster.bucket.url}`]
      : []),
    ...(switches ? [`stop all brokers, to switch security ${cluster.security ? 'on' : 'off'}`] : []),
    ...(await secretsDue(cluster)).map((file) => `write ${file.path}`),
    ...(stopped.length === 0 ? [] : [`start ${brokerNames(stopped)}`]),
    ...(elsewhere.length === 0 ? [] : [`restart ${brokerNames(elsewhere)}, ${reason}`]),
    ...(users?.changes ?? []),
    ...(wantedPage() === 'off' || (await pageOf(cluster)) !== undefined ? [] : ['start the console']),
    ...(await planCompanions(cluster)),
  ]
  return { cluster: CLUSTER_NAME, folder: cluster.folder, changes, remarks: users?.remarks ?? [], diskSyncs }
}

/** Returns the existing cluster, and the cluster as it should be. */
export async function wanted({
  folder,
  port,
  listen,
  secure,
  bucket: given,
}: Omit<ProvisionLocalOptions, 'cancel'>): Promise<{
  readonly existing: LocalCluster | undefined
  readonly cluster: LocalCluster
}> {
  const existing = await readLocalCluster(folder)
  const cluster = existing ?? LocalCluster.planned(folder, port ?? DEFAULT_PORT)
  assertPort(cluster, port)
  // A wrong BROKERKIT_UI is refused before anything changes.
  wantedPage()
  const others = listen === undefined ? cluster.others : await placeForOthers(listen, cluster.brokers)
  const bucket = await bucketOf(existing, given)
  if (!(secure ?? cluster.security !== undefined))
    return { existing, cluster: new LocalCluster(folder, cluster.brokers, others, undefined, bucket) }
  const { oauth } = await (await import('./users-local.ts')).readUsersFile(cluster)
  return {
    existing,
    cluster: new LocalCluster(folder, cluster.brokers, others, { ...(oauth && { oauth }) }, bucket),
  }
}

async function bucketOf(
  existing: LocalCluster | undefined,
  given: ProvisionLocalOptions['bucket'],
): Promise<LocalBucket | undefined> {
  if (given === undefined) return existing?.bucket
  const { refuseOtherBucket, wantedBucket } = await import('./bucket-local.ts')
  const bucket = wantedBucket(existing?.bucket, given)
  await refuseOtherBucket(existing, bucket)
  return bucket
}

interface Look {
  /** The brokers to start. */
  readonly stopped: readonly LocalBroker[]
  /** The running brokers whose listeners or bucket have to change. */
  readonly elsewhere: readonly LocalBroker[]
  /** Why they restart: "to listen …". */
  readonly reason: string
  /** Security goes on or off. All brokers stop first, because secure and plain brokers cannot reach each other. */
  readonly switches: boolean
  readonly diskSyncs: readonly DiskSync[]
}

async function lookStep(cluster: LocalCluster, progress: Progress): Promise<Look> {
  const found = await progress.step('preflight', (result) => look(cluster, result))
  for (const line of syncLines(found.diskSyncs)) progress.line(line)
  return found
}

async function look(cluster: LocalCluster, result: (text: string) => void): Promise<Look> {
  const stopped: LocalBroker[] = []
  const elsewhere: LocalBroker[] = []
  for (const broker of cluster.brokers) {
    const isCurrent = await checkSettings(cluster, broker)
    if ((await runningBroker(cluster.files(broker))) === undefined) stopped.push(broker)
    else if (!isCurrent) elsewhere.push(broker)
  }
  const settings = await Promise.all(elsewhere.map((broker) => settingsOf(cluster, broker)))
  const switches = settings.some(
    (found) => (securityModeOf(found) === 'none') !== (cluster.security === undefined),
  )
  const { freeBytes, maxOpenFiles } = await preflight(cluster, stopped, switches ? elsewhere : [])
  // Some of these brokers already listen at the right place, and only have to advertise another name.
  const listening = await Promise.all(elsewhere.map((broker) => listensThere(cluster, broker)))
  const coming = elsewhere.filter((_broker, index) => !listening[index])
  await assertCanListen(cluster, [...stopped, ...coming])
  const ports =
    stopped.length === 0 ? 'all brokers run' : `ports ${stopped.map(({ port }) => port).join(', ')} free`
  const files = Number.isFinite(maxOpenFiles) ? `${maxOpenFiles} open files` : 'no limit on open files'
  result(`${ports}, ${formatBytes(freeBytes)} of disk, ${files}`)
  const forBucket = cluster.bucket ? `to back up to ${cluster.bucket.url}` : 'to end the backup'
  const reason = settings.every((found) => hasBucket(cluster, found))
    ? `to listen ${placesOf(cluster)}`
    : forBucket
  return {
    ...(switches ? { stopped: cluster.brokers, elsewhere: [] } : { stopped, elsewhere }),
    switches,
    reason,
    diskSyncs: stopped.length === 0 ? [] : await diskSyncsHere(cluster),
  }
}

async function restart(
  cluster: LocalCluster,
  broker: LocalBroker,
  reason: string,
  { progress, cancel }: ProvisionLocalOptions,
): Promise<void> {
  await progress.step(`broker ${broker.id}`, async (result) => {
    await restartBroker(cluster, broker, () => ensureSettings(cluster, broker), cancel)
    result(`restarted, ${reason}`)
  })
}

function placesOf({ others, security }: LocalCluster): string {
  const places = others === undefined ? 'for this machine alone' : `on ${others.address}, too`
  return security === undefined ? places : `${places}, ${security.oauth ? 'with' : 'without'} OAuth`
}

async function settle(
  cluster: LocalCluster,
  brokers: readonly LocalBroker[],
  result: (text: string) => void,
): Promise<string[]> {
  const written: LocalBroker[] = []
  for (const broker of brokers) {
    if (await writing(cluster, () => ensureSettings(cluster, broker))) written.push(broker)
    boundOutput(cluster.files(broker))
  }
  result(
    written.length === 0
      ? 'unchanged'
      : `wrote server.properties of ${brokerNames(written)} in ${cluster.folder}`,
  )
  return written.length === 0 ? [] : [`wrote server.properties of ${brokerNames(written)}`]
}

async function pids(cluster: LocalCluster): Promise<{ id: number; port: number; pid: number }[]> {
  return Promise.all(
    cluster.brokers.map(async ({ id, port }) => {
      const running = await runningBroker(cluster.files({ id, port }))
      if (running === undefined)
        throw new ProvisionError(`broker ${id} has ended. See ${cluster.files({ id, port }).output}`)
      return { id, port, pid: running.pid }
    }),
  )
}
