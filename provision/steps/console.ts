/**
 * Compares the consoles of all hosts with their plan: settings, secrets, unit and Kafka user. The hosts are read together, because
 * they share their secrets. A console serves no clients, so it restarts at once.
 */
import { readFileSync } from 'node:fs'
import path from 'node:path'

import type { MetadataImage } from '../../broker/metadata/image.ts'
import { portableProgram } from '../../common/runtime/as-typed.ts'
import type { ConsoleSettings } from '../../console/settings.ts'
import type { InventoryNode } from '../cluster-file/inventory.ts'
import { lookAtCertificates, parseCertificates, type FoundCertificates } from '../commands/certificates.ts'
import { restartConsole } from '../commands/console.ts'
import { CONSOLE_FILES, CONSOLE_FOLDER, CONSOLE_UNIT, HOME, ROOT_ONLY } from '../commands/host-layout.ts'
import { removeFile } from '../commands/files.ts'
import { removeUnit } from '../commands/removal.ts'
import { UNIT_FOLDER, isRunning, stopUnit, type UnitState } from '../commands/units.ts'
import type { Node } from '../hosts/node.ts'
import { CREDENTIALS, consoleSettingsOf, weakenedBy, type ConsoleWishes } from '../plan/console.ts'
import type { Pending } from '../plan/difference.ts'
import { plannedMode } from '../plan/plan.ts'
import { render } from '../plan/render.ts'
import {
  KEY,
  newKey,
  newestOf,
  parseSecrets,
  passwordOf,
  secretName,
  secretsText,
  type KeptSecrets,
} from '../secrets/console-secrets.ts'
import { consoleLogin, consoleUserChanges, consoleUserRemoval } from '../users/console-user.ts'
import { fileDifferences, lookAtFolder, readIfThere, sha256Of, type ReadFile } from './files.ts'
import { lookAtPageCertificate } from './page-certificate.ts'
import type { PlannedHost } from './services.ts'
import { unitState } from './units.ts'
import { send } from './users.ts'

export const CONSOLE_UNIT_FILE = `${UNIT_FOLDER}/${CONSOLE_UNIT}`
const TEMPLATE = path.resolve(import.meta.dirname, '../../systemd', CONSOLE_UNIT)
const PUBLIC = { owner: 'root:root', mode: '0644' } as const

/** What all consoles of a cluster must have. */
export interface WantedConsoles {
  readonly cluster: string
  readonly nodes: readonly InventoryNode[]
  readonly wishes: ConsoleWishes
  /** The operator's own key and certificate for the page, as PEM. Without it, the hosts keep theirs. */
  readonly certificate?: string | undefined
  /** Each of these counts unless a host has a newer one. */
  readonly secrets: KeptSecrets
  readonly renewsCertificate?: boolean
}

export interface ConsoleHost extends PlannedHost {
  /** The id of the release. Undefined if the release has no console. */
  readonly releaseId: string | undefined
  /** The cluster's authorities, as PEM. */
  readonly trust: string
  readonly found: FoundConsole
}

export interface FoundConsole extends Readonly<
  Record<'wishes' | 'settings' | 'secrets' | 'unit', ReadFile | undefined>
> {
  readonly certificate: FoundCertificates | undefined
  readonly state: UnitState
  /** What is wrong with its folder. */
  readonly folder: readonly Pending[]
}

export interface ConsolesLook {
  /** The Kafka user's changes come before the hosts' changes. */
  readonly changes: readonly { readonly node: number; readonly pending: Pending }[]
  readonly remarks: readonly string[]
  /** The changes that weaken security, in words. */
  readonly weakened: readonly string[]
}

export async function readConsole(node: Node): Promise<FoundConsole> {
  const { host } = node
  const [wishes, settings, secrets, unit, certificates, state, folder] = await Promise.all([
    readIfThere(host, CONSOLE_FILES.wishes),
    readIfThere(host, CONSOLE_FILES.settings),
    readIfThere(host, CONSOLE_FILES.secrets),
    readIfThere(host, CONSOLE_UNIT_FILE),
    host.run(lookAtCertificates(CONSOLE_FILES.certificate)),
    unitState(node, CONSOLE_UNIT),
    lookAtFolder(host, CONSOLE_FOLDER, { owner: 'root:root', mode: '0755' }),
  ])
  const certificate = parseCertificates(certificates.stdout).get(CONSOLE_FILES.certificate)
  return { wishes, settings, secrets, unit, certificate, state, folder }
}

