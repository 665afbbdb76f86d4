/**
 * Brings the release of this checkout to the hosts, one node at a time, with its units and nothing else. Other
 * differences stay and are reported.
 *
 * Edits of cluster.yaml that were not applied stop the upgrade, because its restarts would activate them. Settings that
 * the new release writes differently are part of the upgrade.
 *
 * Brokers that are too old to run beside the new ones all stop first (release/versions.ts).
 */
import { parseProperties } from '../../common/properties/properties-file.ts'
import { nounFor } from '../../common/runtime/words.ts'
import { carryOut, lookAtAll, type Done } from './apply.ts'
import { backUpBefore } from '../cluster/backups.ts'
import type { ClusterFile } from '../cluster-file/cluster-file.ts'
import { describeDifference, type Difference } from '../plan/difference.ts'
import { settingsOf, type HostsTarget } from '../hosts/fleet.ts'
import type { ClusterLook, PlannedChange } from './look.ts'
import { propertiesByRelease } from '../steps/named-release.ts'
import { isInterruption } from '../operator/outcome.ts'
import { refreshCompanions } from './companions.ts'
import { awaitConnectors, runningConnectors } from './connectors-run.ts'
import { BROKER_UNIT, CONFIG_FILES } from '../commands/host-layout.ts'
import { settingsWithoutTrust, type HostsOptions } from './planned-hosts.ts'
import { knownSyncs } from '../steps/disk-syncs.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { below, whileRecorded } from './recorded-run.ts'
import { whileNamed } from './release-meant.ts'
import type { RollOptions } from './roll.ts'
import { defaultText, differingKeys } from '../plan/settings-in-effect.ts'
import { KIT_BEFORE, TOO_OLD_PAGE, UPGRADE_WITH_STOP } from '../release/versions.ts'
import { refuseLockedOutTokens } from './shared-users.ts'
import { returnLeaderships } from './start-and-stop.ts'
import type { ServiceChange, ServiceStart, ReleasedHost } from '../steps/services.ts'
import { textsOn } from '../steps/settings.ts'
import type { Node } from '../hosts/node.ts'
import { readUpgradeNotes, upgradeNotesLines, type UpgradeNotes } from './upgrade-notes.ts'
import { withHosts, type ChangingOptions } from './with-hosts.ts'
import { companionNamed } from '../cluster-file/companions/list.ts'

export interface UpgradeResult {
  /** The releases that the nodes use now, one for each architecture. */
  readonly releases: readonly string[]
  readonly changes: readonly Difference[]
  readonly deeds: readonly ServiceStart[]
  /** Other differences, which were not changed. */
  readonly left: readonly Difference[]
}

/** Throws ProvisionError. If some nodes already use the new release, the error names them and says how to go back. */
export function upgradeHosts(
  target: HostsTarget,
  options: ChangingOptions,
): Promise<UpgradeResult & UpgradeNotes & Pick<ReleasedHost, 'diskSyncs'>> {
  return withHosts(target, { ...options, takesOldNodes: true }, (nodes, _away, old) =>
    whileRecorded(nodes, target, options, 'upgrade', async (run, roll) => {
      const notes = await readUpgradeNotes(nodes, old, options.root)
      for (const line of upgradeNotesLines(notes)) options.progress.line(line)
      if (notes.stopsBrokers) refuseStop(options)
      const hosts = await run.plannedHosts(nodes, target)
      const found = await lookAtAll(hosts, settingsOf(target), roll)
      refuseLockedOutTokens(found, settingsOf(target))
      const look = notes.stopsBrokers ? withStop(hosts, found) : found
      // An old cluster may be stopped, and unable to start before it is upgraded.
      const hasQuorum = look.stopsAll ? look.view?.image : look.view
      if (hasQuorum && look.changes.some(isOfRelease)) await backUpBefore(nodes, options.progress)
      run.applies(below('broker', 'quorum', 'listeners', 'oauth', 'proxy', 'security'))
      // An edit cannot be applied to old nodes first, so it comes with the stop.
      const edits = look.changes.some(isSetting) && !look.stopsAll ? await editsOf(nodes, target) : []
      const connectors = await runningConnectors(nodes)
      const upgraded = await upgradeTo(hosts, look, roll, { file: settingsOf(target), edits })
      const ofCompanions = await refreshCompanions(nodes, target, roll, { installs: true })
      if (look.stopsAll) await returnLeaderships(hosts, roll)
      const changes = [...upgraded.changes, ...ofCompanions]
      if (changes.length > 0) await awaitConnectors(nodes, connectors, roll)
      return { ...notes, ...upgraded, changes, diskSyncs: knownSyncs(hosts) }
    }),
  )
}

