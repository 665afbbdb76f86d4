/**
 * The commands for hosts. Each connects to the hosts, and locks them if it changes something. An error names the host
 * on which it happened, and ends the command.
 */
import { remarksOnRootDisks } from '../steps/device.ts'
import { systemClock } from '../../common/runtime/clock.ts'
import { carryOut, lookAtAll } from './apply.ts'
import { addedBrokers, leavingWithReplicas } from './changed-processes.ts'
import { extraPortsOf } from '../cluster-file/processes.ts'
import { audited } from '../hosts/audit.ts'
import { standingText } from '../cluster/standing.ts'
import { viewCluster } from '../cluster/cluster-view.ts'
import type { Difference } from '../plan/difference.ts'
import { disruptionLines } from '../cluster/disruption.ts'
import { nodesMeant, settingsOf, whileLocked, type HostsTarget } from '../hosts/fleet.ts'
import { bootstrapByListener, bootstrapOf } from '../cluster-file/inventory.ts'
import { differencesOf, lookAtCluster, type ClusterLook } from './look.ts'
import { BROKER_UNIT } from '../commands/host-layout.ts'
import { plannedHosts, type HostsOptions } from './planned-hosts.ts'
import { presentHosts } from '../steps/present-hosts.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { deletedUsersOn } from '../applied/managed.ts'
import type { AppliedRun } from '../applied/record.ts'
import type { Undone } from '../applied/undone.ts'
import { RecordedRun, whileRecorded } from './recorded-run.ts'
import { riskLine, risksOf } from './risks.ts'
import type { Risk } from '../plan/weakening.ts'
import { prepareRestart, controllerLast, disruptionsOf, refuseLastCopies, restartBroker } from './roll.ts'
import { hostsInTurn, scheduleOf, type Stage } from './schedule.ts'
import * as services from '../steps/services.ts'
import type { ServiceStart, PlannedHost, ReleasedHost, ServiceChange } from '../steps/services.ts'
import type { Node } from '../hosts/node.ts'
import { refuseHarmfulStart } from '../steps/next-start.ts'
import { admitFirstUser, firstUserDifference } from './users-on-hosts.ts'
import type { Credentials } from '../users/manage.ts'
import { rollOptions, withHosts, type ChangingOptions } from './with-hosts.ts'
import { plannedMode, processesOf } from '../plan/plan.ts'
import type { SecurityMode } from '../cluster-file/security.ts'
import { wantedCompanions } from '../steps/companions/list.ts'
import { refuseLockedOutTokens } from './shared-users.ts'
import { unreachableIssuers } from '../steps/oauth-keys.ts'
import { syncLines, type DiskSync } from '../plan/disk-sync.ts'
import { diskSyncsOf, knownSyncs } from '../steps/disk-syncs.ts'
import { withTopicsFirst } from './topics-first.ts'

export interface ProvisionHostsResult {
  readonly cluster: string
  readonly clusterId: string
  readonly bootstrap: readonly string[]
  /** The addresses for clients in other networks, by listener. */
  readonly bootstrapByListener: Readonly<Record<string, readonly string[]>>
  /** How many brokers each node runs. */
  readonly processes: number
  /** Further ports that clients must reach. Only if the nodes run several brokers. */
  readonly extraPorts?: readonly number[]
  /** Brokers that this run has added to running nodes, if any. They have no replicas yet. */
  readonly addedBrokers?: readonly number[]
  /** The differences that were removed. Empty if there were none. */
  readonly changes: readonly Difference[]
  /** The changes among them that `plan` marks. */
  readonly risks: readonly Risk[]
  readonly diskSyncs: readonly DiskSync[]
  readonly started: readonly UnitOnNode[]
  readonly restarted: readonly UnitOnNode[]
  /** Users, topics and secrets that differ from cluster.yaml, and are left to the operator. */
  readonly remarks: readonly string[]
  /** Users that have just left cluster.yaml, and still have permissions, if there are any. */
  readonly deletedUsers?: readonly string[]
  /** Why changes of companions have failed, if any have. The cluster itself is complete. */
  readonly serviceFailures?: readonly { readonly service: string; readonly message: string }[]
  /** The messages of Connect among them. */
  readonly connectFailures?: readonly string[]
  /** This run has created the cluster. */
  readonly isNew?: true
  /** Only from the run that has created a secure cluster. */
  readonly firstUser?: Credentials
}

