/** The drill: says whether a restore would work with only the bucket and this person's age key. It writes nothing. */
import { isTiered } from '../../../broker/bucket/manifest.ts'
import { formatBytes } from '../../../common/units.ts'
import { EXIT_CODES, type Outcome } from '../../operator/outcome.ts'
import { ProvisionError } from '../../operator/provision-error.ts'
import { type Behind, behindOf, behindText } from './catch-up.ts'
import {
  backupText,
  type BackupFindings,
  type ClusterPlan,
  findingsOf,
  placeAll,
  planCluster,
  unaskedRemarks,
} from './cluster-plan.ts'
import { openBackup, type OpenedBackup } from './open-backup.ts'
import { keysOfTopics, lossesOf, sumOf } from './planned-topic.ts'
import { paragraphs, section, summaryOf } from './report.ts'
import { onAllNodes, type Site, tellBytes } from './site.ts'
import { ageText } from '../../../diagnosis/words.ts'
import { setAsideIn, setAsideText } from './deleted-topics.ts'
import { type MomentRequest, refuseOldPoint, usualAgeMs } from './moment.ts'
import { type NewSettings, safeCluster } from './safe-cluster.ts'
import { checkRoom } from './stage.ts'
import { securityModeOf } from '../../plan/security.ts'
import { BUCKET_KEYS } from '../../../broker/config/keys/broker-bucket.ts'

const INTERVAL = 'bucket.backup.interval.ms'

export interface Drill extends MomentRequest {
  readonly readAll: boolean
  /** Default: the age of a healthy backup if its cluster answers, and else no limit. */
  readonly maxAgeMs?: number | undefined
  /** The topics of cluster.yaml. */
  readonly topics?: NewSettings['topics']
}

export async function checkBackup(site: Site, drill: Drill): Promise<Outcome> {
  const { readAll } = drill
  try {
    const [listed, live] = await Promise.all([
      openBackup(site, drill),
      site.ask('readEnds', {}).catch(() => undefined),
    ])
    const isLive = live !== undefined && live.clusterId === listed.owner?.clusterId
    const { behind = null, ahead = [] } = isLive ? await compare(site) : {}
    const backup = readAll ? await withContent(site, listed) : listed
    const plan = planCluster(backup)
    const here = await tryHere(site, backup, plan, drill)
    const found = findingsOf(backup, { ...plan, remarks: [...plan.remarks, ...here.remarks] })
    const isIdle = found.pointAt === null && behind?.length === 0
    const failures = [...ahead, ...here.failures, ...(isIdle ? [] : ageFailures(site, found, drill, isLive))]
    const setAside = setAsideIn(backup.stored).filter(({ why }) => why === 'lost')
    const tiered = plan.topics.filter((topic) => isTiered(topic) && lossesOf(topic).length > 0)
    const ok = found.losses.length + failures.length === 0
    const checked = readAll
      ? 'All records match their checksums.'
      : 'All objects have the expected sizes. To read them, too: --read-all'
    const text = paragraphs(
      backupText(found, site.clock.now()),
      backup.owner?.isRestoring === true ? 'A restore from this backup has begun, and is not finished.' : '',
      behind === null
        ? 'The cluster of this backup does not answer here. A restore lacks the records that waited for their upload.'
        : section('Not in the bucket yet', behind.map(behindText)) ||
            (ok ? 'The bucket has all records of the cluster.' : ''),
      tiered.length === 0
        ? ''
        : `DELETE NO OBJECT of these tiered topics, because it may be the only copy: ${tiered.map(({ name }) => name).join(', ')}`,
      setAsideText(setAside),
      section('THE DRILL FAILS', failures),
      ok ? `The backup is usable. ${checked}` : '',
      found.losses.length > 0 ? 'THE BACKUP IS DAMAGED. See docs/runbooks/restore-from-bucket.md' : '',
    )
    return {
      exitCode: ok ? EXIT_CODES.done : EXIT_CODES.unwell,
      text,
      json: { ok, ...found, behind, failures, setAside },
    }
  } catch (error) {
    if (!(error instanceof ProvisionError)) throw error
    const text = `A RESTORE WOULD FAIL NOW: ${error.message}`
    return { exitCode: EXIT_CODES.unwell, text, json: { ok: false, error: error.message } }
  }
}