/** Changes nothing and takes no lock. */
export function previewUpgrade(target: HostsTarget, options: HostsOptions): Promise<UpgradeNotes> {
  return withHosts(target, { ...options, takesOldNodes: true }, (nodes, _away, old) =>
    readUpgradeNotes(nodes, old, options.root),
  )
}

/** The notes have just said why the brokers must stop. */
function refuseStop({ acceptUnavailable, without = [] }: ChangingOptions): void {
  if (without.length > 0)
    throw new ProvisionError(
      `this upgrade needs all nodes, because node ${without.join(', ')} would come back with its old release. Nothing was changed. ` +
        `To replace a lost node first, use ${KIT_BEFORE}: ${TOO_OLD_PAGE}`,
    )
  if (!acceptUnavailable)
    throw new ProvisionError(
      `this upgrade would stop all brokers. Nothing was changed. To accept that: ${UPGRADE_WITH_STOP}`,
    )
}

/** Returns the look with a stop of all brokers in the place of their turns. Throws ProvisionError if they could not start again. */
export function withStop(hosts: readonly ReleasedHost[], look: ClusterLook): ClusterLook {
  if (look.withheld !== undefined) throw new ProvisionError(look.withheld)
  const brokers = hosts.map(({ inventory }): ServiceChange => ({
    node: inventory.id,
    unit: BROKER_UNIT,
    what: 'start',
    because: 'the upgrade stops it',
    atOnce: true,
  }))
  const members = look.services
    .filter(({ unit }) => unit !== BROKER_UNIT)
    .map((one) => ({ ...one, atOnce: true }))
  return { ...look, stopsAll: true, services: [...members, ...brokers] }
}

/** Tells edits of cluster.yaml from settings that the new release writes differently. Without it, all differences are edits. */
export interface Keeping {
  readonly file: ClusterFile
  /** Edits of cluster.yaml that were not applied yet, as lines for people. */
  readonly edits: readonly string[]
}

/** Returns a line for each node whose settings are not what its present release writes for this cluster.yaml. */
async function editsOf(nodes: readonly Node[], target: HostsTarget): Promise<readonly string[]> {
  const settings = await settingsWithoutTrust(nodes, target)
  const found = await Promise.all(
    nodes.map(async (node) => {
      const planned = await propertiesByRelease(node, settings)
      if (planned === undefined) return []
      const [present, wanted] = [
        parseProperties((await textsOn(node)).serverProperties),
        parseProperties(planned),
      ]
      // A rollback writes today's safer defaults into the file. The upgrade removes such a line, and its value stays.
      const keys = differingKeys(present, wanted).filter(
        (key) => wanted.has(key) || present.get(key) !== defaultText(key),
      )
      return keys.length === 0 ? [] : [`  ${node.host.name}: ${keys.join(', ')}`]
    }),
  )
  return found.flat()
}

