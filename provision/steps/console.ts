/**
 * Compares the consoles of all hosts with their plan: settings, secrets, unit and Kafka user. The hosts are read together, because
 * they share their secrets. A console serves no clients, so it restarts at once.
 */
import { readFileSync } from 'node:fs'
import path from 'node:path'

import type { MetadataImage } from '../../broker/metadata/image.ts'
import { portableProgram } from '../../common/runtime/as-typed.ts'
import type { ConsoleSettings } from '../../console/settings.ts'
import { CONSOLE_USER } from '../cluster-file/console.ts'
import type { InventoryNode } from '../cluster-file/inventory.ts'
import { lookAtCertificates, parseCertificates, type FoundCertificates } from '../commands/certificates.ts'
import {
  COMPANIONS,
  CONSOLE_FILES,
  CONSOLE_FOLDER,
  CONSOLE_UNIT,
  HOME,
  ROOT_ONLY,
} from '../commands/host-layout.ts'
import { UNIT_FOLDER } from '../commands/units.ts'
import type { Node } from '../hosts/node.ts'
import { toRead } from '../plan/connect-rights.ts'
import { CREDENTIALS, consoleSettingsOf, weakenedBy, type ConsoleWishes } from '../plan/console.ts'
import type { Pending } from '../plan/difference.ts'
import { plannedMode } from '../plan/plan.ts'
import { render } from '../plan/render.ts'
import {
  agreedSecrets,
  passwordOf,
  secretName,
  secretsText,
  type KeptSecrets,
} from '../secrets/service-secrets.ts'
import {
  CONSOLE_GRANTS,
  serviceLogin,
  serviceUserChanges,
  serviceUserRemoval,
} from '../users/service-users.ts'
import {
  PUBLIC,
  commonest,
  isForeign,
  jsonIn,
  jsonText,
  readCompanion,
  restartIfDue,
  unitRemoval,
  userChanges,
  withoutText,
  type CompanionHost,
  type CompanionsLook,
  type FoundCompanion,
} from './companion.ts'
import { fileDifferences, lookAtFolder, sha256Of } from './files.ts'
import { lookAtPageCertificate } from './page-certificate.ts'

export const CONSOLE_UNIT_FILE = `${UNIT_FOLDER}/${CONSOLE_UNIT}`
const TEMPLATE = path.resolve(import.meta.dirname, '../../systemd', CONSOLE_UNIT)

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

export type ConsoleHost = CompanionHost<FoundConsole>

export interface FoundConsole extends FoundCompanion {
  readonly certificate: FoundCertificates | undefined
  /** What is wrong with its folder. */
  readonly folder: readonly Pending[]
}

export async function readConsole(node: Node): Promise<FoundConsole> {
  const { host } = node
  const [found, certificates, folder] = await Promise.all([
    readCompanion(node, CONSOLE_UNIT, CONSOLE_FILES),
    host.run(lookAtCertificates(CONSOLE_FILES.certificate)),
    lookAtFolder(host, CONSOLE_FOLDER, { owner: 'root:root', mode: '0755' }),
  ])
  const certificate = parseCertificates(certificates.stdout).get(CONSOLE_FILES.certificate)
  return { ...found, certificate, folder }
}

/** What cluster.yaml wished at the last `apply`. Undefined if no host knows. */
export function keptWishes(hosts: readonly Pick<ConsoleHost, 'found'>[]): ConsoleWishes | undefined {
  const copies = hosts.map(({ found }) => jsonIn<ConsoleWishes>(found.wishes))
  return commonest(copies.filter((copy) => copy?.ui && copy.alerts && copy.ports)) as
    | ConsoleWishes
    | undefined
}

/** `image` is undefined if the cluster is new or stopped. The user's changes are then made in any case. */
export async function lookAtConsoles(
  all: readonly ConsoleHost[],
  wanted: WantedConsoles,
  image: MetadataImage | undefined,
  nowMs: number,
): Promise<CompanionsLook> {
  const { wishes } = wanted
  const hosts = all.filter(({ found }) => !isForeign(COMPANIONS.console, found))
  const running = hosts.filter(({ releaseId }) => releaseId !== undefined && wishes.ui.enabled !== false)
  const secrets = agreedSecrets(
    hosts.map(({ found }) => found.secrets?.text),
    wanted.secrets,
    nowMs,
  )
  const ofHosts = hosts.flatMap((host) => {
    const due = running.includes(host) ? installation(host, wanted, secrets, nowMs) : removal(host, wishes)
    return due.map((pending) => ({ node: host.inventory.id, pending }))
  })
  const isSecure = plannedMode(all[0]!.plan) !== 'none'
  const grants = [...CONSOLE_GRANTS, ...(wishes.connect ? toRead(wishes.connect.statusTopic) : [])]
  const ofUser = !isSecure
    ? []
    : running.length > 0
      ? await serviceUserChanges(CONSOLE_USER, grants, image, passwordOf(secrets))
      : image !== undefined && wishes.ui.enabled === false
        ? serviceUserRemoval(CONSOLE_USER, image)
        : []
  return {
    changes: [...userChanges(all, ofUser), ...ofHosts],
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
    secrets: secretsText(
      secrets,
      ['passwordHashes', 'channels'],
      settings.visitorsLogIn ? serviceLogin(CONSOLE_USER, passwordOf(secrets)) : undefined,
    ),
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
  return [
    ...found.folder,
    ...wishesFile(host, wishes, found),
    ...files,
    ...restartIfDue(host, COMPANIONS.console, found.state, digest, files),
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
  return [...remembered, ...unitRemoval(host, COMPANIONS.console, found)]
}

function wishesFile(host: Node['host'], wishes: ConsoleWishes, found: FoundConsole): Pending[] {
  return fileDifferences(
    host,
    { path: CONSOLE_FILES.wishes, text: jsonText(wishes), ...PUBLIC },
    found.wishes,
  )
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