export interface UnitOnNode {
  readonly node: number
  readonly unit: string
}

/** What is done at the same time on these nodes. */
export interface PlannedStage {
  readonly nodes: readonly number[]
  readonly what: Stage['what']
  /** The steps whose changes are made then. */
  readonly steps: readonly string[]
  /** The services that are started or restarted. */
  readonly units: readonly string[]
}

export interface HostsPlan {
  readonly cluster: string
  readonly security: SecurityMode
  /** How many brokers each node will run. */
  readonly processes: number
  readonly nodes: readonly { readonly id: number; readonly name: string }[]
  readonly differences: readonly Difference[]
  readonly services: readonly ServiceChange[]
  /** What `apply` does, in this order. */
  readonly order: readonly PlannedStage[]
  /** What the restarts would make unavailable, in words. `apply` refuses them for this reason. */
  readonly unavailable: readonly string[]
  /** Brokers that would leave with their replicas, in words. `apply` refuses that. */
  readonly leaving: readonly string[]
  /** Changes that delete records, weaken security or go back to an older release. */
  readonly risks?: readonly Risk[]
  /** Changes of other checkouts that this one would undo unseen. `apply` refuses that. */
  readonly undone?: readonly Undone[]
  /** The last run that has changed the cluster. */
  readonly lastRun?: AppliedRun | null
  /** The sync times of the mounted data disks. */
  readonly diskSyncs?: readonly DiskSync[]
  readonly remarks: readonly string[]
}

/** Makes every host match cluster.yaml. A second run changes nothing. Throws ProvisionError. */
export async function provisionHosts(
  target: HostsTarget,
  options: ChangingOptions,
): Promise<ProvisionHostsResult> {
  await checkClientOptions(target)
  return withHosts(target, options, (nodes) =>
    whileRecorded(nodes, target, options, 'apply', async (run, roll) => {
      await run.refuseStaleFile()
      const hosts = await plannedHosts(nodes, target, options)
      const back = await run.refuseStaleRelease(hosts)
      const { cluster, nodes: all } = target.inventory
      const look = withTopicsFirst(
        hosts,
        await lookAtAll(hosts, settingsOf(target), roll),
        settingsOf(target),
      )
      if (look.view === undefined && hosts.length < all.length)
        throw new ProvisionError('a new cluster needs all of its hosts. Nothing was changed.')
      refuseLockedOutTokens(look, settingsOf(target))
      const risks = risksOf(hosts, look, settingsOf(target), back)
      for (const risk of risks) options.progress.line(`  ${riskLine(risk)}`)
      const deletedUsers = await deletedUsersOn(hosts[0]!, settingsOf(target), look.view?.image)
      run.applies()
      const serviceFailures: { service: string; message: string }[] = []
      const onCompanionFailure = (service: string, message: string): void =>
        void serviceFailures.push({ service, message })
      const { changes, deeds, clusterId } = await carryOut(
        hosts,
        look,
        { ...roll, onCompanionFailure },
        'apply',
      )
      const connectFailures = serviceFailures.flatMap(({ service, message }) =>
        service === 'connect' ? message : [],
      )
      const bootstrap = bootstrapOf(target.inventory)
      const others = bootstrapByListener(target.inventory)
      const ofIssuers = await unreachableIssuers(hosts, settingsOf(target))
      const { firstUser, remarks = [] } = look.users ?? {}
      const users =
        firstUser === undefined ? { remarks } : await admitFirstUser(hosts, target, firstUser, roll)
      return {
        cluster,
        clusterId,
        bootstrap,
        bootstrapByListener: others,
        ...brokersOf(hosts, look, [bootstrap, ...Object.values(others)].flat()),
        changes,
        risks,
        diskSyncs: [...knownSyncs(hosts), ...(await syncsOfNewDisks(hosts, options))],
        ...sorted(deeds),
        ...users,
        remarks: [
          ...users.remarks,
          ...(look.applyRemarks ?? []),
          ...unencrypted(hosts, target),
          ...ofIssuers,
        ],
        ...(look.view === undefined && { isNew: true }),
        ...(deletedUsers.length > 0 && { deletedUsers }),
        ...(serviceFailures.length > 0 && { serviceFailures }),
        ...(connectFailures.length > 0 && { connectFailures }),
      }
    }),
  )
}

