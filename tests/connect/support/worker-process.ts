/** Runs a worker as users do: by its script, with files. */
import { writeFileSync } from 'node:fs'
import path from 'node:path'

import { execa } from 'execa'

import type { Properties } from '../../../connect/plugin/settings.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { RestClient } from './rest-client.ts'

/** The variable lets the tests run the workers of another checkout. */
export const WORKERS_CHECKOUT =
  process.env['BROKERKIT_WORKERS_FROM'] ?? path.resolve(import.meta.dirname, '../../..')

export type Mode = 'standalone' | 'distributed'

export function propertiesText(properties: Properties): string {
  return Object.entries(properties)
    .map(([key, value]) => `${key}=${value.replaceAll('\\', '\\\\').replaceAll('\n', '\\n')}\n`)
    .join('')
}

/** With these, a worker needs only `bootstrap.servers`. */
export function usualSettings(mode: Mode, folder: string, group = 'workers'): Properties {
  return {
    listeners: 'http://127.0.0.1:0',
    'key.converter': 'org.apache.kafka.connect.json.JsonConverter',
    'value.converter': 'org.apache.kafka.connect.json.JsonConverter',
    'offset.flush.interval.ms': '200',
    ...(mode === 'standalone'
      ? { 'offset.storage.file.filename': path.join(folder, 'offsets') }
      : {
          'group.id': group,
          'config.storage.topic': `${group}-configs`,
          'offset.storage.topic': `${group}-offsets`,
          'status.storage.topic': `${group}-status`,
          'offset.storage.partitions': '2',
          'status.storage.partitions': '2',
          'heartbeat.interval.ms': '200',
        }),
  }
}

export interface WorkerProcess {
  readonly pid: number
  readonly rest: RestClient
  output(): string
  /** The process in which this worker has last started the connector's tasks. */
  pidOf(connector: string): number | undefined
  /** Resolves with the exit code. */
  stop(signal?: 'SIGTERM' | 'SIGKILL'): Promise<number | undefined>
}

let started = 0

/** Resolves when the worker is ready. The test must stop it. */
export async function startWorkerProcess(
  mode: Mode,
  folder: string,
  settings: Properties,
  connectorFiles: readonly string[] = [],
  checkout = WORKERS_CHECKOUT,
): Promise<WorkerProcess> {
  const file = path.join(folder, `worker-${(started += 1)}.properties`)
  writeFileSync(file, propertiesText({ ...usualSettings(mode, folder, settings['group.id']), ...settings }))
  const launcher = path.join(checkout, 'packaging/brokerkit.cjs')
  const child = execa(process.execPath, [launcher, `connect-${mode}`, file, ...connectorFiles], {
    cwd: folder,
    env: { AWS_EC2_METADATA_DISABLED: 'true' },
    reject: false,
    buffer: false,
    forceKillAfterDelay: 30_000,
  })
  let said = ''
  let hasEnded = false
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (text: Buffer) => (said += text.toString()))
  void child.then(() => (hasEnded = true))
  const url = (): string | undefined => /The REST API is at (\S+)\n/.exec(said)?.[1]
  await waitUntil(() => hasEnded || url() !== undefined, 'the worker is ready', 60_000).catch(
    (cause: unknown) => {
      child.kill('SIGKILL')
      throw new Error(`The worker did not start:\n${said}`, { cause })
    },
  )
  if (hasEnded) throw new Error(said)
  return {
    pid: child.pid!,
    rest: new RestClient(url()!),
    output: () => said,
    pidOf(connector) {
      const starts = [...said.matchAll(/\[(\S+)\] Its tasks run in process (\d+)/g)]
      const pid = starts.findLast(([, name]) => name === connector)?.[2]
      return pid === undefined ? undefined : Number(pid)
    },
    async stop(signal = 'SIGTERM') {
      child.kill(signal)
      return (await child).exitCode
    },
  }
}
