/** Describes the console, and checks its parts of cluster.yaml: `ui`, `alerts` and `monitoring`. The functions are pure. */
import { BROKER_STEP } from '../../common/broker-ids.ts'
import { checkAlertSettings } from '../../console/alerts/check.ts'
import type { Role } from '../../console/api/rights.ts'
import { partsOf } from '../operator/host-and-port.ts'
import { cidrProblem, isAnywhere } from './cidr.ts'
import type { Checked } from './cluster-file.ts'
import { RESERVED_PORTS, metricsPortOf } from './listeners.ts'
import { issuerOf, signOnOf } from './oauth.ts'
import { PLAIN_NAME } from './security.ts'
import type { ValuePath } from './yaml-source.ts'
import { companion, type Report } from './companions/companion.ts'

export interface UiSettings {
  /** If false, no console runs. */
  readonly enabled?: boolean
  /** "HOST:PORT". The host `node` stands for each node's own address. */
  readonly listen?: string
  /** The ranges that the stack's firewall admits. */
  readonly from?: readonly string[]
  readonly url?: string
  readonly names?: readonly string[]
  readonly path?: string
  readonly tls?: { readonly certificate: string; readonly key: string }
  readonly accounts?: Readonly<Record<string, Role>>
  readonly anonymous?: Role
  readonly changes?: boolean
  readonly export?: boolean
  readonly canary?: boolean
  readonly neighbourPort?: number
}

export interface MonitoringSettings {
  /** The ranges from which Prometheus connects. */
  readonly from: readonly string[]
}

export interface ConsolePorts {
  readonly page: number
  /** Where the consoles ask each other. */
  readonly neighbours: number
  /** With `monitoring`, a node's first broker serves its metrics here. `portsOfBrokers` gives the ports of the others. */
  readonly brokerMetrics: number
  /** With `monitoring`, the console serves its metrics here. */
  readonly consoleMetrics: number
}

export const CONSOLE = companion({
  name: 'console',
  title: 'the console',
  atStake: 'the web UI and the alerts',
  program: 'console/main.ts',
  settingsFile: 'console.json',
  certificateFile: 'page.pem',
  keys: { ui: {}, alerts: {}, monitoring: { from: ['192.0.2.0/24'] } },
  isDefault: true,
  restart: 'at once',
  state: 'disposable',
  inBundle: ['log', 'settings'],
  secrets: { channels: 'alert-secret', passwordHashes: 'ui-password', clientSecrets: 'sso-secret' },
  hasOwnFindings: true,
  desired: ({ ui }): object | undefined => (ui?.enabled === false ? undefined : {}),
  memoryMiB: () => 512,
  ports(_desired, file) {
    const { page, neighbours, consoleMetrics } = consolePorts(file)
    return [
      {
        name: 'page',
        port: page,
        use: 'the web UI',
        key: ['ui', 'listen'],
        openTo: { key: 'ui.from', ranges: file.ui?.from ?? [] },
      },
      // Consoles work without each other, but then each sends its own alerts.
      {
        name: 'consoles',
        port: neighbours,
        use: 'traffic between the consoles',
        key: ['ui', 'neighbourPort'],
        openTo: 'nodes',
        isOptional: true,
      },
      { name: 'console-metrics', port: consoleMetrics, use: "the console's metrics", openTo: 'monitoring' },
    ]
  },
  check: checkConsole,
})

export const CONSOLE_USER = CONSOLE.user
export const OWN_ADDRESS = 'node'

type PortsOfFile = Pick<Checked, 'listeners' | 'ui'> & {
  readonly broker: Pick<Checked['broker'], 'settings'>
}

/** A default gives way to the ports that the file names, whatever the number of brokers on a node. */
export function consolePorts(file: PortsOfFile): ConsolePorts {
  const [page, neighbours] = [partsOf(file.ui?.listen ?? '').port, file.ui?.neighbourPort]
  const taken = [...brokerPorts(file).keys(), ...[page, neighbours].filter((port) => port !== undefined)]
  const free = (port: number): number => {
    if (taken.some((other) => (port - other) % BROKER_STEP === 0)) return free(port + 1)
    taken.push(port)
    return port
  }
  return {
    neighbours: neighbours ?? free(9405),
    consoleMetrics: free(9406),
    brokerMetrics: metricsPortOf(file.broker.settings) || free(9404),
    // Not 8080: after a reboot, the console could take that port before the operator's own program.
    page: page ?? free(9407),
  }
}

/** The port that the kit writes into metrics.listener. Undefined without `monitoring`, or if the operator sets that key. */
export function addedMetricsPort(file: PortsOfFile & Pick<Checked, 'monitoring'>): number | undefined {
  const isAdded = file.monitoring !== undefined && !('metrics.listener' in file.broker.settings)
  return isAdded ? consolePorts(file).brokerMetrics : undefined
}

/** The host of `ui.listen`. */
export function pageHostOf(ui: Pick<UiSettings, 'listen'> = {}): string {
  const { host } = partsOf(ui.listen ?? 'localhost')
  return host === 'localhost' ? '127.0.0.1' : host
}

/** Whether other machines can reach the page. It then has TLS. */
export function isBeyondLoopback(ui: Pick<UiSettings, 'listen'> = {}): boolean {
  return !['127.0.0.1', '::1'].includes(pageHostOf(ui))
}

