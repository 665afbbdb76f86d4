/** Computes the settings of a node's console, from cluster.yaml and from the settings of the node's broker. The functions are pure. */
import { BROKER_STEP } from '../../common/broker-ids.ts'
import { metricsSocketUrl } from '../../common/http/read-metrics.ts'
import type { AlertSettings } from '../../console/alerts/settings.ts'
import { ROLES } from '../../console/api/rights.ts'
import type {
  ConsoleSettings,
  ExpectedNode,
  SignOnSettings,
  WatchedService,
  WebSettings,
} from '../../console/settings.ts'
import type { ClusterFile } from '../cluster-file/cluster-file.ts'
import { CONNECT_USER, connectOf } from '../cluster-file/connectors.ts'
import {
  CONSOLE_USER,
  OWN_ADDRESS,
  consolePorts,
  isBeyondLoopback,
  pageHostOf,
  type UiSettings,
} from '../cluster-file/console.ts'
import { sshCommandOf, type InventoryNode } from '../cluster-file/inventory.ts'
import { signOnOf } from '../cluster-file/oauth.ts'
import { portsOfBrokers } from '../cluster-file/processes.ts'
import {
  CONSOLE_STATE_LINK,
  MANAGED_FILE,
  PLANNED_FILE,
  METRICS_SOCKETS_FOLDER,
} from '../commands/host-layout.ts'
import { hostAndPort } from '../operator/host-and-port.ts'
import { storageTopicsOf } from './connect-rights.ts'
import { plannedMode, processesOf, type NodePlan } from './plan.ts'
import { desiredIn } from '../cluster-file/companions/list.ts'
import { registryKeys, SCHEMAS } from '../cluster-file/companions/schemas.ts'
import { MIRROR } from '../cluster-file/companions/mirror.ts'

/**
 * What cluster.yaml says of the console. The hosts keep a copy. So a verb that only changes addresses or certificates can update the
 * consoles, and apply no edit of the file.
 */
export interface DesiredConsole {
  /** `tls` is true for the operator's own certificate. */
  readonly ui: Omit<UiSettings, 'from' | 'tls'> & { readonly tls?: true }
  readonly alerts: Partial<AlertSettings>
  readonly ports: { readonly page: number; readonly neighbours: number; readonly metrics?: number }
  readonly connect?: NonNullable<ConsoleSettings['connect']>
  readonly mirror?: NonNullable<ConsoleSettings['mirror']>
  readonly signOn?: SignOnSettings
  readonly proxy?: NonNullable<ConsoleSettings['proxy']>
  readonly services?: readonly WatchedService[]
  /** The port of the schema registry. */
  readonly registryPort?: number
  /** The authorities of the operator's own certificate for clients, as PEM. Null stands for the system's authorities. */
  readonly trust?: string | null
}

export interface ConsoleFacts {
  readonly cluster: string
  /** It may have nodes that have not joined the cluster yet. */
  readonly nodes: readonly InventoryNode[]
  readonly plan: NodePlan
  /** The cluster's authorities, as PEM. */
  readonly trust: string
  /** The nodes in the console's present settings. */
  readonly known: readonly ExpectedNode[]
}

/** The names under which the unit passes root's files to the console. */
export const CREDENTIALS = { secrets: 'secrets.json', certificate: 'page.pem' } as const

const CLIENT_PORT = 9092

export function desiredConsole(file: ClusterFile, trust?: string | null): DesiredConsole {
  const { from: _, tls, ...ui } = file.ui ?? {}
  const { page, neighbours, consoleMetrics } = consolePorts(file)
  const workers = connectOf(file)
  const registry = SCHEMAS.desired(file)
  const mirror = MIRROR.desired(file)
  const signOn = signOnOf(file)
  const services = desiredIn(file).flatMap(({ companion, desired }) => {
    const port = companion.hasOwnFindings ? undefined : companion.healthPort?.(desired)
    return port === undefined ? [] : [{ name: companion.name, healthUrl: `http://127.0.0.1:${port}/health` }]
  })
  return {
    ui: { ...ui, ...(tls && { tls: true }) },
    alerts: file.alerts ?? {},
    ports: { page, neighbours, ...(file.monitoring && { metrics: consoleMetrics }) },
    ...(workers && {
      connect: {
        statusTopic: storageTopicsOf(CONNECT_USER).status,
        healthUrl: `http://127.0.0.1:${workers.port}/health`,
      },
    }),
    ...(signOn && { signOn }),
    ...(file.proxy && { proxy: file.proxy }),
    ...(services.length > 0 && { services }),
    ...(registry && { registryPort: registry.port }),
    ...(mirror && { mirror: { statusUrl: `http://127.0.0.1:${mirror.port}/status` } }),
    ...(trust !== undefined && { trust }),
  }
}

