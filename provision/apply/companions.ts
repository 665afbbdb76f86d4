/** Changes the companions. The cluster works without them, so a failure here is reported and ends no run. */
import { systemClock } from '../../common/runtime/clock.ts'
import { readHostCertificates } from '../certificates/host-certificates.ts'
import { viewFromAny } from '../cluster/cluster-view.ts'
import { switchCompanion } from '../commands/companion.ts'
import { type HostsTarget } from '../hosts/fleet.ts'
import type { Node } from '../hosts/node.ts'
import { isInterruption } from '../operator/outcome.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { describeDifference, type Difference } from '../plan/difference.ts'
import { plannedMode } from '../plan/plan.ts'
import { lastSetMs, newKey, type KeptSecrets } from '../secrets/service-secrets.ts'
import { NOTHING_DUE, type CompanionHost, type CompanionsLook, type NodeChange } from '../steps/companion.ts'
import { usedBy } from '../steps/kept-host.ts'
import { presentHosts } from '../steps/present-hosts.ts'
import type { RollOptions } from './roll.ts'
import type { Companion } from '../cluster-file/companions/companion.ts'
import { COMPANIONS, COMPANION_NAMES, type CompanionName } from '../cluster-file/companions/list.ts'
import { readOn, desiredOn } from '../steps/companions/host.ts'
import type { Installer } from '../steps/companions/installer.ts'
import { INSTALLERS, wantedBy } from '../steps/companions/list.ts'
import { lookAtCompanion } from '../steps/companions/look.ts'
import { authorityPlace } from '../certificates/cluster-authority.ts'

type Run = Pick<RollOptions, 'progress' | 'assertLocked' | 'onCompanionFailure'>

/** Makes the changes of a look, and adds them to `made`. The hosts change between the changes of the whole cluster. */
export async function changeCompanions(
  name: CompanionName,
  changes: readonly NodeChange[],
  run: Run,
  made: Difference[],
): Promise<void> {
  const inOrder = (due: readonly NodeChange[]): Promise<boolean> =>
    tolerated(name, run, async () => {
      for (const { node, pending } of due) {
        run.assertLocked()
        await pending.carryOut()
        made.push(describeDifference(node, name, pending))
      }
    })
  for (const batch of batchesOf(changes)) {
    // In turns, the first failure leaves the other hosts as they are.
    const isInTurns = INSTALLERS[name].companion.restart === 'in turns'
    const results = await Promise.all(
      (isInTurns ? [batch] : [...Map.groupBy(batch, ({ node }) => node).values()]).map(inOrder),
    )
    // Later changes would wait in vain for a service that has not started.
    if (isOfHost(batch[0]!) && results.includes(false)) return
  }
}

function batchesOf(changes: readonly NodeChange[]): NodeChange[][] {
  const batches: NodeChange[][] = []
  for (const change of changes) {
    const last = batches.at(-1)
    if (last !== undefined && isOfHost(last[0]!) && isOfHost(change)) last.push(change)
    else batches.push([change])
  }
  return batches
}

function isOfHost({ pending: { kind } }: NodeChange): boolean {
  return kind !== 'user' && kind !== 'acl' && kind !== 'connector'
}

export interface Refresh {
  /** Hosts that have never had a default companion get it as cluster.yaml describes it. */
  readonly installs?: boolean
  readonly only?: CompanionName
  /** They replace the secrets of the same names. They belong to one service, so set `only` too. */
  readonly secrets?: ReadonlyMap<string, string>
  readonly renewsKey?: boolean
  readonly renewsCertificate?: boolean
}

/**
 * Makes the companions fit the release, addresses, security and authorities that their hosts have now. It applies no edit of cluster.yaml.
 * Returns the changes.
 */
export async function refreshCompanions(
  nodes: readonly Node[],
  target: HostsTarget,
  run: Run,
  refresh: Refresh = {},
): Promise<Difference[]> {
  const made: Difference[] = []
  for (const name of refresh.only === undefined ? COMPANION_NAMES : [refresh.only]) {
    await tolerated(name, run, async () => {
      const { changes, remarks } = await lookAgain(INSTALLERS[name], nodes, target, refresh)
      if (changes.length > 0) await run.progress.step(name, () => changeCompanions(name, changes, run, made))
      for (const remark of remarks) run.progress.line(`  ${remark}`)
    })
  }
  return made
}

async function lookAgain(
  installer: Installer,
  nodes: readonly Node[],
  target: HostsTarget,
  refresh: Refresh,
): Promise<CompanionsLook> {
  const hosts = await asTheyAre(nodes, installer.companion)
  const desired = desiredOn(installer, hosts)
  if (desired === undefined && !(refresh.installs === true && installer.companion.isDefault))
    return NOTHING_DUE
  const isSecure = plannedMode(hosts[0]!.plan) !== 'none'
  const wanted =
    desired === undefined
      ? await wantedBy(installer, target, isSecure)
      : {
          ...target.inventory,
          desired,
          secrets: newSecrets(hosts, refresh),
          authority: authorityPlace(target),
          renewsCertificate: refresh.renewsCertificate === true,
        }
  const image = isSecure ? (await viewFromAny(hosts, target.inventory.nodes))?.image : undefined
  const found = await lookAtCompanion(installer, hosts, wanted, image, systemClock.now())
  // Without a quorum, no broker can change a user. The next `apply` does it.
  return image === undefined ? { ...found, changes: found.changes.filter(isOfHost) } : found
}

async function asTheyAre(nodes: readonly Node[], companion: Companion): Promise<CompanionHost[]> {
  return Promise.all(
    (await presentHosts(nodes)).map(async (host) => {
      const [found, { current }, { trust }] = await Promise.all([
        readOn(host, companion),
        usedBy(host),
        readHostCertificates(host),
      ])
      return { ...host, found, releaseId: current ?? '', trust: trust?.text ?? '' }
    }),
  )
}

function newSecrets(hosts: readonly CompanionHost[], refresh: Refresh): KeptSecrets {
  // The clock of the machine that set the former secret may have been ahead.
  const setMs = Math.max(
    systemClock.now(),
    ...hosts.map(({ found }) => lastSetMs(found.secrets?.text ?? '') + 1),
  )
  return new Map([
    ...[...(refresh.secrets ?? [])].map(([name, text]) => [name, { text, setMs }] as const),
    ...(refresh.renewsKey === true ? newKey(setMs) : []),
  ])
}

/** Starts or stops the companions of these nodes. */
export async function switchCompanions(
  nodes: readonly Node[],
  how: 'start' | 'stop',
  run: Run,
): Promise<void> {
  for (const companion of COMPANIONS) {
    const switchOne = async ({ host }: Node): Promise<void> => {
      const { stdout } = await host.run(switchCompanion(companion, how))
      if (stdout !== '')
        run.progress.line(`  ${how === 'start' ? 'started' : 'stopped'} ${companion.unit} on ${host.name}`)
    }
    await Promise.all(nodes.map((node) => tolerated(companion.name, run, () => switchOne(node))))
  }
}

/** Returns whether the work was done. */
async function tolerated(
  name: CompanionName,
  { progress, assertLocked, onCompanionFailure }: Run,
  work: () => Promise<void>,
): Promise<boolean> {
  try {
    await work()
    return true
  } catch (error) {
    assertLocked()
    if (!(error instanceof ProvisionError) || isInterruption(error)) throw error
    const { atStake, isDefault } = INSTALLERS[name].companion
    progress.line(`  ${atStake} may not work: ${error.message}\n  To try again: npm run provision -- apply`)
    if (!isDefault) onCompanionFailure?.(name, error.message)
    return false
  }
}
