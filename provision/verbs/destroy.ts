/** `destroy` removes the cluster. On hosts, the data stays unless --delete-data is given. */
import { Option } from 'commander'

import { CLUSTER_NAME, type LocalCluster } from '../local/local-cluster.ts'
import { EXIT_CODES } from '../operator/outcome.ts'
import { prompt } from '../operator/prompt.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import type { Site } from '../recovery/bucket/site.ts'
import { hostsOnly, verb } from './verb.ts'
import type { Node } from '../hosts/node.ts'

interface DestroyOptions {
  readonly yes?: true
  readonly clusterName?: string
  readonly deleteData?: true
  readonly acceptLoss?: true
}

/** Both comparisons with the bucket: one before the brokers stop, and one after. */
class BackupCheck {
  isMade = false
  withoutBackup: readonly string[] = []
  #running: Site | undefined

  async beforeStop(site: Site | undefined): Promise<void> {
    if (site === undefined) return
    if (await (await lastBackup()).finishBackup(site)) this.#running = site
    this.isMade = true
  }

  readonly afterStop = async (): Promise<void> => {
    if (this.#running) this.withoutBackup = await (await lastBackup()).checkStopped(this.#running)
  }
}

const lastBackup = () => import('../recovery/bucket/last-backup.ts')

export const destroy = verb<DestroyOptions>({
  name: 'destroy',
  summary: 'remove the cluster and its data (hosts: --delete-data)',
  description:
    'Stops the cluster and removes it. Asks for the name of the cluster first.\n\n' +
    'On hosts: removes everything that was installed. The data stays with its keys, unless you pass --delete-data.\n' +
    'For a local cluster: deletes the data as well.\n\n' +
    'With a bucket, it deletes no data before the backup has all records.',
  options: [
    new Option('--cluster-name <name>', 'name of the cluster to remove, so that scripts are not asked'),
    hostsOnly(
      new Option('--delete-data', 'also delete the records on every host; only a bucket can restore them'),
    ),
    new Option('--accept-loss', 'do not wait for the backup in the bucket'),
    new Option('--yes', 'do not ask').helpGroup('Options for a local cluster only:'),
  ],
  async hosts({ target, ...options }, { clusterName, deleteData = false, acceptLoss }) {
    const { destroyHosts } = await import('../apply/destroy-hosts.ts')
    const where = target.inventory.nodes.map(({ name }) => name).join(', ')
    const what = deleteData
      ? `removes the cluster from ${where} with ALL ITS DATA`
      : `removes the cluster from ${where}`
    const confirm = (cluster: string): Promise<boolean> =>
      confirmed(what, cluster, clusterName, `--cluster-name ${cluster}`)
    const check = new BackupCheck()
    const beforeDeletion = async (nodes: readonly Node[]): Promise<void> => {
      const { presentSite } = await import('../recovery/bucket/on-hosts.ts')
      await check.beforeStop(acceptLoss ? undefined : await presentSite(nodes, { target, ...options }))
    }
    const result = await destroyHosts(target, {
      ...options,
      deleteData,
      confirm,
      beforeDeletion,
      afterStop: check.afterStop,
    })
    const { withoutBackup } = check
    const { cluster, changes, left } = result
    const bucket = target.clusterFile?.bucket && (target.clusterFile.bucket.url ?? target.inventory.bucket)
    const gone =
      changes.length === 0 ? `0 changed: ${cluster} is not on ${where}` : `${cluster} is gone from ${where}`
    return {
      exitCode: EXIT_CODES.done,
      text: [
        gone,
        ...left.map((line) => `  ${line}`),
        ...staying(bucket, !deleteData || check.isMade || changes.length === 0, withoutBackup),
      ].join('\n'),
      json: { ok: true, ...result, ...(bucket && { bucket, withoutBackup }), changed: changes.length },
    }
  },
  async local(place, { yes = false, clusterName, acceptLoss }) {
    const check = new BackupCheck()
    const confirm = async ({ folder, bucket }: LocalCluster): Promise<boolean> => {
      if (
        !yes &&
        !(await confirmed(`deletes ${folder} with all its data`, CLUSTER_NAME, clusterName, '--yes'))
      )
        return false
      if (bucket === undefined || acceptLoss) return true
      const { siteHere } = await import('../local/restore-local.ts')
      await check.beforeStop(await siteHere(place))
      return true
    }
    const { destroyLocal } = await import('../local/stop-local.ts')
    const result = await destroyLocal({ ...place, confirm, afterStop: check.afterStop })
    const { withoutBackup } = check
    return {
      exitCode: EXIT_CODES.done,
      text: result.deleted
        ? staying(result.bucket, !acceptLoss, withoutBackup, ` --bucket ${result.bucket}`).join('\n')
        : `0 changed: no cluster in ${result.folder}`,
      json: { ok: true, ...result, ...(result.bucket && { withoutBackup }), changed: result.deleted ? 1 : 0 },
    }
  },
})

function staying(
  bucket: string | undefined,
  isChecked: boolean,
  withoutBackup: readonly string[],
  options = '',
): string[] {
  if (bucket === undefined) return []
  return [
    `The backup in ${bucket} stays.${isChecked ? '' : ' IT MAY LACK THE NEWEST RECORDS.'} To restore the cluster from it: npm run provision -- restore --from-bucket${options}`,
    ...(withoutBackup.length === 0
      ? []
      : [
          `These topics have backup.enable=false, so a restore brings them back EMPTY: ${withoutBackup.join(', ')}`,
        ]),
  ]
}

/**
 * `given` is the value of --cluster-name. Without it, asks the person at the terminal. In a script, throws an error that says
 * which option to add.
 */
async function confirmed(
  what: string,
  cluster: string,
  given: string | undefined,
  say: string,
): Promise<boolean> {
  if (given !== undefined) {
    if (given === cluster) return true
    throw new ProvisionError(
      `--cluster-name ${given} is not the name of this cluster, ${cluster}. Nothing was changed.`,
    )
  }
  const answer = await prompt({
    question: `This ${what}. Type the cluster's name, ${cluster}, to continue: `,
    withoutTerminal: `destroy ${what}. Without a terminal it cannot ask you to confirm. Nothing was changed. To confirm, pass ${say}`,
  })
  return answer === cluster
}