/** What cluster.yaml wished at the last `apply`. Undefined if no host knows. */
export function keptWishes(hosts: readonly Pick<ConsoleHost, 'found'>[]): ConsoleWishes | undefined {
  const copies = hosts.map(({ found }) => jsonIn<ConsoleWishes>(found.wishes))
  const usable = copies.filter((copy) => copy?.ui && copy.alerts && copy.ports)
  // A host may have been away at the last `apply`.
  const alike = [...Map.groupBy(usable, (copy) => JSON.stringify(copy)).values()]
  return alike.toSorted((a, b) => b.length - a.length)[0]?.[0] as ConsoleWishes | undefined
}

/** `image` is undefined if the cluster is new or stopped. The user's changes are then made in any case. */
export async function lookAtConsoles(
  all: readonly ConsoleHost[],
  wanted: WantedConsoles,
  image: MetadataImage | undefined,
  nowMs: number,
): Promise<ConsolesLook> {
  const { wishes } = wanted
  const hosts = all.filter(({ found }) => !isForeign(found))
  const running = hosts.filter(({ releaseId }) => releaseId !== undefined && wishes.ui.enabled !== false)
  const known = newestOf([
    ...hosts.map(({ found }) => parseSecrets(found.secrets?.text ?? '')),
    wanted.secrets,
  ])
  const secrets = known.has(KEY) ? known : newestOf([known, newKey(nowMs)])
  const ofHosts = hosts.flatMap((host) => {
    const due = running.includes(host) ? installation(host, wanted, secrets, nowMs) : removal(host, wishes)
    return due.map((pending) => ({ node: host.inventory.id, pending }))
  })
  const isSecure = plannedMode(all[0]!.plan) !== 'none'
  const ofUser = !isSecure
    ? []
    : running.length > 0
      ? await consoleUserChanges(image, passwordOf(secrets))
      : image !== undefined && wishes.ui.enabled === false
        ? consoleUserRemoval(image)
        : []
  const user = ofUser.map(({ request, ...found }) => ({
    node: all[0]!.inventory.id,
    pending: { ...found, carryOut: async () => void (await send(all, request)) },
  }))
  return {
    changes: [...user, ...ofHosts],
    remarks: [
      ...(wishes.ui.enabled === false ? [] : all.filter((host) => !hosts.includes(host))).map(
        ({ host }) => `${host.name} runs no console, because another program has the unit ${CONSOLE_UNIT}`,
      ),
      ...(running.length > 0 ? missingSecrets(wishes, secrets, isSecure, image) : []),
      ...(hosts.some(({ releaseId }) => releaseId === undefined) &&
      Object.keys(wishes.alerts.channels ?? {}).length > 0
        ? ['no alert is sent, because the release on the hosts has no console: npm run provision -- upgrade']
        : []),
    ],
    weakened: running.length > 0 || wishes.ui.enabled === false ? weakenedBy(keptWishes(hosts), wishes) : [],
  }
}

function isForeign({ unit, state }: FoundConsole): boolean {
  return unit === undefined
    ? state.enabled && state.isAbsent !== true
    : !unit.text.includes('brokerkit-console')
}

function installation(
  { host, plan, releaseId, trust, found }: ConsoleHost,
  wanted: WantedConsoles,
  secrets: KeptSecrets,
  nowMs: number,
): Pending[] {
  const { cluster, wishes } = wanted
  const nodes = jsonIn<ConsoleSettings>(found.settings)?.nodes
  const settings = consoleSettingsOf(wishes, {
    ...wanted,
    plan,
    trust,
    known: Array.isArray(nodes) ? nodes : [],
  })
  const hasTls = settings.web.tls !== undefined
  const texts = {
    settings: jsonText(settings),
    secrets: secretsText(secrets, settings.visitorsLogIn ? consoleLogin(passwordOf(secrets)) : undefined),
  }
  const template = readFileSync(TEMPLATE, 'utf8')
  const own = wishes.ui.tls && (wanted.certificate ?? 'kept')
  // The secrets have a random key, so the digest gives none of them away.
  const digest = sha256Of([releaseId, template, texts.settings, texts.secrets].join('\0')).slice(0, 16)
  const unit = render(CONSOLE_UNIT, template, {
    cluster,
    home: HOME,
    settings: CONSOLE_FILES.settings,
    digest,
    startedBy: startedBy(found, digest),
    credential: (['secrets', ...(hasTls ? (['certificate'] as const) : [])] as const).map(
      (name) => `${CREDENTIALS[name]}:${CONSOLE_FILES[name]}`,
    ),
  })
  const names = [plan.node.address, ...settings.web.names.map((name) => name.replaceAll(/[[\]]/g, ''))]
  const certificate = { own, names: [...new Set(names)], renew: wanted.renewsCertificate === true }
  const files = [
    ...fileDifferences(
      host,
      { path: CONSOLE_FILES.secrets, text: texts.secrets, ...ROOT_ONLY },
      found.secrets,
    ).map((one) => withoutText(one, 'the secrets of the console')),
    ...(hasTls ? lookAtPageCertificate(host, found.certificate, certificate, nowMs) : []),
    ...fileDifferences(
      host,
      { path: CONSOLE_FILES.settings, text: texts.settings, ...PUBLIC },
      found.settings,
    ).map((one) => withoutText(one, 'the settings of the console')),
    ...fileDifferences(host, { path: CONSOLE_UNIT_FILE, text: unit, ...PUBLIC }, found.unit).map((one) =>
      withoutText(one, 'the unit of the console'),
    ),
  ]
  const { state } = found
  const isCurrent = isRunning(state) && state.digest === digest && state.enabled && !state.needsReload
  const restart: Pending = {
    kind: 'unit',
    name: CONSOLE_UNIT,
    before: isRunning(state) ? 'running' : state.active,
    after: isRunning(state) ? 'restarted' : 'running',
    done: `${isRunning(state) ? 'restarted' : 'started'} ${CONSOLE_UNIT}`,
    carryOut: async () => void (await host.run(restartConsole())),
  }
  return [
    ...found.folder,
    ...wishesFile(host, wishes, found),
    ...files,
    ...(isCurrent && files.length === 0 ? [] : [restart]),
  ]
}