/** The bucket is read first. So it can only be ahead if it has another history. */
async function compare({ ask }: Site): Promise<{ behind: Behind[]; ahead: string[] }> {
  const stored = await ask('survey', { depth: 'manifests' })
  const { topics } = await ask('readEnds', {})
  const ahead = topics.flatMap(({ id, name, ends }) =>
    (stored.find((each) => each.id === id)?.partitions ?? [])
      .filter(({ partition, endOffset }) => ends[partition]! >= 0 && endOffset > ends[partition]!)
      .map(
        ({ partition }) =>
          `${name}-${partition} has different records in the bucket and in the cluster. To see why: npm run provision -- status`,
      ),
  )
  return { behind: behindOf(topics, stored), ahead }
}

/** Makes the checks of a restore onto these machines, as if they were empty. */
async function tryHere(
  site: Site,
  backup: OpenedBackup,
  { topics }: ClusterPlan,
  drill: Drill,
): Promise<Record<'failures' | 'remarks', string[]>> {
  const [failures, remarks]: [string[], string[]] = [[], []]
  const attempt = async (check: () => unknown): Promise<void> => {
    try {
      await check()
    } catch (error) {
      if (!(error instanceof ProvisionError)) throw error
      failures.push(error.message)
    }
  }
  await attempt(() => refuseOldPoint(backup.moment, topics))
  const nodes = await onAllNodes(site, ({ ask }) => ask('readNode', {}))
  const keys = keysOfTopics(topics)
  if (site.isPartial === true || nodes.some(({ clusterId }) => clusterId === undefined)) {
    const why =
      "disk space and settings were not checked. That needs all of the cluster's machines, with this release"
    return { failures, remarks: [why, ...unaskedRemarks(keys)] }
  }
  const placed = placeAll(
    backup,
    topics,
    nodes.flatMap(({ brokers }) => brokers),
  )
  const settings = {
    ...site,
    topics: drill.topics,
    secrets: new Map(),
    modeFor: () => securityModeOf(site.settings?.[0] ?? new Map()),
  }
  await attempt(() => checkRoom(site, placed, true))
  await attempt(() => remarks.push(...safeCluster(settings, backup, placed, {}).remarks))
  return { failures: [...failures, ...(await site.ask('tryKeys', { topics: keys }))], remarks }
}

function ageFailures(
  { clock, settings }: Site,
  { pointAt, writtenAt }: BackupFindings,
  { maxAgeMs, atMs }: Drill,
  isLive: boolean,
): string[] {
  const intervalMs = Number(settings?.[0]?.get(INTERVAL) ?? BUCKET_KEYS[INTERVAL].default)
  const limitMs = maxAgeMs ?? (isLive && atMs === undefined ? usualAgeMs(intervalMs) : Infinity)
  const ageMs = clock.now() - Date.parse(pointAt ?? writtenAt)
  if (ageMs <= limitMs) return []
  return [
    `a restore would go back by ${ageText(ageMs)}, and the limit is ${ageText(limitMs)} (--max-age). To see why: npm run provision -- status`,
  ]
}

function withContent(site: Site, backup: OpenedBackup): Promise<OpenedBackup> {
  const topics = planCluster(backup).topics.map(summaryOf)
  const totalBytes = sumOf(topics, ({ sizeBytes }) => sizeBytes)
  return site.progress.step('verify', async (result) => {
    const topicIds = topics.map(({ id }) => id)
    const read = await site.ask(
      'survey',
      { topicIds, depth: 'content', moment: backup.moment },
      tellBytes(site, totalBytes),
    )
    result(formatBytes(totalBytes))
    return { ...backup, stored: [...backup.stored.filter(({ id }) => !topicIds.includes(id)), ...read] }
  })
}
