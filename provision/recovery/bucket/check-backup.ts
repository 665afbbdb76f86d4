/** The drill: says whether a restore would work with only the bucket and this person's age key. It writes nothing. */
import { isTiered } from '../../../broker/bucket/manifest.ts'
import { formatBytes } from '../../../broker/storage/disk-space.ts'
import { EXIT_CODES, type Outcome } from '../../operator/outcome.ts'
import { ProvisionError } from '../../operator/provision-error.ts'
import { behindOf, behindText } from './catch-up.ts'
import { backupText, findingsOf, planCluster } from './cluster-plan.ts'
import { openBackup, type OpenedBackup } from './open-backup.ts'
import { lossesOf, sumOf } from './planned-topic.ts'
import { paragraphs, section, summaryOf } from './report.ts'
import { type Site, tellBytes } from './site.ts'

export async function checkBackup(site: Site, { readAll }: { readonly readAll: boolean }): Promise<Outcome> {
  try {
    const [listed, live] = await Promise.all([
      openBackup(site),
      site.ask('readEnds', {}).catch(() => undefined),
    ])
    const isLive = live !== undefined && live.clusterId === listed.owner?.clusterId
    const behind = isLive
      ? behindOf(live.topics, listed.stored).filter(({ lost }) => lost === undefined)
      : null
    const backup = readAll ? await withContent(site, listed) : listed
    const plan = planCluster(backup)
    const found = findingsOf(backup, plan)
    const tiered = plan.topics.filter((topic) => isTiered(topic) && lossesOf(topic).length > 0)
    const ok = found.losses.length === 0
    const checked = readAll
      ? 'All records match their checksums.'
      : 'All objects have their sizes. To read them, too: --read-all'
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
      ok
        ? `The backup is usable. ${checked}`
        : 'THE BACKUP IS DAMAGED. See docs/runbooks/restore-from-bucket.md',
    )
    return { exitCode: ok ? EXIT_CODES.done : EXIT_CODES.unwell, text, json: { ok, ...found, behind } }
  } catch (error) {
    if (!(error instanceof ProvisionError)) throw error
    const text = `A RESTORE WOULD FAIL NOW: ${error.message}`
    return { exitCode: EXIT_CODES.unwell, text, json: { ok: false, error: error.message } }
  }
}

function withContent(site: Site, backup: OpenedBackup): Promise<OpenedBackup> {
  const topics = planCluster(backup).topics.map(summaryOf)
  const totalBytes = sumOf(topics, ({ sizeBytes }) => sizeBytes)
  return site.progress.step('verify', async (result) => {
    const topicIds = topics.map(({ id }) => id)
    const read = await site.ask('survey', { topicIds, depth: 'content' }, tellBytes(site, totalBytes))
    result(formatBytes(totalBytes))
    return { ...backup, stored: [...backup.stored.filter(({ id }) => !topicIds.includes(id)), ...read] }
  })
}