/** Carries out only the part of a look that belongs to the release. */
export async function upgradeTo(
  hosts: readonly ReleasedHost[],
  look: ClusterLook,
  options: RollOptions,
  keeping?: Keeping,
): Promise<UpgradeResult> {
  if (look.view === undefined) {
    throw new ProvisionError(
      'there is no cluster on these hosts to upgrade. To make one: npm run provision. ' +
        'To restore a lost one: npm run provision -- restore --from-bucket',
    )
  }
  refuseEdits(look.changes, keeping)
  // The release in use may have left out the bucket of cluster.yaml.
  const getsBucket = look.changes.some(
    (one) => isSetting(one) && one.pending.diff?.some((line) => line.startsWith('+bucket.url=')),
  )
  const isDue = (change: PlannedChange): boolean =>
    isOfRelease(change) ||
    (getsBucket && ['probe', 'bucket', 'secrets'].includes(change.step)) ||
    (keeping !== undefined && isSetting(change))
  const [due, others] = [
    look.changes.filter(isDue),
    look.changes.filter((one) => !isDue(one) && !followsRelease(one)),
  ]
  const done: Done = { changes: [], deeds: [] }
  const releases = [...new Set(hosts.map(({ release }) => release.id))]
  // Under this name, an interruption advises no rollback.
  const verb = look.stopsAll ? 'upgrade with a stop' : 'upgrade'
  const roll = (): Promise<unknown> => carryOut(hosts, { ...look, changes: due }, options, verb, done)
  await whileNamed(keeping?.file, releases, done, 'upgrade', roll).catch((error: unknown) => {
    throw look.stopsAll ? withTheWayOn(error) : withTheWayBack(hosts, done, error)
  })
  return {
    ...done,
    releases,
    left: others.map(({ host, step, pending }) => describeDifference(host.inventory.id, step, pending)),
  }
}

function isOfRelease({ step }: PlannedChange): boolean {
  return step === 'release' || step === 'units'
}

/** Companions get their release afterwards. Only edits of their part of cluster.yaml are left. */
function followsRelease({ step, pending: { kind, name, before } }: PlannedChange): boolean {
  const companion = companionNamed(step)
  if (companion === undefined) return false
  if (name === companion.desiredPath || name === companion.folder)
    return companion.isDefault === true && before === null
  return kind !== 'connector'
}

/** True for settings that services read when they start. */
function isSetting({ pending }: PlannedChange): boolean {
  return Object.values<string>(CONFIG_FILES).includes(pending.name)
}

function refuseEdits(changes: readonly PlannedChange[], keeping: Keeping | undefined): void {
  const differing = changes
    .filter(isSetting)
    .map(({ host, pending }) => `  ${host.host.name}: ${pending.name}`)
  const lines = keeping?.edits ?? differing
  if (lines.length === 0) return
  throw new ProvisionError(
    [
      'upgrade changes only the release, but its restarts would also apply these settings:',
      ...lines,
      keeping?.file.release !== undefined
        ? 'To see them: npm run provision -- plan. To apply them: npm run provision -- apply. Then upgrade again.'
        : 'To see them: npm run provision -- plan. To roll out the release and the settings together: npm run provision -- apply',
    ].join('\n'),
  )
}

/** Adds to the error how to go back. Returns it unchanged if no node uses the new release yet. */
function withTheWayBack(hosts: readonly ReleasedHost[], { changes }: Done, error: unknown): unknown {
  const switched = changes.filter(({ kind, name }) => kind === 'release' && name === 'current')
  if (switched.length === 0 || !(error instanceof Error) || isInterruption(error)) return error
  const nodes = new Set(switched.map(({ node }) => node))
  const others = hosts.map(({ inventory }) => inventory.id).filter((id) => !nodes.has(id))
  const rest = others.length === 0 ? '' : `; ${nodesText(others)} did not change`
  return new ProvisionError(
    `${error.message}\n${nodesText([...nodes])} ${nodes.size === 1 ? 'uses' : 'use'} ${switched[0]!.after} now${rest}. ` +
      'To undo this: npm run provision -- rollback. To continue: fix the cause, then upgrade again.',
    { cause: error },
  )
}

/** After a stop there is no rollback, so the error says how to finish. */
function withTheWayOn(error: unknown): unknown {
  if (!(error instanceof Error) || isInterruption(error)) return error
  return new ProvisionError(
    `${error.message}\nThe brokers may be stopped. To continue, fix the cause, then: ${UPGRADE_WITH_STOP}`,
    { cause: error },
  )
}

function nodesText(ids: readonly number[]): string {
  return `${nounFor(ids.length, 'node')} ${ids.join(', ')}`
}
