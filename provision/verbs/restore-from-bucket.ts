/** The ways of `restore` that read the bucket. */
import { restoreHere, siteHere, withSiteHere } from '../local/restore-local.ts'
import { provisionLocal } from '../local/provision-local.ts'
import type { Outcome } from '../operator/outcome.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { askFor } from '../recovery/ask.ts'
import { checkBackup } from '../recovery/bucket/check-backup.ts'
import { listDeleted, purgeDeleted } from '../recovery/bucket/deleted-topics.ts'
import type { ClusterConsent } from '../recovery/bucket/restore-cluster.ts'
import { restoreTopic } from '../recovery/bucket/restore-topic.ts'
import type { Site } from '../recovery/bucket/site.ts'
import { interruptible } from './interruptible.ts'
import type { RestoreOptions } from './restore.ts'
import type { Place } from './verb.ts'

const onHosts = () => import('../recovery/bucket/on-hosts.ts')

export async function restoreFromBucket(place: Place, options: RestoreOptions): Promise<Outcome> {
  const { topic, yes = false, acceptLoss = false, takeOver = false, readAll = false } = options
  const consent: ClusterConsent = {
    acceptLoss,
    takeOver,
    keepRecords: options.keepRecords === true,
    async confirm(found, action, word) {
      if (!(await askFor({ found, action, word }, place.progress, { yes })))
        throw new ProvisionError('0 changed: you did not confirm.')
    },
  }
  if (options.list) return withSite(place, false, listDeleted)
  if (options.check) return check(place, (site) => checkBackup(site, { readAll }))
  if (topic !== undefined)
    return withSite(place, true, (site) =>
      (options.purge ? purgeDeleted : restoreTopic)(site, { ...options, topic }, consent),
    )
  if (place.kind === 'hosts') return (await onHosts()).restoreHosts(place, consent)
  return restoreHere(place, consent, () => interruptible((cancel) => provisionLocal({ ...place, cancel })))
}

async function withSite(
  place: Place,
  changes: boolean,
  work: (site: Site) => Promise<Outcome>,
): Promise<Outcome> {
  return place.kind === 'hosts'
    ? (await onHosts()).withSiteOnHosts(place, changes, work)
    : withSiteHere(place, changes, work)
}

async function check(place: Place, work: (site: Site) => Promise<Outcome>): Promise<Outcome> {
  if (place.kind === 'local') return work(await siteHere(place))
  return withSite(place, false, work).catch((error: unknown) => {
    if (!(error instanceof ProvisionError)) throw error
    throw new ProvisionError(
      `${error.message}\nTo check the backup from this machine: ` +
        `npm run provision -- restore --check --local --bucket URL/${place.target.inventory.cluster} --bucket-login FILE`,
    )
  })
}
