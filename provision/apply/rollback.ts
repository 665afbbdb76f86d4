/**
 * Returns the hosts to the release that was in use before, with the settings and units that it was started with. All of
 * this lies on the hosts. So a rollback needs neither the checkout that made the release nor the old cluster.yaml. If
 * cluster.yaml names a release, the rollback writes the earlier one there. Like every rolling restart, it changes one
 * node at a time.
 */
import { carryOut, type Done } from './apply.ts'
import { beginRollback, endRollback, lookAtRelease, parseRelease } from '../commands/release.ts'
import type { ClusterFile } from '../cluster-file/cluster-file.ts'
import type { Difference, Pending } from '../plan/difference.ts'
import type { HostsTarget } from '../hosts/fleet.ts'
import { withUsableEtcd } from '../steps/kept-etcd.ts'
import { keptHost, usedBy } from '../steps/kept-host.ts'
import { refuseStrandedReplicas } from '../steps/kept-processes.ts'
import { refuseUnknownTiering } from '../steps/kept-tiering.ts'
import { refuseUnknownTopicKeys } from '../steps/kept-topic-keys.ts'
import { firstView, type ClusterLook, type PlannedChange, type StepName } from './look.ts'
import { HOME } from '../commands/host-layout.ts'
import type { PlannedNode } from '../cluster-file/inventory.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { refreshCompanions } from './companions.ts'
import { whileRecorded } from './recorded-run.ts'
import { whileNamed } from './release-meant.ts'
import { isHalfWay, rollbackTarget, type HostReleases } from '../release/rollback-target.ts'
import type { RollOptions } from './roll.ts'
import { addressesOf } from '../steps/addresses.ts'
import { switchTo } from '../steps/release.ts'
import { lookAtServices, type ServiceStart, type PlannedHost } from '../steps/services.ts'
import { lookAtServiceSettings } from '../steps/settings.ts'
import type { Node } from '../hosts/node.ts'
import { lookAtUnits, unitStates } from '../steps/units.ts'
import { needsHosts, tellLeft, withHosts, type Away, type ChangingOptions } from './with-hosts.ts'
import { propertiesOn } from '../cluster/security-mode.ts'
import { noBackupText } from '../steps/bucket.ts'
import { refuseLostBucket } from './lost-bucket.ts'

export interface RollbackResult {
  /** The release that all nodes use now. */
  readonly release: string
  readonly changes: readonly Difference[]
  readonly deeds: readonly ServiceStart[]
}

/** Goes on without unreachable hosts if the others show which upgrade to undo. */
export function rollbackHosts(target: HostsTarget, options: ChangingOptions): Promise<RollbackResult> {
  const back = async (nodes: readonly Node[], away: Away): Promise<RollbackResult> => {
    const missing = away.size === 0 ? undefined : needsHosts(away, options)
    const done = await whileRecorded(nodes, target, options, 'rollback', async (_run, roll) => {
      const result = await rollBack(nodes, roll, target.inventory.nodes, missing, target.clusterFile)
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
): Promise<RollbackResult> {
  const { hosts, look, release } = await options.progress.step('look', async (result) => {
    const used = await Promise.all(nodes.map(usedBy))
    if (missing !== undefined && !isHalfWay(used)) {
      throw new ProvisionError(
        `the other nodes all use ${used[0]!.current}. If an upgrade reached only the missing node, a rollback would take the others back too far.\n${missing.message}`,
      )
    }
    const release = rollbackTarget(used)
    const kept = await Promise.all(nodes.map((node, index) => keptHost(node, places, used[index]!, release)))
    const hosts = await withUsableEtcd(kept, () => ({ id: release }), places, options.progress)
    if (await refuseLostBucket(hosts, await propertiesOn(nodes)))
      options.progress.line(`  !! ${noBackupText(release)}`)
    const look = await lookBack(hosts, used, release)
    await refuseStrandedReplicas(nodes[0]!, release, places, look.view?.image)
    await refuseUnknownTopicKeys(nodes[0]!, release, look.view?.image)
    await refuseUnknownTiering(nodes[0]!, release, look.view?.image)
    result(`back to ${release}; ${look.services.length} services to start with it`)
    return { hosts, look, release }
  })
  const done: Done = { changes: [], deeds: [] }
  await whileNamed(file, [release], done, 'rollback', () => carryOut(hosts, look, options, 'rollback', done))
  options.assertLocked()
  await Promise.all(nodes.map(({ host }) => host.run(endRollback(HOME))))
  return { release, ...done }
}

async function lookBack(
  hosts: readonly PlannedHost[],
  used: readonly HostReleases[],
  release: string,
): Promise<ClusterLook> {
  const [view, ...looks] = await Promise.all([
    firstView(hosts),
    ...hosts.map(async (host, index) => {
      const asked = unitStates(host)
      const [units, addresses, , settings, files] = await Promise.all([
        asked,
        addressesOf(host),
        refuseAltered(host, release),
        lookAtServiceSettings(host, host.plan),
        lookAtUnits(host, host.plan, asked),
      ])
      const due = (step: StepName, pendings: readonly Pending[]): PlannedChange[] =>
        pendings.map((pending) => ({ host, step, pending }))
      const switching = used[index]!.current === release ? [] : switchBack(host, used[index]!, release)
      const changes = [...due('release', switching), ...due('settings', settings), ...due('units', files)]
      return { host, units, addresses, changes }
    }),
  ])
  return {
    view,
    changes: looks.flatMap(({ changes }) => changes),
    services: looks.flatMap(({ host, ...state }) => lookAtServices(host, state, view)),
    remarks: [],
  }
}

/**
 * First records the target on the host. Otherwise, after a killed run, the next one would take the rollback for
 * finished and go back one release more.
 */
function switchBack({ host }: Node, { current, backTo }: HostReleases, release: string): Pending[] {
  const begin: Pending = {
    kind: 'release',
    name: 'rollback',
    before: null,
    after: release,
    done: `started the rollback to ${release}`,
    carryOut: async () => void (await host.run(beginRollback(HOME, release))),
  }
  return [...(backTo === release ? [] : [begin]), switchTo(host, release, current, 'back')]
}

async function refuseAltered({ host }: Node, release: string): Promise<void> {
  const found = parseRelease((await host.run(lookAtRelease(HOME, release))).stdout)
  if (found.present && found.altered.length === 0) return
  const what = found.present ? `was altered (${found.altered.join(', ')})` : 'is missing'
  throw new ProvisionError(
    `${host.name}: release ${release} ${what}. To bring it back, run this in its checkout: npm run provision -- upgrade`,
  )
}
