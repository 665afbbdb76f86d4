/** Changes the consoles and the workers. The cluster works without them, so a failure here is reported and ends no run. */
import type { MetadataImage } from '../../broker/metadata/image.ts'
import { systemClock } from '../../common/runtime/clock.ts'
import { readHostCertificates } from '../certificates/host-certificates.ts'
import { clusterFolder } from '../cluster-file/inventory.ts'
import { viewFromAny } from '../cluster/cluster-view.ts'
import { switchCompanion } from '../commands/companion.ts'
import { COMPANIONS, CONNECT_PROGRAM, CONSOLE_PROGRAM, HOME } from '../commands/host-layout.ts'
import { settingsOf, type HostsTarget } from '../hosts/fleet.ts'
import type { Node } from '../hosts/node.ts'
import { isInterruption } from '../operator/outcome.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { wishesOf } from '../plan/console.ts'
import { describeDifference, type Difference } from '../plan/difference.ts'
import { plannedMode } from '../plan/plan.ts'
import {
  lastSetMs,
  newKey,
  secretName,
  secretsInFolder,
  type KeptSecrets,
} from '../secrets/service-secrets.ts'
import { ownTrust, readOwnCertificate } from '../steps/client-certificates.ts'
import { NOTHING_DUE, type CompanionHost, type CompanionsLook, type NodeChange } from '../steps/companion.ts'
import { keptWishes, lookAtConsoles, readConsole, type WantedConsoles } from '../steps/console.ts'
import { isThere } from '../steps/files.ts'
import { usedBy } from '../steps/kept-host.ts'
import { presentHosts } from '../steps/present-hosts.ts'
import { keptWorkerWishes, lookAtWorkers, readWorker } from '../steps/workers.ts'
import type { RollOptions } from './roll.ts'

type Run = Pick<RollOptions, 'progress' | 'assertLocked' | 'onConnectFailure'>
export type CompanionName = keyof typeof COMPANIONS

const AT_STAKE = { console: 'the page and the alerts', connect: 'the connectors' } as const

/** What cluster.yaml and the cluster's folder say of the consoles. Throws ProvisionError if a file cannot be used. */
export async function wantedConsoles(target: HostsTarget, isSecure: boolean): Promise<WantedConsoles> {
  const file = settingsOf(target)
  const { ui = {}, alerts = {}, tls } = file
  const names = [
    ...Object.values(alerts.channels ?? {}).map(({ secret }) => secretName('channels', secret)),
    ...Object.keys(ui.accounts ?? {}).map((name) => secretName('passwordHashes', name)),
  ]
  return {
    ...target.inventory,
    wishes: wishesOf(file, isSecure && tls !== undefined ? ((await ownTrust(tls)) ?? null) : undefined),
    certificate: ui.tls && (await readOwnCertificate(ui.tls, 'ui.tls')),
    secrets: await secretsInFolder(clusterFolder(file), names),
  }
}

/** Makes the changes of a look, and adds them to `made`. The hosts work at the same time, between the changes of the whole cluster. */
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
    const results = await Promise.all([...Map.groupBy(batch, ({ node }) => node).values()].map(inOrder))
    // Each connector would wait in vain for a worker that has not started.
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
  /** Hosts that have never had a console get it as cluster.yaml describes it. */
  readonly installs?: boolean
  readonly only?: CompanionName
  /** They replace the secrets of the same names. They belong to one service, so set `only` too. */
  readonly secrets?: ReadonlyMap<string, string>
  readonly renewsKey?: boolean
  readonly renewsCertificate?: boolean
}

/**
 * Makes the consoles and the workers fit the release, addresses, security and authorities that their hosts have now. It applies no edit of cluster.yaml.
 * Returns the changes.
 */
export async function refreshCompanions(
  nodes: readonly Node[],
  target: HostsTarget,
  run: Run,
  refresh: Refresh = {},
): Promise<Difference[]> {
  const made: Difference[] = []
  for (const name of refresh.only === undefined ? (['console', 'connect'] as const) : [refresh.only]) {
    await tolerated(name, run, async () => {
      const { changes, remarks } = await (name === 'console' ? consolesAgain : workersAgain)(
        nodes,
        target,
        refresh,
      )
      if (changes.length > 0) await run.progress.step(name, () => changeCompanions(name, changes, run, made))
      if (name === 'connect') for (const remark of remarks) run.progress.line(`  ${remark}`)
    })
  }
  return made
}