/**
 * Returns what `provisionHosts` would do. Changes nothing and takes no lock. `verify` reads all files of the releases
 * on the hosts.
 */
export async function planHosts(
  target: HostsTarget,
  options: HostsOptions & { readonly verify?: boolean },
): Promise<HostsPlan> {
  await checkClientOptions(target)
  return withHosts(target, options, async (nodes) => {
    const file = settingsOf(target)
    const run = await RecordedRun.on(nodes, target, options, 'plan')
    const undone = await run.undoneByFile()
    const hosts = await plannedHosts(nodes, target, options).catch((error: unknown) => {
      // An outdated file is the likelier cause, and its fix comes first.
      run.refuse(undone)
      throw error
    })
    const [look, releases] = await options.progress.step('inspect', () =>
      Promise.all([
        lookAtCluster(hosts, file, { report: () => {}, verify: options.verify === true }).then((found) =>
          withTopicsFirst(hosts, found, file),
        ),
        run.lookAtReleases(hosts),
      ]),
    )
    return {
      cluster: target.inventory.cluster,
      security: plannedMode(hosts[0]!.plan),
      processes: processesOf(hosts[0]!.plan.settings),
      nodes: hosts.map(({ inventory: { id, name } }) => ({ id, name })),
      differences: [...differencesOf(look), ...firstUserDifference(hosts, look.users?.firstUser)],
      services: look.services,
      order: orderOf(hosts, look),
      unavailable: unavailableDuring(hosts, look),
      leaving: leavingWithReplicas(hosts, look),
      risks: risksOf(hosts, look, file, releases.back),
      undone: [...undone, ...releases.undone],
      lastRun: run.record.runs.at(-1) ?? null,
      diskSyncs: knownSyncs(hosts),
      remarks: [...look.remarks, ...unencrypted(hosts, target), ...roomForMore(hosts[0]!)],
    }
  })
}

/**
 * Restarts the nodes' brokers, one node at a time, the controller's last. With `only`, restarts only that node, and other
 * hosts may be unreachable. Throws ProvisionError instead of a restart that would make partitions unavailable.
 */
export async function restartHosts(
  target: HostsTarget,
  options: ChangingOptions,
  only?: number,
): Promise<readonly UnitOnNode[]> {
  nodesMeant(target, only)
  const { progress } = options
  const restart = (nodes: readonly Node[]): Promise<readonly UnitOnNode[]> =>
    whileLocked(nodes, 'restart', async (assertLocked) => {
      const hosts = await presentHosts(nodes, only)
      const those = hosts.filter(({ inventory }) => only === undefined || inventory.id === only)
      const roll = rollOptions(options, assertLocked)
      const view = await viewCluster(hosts[0]!, services.nodesOf(hosts))
      refuseLastCopies(those, view, roll)
      await Promise.all(those.map((host) => refuseHarmfulStart(host, BROKER_UNIT)))
      const restarted: ServiceStart[] = []
      const meant = (node: number): string[] =>
        those.some(({ inventory }) => inventory.id === node) ? [`restart ${BROKER_UNIT}`] : []
      const made = (node: number): string[] =>
        restarted.filter((unit) => unit.node === node).map(({ unit }) => `restarted ${unit}`)
      await audited(nodes, 'restart', systemClock, meant, made, async () => {
        for (const host of controllerLast(those, view.image)) {
          const node = host.inventory.id
          await progress.step(`node ${node}`, async (result) => {
            const image = await prepareRestart(hosts, host, roll)
            assertLocked()
            const after = await restartBroker(hosts, host, image, roll, restarted)
            result(`restarted; ${standingText(services.nodesOf([host])[0]!, after)}`)
          })
        }
      })
      return sorted(restarted).restarted
    })
  return withHosts(target, options, restart, (id) => only !== undefined && id !== only)
}