export function consoleSettingsOf(desired: DesiredConsole, facts: ConsoleFacts): ConsoleSettings {
  const { plan, known } = facts
  const { id, address } = plan.node
  const nodes = joinedNodes(facts)
  const ports = portsOfBrokers(CLIENT_PORT, processesOf(plan.settings))
  const brokersOf = (node: number): ExpectedNode['brokers'] =>
    ports.map((port, index) => ({ id: node + index * BROKER_STEP, port }))
  const isSecure = plannedMode(plan) !== 'none'
  const { neighbours, metrics } = desired.ports
  return {
    name: facts.cluster,
    place: 'hosts',
    kafka: {
      ...clientSettingsOf(CONSOLE_USER, desired, facts),
      ...registryKeys(desired.registryPort, isSecure),
    },
    visitorsLogIn: isSecure,
    web: webSettingsOf(desired, plan),
    nodes: nodes.map((node) => ({
      id: node.id,
      address: node.address,
      // Each operator logs in differently, and that must not count as drift.
      ssh: known.find((one) => one.id === node.id && one.address === node.address)?.ssh ?? sshCommandOf(node),
      brokers: brokersOf(node.id),
    })),
    self: {
      id,
      neighbourPort: neighbours,
      brokerMetricsUrls: brokersOf(id).map((broker) => metricsSocketUrl(METRICS_SOCKETS_FOLDER, broker.id)),
      ...(metrics !== undefined && { metricsListener: { host: address, port: metrics } }),
      plannedFile: PLANNED_FILE,
      ...(desired.services && { services: desired.services }),
    },
    ...(desired.connect && { connect: desired.connect }),
    ...(desired.mirror && { mirror: desired.mirror }),
    ...(desired.proxy && { proxy: desired.proxy }),
    managedUsers: [CONSOLE_USER],
    managedFile: MANAGED_FILE,
    alerts: { channels: {}, rules: {}, ...desired.alerts },
    ...(desired.ui.canary === false && { canary: false }),
    stateFolder: CONSOLE_STATE_LINK,
    secretsFile: CREDENTIALS.secrets,
  }
}

/** The settings of a companion's client, without its login. */
export function clientSettingsOf(
  clientId: string,
  desired: Pick<DesiredConsole, 'trust'>,
  facts: Pick<ConsoleFacts, 'nodes' | 'plan' | 'trust'>,
): Record<string, string> {
  const isSecure = plannedMode(facts.plan) !== 'none'
  const { trust = facts.trust } = desired
  return {
    'bootstrap.servers': bootstrapServersOf(facts),
    'client.id': clientId,
    ...(isSecure && { 'security.protocol': 'SASL_SSL' }),
    ...(isSecure && trust !== null && { 'ssl.truststore.type': 'PEM', 'ssl.truststore.certificates': trust }),
  }
}

function joinedNodes({ nodes, plan }: Pick<ConsoleFacts, 'nodes' | 'plan'>): InventoryNode[] {
  const members = plan.settings.get('quorum.connect')?.split(',') ?? []
  return nodes.filter((node) => members.includes(hostAndPort(node.address, 2379)))
}

export function bootstrapServersOf(facts: Pick<ConsoleFacts, 'nodes' | 'plan'>): string {
  return joinedNodes(facts)
    .map((node) => hostAndPort(node.hostName ?? node.address, CLIENT_PORT))
    .join(',')
}

export function webSettingsOf({ ui, ports, signOn }: DesiredConsole, { node }: NodePlan): WebSettings {
  const host = pageHostOf(ui)
  const url = ui.url === undefined ? undefined : new URL(ui.url)
  const names = [url?.hostname, node.hostName, ...(ui.names ?? [])].filter((name) => name !== undefined)
  const { certificate } = CREDENTIALS
  return {
    host: host === OWN_ADDRESS ? node.address : host,
    port: ports.page,
    ...(ui.listen === undefined && { orAnyPort: true }),
    path: (ui.path ?? url?.pathname ?? '/').replace(/\/?$/, '/'),
    ...(isBeyondLoopback(ui) && { tls: { certificateFile: certificate, keyFile: certificate } }),
    names: [...new Set(names.map((name) => name.toLowerCase()))],
    accounts: Object.entries(ui.accounts ?? {}).map(([name, role]) => ({ name, role })),
    ...(ui.anonymous !== undefined && { anonymous: ui.anonymous }),
    allowChanges: ui.changes ?? true,
    allowExport: ui.export ?? true,
    ...(url !== undefined && { publicUrl: url.href.replace(/\/?$/, '/') }),
    ...(signOn && { signOn }),
  }
}

/** Describes each change that lets more people see or do something. `before` is undefined for hosts without a console. */
export function weakenedBy(before: DesiredConsole | undefined, after: DesiredConsole): string[] {
  const [was, is] = [before?.ui ?? {}, after.ui]
  const rank = (role: unknown): number => ROLES.findIndex((known) => known === role)
  const isWider =
    isBeyondLoopback(is) &&
    pageHostOf(is) !== pageHostOf(was) &&
    (!isBeyondLoopback(was) || pageHostOf(was) === OWN_ADDRESS)
  const ofPage = [
    isWider && `other machines can reach the web UI, at ${is.listen}`,
    rank(is.anonymous) > rank(was.anonymous) &&
      `users of the web UI get the role ${is.anonymous} without a login`,
    ...Object.entries(is.accounts ?? {}).map(
      ([name, role]) =>
        role === 'administrator' &&
        was.accounts?.[name] !== role &&
        `${name} becomes an administrator of the web UI`,
    ),
    ...(after.signOn?.teams ?? []).map(
      ({ name, role }) =>
        role === 'administrator' &&
        before?.signOn?.teams.find((team) => team.name === name)?.role !== role &&
        `the members of the team ${name} become administrators of the web UI`,
    ),
    was.changes === false && is.changes !== false && 'users can change the cluster from the web UI',
    was.export === false && is.export !== false && 'users can download messages from the web UI',
  ]
  const opensMetrics = before?.ports.metrics === undefined && after.ports.metrics !== undefined
  return [
    ...(is.enabled === false ? [] : ofPage),
    opensMetrics &&
      'other machines can read the metrics without authentication, with the names of topics and groups',
  ].filter((text) => text !== false)
}