async function consolesAgain(
  nodes: readonly Node[],
  target: HostsTarget,
  refresh: Refresh,
): Promise<CompanionsLook> {
  const hosts = await asTheyAre(nodes, CONSOLE_PROGRAM, readConsole)
  const wishes = keptWishes(hosts)
  if (wishes === undefined && refresh.installs !== true) return NOTHING_DUE
  const wanted =
    wishes === undefined
      ? await wantedConsoles(target, plannedMode(hosts[0]!.plan) !== 'none')
      : {
          ...target.inventory,
          wishes,
          secrets: newSecrets(hosts, refresh),
          renewsCertificate: refresh.renewsCertificate === true,
        }
  return withImage(hosts, target, (image) => lookAtConsoles(hosts, wanted, image, systemClock.now()))
}

async function workersAgain(
  nodes: readonly Node[],
  target: HostsTarget,
  refresh: Refresh,
): Promise<CompanionsLook> {
  const hosts = await asTheyAre(nodes, CONNECT_PROGRAM, readWorker)
  const wishes = keptWorkerWishes(hosts)
  if (wishes === undefined) return NOTHING_DUE
  const wanted = { ...target.inventory, wishes, secrets: newSecrets(hosts, refresh) }
  return withImage(hosts, target, (image) => lookAtWorkers(hosts, wanted, image, systemClock.now()))
}

/** A release with the file `program` has the service. */
async function asTheyAre<Found>(
  nodes: readonly Node[],
  program: string,
  read: (node: Node) => Promise<Found>,
): Promise<CompanionHost<Found>[]> {
  return Promise.all(
    (await presentHosts(nodes)).map(async (host) => {
      const [found, hasProgram, { current }, { trust }] = await Promise.all([
        read(host),
        isThere(host.host, `${HOME}/current/${program}`),
        usedBy(host),
        readHostCertificates(host),
      ])
      return { ...host, found, releaseId: hasProgram ? current : undefined, trust: trust?.text ?? '' }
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

async function withImage(
  hosts: readonly CompanionHost[],
  target: HostsTarget,
  look: (image: MetadataImage | undefined) => Promise<CompanionsLook>,
): Promise<CompanionsLook> {
  const view =
    plannedMode(hosts[0]!.plan) === 'none' ? undefined : await viewFromAny(hosts, target.inventory.nodes)
  const found = await look(view?.image)
  // Without a quorum, no broker can change a user. The next `apply` does it.
  return view?.image === undefined ? { ...found, changes: found.changes.filter(isOfHost) } : found
}

/** Starts or stops the consoles and the workers of these nodes. */
export async function switchCompanions(
  nodes: readonly Node[],
  how: 'start' | 'stop',
  run: Run,
): Promise<void> {
  for (const name of ['console', 'connect'] as const) {
    const switchOne = async ({ host }: Node): Promise<void> => {
      const { stdout } = await host.run(switchCompanion(COMPANIONS[name], how))
      if (stdout !== '')
        run.progress.line(
          `  ${how === 'start' ? 'started' : 'stopped'} ${COMPANIONS[name].unit} on ${host.name}`,
        )
    }
    await Promise.all(nodes.map((node) => tolerated(name, run, () => switchOne(node))))
  }
}

/** Returns whether the work was done. */
async function tolerated(
  name: CompanionName,
  { progress, assertLocked, onConnectFailure }: Run,
  work: () => Promise<void>,
): Promise<boolean> {
  try {
    await work()
    return true
  } catch (error) {
    assertLocked()
    if (!(error instanceof ProvisionError) || isInterruption(error)) throw error
    progress.line(
      `  ${AT_STAKE[name]} may not work: ${error.message}\n  To try again: npm run provision -- apply`,
    )
    if (name === 'connect') onConnectFailure?.(error.message)
    return false
  }
}