/** A mistake in a companion's files shows even if no host can be reached. */
async function checkClientOptions(target: HostsTarget): Promise<void> {
  await wantedCompanions(target, (settingsOf(target).security ?? 'none') !== 'none')
}

/** Preflight could not measure the disks that this run has mounted. */
async function syncsOfNewDisks(
  hosts: readonly ReleasedHost[],
  { progress }: HostsOptions,
): Promise<DiskSync[]> {
  const measured = await Promise.all(
    hosts.flatMap((host) => (host.diskSyncs ? diskSyncsOf(host, host.diskSyncs) : [])),
  )
  for (const line of syncLines(measured.flat())) progress.line(line)
  return measured.flat()
}

function brokersOf(
  hosts: readonly PlannedHost[],
  look: ClusterLook,
  bootstrap: readonly string[],
): Pick<ProvisionHostsResult, 'processes' | 'extraPorts' | 'addedBrokers'> {
  const processes = processesOf(hosts[0]!.plan.settings)
  const added = addedBrokers(look)
  return {
    processes,
    ...(processes > 1 && { extraPorts: extraPortsOf(bootstrap, processes) }),
    ...(added.length > 0 && { addedBrokers: added }),
  }
}

function roomForMore({ plan, automaticProcesses = 1 }: ReleasedHost): string[] {
  const processes = processesOf(plan.settings)
  if (automaticProcesses <= processes) return []
  return [
    `the hosts have cores for ${automaticProcesses} brokers each, but run ${processes}. To use them: npm run provision -- set-brokers auto`,
  ]
}

function orderOf(hosts: readonly PlannedHost[], look: ClusterLook): PlannedStage[] {
  const stages = scheduleOf(hosts, look).map((stage): PlannedStage => {
    const { what } = stage
    if (stage.what === 'start')
      return { what, nodes: stage.services.map(({ node }) => node), steps: [], units: [stage.unit] }
    const concerned = stage.what === 'restart' ? [stage.host] : stage.changes.map(({ host }) => host)
    return {
      what,
      nodes: [...new Set(concerned.map(({ inventory }) => inventory.id))],
      steps: [...new Set(stage.changes.map(({ step }) => step))],
      units: stage.what === 'restart' ? stage.units : [],
    }
  })
  return stages.filter(({ nodes }) => nodes.length > 0)
}

export function unavailableDuring(hosts: readonly PlannedHost[], look: ClusterLook): string[] {
  const image = look.view?.image
  if (image === undefined) return []
  return hostsInTurn(hosts, look.services, BROKER_UNIT).flatMap((host) =>
    disruptionLines(disruptionsOf(host, image)),
  )
}

function sorted(deeds: readonly ServiceStart[]): Pick<ProvisionHostsResult, 'started' | 'restarted'> {
  const those = (wanted: ServiceStart['what']): UnitOnNode[] =>
    deeds.filter(({ what }) => what === wanted).map(({ node, unit }) => ({ node, unit }))
  return { started: those('started'), restarted: those('restarted') }
}

/** The operator of a secure cluster may expect encryption at rest, too. */
function unencrypted(hosts: readonly ReleasedHost[], target: HostsTarget): string[] {
  return plannedMode(hosts[0]!.plan) === 'none' ? [] : remarksOnRootDisks(hosts, settingsOf(target))
}
