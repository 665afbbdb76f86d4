/** Lets a running cluster write to its prefix again: after a restore elsewhere has taken it, or after a start from old disks. */
import { EXIT_CODES, type Outcome } from '../../operator/outcome.ts'
import { ProvisionError } from '../../operator/provision-error.ts'
import { catchUp, caughtUpText } from './catch-up.ts'
import { type ClusterConsent, refuseRunning } from './restore-cluster.ts'
import type { Site } from './site.ts'

export async function takeBack(site: Site, consent: ClusterConsent): Promise<Outcome> {
  const { ask, progress, url } = site
  const top = await ask('readTop', {})
  const { clusterId, topics } = await ask('readCluster', {})
  const { owner = { clusterId, isRestoring: false } } = top
  const isTaken = owner.clusterId !== clusterId
  const stored = await ask('survey', { depth: 'manifests', topicIds: topics.flatMap(({ id }) => id ?? []) })
  if (isTaken && stored.length === 0)
    throw new ProvisionError(
      `${url} belongs to the cluster ${owner.clusterId}, and has no topic of this cluster. Nothing was changed. Choose another prefix: docs/bucket.md`,
    )
  await consent.confirm(
    [
      `${url} belongs to ${isTaken ? `the cluster ${owner.clusterId}, and this is ${clusterId}` : 'this cluster'}.`,
      'Records that this cluster lacks are set aside, by default for seven days. restore --list shows them.',
    ].join('\n'),
    `make the backup follow this cluster${isTaken ? ', and shut the other one out' : ''}`,
    site.name,
  )
  if (isTaken && !owner.isRestoring) await refuseRunning(site, owner.clusterId, consent)
  await site.changing(`take ${url} back`, () =>
    progress.step('take', async () => {
      await ask('setOwner', { clusterId, isRestoring: false, former: owner.clusterId })
      await ask('takeBack', { clusterId })
    }),
  )
  const bucket = await catchUp(site)
  const ok = bucket.lacks.length === 0
  return {
    exitCode: ok ? EXIT_CODES.done : EXIT_CODES.unwell,
    text: caughtUpText(bucket),
    json: { ok, bucket },
  }
}