/** Checks the rules that a schema cannot express. */
function checkConsole(file: Checked, report: Report): void {
  checkPage(file, report)
  checkAlerts(file, report)
  checkMonitoring(file, report)
}

function checkPage(file: Checked, report: Report): void {
  const { ui = {}, users = {}, oauth } = file
  const { listen, from = [], url, tls, accounts = {}, anonymous } = ui
  const { port } = partsOf(listen ?? '')
  if (port !== undefined && (port < 1024 || port > 65_535))
    report(
      ['ui', 'listen'],
      `the port must be 1024 to 65535, not ${port}, because the console does not run as root`,
    )
  const isOpen = isBeyondLoopback(ui)
  if (isOpen && Object.keys(accounts).length === 0 && anonymous === undefined && !signOnOf(file)) {
    report(
      ['ui', 'listen'],
      `${listen} opens the web UI to other machines, but nobody may log in. Add accounts: { NAME: viewer }, or let everybody look with anonymous: viewer`,
    )
  }
  for (const key of isOpen ? [] : (['from', 'tls'] as const).filter((one) => ui[one] !== undefined))
    report(
      ['ui', key],
      'has no effect while the web UI listens on loopback. Add listen: node:8443, or leave it out',
    )
  checkRanges(['ui', 'from'], from, report)
  const parsed = URL.parse(url ?? '')
  if (
    url !== undefined &&
    (!/^https?:$/.test(parsed?.protocol ?? '') || /[@?#]/.test(url) || /[^\w./~-]/.test(parsed!.pathname))
  )
    report(['ui', 'url'], 'must be an address like https://kafka.example.com/, without a login, ? or #')
  for (const key of tls === undefined ? [] : (['certificate', 'key'] as const)) {
    if (!(key in tls!)) report(['ui', 'tls'], `${key} is missing: the path of a PEM file`)
    else if (tls![key].includes('-----BEGIN'))
      report(['ui', 'tls', key], 'must be the path of a PEM file, not its content')
  }
  for (const name of Object.keys(accounts)) {
    if (issuerOf(name, oauth)?.ui !== undefined) continue
    const login = (Object.hasOwn(users, name) && users[name]!.login) || 'password'
    if (name === CONSOLE_USER)
      report(['ui', 'accounts', name], 'the console logs in with this name; choose another')
    else if (!PLAIN_NAME.test(name))
      report(
        ['ui', 'accounts', name],
        "an account's name has at most 64 letters, digits and . _ @ -, unless it begins with the prefix of single sign-on",
      )
    else if (login !== 'password')
      report(['ui', 'accounts', name], `the user logs in by ${login}, but the web UI asks for a password`)
  }
}

/** Which part of a node's brokers or system has this port. */
export function holderOfPort(file: Checked, port: number): string | undefined {
  const brokers = file.broker.processes === 'auto' ? Infinity : Number(file.broker.processes)
  return (
    RESERVED_PORTS.get(port) ??
    [...brokerPorts(file)].find(([first]) => {
      const index = (port - first) / BROKER_STEP
      return Number.isInteger(index) && index >= 0 && index < brokers
    })?.[1]
  )
}

function checkAlerts({ alerts = {}, ui }: Checked, report: Report): void {
  const { channels = {} } = alerts
  if (ui?.enabled === false && Object.keys(channels).length > 0)
    report(
      ['ui', 'enabled'],
      'the console sends the alerts, so alerts.channels would get none; leave one of them out',
    )
  for (const { path, message } of checkAlertSettings(alerts))
    report(['alerts', ...path], message.slice(`alerts.${path.join('.')} `.length))
  // The value is not shown, because it is the secret itself.
  for (const [name] of Object.entries(channels).filter(([, { secret }]) => /^[\da-f]{32}$/i.test(secret))) {
    report(
      ['alerts', 'channels', name, 'secret'],
      `looks like the key itself, which does not belong in this file. Write secret: ${name}, and run: npm run provision -- alert-secret ${name}`,
    )
  }
}

function checkMonitoring({ monitoring, broker }: Checked, report: Report): void {
  if (monitoring === undefined) return
  checkRanges(['monitoring', 'from'], monitoring.from, report)
  if (/\/\/(127\.|localhost|\[::1\])/.test(String(broker.settings['metrics.listener']))) {
    report(
      ['broker', 'settings', 'metrics.listener'],
      "Prometheus cannot reach loopback. Leave this key out: with monitoring, each broker serves its metrics on its node's address",
    )
  }
}

function checkRanges(path: ValuePath, ranges: readonly string[], report: Report): void {
  for (const [index, range] of ranges.entries()) {
    const problem =
      cidrProblem(range) ??
      (isAnywhere(range) ? `${range} is the whole internet; name your own range` : undefined)
    if (problem !== undefined) report([...path, index], problem)
  }
}

/** The ports of a node's first broker, each with its use. */
function brokerPorts({ listeners, broker }: PortsOfFile): Map<number, string> {
  const metrics = metricsPortOf(broker.settings)
  return new Map([
    [9091, 'traffic between the brokers'],
    [9092, 'the listener that every broker has'],
    ...Object.entries(listeners).map(([name, { port }]) => [port, `the listener ${name}`] as const),
    ...(metrics > 0 ? [[metrics, 'metrics.listener'] as const] : []),
  ])
}
