/**
 * Runs the console of the cluster on this machine: one process for all brokers, in the folder console/. The cluster works without it,
 * so a console that cannot start fails no command.
 */
import { createHmac, randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import process from 'node:process'
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'

import { portOfBroker } from '../../common/broker-ids.ts'
import { isRunning, type ProcessIdentity } from '../../common/runtime/process-identity.ts'
import { decodeText } from '../../common/runtime/text-file.ts'
import type { AlertSettings } from '../../console/alerts/settings.ts'
import {
  ADDRESS_FILE,
  managedTopicsOf,
  type ConsoleSecrets,
  type ConsoleSettings,
  type PlannedWork,
} from '../../console/settings.ts'
import { HEALTH_FILE, parseHealth, type ConsoleHealth } from '../../diagnosis/console-problems.ts'
import { silentProgress, type Progress } from '../operator/progress.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { boundOutput, lastWords, runningBroker, startProcess, stopBroker } from './broker-process.ts'
import { brokersOfNodes } from './broker-settings.ts'
import { bucketMetricsUrls } from './bucket-metrics.ts'
import { withFolderLock } from './folder-lock.ts'
import { CLUSTER_NAME, DEFAULT_PORT, presentCluster, writing, type LocalCluster } from './local-cluster.ts'

const PROGRAM = path.resolve(import.meta.dirname, '../../console/main.ts')
/** Not 8080, because a developer's own application usually wants that port. */
const PAGE_PORT = 9080
const START_TIMEOUT_MS = 30_000
const STOP_TIMEOUT_MS = 5000
const POLL_MS = 20
const NO_ALERTS: AlertSettings = { channels: {}, rules: {} }

export interface ConsoleResult {
  /** The address of the page. Null if the console is switched off, or could not start. */
  readonly url: string | null
  readonly changes: readonly string[]
  /** What the user must correct. */
  readonly remarks: readonly string[]
}

/** `BROKERKIT_UI`: `off`, or the port of the page. Throws ProvisionError for any other value. */
export function wantedPage(): 'off' | number | undefined {
  const given = process.env['BROKERKIT_UI']?.trim().toLowerCase()
  if (!given) return undefined
  if (given === 'off') return given
  if (/^[1-9]\d*$/.test(given) && Number(given) <= 65_535) return Number(given)
  throw new ProvisionError(
    `BROKERKIT_UI=${given}: must be off, or the port of the web page, such as ${PAGE_PORT}`,
  )
}

/** Starts the console, or restarts it if its settings have changed. The brokers must run. */
export async function ensureConsole(cluster: LocalCluster, progress: Progress): Promise<ConsoleResult> {
  if (wantedPage() === 'off')
    return { url: null, changes: (await stopConsole(cluster)) ? ['stopped the console'] : [], remarks: [] }
  const remarks: string[] = []
  // Despite a mistake in this file, a dead broker must start, and the former alerts must go on.
  const alerts = await alertsOf(cluster).catch((error: Error) => {
    remarks.push(`the console keeps its former alerts, because their file has a mistake: ${error.message}`)
    return undefined
  })
  return progress.step('console', async (result) => {
    try {
      const { url, changes } = await settle(cluster, alerts)
      const wanted = wantedPage()
      result(
        wanted === undefined || new URL(url).port === String(wanted)
          ? url
          : `${url}, because port ${wanted} is taken`,
      )
      return { url, changes, remarks }
    } catch (error) {
      result(`the cluster works, but has no web page: ${(error as Error).message}`)
      return { url: null, changes: [], remarks }
    }
  })
}

async function settle(
  cluster: LocalCluster,
  alerts: AlertSettings | undefined,
): Promise<{ url: string; changes: string[] }> {
  const files = cluster.consoleFiles
  await mkdir(files.folder, { recursive: true, mode: 0o700 })
  const former = {
    settings: await readJson<ConsoleSettings>(files.settings),
    secrets: await readJson<ConsoleSecrets>(files.secrets),
  }
  const wanted = {
    settings: await settingsOf(cluster, alerts ?? former.settings?.alerts),
    secrets: await secretsOf(cluster, former.secrets),
  }
  boundOutput(files)
  const url = await pageOf(cluster)
  if (url !== undefined && isDeepStrictEqual(former, wanted)) return { url, changes: [] }
  await stopConsole(cluster)
  await writeJson(files.settings, wanted.settings)
  await writeJson(files.secrets, wanted.secrets)
  const started = await startProcess(files, [PROGRAM, '--settings', files.settings])
  for (const deadline = performance.now() + START_TIMEOUT_MS; ; await sleep(POLL_MS)) {
    const url = await pageOf(cluster)
    if (url !== undefined) return { url, changes: ['started the console'] }
    if (!isRunning(started.process))
      throw new Error(`its console has ended: ${await lastWords(files, started.outputStart)}`)
    if (performance.now() > deadline) throw new Error(`its console does not listen yet. See ${files.output}`)
  }
}

async function settingsOf(cluster: LocalCluster, alerts = NO_ALERTS): Promise<ConsoleSettings> {
  const { consoleFiles: files, security } = cluster
  const nodes = cluster.brokers.map(async (node) => {
    const urls = await bucketMetricsUrls(cluster, node)
    return {
      id: node.id,
      address: '127.0.0.1',
      brokers: (await brokersOfNodes(cluster, [node])).map((id) => ({
        id,
        port: portOfBroker(node.port, node.id, id),
      })),
      ...(urls && { bucketMetricsUrls: urls }),
    }
  })
  const usersFile = security && (await (await import('./users-local.ts')).readUsersFile(cluster))
  const tls = {
    'security.protocol': 'SASL_SSL',
    'ssl.truststore.type': 'PEM',
    'ssl.truststore.location': cluster.certificates(cluster.brokers[0]!).trust,
  }
  return {
    name: CLUSTER_NAME,
    place: 'local',
    kafka: { 'bootstrap.servers': cluster.bootstrap.join(), ...(security && tls) },
    visitorsLogIn: security !== undefined,
    web: {
      host: '127.0.0.1',
      port: await portOf(cluster),
      orAnyPort: true,
      path: '/',
      names: [],
      accounts: [],
      // Each program on this machine can do everything with an open cluster anyway.
      ...(security === undefined && { anonymous: 'administrator' }),
      allowChanges: true,
      allowExport: true,
    },
    nodes: await Promise.all(nodes),
    managedUsers: Object.keys(usersFile?.users ?? {}),
    managedTopics: managedTopicsOf(usersFile?.topics),
    alerts,
    stateFolder: files.state,
    secretsFile: files.secrets,
  }
}

/** A port that was chosen once stays. A second cluster on this machine leaves the usual port to the first. */
async function portOf(cluster: LocalCluster): Promise<number> {
  const wanted = wantedPage()
  if (typeof wanted === 'number') return wanted
  const former = await readJson<Partial<ConsoleSettings>>(cluster.consoleFiles.settings)
  return former?.web?.port ?? (cluster.brokers[0]!.port === DEFAULT_PORT ? PAGE_PORT : 0)
}

/** On a secure cluster, this also makes or repairs the console's Kafka user. */
async function secretsOf(
  cluster: LocalCluster,
  former: Partial<ConsoleSecrets> | undefined,
): Promise<ConsoleSecrets> {
  const key = former?.key ?? randomBytes(32).toString('base64url')
  const kept = { key, channels: former?.channels ?? {} }
  if (cluster.security === undefined) return kept
  const password = createHmac('sha256', key).update('password of the Kafka user').digest('base64url')
  return { ...kept, kafka: await (await import('./users-local.ts')).ensureConsoleUser(cluster, password) }
}

/** Throws ProvisionError if the file has mistakes. */
async function alertsOf({ consoleFiles: { alerts: file } }: LocalCluster): Promise<AlertSettings> {
  if (!existsSync(file)) return NO_ALERTS
  const { parseAlertsFile } = await import('../cluster-file/cluster-file.ts')
  return parseAlertsFile(decodeText(await readFile(file)), file)
}

export async function localAlerts(folder: string): Promise<{ file: string; alerts: AlertSettings }> {
  const cluster = await presentCluster(folder)
  return { file: cluster.consoleFiles.alerts, alerts: await alertsOf(cluster) }
}

/** Stores the URL or key of a channel, and restarts a running console with it. Throws ProvisionError. */
export function setLocalChannelSecret(folder: string, name: string, value: string): Promise<void> {
  return withFolderLock(folder, async () => {
    const cluster = await presentCluster(folder)
    const files = cluster.consoleFiles
    const former = await readJson<ConsoleSecrets>(files.secrets)
    await writing(cluster, async () => {
      await mkdir(files.folder, { recursive: true, mode: 0o700 })
      await writeJson(files.secrets, { ...former, channels: { ...former?.channels, [name]: value } })
    })
    if (await stopConsole(cluster)) await ensureConsole(cluster, silentProgress)
  })
}

/** The address of the page, if the console runs and listens. */
export async function pageOf(cluster: LocalCluster): Promise<string | undefined> {
  const running = await runningConsole(cluster)
  const address = await readJson<{ url?: string; pid?: number }>(
    path.join(cluster.consoleFiles.state, ADDRESS_FILE),
  )
  return running !== undefined && address?.pid === running.pid ? address.url : undefined
}

/** Undefined unless the console runs. */
export async function consoleHealth(cluster: LocalCluster): Promise<ConsoleHealth | undefined> {
  if ((await runningConsole(cluster)) === undefined) return undefined
  return parseHealth(
    await readFile(path.join(cluster.consoleFiles.state, HEALTH_FILE), 'utf8').catch(() => ''),
  )
}

/** For the verbs that talk to the console. Throws ProvisionError if none runs. */
export async function localConsole(folder: string): Promise<{ url: string; key: string }> {
  const cluster = await presentCluster(folder)
  const [url, secrets] = [await pageOf(cluster), await readJson<ConsoleSecrets>(cluster.consoleFiles.secrets)]
  if (url !== undefined && secrets !== undefined) return { url, key: secrets.key }
  throw new ProvisionError(
    `the console of the cluster in ${cluster.folder} does not run. To start it: npm run provision`,
  )
}

/** Returns whether it was running. */
export async function stopConsole(cluster: LocalCluster): Promise<boolean> {
  const running = await runningConsole(cluster)
  if (running !== undefined) await stopBroker(cluster.consoleFiles, running, STOP_TIMEOUT_MS)
  return running !== undefined
}

/** Keeps the console from alerting about the node while `work` runs. */
export async function asPlanned<T>(cluster: LocalCluster, node: number, work: () => Promise<T>): Promise<T> {
  const file = path.join(cluster.consoleFiles.state, 'planned.json')
  // Without a console there is no such folder.
  await writeJson(file, { nodes: [node], what: 'a restart' } satisfies PlannedWork).catch(() => {})
  try {
    return await work()
  } finally {
    await rm(file, { force: true })
  }
}

function runningConsole(cluster: LocalCluster): Promise<ProcessIdentity | undefined> {
  return runningBroker(cluster.consoleFiles).catch(() => undefined)
}

/** Undefined if the file is missing or damaged. The next run writes it again. */
async function readJson<T>(file: string): Promise<T | undefined> {
  try {
    return (JSON.parse(await readFile(file, 'utf8')) as T | null) ?? undefined
  } catch {
    return undefined
  }
}

async function writeJson(file: string, value: object): Promise<void> {
  await writeFile(`${file}.new`, `${JSON.stringify(value, undefined, 2)}\n`, { mode: 0o600 })
  await rename(`${file}.new`, file)
}
