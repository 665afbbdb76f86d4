/** Reads the facts of a host that need no rights: the state of its units, the brokers' metrics, and the result of its checks. */
import { execFile } from 'node:child_process'
import { readFile, stat } from 'node:fs/promises'
import process from 'node:process'
import { promisify } from 'node:util'

import { readMetrics } from '../../common/http/read-metrics.ts'
import { LATEST_CHANGE_FILE } from '../../diagnosis/evidence.ts'
import { HOST_REPORT_FILE, type HostReport } from '../../diagnosis/host-report.ts'

export interface HostSources {
  /** systemd's properties of each unit, in their order. */
  units(names: readonly string[]): Promise<ReadonlyMap<string, string>[]>
  /** `url` may also be `unix:PATH`. */
  brokerMetrics(url: string): Promise<string>
  /** The note that a broker keeps beside the socket of its metrics. Rejects if no disk has stalled. */
  lastStall(url: string): Promise<{ readonly directory: string; readonly atMs: number }>
  latestChange?(): Promise<string>
  hostReport?(): Promise<HostReport>
  /** The clock of systemd's monotonic timestamps. */
  monotonicMs(): number
}

const PROPERTIES = 'ActiveState,SubState,Result,NRestarts,ActiveEnterTimestampMonotonic'
/** It exists while a run holds the host's lock (provision/commands/lock.ts). */
const RUN_OWNER_FILE = '/run/brokerkit-run.owner'
/** A lock that was killed leaves its file behind, which must not hold alerts back for ever. */
const LONGEST_RUN_MS = 3 * 3_600_000
const SYSTEMD_TIMEOUT_MS = 5_000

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
  brokerMetrics: readMetrics,
  async lastStall(url) {
    const [, folder, broker] = /^unix:(.*)\/metrics-(\d+)\.sock$/.exec(url) ?? []
    if (broker === undefined) throw new Error(`${url} is not a socket of a broker`)
    const file = `${folder}/stalled-${broker}`
    return { directory: await readFile(file, 'utf8'), atMs: (await stat(file)).mtimeMs }
  },
  latestChange: () => readFile(LATEST_CHANGE_FILE, 'utf8'),
  hostReport: async () => JSON.parse(await readFile(HOST_REPORT_FILE, 'utf8')) as HostReport,
  monotonicMs: () => Number(process.hrtime.bigint() / 1_000_000n),
}

export function isProvisioning(): Promise<boolean> {
  return stat(RUN_OWNER_FILE).then(
    ({ mtimeMs }) => Math.abs(Date.now() - mtimeMs) < LONGEST_RUN_MS,
    () => false,
  )
}
