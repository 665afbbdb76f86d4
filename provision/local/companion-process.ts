/** Runs a companion of the cluster on this machine as a background process. One process serves all brokers. */
import { mkdir, readFile } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

import { isRunning, type ProcessIdentity } from '../../common/runtime/process-identity.ts'
import { replaceFile } from '../../common/runtime/replace-file.ts'
import type { Companion } from '../cluster-file/companions/companion.ts'
import { boundOutput, lastWords, runningBroker, startProcess, stopBroker } from './broker-process.ts'
import type { LocalCluster, ProcessFiles } from './local-cluster.ts'
import { listenError, portOwner } from './port-owner.ts'

const ROOT = path.resolve(import.meta.dirname, '../..')
const START_TIMEOUT_MS = 30_000
const STOP_TIMEOUT_MS = 5000
const POLL_MS = 20

export interface WantedProcess {
  /** The text of each file that it reads, by its path. */
  readonly texts: Readonly<Record<string, string>>
  readonly arguments: readonly string[]
  /** The port on which `isReady` asks. Another cluster's companion would answer there too. */
  readonly port?: number | undefined
  readonly isReady: () => Promise<boolean>
}

/** Starts the companion unless it is ready and has these files. Returns whether it was started. */
export async function ensureProcess(
  { name, program }: Companion,
  files: ProcessFiles,
  wanted: WantedProcess,
): Promise<boolean> {
  const texts = Object.entries(wanted.texts)
  boundOutput(files)
  const areSame = await Promise.all(texts.map(async ([file, text]) => (await textOf(file)) === text))
  if (areSame.every(Boolean) && (await wanted.isReady())) return false
  const wasRunning = await stopProcess(files)
  const { port } = wanted
  if (port !== undefined && (await staysTaken(port, wasRunning ? STOP_TIMEOUT_MS : 0))) {
    const owner = portOwner(port)
    throw new Error(
      `port ${port} of its ${name} is taken by ${owner.name}: ${owner.advice}, or give ${name} another port in services.yaml`,
    )
  }
  for (const [file, text] of texts) {
    await mkdir(path.dirname(file), { recursive: true, mode: 0o700 })
    await replaceFile(file, text, { mode: 0o600 })
  }
  const started = await startProcess(files, [path.join(ROOT, program), ...wanted.arguments])
  for (
    const deadline = performance.now() + START_TIMEOUT_MS;
    !(await wanted.isReady());
    await sleep(POLL_MS)
  ) {
    if (!isRunning(started.process))
      throw new Error(`its ${name} has ended: ${await lastWords(files, started.outputStart)}`)
    if (performance.now() > deadline) throw new Error(`its ${name} does not listen yet. See ${files.output}`)
  }
  return true
}

/** A process counts as ended when its main thread has. Its other threads may hold the port a little longer. */
async function staysTaken(port: number, waitMs: number): Promise<boolean> {
  const deadline = performance.now() + waitMs
  while ((await listenError(port)) === 'EADDRINUSE') {
    if (performance.now() >= deadline) return true
    await sleep(POLL_MS)
  }
  return false
}

/** Returns whether it was running. */
export async function stopProcess(files: ProcessFiles): Promise<boolean> {
  const running = await runningProcess(files)
  if (running !== undefined) await stopBroker(files, running, STOP_TIMEOUT_MS)
  return running !== undefined
}

export function runningProcess(files: ProcessFiles): Promise<ProcessIdentity | undefined> {
  return runningBroker(files).catch(() => undefined)
}

/** The settings of a companion's client, without its login. */
export function clientSettingsHere(cluster: LocalCluster): Record<string, string> {
  return {
    'bootstrap.servers': cluster.bootstrap.join(),
    ...(cluster.security && {
      'security.protocol': 'SASL_SSL',
      'ssl.truststore.type': 'PEM',
      'ssl.truststore.location': cluster.certificates(cluster.brokers[0]!).trust,
    }),
  }
}

export function textOf(file: string): Promise<string | undefined> {
  return readFile(file, 'utf8').catch(() => undefined)
}

/** Undefined if the file is missing or damaged. The next run writes it again. */
export async function readJson<T>(file: string): Promise<T | undefined> {
  try {
    return (JSON.parse(await readFile(file, 'utf8')) as T | null) ?? undefined
  } catch {
    return undefined
  }
}
