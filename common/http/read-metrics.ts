/** Asks brokers for their metrics, in Prometheus' text format. */
import { mkdtemp, rm, symlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'

import { call } from './call.ts'
import { type Symptoms, SYMPTOMS_PATH } from '../runtime/symptoms.ts'

const TIMEOUT_MS = 2_000
const MAX_BYTES = 256 * 2 ** 20
/** The limit of macOS. That of Linux is a little higher. */
const MAX_SOCKET_PATH_BYTES = 103

/** `folder` is the broker's BROKERKIT_METRICS_FOLDER. */
export function metricsSocketUrl(folder: string, brokerId: number): string {
  return `unix:${folder}/metrics-${brokerId}.sock`
}

/** Leaves out the brokers that do not answer. */
export async function readAllMetrics(urls: readonly string[], read = readMetrics): Promise<string[]> {
  return (await Promise.all(urls.map((url) => read(url).catch(() => [])))).flat()
}

/** `url` may also be `unix:PATH`. */
export function readMetrics(url: string): Promise<string> {
  return url.startsWith('unix:') ? askSocket(url, '/metrics') : ask(url)
}

/** `urls` are the sockets of the metrics. Leaves out the brokers that do not answer. */
export async function readSymptoms(urls: readonly string[]): Promise<Symptoms[]> {
  const texts = await readAllMetrics(urls, (url) => askSocket(url, SYMPTOMS_PATH))
  return texts.map((text) => JSON.parse(text) as Symptoms)
}

async function askSocket(url: string, route: string): Promise<string> {
  const path = url.slice('unix:'.length)
  const askAt = (socketPath: string): Promise<string> => ask(`http://localhost${route}`, socketPath)
  if (Buffer.byteLength(path) <= MAX_SOCKET_PATH_BYTES) return askAt(path)
  const folder = await mkdtemp(`${tmpdir()}/metrics-`)
  try {
    await symlink(path, `${folder}/socket`)
    return await askAt(`${folder}/socket`)
  } finally {
    await rm(folder, { recursive: true })
  }
}

async function ask(url: string, socketPath?: string): Promise<string> {
  const { status, body } = await call(url, { socketPath, timeoutMs: TIMEOUT_MS, maxBytes: MAX_BYTES })
  if (status !== 200) throw new Error(`${socketPath ?? url} answered with the status ${status}`)
  return body.toString()
}
