/**
 * Returns the hosts to the release that was in use before, with its units and with the brokers' present settings. All of
 * this lies on the hosts. So a rollback needs neither the checkout that made the release nor the old cluster.yaml. If
 * cluster.yaml names a release, the rollback writes the earlier one there. Like every rolling restart, it changes one
 * node at a time.
 */
import type { ClusterFile } from '../cluster-file/cluster-file.ts'
import type { PlannedNode } from '../cluster-file/inventory.ts'
import { HOME } from '../commands/host-layout.ts'
import { endRollback } from '../commands/release.ts'
import type { HostsTarget } from '../hosts/fleet.ts'
import type { Node } from '../hosts/node.ts'
import type { ProvisionError } from '../operator/provision-error.ts'
import type { Difference } from '../plan/difference.ts'
import { releaseFrom } from '../steps/named-release.ts'
import type { ServiceChange, ServiceStart } from '../steps/services.ts'
import { carryOut, type Done } from './apply.ts'
import { refreshCompanions } from './companions.ts'
import { differencesOf } from './look.ts'
import { cacheOf, ROOT, type HostsOptions } from './planned-hosts.ts'
import { whileRecorded } from './recorded-run.ts'
import { whileNamed } from './release-meant.ts'
import { unavailableDuring } from './apply-hosts.ts'
import type { RollOptions } from './roll.ts'
import {
  lookBack,
  noticeLines,
  type Circumstances,
  type RollbackLook,
  type RollbackNotice,
} from './rollback-look.ts'
import { needsHosts, tellLeft, withHosts, type Away, type ChangingOptions } from './with-hosts.ts'
import { nodeSections } from './plan-text.ts'

export interface RollbackResult extends RollbackNotice {
  readonly changes: readonly Difference[]
  readonly deeds: readonly ServiceStart[]
}

export interface RollbackPreview extends RollbackNotice {
  readonly nodes: readonly { readonly id: number; readonly name: string }[]
  readonly differences: readonly Difference[]
  readonly services: readonly ServiceChange[]
  /** What the restarts would make unavailable, in words. */
  readonly unavailable: readonly string[]
  /** The command for this rollback. */
  readonly command: string
}

/** Goes on without unreachable hosts if the others show which upgrade to undo. */
export function rollbackHosts(target: HostsTarget, options: ChangingOptions): Promise<RollbackResult> {
  const back = async (nodes: readonly Node[], away: Away): Promise<RollbackResult> => {
    const missing = away.size === 0 ? undefined : needsHosts(away, options)
    const done = await whileRecorded(nodes, target, options, 'rollback', async (_run, roll) => {
      const result = await rollBack(
        nodes,
        roll,
        target.inventory.nodes,
        missing,
        target.clusterFile,
        fetching(options, target.clusterFile),
      )
      return { ...result, changes: [...result.changes, ...(await refreshCompanions(nodes, target, roll))] }
    })
    tellLeft([...away.keys()], options.progress)
    return done
  }
  return withHosts(target, options, back, () => true)
}

/**
 * Throws ProvisionError before any change if there is no release to go back to. `places` are all nodes of the cluster.
 * `missing` is thrown if only unreachable hosts could show what to undo. `file` is the cluster.yaml that may name the
 * release.
 */
export async function rollBack(
  nodes: readonly Node[],
  options: RollOptions,
  places: readonly PlannedNode[] = nodes.map(({ inventory }) => inventory),
  missing?: ProvisionError,
  file?: ClusterFile,
  fetch = fetching(options, file),
): Promise<RollbackResult> {
  const { progress } = options
  const { hosts, look, notice } = await lookStep(nodes, {
    progress,
    places,
    missing,
    file,
    fetch,
  })
  for (const line of noticeLines(notice)) progress.line(`  ${line}`)
  const done: Done = { changes: [], deeds: [] }
  await whileNamed(file, [notice.release], done, 'rollback', () =>
    carryOut(hosts, look, options, 'rollback', done),
  )
  options.assertLocked()
  await Promise.all(nodes.map(({ host }) => host.run(endRollback(HOME))))
  return { ...notice, ...done }
}

/** Returns what `rollbackHosts` would do to brokers and quorum. Changes nothing and takes no lock. */
export function previewRollback(target: HostsTarget, options: HostsOptions): Promise<RollbackPreview> {
  const { inventory, clusterFile: file } = target
  const preview = async (nodes: readonly Node[], away: Away): Promise<RollbackPreview> => {
    const missing = away.size === 0 ? undefined : needsHosts(away, options)
    return previewOf(
      await lookStep(nodes, {
        ...options,
        places: inventory.nodes,
        missing,
        file,
        fetch: fetching(options, file),
      }),
    )
  }
  return withHosts(target, options, preview, () => true)
}

export function previewOf({ hosts, look, notice }: RollbackLook): RollbackPreview {
  const nodes = hosts.map(({ inventory: { id, name } }) => ({ id, name }))
  const unavailable = unavailableDuring(hosts, look)
  return {
    ...notice,
    nodes,
    differences: differencesOf(look),
    services: look.services,
    unavailable,
    command: 'npm run provision -- rollback',
  }
}

export function previewText(preview: RollbackPreview, output: { readonly isTTY?: boolean }): string {
  return [
    ...nodeSections(preview, output),
    `A rollback goes to release ${preview.release}:`,
    ...noticeLines(preview).map((line) => `  ${line}`),
    ...preview.unavailable.map((line) => `  !! refused without --accept-unavailable: ${line}`),
    '  The web UI and the other services restart with that release too.',
    `Nothing was changed. To roll back: ${preview.command}`,
  ].join('\n')
}

function lookStep(nodes: readonly Node[], circumstances: Circumstances): Promise<RollbackLook> {
  return circumstances.progress.step('inspect', async (result) => {
    const found = await lookBack(nodes, circumstances)
    result(`back to ${found.notice.release}; ${found.look.services.length} services to start with it`)
    return found
  })
}

function fetching(
  { progress, root = ROOT, cache }: HostsOptions,
  file: ClusterFile | undefined,
): Circumstances['fetch'] {
  const report = (line: string): void => progress.line(`  ${line}`)
  return (holder, id) =>
    releaseFrom(holder, id, { cache: cache ?? cacheOf(root, file ?? { path: 'cluster.yaml' }), report })
}
