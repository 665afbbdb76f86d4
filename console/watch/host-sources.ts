/** Reads the facts of a host that need no rights: the state of its units, the brokers' metrics, and the date of the last backup. */
import { execFile } from 'node:child_process'
import { readFile, stat } from 'node:fs/promises'
import { get, type IncomingMessage } from 'node:http'
import process from 'node:process'
import { text as textOf } from 'node:stream/consumers'
import { promisify } from 'node:util'

export interface HostSources {
  /** systemd's properties of each unit, in their order. */
  units(names: readonly string[]): Promise<ReadonlyMap<string, string>[]>
  /** `url` may also be `unix:PATH`. */
  brokerMetrics(url: string): Promise<string>
  /** The note that a broker keeps beside the socket of its metrics. Rejects if no disk has stalled. */
  lastStall(url: string): Promise<{ readonly directory: string; readonly atMs: number }>
  backupMetrics(): Promise<string>
  /** The clock of systemd's monotonic timestamps. */
  monotonicMs(): number
}

const PROPERTIES = 'ActiveState,SubState,Result,NRestarts,ActiveEnterTimestampMonotonic'
/** quorum-backup.service writes it. */
const BACKUP_METRICS = '/var/lib/brokerkit/metrics/backup.prom'
const SYSTEMD_TIMEOUT_MS = 5_000
const METRICS_TIMEOUT_MS = 2_000

export const thisHost: HostSources = {
  async units(names) {
    const options = { timeout: SYSTEMD_TIMEOUT_MS }
    const { stdout } = await promisify(execFile)(
      'systemctl',
      ['show', `--property=${PROPERTIES}`, ...names],
      options,
    )
    const blocks = stdout.trim().split('\n\n')
    if (blocks.length !== names.length)
      throw new Error(`systemctl showed ${blocks.length} of ${names.length} units`)
    return blocks.map(
      (block) => new Map([...block.matchAll(/^(\w+)=(.*)$/gm)].map(([, key, value]) => [key!, value!])),
    )
  },
  async brokerMetrics(url) {
    const options = { agent: false, signal: AbortSignal.timeout(METRICS_TIMEOUT_MS) }
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const request = url.startsWith('unix:')
        ? get({ ...options, socketPath: url.slice('unix:'.length), path: '/metrics' }, resolve)
        : get(url, options, resolve)
      request.on('error', reject)
    })
    const text = await textOf(response)
    if (response.statusCode !== 200) throw new Error(`${url} answered with the status ${response.statusCode}`)
    return text
  },
  async lastStall(url) {
    const [, folder, broker] = /^unix:(.*)\/metrics-(\d+)\.sock$/.exec(url) ?? []
    if (broker === undefined) throw new Error(`${url} is no socket of a broker`)
    const file = `${folder}/stalled-${broker}`
    return { directory: await readFile(file, 'utf8'), atMs: (await stat(file)).mtimeMs }
  },
  backupMetrics: () => readFile(BACKUP_METRICS, 'utf8'),
  monotonicMs: () => Number(process.hrtime.bigint() / 1_000_000n),
}

/** The samples of one metric in Prometheus' text format, each with the value of its first label. */
export function samplesOf(text: string, name: string): { readonly label: string; readonly value: number }[] {
  const lines = text.matchAll(new RegExp(`^${name}(?:\\{\\w+="([^"]*)".*\\})? (\\S+)$`, 'gm'))
  return [...lines].map(([, label = '', value]) => ({ label, value: Number(value) }))
}
