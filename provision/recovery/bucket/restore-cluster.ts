/** Brings a whole cluster back from its bucket, on machines without records (docs/design/restore.md). */
import { meaningOf } from '../../../broker/metadata/keys.ts'
import { newUuid } from '../../../broker/metadata/new-uuid.ts'
import type { KeyValue } from '../../../broker/metadata/snapshot.ts'
import type { NodeState } from '../../on-host/restore/disk-jobs.ts'
import { EXIT_CODES, type Outcome } from '../../operator/outcome.ts'
import { ProvisionError } from '../../operator/provision-error.ts'
import {
  type BackupFindings,
  type ClusterPlan,
  backupText,
  findingsOf,
  placeAll,
  planCluster,
  quorumEntries,
  unaskedRemarks,
} from './cluster-plan.ts'
import { openBackup, type OpenedBackup } from './open-backup.ts'
import {
  changelogsIn,
  type Corrections,
  correctionsText,
  localStateText,
  paragraphs,
  refuseLosses,
  resultText,
  retentionText,
  section,
} from './report.ts'
import { type Consent, onAllNodes, type Site } from './site.ts'
import { checkRoom, stage, surveyed } from './stage.ts'
import { safeCluster, type NewSettings, type SafeCluster } from './safe-cluster.ts'
import { chooseMoment, momentFindings, type MomentRequest, refuseOldPoint } from './moment.ts'
import { keysOfTopics, misfitsOf } from './planned-topic.ts'

export interface NewSite extends Site, NewSettings {
  /** Stops all services, takes the backup's secrets, and gives the machines their disks and settings. */
  readonly prepare: (backup: OpenedBackup) => Promise<void>
  /** Makes a new quorum with these keys. */
  readonly load: (entries: readonly KeyValue[]) => Promise<void>
}

export interface ClusterConsent extends Consent, MomentRequest {
  /** Go on although the old cluster runs, or although a restore on other machines is not finished. */
  readonly takeOver: boolean
}

export interface RestoredCluster extends BackupFindings, Corrections {
  readonly clusterId: string
  /** A node tries them once it has its master keys. */
  readonly dataKeys?: ReturnType<typeof keysOfTopics>
}

