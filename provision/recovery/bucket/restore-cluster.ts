/** Brings a whole cluster back from its bucket, on machines without records (docs/design/restore.md). */
import { meaningOf } from '../../../broker/metadata/keys.ts'
import { newUuid } from '../../../broker/metadata/new-uuid.ts'
import type { KeyValue } from '../../../broker/metadata/snapshot.ts'
import type { SecurityMode } from '../../cluster-file/security.ts'
import type { NodeState } from '../../on-host/restore/disk-jobs.ts'
import { EXIT_CODES, type Outcome } from '../../operator/outcome.ts'
import { ProvisionError } from '../../operator/provision-error.ts'
import type { Secrets } from '../../secrets/merge.ts'
import {
  type BackupFindings,
  backupText,
  findingsOf,
  placeAll,
  planCluster,
  quorumEntries,
} from './cluster-plan.ts'
import { openBackup, type OpenedBackup } from './open-backup.ts'
import { withoutRetention } from './planned-topic.ts'
import { type Corrections, correctionsText, paragraphs, refuseLosses, retentionText } from './report.ts'
import { type Consent, onAllNodes, type Site } from './site.ts'
import { checkRoom, stage } from './stage.ts'

export interface NewSite extends Site {
  /** The secrets on the operator's machine. */
  readonly secrets: Secrets
  /** The security that the new cluster will have. */
  readonly modeFor: (backup: OpenedBackup) => SecurityMode
  /** Stops all services, takes the backup's secrets, and gives the machines their disks and settings. */
  readonly prepare: (backup: OpenedBackup) => Promise<void>
  /** Makes a new quorum with these keys. */
  readonly load: (entries: readonly KeyValue[]) => Promise<void>
}

export interface ClusterConsent extends Consent {
  /** Go on although the old cluster runs, or although a restore on other machines is not finished. */
  readonly takeOver: boolean
}

export interface RestoredCluster extends BackupFindings, Corrections {
  readonly clusterId: string
}

/** Afterwards the caller starts the brokers, and then calls `finishCluster`. */
export async function restoreCluster(site: NewSite, consent: ClusterConsent): Promise<RestoredCluster> {
  const { ask, progress, clock } = site
  const nodes = await readNodes(site)
  const loaded = await loadedEarlier(site, nodes)
  if (loaded !== undefined) return handOver(site, loaded)
  refuseRecords(site, nodes)
  const backup = await openBackup(site)
  const { owner } = backup
  const isResumed = owner !== undefined && nodes.some(({ note }) => note?.clusterId === owner.clusterId)
  if (owner?.isRestoring === true && !isResumed && !consent.takeOver) {
    throw new ProvisionError(
      `another restore from ${site.url} has begun on other machines, for the cluster ${owner.clusterId}. Nothing was changed. ` +
        'If it was given up: --take-over',
    )
  }
  const found = findingsFor(site, backup)
  refuseLosses(found.losses, consent)
  const action = 'make a new cluster from the backup, and shut the old cluster out of the bucket'
  await consent.confirm(paragraphs(backupText(found, clock.now()), retentionText(consent)), action, site.name)
  const isElsewhere =
    owner?.isRestoring === false && !nodes.some(({ clusterId }) => clusterId === owner.clusterId)
  if (isElsewhere) await refuseRunning(site, owner.clusterId, consent)
  const clusterId = isResumed ? owner.clusterId : newUuid()
  return site.changing(`restore the cluster from ${site.url}`, async () => {
    await site.prepare(backup)
    // The disks may have been mounted only now.
    const prepared = await readNodes(site)
    refuseRecords(site, prepared)
    await progress.step('take', async (result) => {
      await onAllNodes(site, (node) => node.ask('beginCluster', { clusterId }))
      await checkRoom(
        site,
        placeAll(
          backup,
          planCluster(backup).topics,
          prepared.flatMap(({ brokers }) => brokers),
        ),
      )
      await ask('setOwner', { clusterId, isRestoring: true, former: owner?.clusterId })
      await ask('take', { clusterId })
      result(`the backup belongs to the new cluster ${clusterId}`)
    })
    return handOver(site, await fill(site, prepared, clusterId, consent))
  })
}

export async function finishCluster(
  site: Pick<Site, 'nodes' | 'clock'>,
  restored: RestoredCluster,
  started: { readonly bootstrap: readonly string[]; readonly remarks: readonly string[] },
): Promise<Outcome> {
  await onAllNodes(site, ({ ask }) => ask('dropNote', {}))
  const { bootstrap } = started
  const report = { ...restored, remarks: [...restored.remarks, ...started.remarks] }
  const last = `The cluster is back, with the new id ${report.clusterId}. Restart its clients. They connect to\n\n  ${bootstrap.join(',')}`
  return {
    exitCode: EXIT_CODES.done,
    text: paragraphs(backupText(report, site.clock.now()), correctionsText(report), last),
    json: { ok: true, ...report, bootstrap },
  }
}

