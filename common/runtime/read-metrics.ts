/** Asks brokers for their metrics, in Prometheus' text format. */
import { mkdtemp, rm, symlink } from 'node:fs/promises'
import type { IncomingMessage } from 'node:http'
import { tmpdir } from 'node:os'
import { text as textOf } from 'node:stream/consumers'
import { http } from './http.ts'

const TIMEOUT_MS = 2_000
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
export async function readMetrics(url: string): Promise<string> {
  if (!url.startsWith('unix:')) return ask(url)
  const path = url.slice('unix:'.length)
  const askAt = (socketPath: string): Promise<string> => ask('http://localhost/metrics', socketPath)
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
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    http
      .get(url, { socketPath, agent: false, signal: AbortSignal.timeout(TIMEOUT_MS) }, resolve)
      .on('error', reject)
  })
  const text = await textOf(response)
  if (response.statusCode !== 200)
    throw new Error(`${socketPath ?? url} answered with the status ${response.statusCode}`)
  return text
}
