/** Keeps `destroy` from deleting records that the bucket lacks. */
import { isWithoutBackup } from '../../../broker/bucket/left-out.ts'
import { isInternalTopic } from '../../../common/protocol/internal-topics.ts'
import { ProvisionError } from '../../operator/provision-error.ts'
import { storageTopicsOf } from '../../plan/connect-rights.ts'
import { CONNECT_USER } from '../../cluster-file/connectors.ts'
import { catchUp } from './catch-up.ts'
import { paragraphs, section } from './report.ts'
import { onAllNodes, type Site } from './site.ts'

/**
 * Waits for the uploads if the cluster runs. Throws ProvisionError unless the bucket has all records then. Resolves with true if
 * clients can still add records.
 */
export async function finishBackup(site: Site): Promise<boolean> {
  const { ask } = site
  let isRunning = false
  await refuseLacks(
    site,
    'Start the cluster if it is stopped, and see: npm run provision -- status',
    async () => {
      const nodes = await onAllNodes(site, (node) => node.ask('readNode', {}))
      if (nodes.every(({ records }) => records === undefined)) return []
      isRunning = (await ask('readEnds', {}).catch(() => undefined)) !== undefined
      if (isRunning) return (await catchUp(site)).lacks
      const top = await ask('readTop', {})
      if (top.owner !== undefined && !nodes.some(({ clusterId }) => clusterId === top.owner?.clusterId))
        return [`it belongs to the cluster ${top.owner.clusterId}`]
      return lacksOnDisks(site, [])
    },
  )
  return isRunning
}

/**
 * Clients may write until the brokers stop, so the logs are compared again then. Throws ProvisionError if the bucket lacks their
 * records. Resolves with the topics that have `backup.enable=false`.
 */
export async function checkStopped(site: Site): Promise<string[]> {
  const stored = await site.ask('survey', { depth: 'manifests' })
  const withoutBackup = stored.flatMap(({ description, deletedMs }) =>
    description && deletedMs === undefined && isWithoutBackup(description) ? description.name : [],
  )
  // Groups and workers write their state as they stop.
  const ofState = stored.flatMap(({ name = '' }) => (isInternalTopic(name) ? name : []))
  const without = [...withoutBackup, ...ofState, ...Object.values(storageTopicsOf(CONNECT_USER))]
  await refuseLacks(
    site,
    'Clients wrote until the brokers stopped. Stop these clients, start the cluster, and run destroy again.',
    () => lacksOnDisks(site, without),
  )
  return withoutBackup
}

async function refuseLacks(
  site: Site,
  advice: string,
  find: () => Promise<readonly string[]>,
): Promise<void> {
  const lacks = await find().catch((error: unknown) => {
    if (error instanceof ProvisionError) return [error.message]
    throw error
  })
  if (lacks.length === 0) return
  throw new ProvisionError(
    paragraphs(
      section(`the backup in ${site.url} is not complete`, lacks),
      `Nothing was deleted. ${advice}\nTo delete the cluster although a restore would lack records: --accept-loss`,
    ),
  )
}

async function lacksOnDisks(site: Site, without: readonly string[]): Promise<string[]> {
  return [...new Set((await onAllNodes(site, (node) => node.ask('compareLogs', { without }))).flat())]
}