const readNodes = (site: Site): Promise<NodeState[]> => onAllNodes(site, ({ ask }) => ask('readNode', {}))

/** Once a broker may have served, nothing is downloaded or loaded again. A reboot can start one before the hand-over. */
async function loadedEarlier(
  { ask, progress }: Site,
  nodes: readonly NodeState[],
): Promise<RestoredCluster | undefined> {
  const note = nodes.find((node) => node.note?.report !== undefined)?.note
  const owner = note && (await ask('readTop', {})).owner
  if (owner === undefined || owner.clusterId !== note?.clusterId) return undefined
  if (owner.isRestoring && nodes.every(({ records }) => records === undefined)) return undefined
  progress.line('  an earlier run has restored the records and the metadata. This one starts the cluster')
  return note.report as RestoredCluster
}

function refuseRecords(site: Site, nodes: readonly NodeState[]): void {
  const index = nodes.findIndex(({ records }) => records !== undefined)
  if (index < 0) return
  throw new ProvisionError(
    [
      `node ${site.nodes[index]!.id} has records, such as ${nodes[index]!.records}. --from-bucket needs empty machines, and never replaces records.`,
      'To bring a deleted topic back: npm run provision -- restore --topic NAME',
      'If only some machines are lost: docs/runbooks/restore-from-bucket.md',
    ].join('\n'),
  )
}

function refuseRunning(
  { ask, progress, url }: Site,
  clusterId: string,
  { takeOver }: ClusterConsent,
): Promise<void> {
  return progress.step('old cluster', async (result) => {
    const isRunning = await ask('requestUploads', { clusterId })
    result(isRunning ? 'it still runs' : 'it does not answer')
    if (!isRunning || takeOver) return
    throw new ProvisionError(
      `the cluster ${clusterId} still writes to ${url}. A restore would end its backup, and its tiered topics would lose their ` +
        'older records. Nothing was restored. Stop that cluster first. To shut it out while it runs: --take-over',
    )
  })
}

function findingsFor(
  site: NewSite,
  backup: OpenedBackup,
  plan = planCluster(backup, site.secrets),
): BackupFindings {
  const { length } = site.nodes
  const hadAcls = backup.snapshot?.entries.some(([key]) => meaningOf(key)?.kind === 'acls') === true
  const mode = site.modeFor(backup)
  const remarks = [
    ...(hadAcls && mode === 'none' ? ['the backup has ACLs, but THE NEW CLUSTER LETS IN EVERY CLIENT'] : []),
    ...(!hadAcls && mode === 'required'
      ? ['the backup has no ACLs, but the new cluster needs TLS, logins and rights']
      : []),
    ...plan.topics.flatMap(({ name, replicationFactor }) =>
      replicationFactor > length ? `${name} had ${replicationFactor} replicas, and gets ${length}` : [],
    ),
    ...plan.remarks,
  ]
  return findingsOf(backup, { ...plan, remarks })
}

/** Reads the backup again, because the old cluster could write until now. */
async function fill(
  site: NewSite,
  nodes: readonly NodeState[],
  clusterId: string,
  { acceptLoss, keepRecords }: Consent,
): Promise<RestoredCluster> {
  const backup = await openBackup(site)
  // The old cluster's brokers notice the new owner only after some seconds, and may have made another partition.
  const late = backup.stored.some(({ partitions }) => partitions.some((each) => each.clusterId !== clusterId))
  if (late)
    throw new ProvisionError(`another cluster or restore has just written to ${site.url}. Run this again`)
  const plan = planCluster(backup, site.secrets)
  refuseLosses(plan.losses, { acceptLoss })
  const planned = placeAll(
    backup,
    plan.topics,
    nodes.flatMap(({ brokers }) => brokers),
  )
  const { topics, losses, ...corrections } = await stage(site, planned, { clusterId, acceptLoss })
  const found = findingsFor(site, backup, { ...plan, topics, losses: [...plan.losses, ...losses] })
  const report = { clusterId, ...found, ...corrections }
  await onAllNodes(site, ({ ask }) => ask('keepNote', { clusterId, report }))
  const entries = quorumEntries(backup, keepRecords ? topics.map(withoutRetention) : topics, {
    clusterId,
    mode: site.modeFor(backup),
    nowMs: site.clock.now(),
  })
  await site.progress.step('metadata', async (result) => {
    await site.load(entries)
    result(`${entries.length} keys`)
  })
  return report
}

/** The brokers may write to the bucket from now on. */
async function handOver({ ask }: Site, restored: RestoredCluster): Promise<RestoredCluster> {
  await ask('setOwner', { clusterId: restored.clusterId, isRestoring: false })
  return restored
}