/** Operators install the kit in different ways, and that is no drift. So the value changes only if the console restarts anyway. */
function startedBy({ unit }: FoundConsole, digest: string): string {
  const kept = /^Environment=BROKERKIT_STARTED_BY=([\w./]+)$/m.exec(unit?.text ?? '')?.[1]
  return kept !== undefined && unit?.text.includes(digest) ? kept : portableProgram()
}

/** The secrets and the history stay, for a console that comes back. */
function removal({ host, found, releaseId }: ConsoleHost, wishes: ConsoleWishes): Pending[] {
  const remembered = releaseId === undefined ? [] : [...found.folder, ...wishesFile(host, wishes, found)]
  if (found.unit === undefined && found.settings === undefined) return remembered
  const remove: Pending = {
    kind: 'unit',
    name: CONSOLE_UNIT,
    before: found.state.active,
    after: null,
    done: `removed ${CONSOLE_UNIT}`,
    async carryOut() {
      await host.run(stopUnit(CONSOLE_UNIT))
      await host.run(removeUnit(CONSOLE_UNIT, CONSOLE_UNIT_FILE))
      await host.run(removeFile(CONSOLE_FILES.settings))
    },
  }
  return [...remembered, remove]
}

function wishesFile(host: Node['host'], wishes: ConsoleWishes, found: FoundConsole): Pending[] {
  return fileDifferences(
    host,
    { path: CONSOLE_FILES.wishes, text: jsonText(wishes), ...PUBLIC },
    found.wishes,
  )
}

/** The other files follow from the wishes, so a plan shows only the lines of the wishes. */
function withoutText({ diff, ...pending }: Pending, what: string): Pending {
  if (diff === undefined) return pending
  return { ...pending, before: pending.before === null ? null : 'another text', after: what }
}

function missingSecrets(
  { ui, alerts }: ConsoleWishes,
  secrets: KeptSecrets,
  isSecure: boolean,
  image: MetadataImage | undefined,
): string[] {
  const channels = Object.entries(alerts.channels ?? {})
    .filter(([, { secret }]) => !secrets.has(secretName('channels', secret)))
    .map(
      ([name, { secret }]) =>
        `the channel ${name} gets no alerts, because its secret is not set: npm run provision -- alert-secret ${secret}`,
    )
  const accounts = Object.keys(ui.accounts ?? {}).flatMap((name) => {
    const cannot = `${name} cannot log in to the page`
    if (isSecure)
      return image?.credentials.has(name) === false
        ? `${cannot}, because no Kafka user of that name has a password: npm run provision -- add-user ${name}`
        : []
    return secrets.has(secretName('passwordHashes', name))
      ? []
      : `${cannot} without a password: npm run provision -- ui-password ${name}`
  })
  return [...channels, ...accounts]
}

function jsonText(value: object): string {
  return `${JSON.stringify(value, undefined, 2)}\n`
}

/** Undefined if the file is missing or damaged. */
function jsonIn<T>(file: ReadFile | undefined): Partial<T> | undefined {
  try {
    return (JSON.parse(file?.text ?? '') as Partial<T> | null) ?? undefined
  } catch {
    return undefined
  }
}
