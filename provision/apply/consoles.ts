/** Changes the consoles. The cluster works without them, so a failure here is reported and ends no run. */
import { systemClock } from '../../common/runtime/clock.ts'
import { readHostCertificates } from '../certificates/host-certificates.ts'
import { clusterFolder } from '../cluster-file/inventory.ts'
import { viewFromAny } from '../cluster/cluster-view.ts'
import { switchConsole } from '../commands/console.ts'
import { CONSOLE_PROGRAM, CONSOLE_UNIT, HOME } from '../commands/host-layout.ts'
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
} from '../secrets/console-secrets.ts'
import { ownTrust, readOwnCertificate } from '../steps/client-certificates.ts'
import {
  keptWishes,
  lookAtConsoles,
  readConsole,
  type ConsoleHost,
  type ConsolesLook,
  type WantedConsoles,
} from '../steps/console.ts'
import { isThere } from '../steps/files.ts'
import { usedBy } from '../steps/kept-host.ts'
import { presentHosts } from '../steps/present-hosts.ts'
import type { RollOptions } from './roll.ts'

type Run = Pick<RollOptions, 'progress' | 'assertLocked'>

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

/** Makes the changes of a look, and adds them to `made`. The Kafka user comes first, because the consoles log in as they start. */
export async function changeConsoles(
  changes: ConsolesLook['changes'],
  run: Run,
  made: Difference[],
): Promise<void> {
  const { user = [], hosts = [] } = Object.groupBy(changes, (change) => (isOfUser(change) ? 'user' : 'hosts'))
  const inOrder = (due: ConsolesLook['changes']): Promise<unknown> =>
    tolerated(run, async () => {
      for (const { node, pending } of due) {
        run.assertLocked()
        await pending.carryOut()
        made.push(describeDifference(node, 'console', pending))
      }
    })
  await inOrder(user)
  await Promise.all([...Map.groupBy(hosts, ({ node }) => node).values()].map(inOrder))
}

function isOfUser({ pending: { kind } }: ConsolesLook['changes'][number]): boolean {
  return kind === 'user' || kind === 'acl'
}

export interface Refresh {
  /** Hosts that have never had a console get it as cluster.yaml describes it. */
  readonly installs?: boolean
  /** They replace the hosts' secrets of the same names. */
  readonly secrets?: ReadonlyMap<string, string>
  readonly renewsKey?: boolean
  readonly renewsCertificate?: boolean
}

/**
 * Makes the consoles fit the release, addresses, security and authorities that their hosts have now. It applies no edit of cluster.yaml.
 * Returns the changes.
 */
export async function refreshConsoles(
  nodes: readonly Node[],
  target: HostsTarget,
  run: Run,
  refresh: Refresh = {},
): Promise<Difference[]> {
  const made: Difference[] = []
  await tolerated(run, async () => {
    const changes = await lookAgain(nodes, target, refresh)
    if (changes.length > 0) await run.progress.step('console', () => changeConsoles(changes, run, made))
  })
  return made
}

async function lookAgain(
  nodes: readonly Node[],
  target: HostsTarget,
  refresh: Refresh,
): Promise<ConsolesLook['changes']> {
  const hosts = await Promise.all(
    (await presentHosts(nodes)).map(async (host): Promise<ConsoleHost> => {
      const [found, hasConsole, { current }, { trust }] = await Promise.all([
        readConsole(host),
        isThere(host.host, `${HOME}/current/${CONSOLE_PROGRAM}`),
        usedBy(host),
        readHostCertificates(host),
      ])
      return { ...host, found, releaseId: hasConsole ? current : undefined, trust: trust?.text ?? '' }
    }),
  )
  const wishes = keptWishes(hosts)
  if (wishes === undefined && refresh.installs !== true) return []
  const isSecure = plannedMode(hosts[0]!.plan) !== 'none'
  const nowMs = systemClock.now()
  // The clock of the machine that set the former secret may have been ahead.
  const setMs = Math.max(nowMs, ...hosts.map(({ found }) => lastSetMs(found.secrets?.text ?? '') + 1))
  const secrets: KeptSecrets = new Map([
    ...[...(refresh.secrets ?? [])].map(([name, text]) => [name, { text, setMs }] as const),
    ...(refresh.renewsKey === true ? newKey(setMs) : []),
  ])
  const wanted =
    wishes === undefined
      ? await wantedConsoles(target, isSecure)
      : { ...target.inventory, wishes, secrets, renewsCertificate: refresh.renewsCertificate === true }
  const view = isSecure ? await viewFromAny(hosts, target.inventory.nodes) : undefined
  const { changes } = await lookAtConsoles(hosts, wanted, view?.image, nowMs)
  // Without a quorum, no broker can change a user. The next `apply` does it.
  return view?.image === undefined ? changes.filter((change) => !isOfUser(change)) : changes
}

/** Starts or stops the consoles of these nodes. */
export async function switchConsoles(nodes: readonly Node[], how: 'start' | 'stop', run: Run): Promise<void> {
  const switchOne = async ({ host }: Node): Promise<void> => {
    const { stdout } = await host.run(switchConsole(how))
    if (stdout !== '')
      run.progress.line(`  ${how === 'start' ? 'started' : 'stopped'} ${CONSOLE_UNIT} on ${host.name}`)
  }
  await Promise.all(nodes.map((node) => tolerated(run, () => switchOne(node))))
}

async function tolerated({ progress, assertLocked }: Run, work: () => Promise<void>): Promise<void> {
  try {
    await work()
  } catch (error) {
    assertLocked()
    if (!(error instanceof ProvisionError) || isInterruption(error)) throw error
    progress.line(
      `  the page and the alerts may not work: ${error.message}\n  To try again: npm run provision -- apply`,
    )
  }
}