/** Afterwards the caller starts the brokers, and then calls `finishCluster`. */
export async function restoreCluster(site: NewSite, consent: ClusterConsent): Promise<RestoredCluster> {
  const { ask, progress, clock } = site
  const nodes = await readNodes(site)
  const loaded = await loadedEarlier(site, nodes)
  if (loaded !== undefined) {
    await refuseOtherMoment(site, loaded, consent)
    return handOver(site, loaded)
  }
  refuseRecords(site, nodes)
  const backup = await openBackup(site, consent)
  const { owner } = backup
  const isResumed = owner !== undefined && nodes.some(({ note }) => note?.clusterId === owner.clusterId)
  if (owner?.isRestoring === true && !isResumed && !consent.takeOver) {
    throw new ProvisionError(
      `another restore from ${site.url} has begun on other machines, for the cluster ${owner.clusterId}. Nothing was changed. ` +
        'If it was abandoned: --take-over',
    )
  }
  const plan = planCluster(backup, site.secrets)
  const planned = placeAll(
    backup,
    plan.topics,
    nodes.flatMap(({ brokers }) => brokers),
  )
  const found = findingsFor(site, backup, plan, safeCluster(site, backup, planned, consent))
  refuseOldPoint(backup.moment ?? {}, plan.topics)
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
          plan.topics,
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
  site: Pick<Site, 'nodes'>,
  { dataKeys: topics = [], ...restored }: RestoredCluster,
  started: { readonly bootstrap: readonly string[]; readonly remarks: readonly string[] },
): Promise<Outcome> {
  await onAllNodes(site, ({ ask }) => ask('dropNote', {}))
  const unreadable = topics.length === 0 ? [] : await site.nodes[0]!.ask('tryKeys', { topics })
  const ok = unreadable.length === 0
  const { bootstrap } = started
  const report = { ...restored, remarks: [...restored.remarks, ...started.remarks] }
  const last = `The cluster is back, with the new id ${report.clusterId}. Restart its clients. They connect to\n\n  ${bootstrap.join(',')}`
  const changelogs = changelogsIn(report)
  return {
    exitCode: ok ? EXIT_CODES.done : EXIT_CODES.unwell,
    text: paragraphs(
      resultText(report),
      correctionsText(report),
      last,
      localStateText(changelogs),
      section('KEYS ARE MISSING', unreadable),
    ),
    json: { ok, ...report, bootstrap, unreadable, changelogs },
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

async function refuseOtherMoment(
  site: Site,
  { pointAt = null }: RestoredCluster,
  request: MomentRequest,
): Promise<void> {
  if (request.atMs === undefined && request.withLater !== true) return
  if (momentFindings(await chooseMoment(site, request), []).pointAt === pointAt) return
  throw new ProvisionError(
    `an earlier run has restored ${pointAt === null ? 'the last uploads' : `the point from ${pointAt}`} already. Nothing was changed. ` +
      'To finish it, leave out --at and --with-later. For another time, finish it, destroy the cluster with its data, and restore again',
  )
}

function refuseRecords(site: Site, nodes: readonly NodeState[]): void {
  const index = nodes.findIndex(({ records }) => records !== undefined)
  if (index < 0) return
  throw new ProvisionError(
    [
      `node ${site.nodes[index]!.id} has records, such as ${nodes[index]!.records}. --from-bucket needs empty machines, and never replaces records.`,
      'To restore a deleted topic: npm run provision -- restore --topic NAME',
      'If only some machines are lost: docs/runbooks/restore-from-bucket.md',
    ].join('\n'),
  )
}

export function refuseRunning(
  { ask, progress, url }: Site,
  clusterId: string,
  { takeOver }: ClusterConsent,
): Promise<void> {
  return progress.step('old cluster', async (result) => {
    const isRunning = await ask('requestUploads', { clusterId })
    result(isRunning ? 'it still runs' : 'it does not answer')
    if (!isRunning || takeOver) return
    throw new ProvisionError(
      `the cluster ${clusterId} still writes to ${url}. This would end its backup, and its tiered topics would lose their ` +
        'older records. Nothing was changed. Stop that cluster first. To shut it out while it runs: --take-over\n' +
        `To read topics from its backup into another cluster: npm run provision -- restore --topic NAME --source ${url}`,
    )
  })
}

function findingsFor(
  site: NewSite,
  backup: OpenedBackup,
  plan: ClusterPlan,
  { keptSettings, risks, ...safe }: SafeCluster,
): BackupFindings {
  const { length } = site.nodes
  const hadAcls = backup.snapshot?.entries.some(([key]) => meaningOf(key)?.kind === 'acls') === true
  const mode = site.modeFor(backup)
  const remarks = [
    ...(hadAcls && mode === 'none' ? ['the backup has ACLs, but THE NEW CLUSTER LETS IN EVERY CLIENT'] : []),
    ...(!hadAcls && mode === 'required'
      ? ['the backup has no ACLs, but the new cluster needs TLS, authentication and permissions']
      : []),
    ...safe.remarks,
    ...plan.topics.flatMap(({ name, replicationFactor }) =>
      replicationFactor > length ? `${name} had ${replicationFactor} replicas, and gets ${length}` : [],
    ),
    ...(backup.moment ? [] : unaskedRemarks(keysOfTopics(plan.topics))),
    ...plan.remarks,
  ]
  return { ...findingsOf(backup, { ...plan, remarks }), keptSettings, risks }
}

/** Reads the backup again, because the old cluster could write until now. */
async function fill(
  site: NewSite,
  nodes: readonly NodeState[],
  clusterId: string,
  consent: ClusterConsent,
): Promise<RestoredCluster> {
  const { acceptLoss } = consent
  const backup = await openBackup(site, consent)
  // The old cluster's brokers notice the new owner only after some seconds, and may have made another partition.
  const late = backup.stored.some(({ partitions }) => partitions.some((each) => each.clusterId !== clusterId))
  if (late)
    throw new ProvisionError(`another cluster or restore has just written to ${site.url}. Run this again`)
  const plan = planCluster(backup, site.secrets)
  const known = [...plan.losses, ...plan.topics.flatMap(misfitsOf)]
  refuseLosses(known, { acceptLoss })
  let planned = placeAll(
    backup,
    plan.topics,
    nodes.flatMap(({ brokers }) => brokers),
  )
  const { moment } = backup
  const topicIds = planned.map(({ id }) => id)
  await site.progress.step('point', () => site.ask('rewind', { clusterId, topicIds, moment }))
  planned = await surveyed(site, planned, topicIds, 'listing')
  const { topics, losses, ...corrections } = await stage(site, planned, { clusterId, acceptLoss })
  const safe = safeCluster(site, backup, topics, consent)
  if (safe.added.size > 0) await site.addSettings?.(safe.added)
  const found = findingsFor(site, backup, { ...plan, topics, losses: [...known, ...losses] }, safe)
  const report = {
    clusterId,
    ...found,
    ...corrections,
    ...(moment && { ...momentFindings(moment, plan.topics), dataKeys: keysOfTopics(topics) }),
  }
  if (moment.atMs !== undefined)
    await site.ask('unmark', {
      topicIds: topics.flatMap(({ id, stored }) => (stored.deletedMs === undefined ? [] : id)),
    })
  await onAllNodes(site, ({ ask }) => ask('keepNote', { clusterId, report }))
  const entries = quorumEntries(backup, safe.topics, {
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
