/** Picks out the changes of a look that a person must not overlook, because they delete records or weaken security. */
import { brokerIdsOf } from '../../common/broker-ids.ts'
import type { MetadataImage } from '../../broker/metadata/image.ts'
import { parseProperties } from '../../common/properties/properties-file.ts'
import type { ReleaseChange } from '../applied/releases.ts'
import type { ClusterFile } from '../cluster-file/cluster-file.ts'
import { BROKER_UNIT, CONFIG_FILES, USER } from '../commands/host-layout.ts'
import { sudoersFile } from '../commands/users.ts'
import { inLine } from '../../diagnosis/words.ts'
import type { PlannedHost } from '../steps/services.ts'
import { firstView, type ClusterLook } from './look.ts'
import { propertiesOn } from '../cluster/security-mode.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { processesOf } from '../plan/plan.ts'
import { securityModeOf } from '../plan/security.ts'
import {
  risksFrom,
  weakenings,
  withOverrides,
  type Risk,
  type Settings,
  type Weakening,
} from '../plan/weakening.ts'
import type { Progress } from '../operator/progress.ts'

/** What a verb brings to the hosts besides their files. */
export interface Reach {
  /** Whether it removes the quorum's value of a key. `isInFile`: the file has the key, or had it until now. */
  readonly resets?: (key: string, isInFile: boolean) => boolean
  /** The topics whose settings it applies. */
  readonly topics?: ClusterFile['topics']
}

/** The reach of `apply`, and of the verbs that change hosts as it does. */
export function wholeFile({ topics }: Pick<ClusterFile, 'topics'>): Reach {
  return { resets: (_key, isInFile) => isInFile, topics }
}

/** A new cluster has nothing to lose, so it has no risks. `back` is a host that would get an older release. */
export function risksOf(
  hosts: readonly PlannedHost[],
  look: ClusterLook,
  file: Pick<ClusterFile, 'topics' | 'users' | 'teams'>,
  back?: ReleaseChange,
): Risk[] {
  if (look.view === undefined) return []
  const risks: Risk[] = [
    ...risksFrom(weakeningsOf(hosts, look, wholeFile(file))),
    ...risksOfAccess(look, file),
    ...(look.weakened ?? []).map((text) => ({ kind: 'weakens-security' as const, text })),
    ...(back ? [{ kind: 'older-release' as const, text: `${back.current} → ${back.planned}` }] : []),
  ]
  return [...new Map(risks.map(({ kind, text }) => [text, { kind, text: inLine(text) }])).values()]
}

/** Prints the marks of a look that a verb is about to carry out whole. */
export function markRisks(
  hosts: readonly PlannedHost[],
  look: ClusterLook,
  file: ClusterFile,
  progress: Progress,
): void {
  for (const risk of risksOf(hosts, look, file)) progress.line(`  ${riskLine(risk)}`)
}

export function riskLine({ kind, text }: Risk): string {
  const label = {
    'deletes-records': 'DELETES RECORDS',
    'may-lose-records': 'MAY LOSE RECORDS',
    'weakens-security': 'WEAKENS SECURITY',
    'older-release': 'GOES BACK TO AN OLDER RELEASE',
  }[kind]
  return `${label}: ${text}`
}

/** The settings that get less safe with the files of a look. */
export function weakeningsOf(
  hosts: readonly PlannedHost[],
  { changes, view }: ClusterLook,
  reach: Reach = {},
): Weakening[] {
  return hosts.flatMap((host) => {
    const text = changes.find((one) => one.host === host && one.pending.name === CONFIG_FILES[BROKER_UNIT])
      ?.pending.before
    const present = typeof text === 'string' ? parseProperties(text) : host.plan.settings
    return weakeningsOn(host, present, view?.image, reach)
  })
}

/**
 * For a verb that has another job, and brings cluster.yaml to hosts on its way. Throws ProvisionError if that would make a
 * setting less safe. Unlike the guard against outdated checkouts, this needs no record of runs.
 */
export async function refuseWeakening(
  hosts: readonly PlannedHost[],
  verb: string,
  reach: Reach,
): Promise<void> {
  const [view, ...files] = await Promise.all([firstView(hosts), ...hosts.map((host) => propertiesOn([host]))])
  const provisioned = hosts.flatMap((host, index) => files[index]!.map((present) => ({ host, present })))
  // A broker that is down may have missed changes.
  const running = provisioned.filter(({ host }) => view?.image?.brokers.has(host.inventory.id))
  const found = (running.length > 0 ? running : provisioned).flatMap(({ host, present }) =>
    weakeningsOn(host, present, view?.image, reach),
  )
  if (found.length === 0) return
  const others = hosts.filter((host) => !running.some((one) => one.host === host))
  const without =
    running.length > 0 && others.length > 0
      ? ` --without ${others.map(({ inventory }) => inventory.id).join()}`
      : ''
  throw new ProvisionError(
    [
      `${verb} would also apply these settings of cluster.yaml. Nothing was changed.`,
      ...risksFrom(found).map((risk) => `  ${riskLine(risk)}`),
      'To keep the current values, get the newer cluster.yaml (git pull), or write them into this one.',
      `To change them on purpose, first run: npm run provision -- apply${without}`,
    ].join('\n'),
  )
}

function weakeningsOn(
  { inventory, plan: { settings: planned, ignored = [] } }: PlannedHost,
  present: Settings,
  image: MetadataImage | undefined,
  { resets = () => false, topics = {} }: Reach,
): Weakening[] {
  const stays = ([key]: readonly [string, string]): boolean =>
    !resets(key, planned.has(key) || present.has(key))
  const staying = new Map(
    Array.from(image?.brokerConfigs ?? [], ([whose, all]) => [whose, new Map([...all].filter(stays))]),
  )
  const now = new Map(Array.from(image?.topics ?? [], ([name, { configs }]) => [name, configs]))
  const then = new Map(
    Array.from(now, ([name, configs]) => {
      const own = Object.entries(topics[name]?.settings ?? {})
      return [name, new Map([...configs, ...own.map(([key, value]) => [key, String(value)] as const)])]
    }),
  )
  const found = brokerIdsOf(inventory.id, processesOf(present)).flatMap((id) => {
    const known = [...withOverrides(planned, staying, id)].filter(([key]) => !ignored.includes(key))
    return weakenings(
      { broker: withOverrides(present, image?.brokerConfigs, id), topics: now },
      { broker: new Map(known), topics: then },
    )
  })
  // The first logins of a plain broker open nothing that was closed.
  const isSecured = securityModeOf(present) === 'none' && securityModeOf(planned) !== 'none'
  return found.filter(({ kind, topic }) => !(isSecured && kind === 'weakens-security' && topic === undefined))
}

/** Rights for some topics are routine. Rights for everything are not. */
function risksOfAccess(
  { changes }: ClusterLook,
  { users = {}, teams = {} }: Pick<ClusterFile, 'users' | 'teams'>,
): Risk[] {
  const texts = changes.flatMap(({ step, pending: { kind, name, before, after, done } }) => {
    if (after === null) return []
    if (name === sudoersFile(USER) && before === null)
      return [`the user ${USER} can become root without a password`]
    if (kind !== 'acl') return []
    const {
      admin = false,
      read = [],
      write = [],
    } = (name.startsWith('Team:') ? teams : users)[name.replace(/^(User|Team):/, '')] ?? {}
    if (step === 'anonymous') return [done]
    if (admin) return [`${name} gets all permissions`]
    return [...read, ...write].includes('*') ? [`${name} gets permissions for all topics: ${after}`] : []
  })
  return texts.map((text) => ({ kind: 'weakens-security', text }))
}
