/** `destroy` removes the cluster. On hosts, the data stays unless --delete-data is given. */
import process from 'node:process'

import { Option } from 'commander'

import { CLUSTER_NAME } from '../local/local-cluster.ts'
import { destroyLocal } from '../local/stop-local.ts'
import { EXIT_CODES } from '../operator/outcome.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { hostsOnly, verb } from './verb.ts'

interface DestroyOptions {
  readonly yes?: true
  readonly clusterName?: string
  readonly deleteData?: true
}

export const destroy = verb<DestroyOptions>({
  name: 'destroy',
  summary: 'remove the cluster; deletes its data on this machine, but on hosts only with --delete-data',
  description:
    'Stops the cluster and removes it. Asks for the name of the cluster first.\n\n' +
    'On hosts: removes everything that was installed. The data stays with its keys, unless you pass --delete-data.\n' +
    'On this machine: deletes the data as well.',
  options: [
    new Option('--cluster-name <name>', 'name of the cluster to remove, so that scripts are not asked'),
    hostsOnly(
      new Option('--delete-data', 'also delete the records on every host; only a bucket brings them back'),
    ),
    new Option('--yes', 'do not ask').helpGroup('Options for this machine only:'),
  ],
  async hosts({ target, ...options }, { clusterName, deleteData = false }) {
    const { destroyHosts } = await import('../apply/destroy-hosts.ts')
    const where = target.inventory.nodes.map(({ name }) => name).join(', ')
    const what = deleteData
      ? `removes the cluster from ${where} with ALL ITS DATA`
      : `removes the cluster from ${where}`
    const confirm = (cluster: string): Promise<boolean> =>
      confirmed(what, cluster, clusterName, `--cluster-name ${cluster}`)
    const result = await destroyHosts(target, { ...options, deleteData, confirm })
    const { cluster, changes, left } = result
    const bucket = target.clusterFile?.bucket && (target.clusterFile.bucket.url ?? target.inventory.bucket)
    const gone =
      changes.length === 0 ? `0 changed: ${cluster} is not on ${where}` : `${cluster} is gone from ${where}`
    return {
      exitCode: EXIT_CODES.done,
      text: [gone, ...left.map((line) => `  ${line}`), ...staying(bucket)].join('\n'),
      json: { ok: true, ...result, ...(bucket && { bucket }), changed: changes.length },
    }
  },
  async local(place, { yes = false, clusterName }) {
    const confirm = async ({ folder }: { readonly folder: string }): Promise<boolean> =>
      yes || confirmed(`deletes ${folder} with all its data`, CLUSTER_NAME, clusterName, '--yes')
    const result = await destroyLocal({ ...place, confirm })
    return {
      exitCode: EXIT_CODES.done,
      text: result.deleted
        ? staying(result.bucket, ` --bucket ${result.bucket}`).join('')
        : `0 changed: no cluster in ${result.folder}`,
      json: { ok: true, ...result, changed: result.deleted ? 1 : 0 },
    }
  },
})

function staying(bucket: string | undefined, options = ''): string[] {
  if (bucket === undefined) return []
  return [
    `The backup in ${bucket} stays. To bring the cluster back from it: npm run provision -- restore --from-bucket${options}`,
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
  if (!process.stdin.isTTY) {
    throw new ProvisionError(
      `destroy ${what}. Without a terminal it cannot ask you to confirm. Nothing was changed. To confirm, pass ${say}`,
    )
  }
  const { question } = await import('zx')
  const asked = `This ${what}. Type the cluster's name, ${cluster}, to go on: `
  return (await question(asked, { output: process.stderr })).trim() === cluster
}
