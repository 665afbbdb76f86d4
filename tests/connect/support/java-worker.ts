/** Runs Apache Kafka's worker, to compare ours with. */
import { writeFileSync } from 'node:fs'
import path from 'node:path'

import { execa } from 'execa'

import type { Properties } from '../../../connect/plugin/settings.ts'
import type { WorkerJars } from '../../setup/kafka-connect.ts'
import { freePorts } from '../../support/free-ports.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { RestClient } from './rest-client.ts'
import { type Mode, propertiesText, usualSettings, type WorkerProcess } from './worker-process.ts'

export type JavaWorker = Omit<WorkerProcess, 'pidOf'>

/** Starts sooner, but runs more slowly. */
const QUICK_JVM = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-Xmx1G']
/** The options of Kafka's own scripts. A measurement must use these. */
export const KAFKAS_JVM = [
  '-Xms256M',
  '-Xmx2G',
  '-XX:+UseG1GC',
  '-XX:MaxGCPauseMillis=20',
  '-XX:InitiatingHeapOccupancyPercent=35',
  '-XX:MaxInlineLevel=15',
]
const MAIN = { standalone: 'ConnectStandalone', distributed: 'ConnectDistributed' }

/** Resolves when the worker is ready. The test must stop it. */
export async function startJavaWorker(
  jars: WorkerJars,
  mode: Mode,
  folder: string,
  settings: Properties,
  connectorFiles: readonly string[] = [],
  jvm: readonly string[] = QUICK_JVM,
): Promise<JavaWorker> {
  const port = await freePorts(1)
  const properties = {
    ...usualSettings(mode, folder, settings['group.id']),
    listeners: `http://127.0.0.1:${port}`,
    'plugin.path': jars.pluginPath,
    'plugin.discovery': 'service_load',
    'config.storage.replication.factor': '-1',
    'offset.storage.replication.factor': '-1',
    'status.storage.replication.factor': '-1',
    ...settings,
  }
  const file = path.join(folder, `java-worker-${port}.properties`)
  writeFileSync(file, propertiesText(properties))
  const main = `org.apache.kafka.connect.cli.${MAIN[mode]}`
  const child = execa(jars.java, [...jvm, '-cp', jars.classPath, main, file, ...connectorFiles], {
    cwd: folder,
    reject: false,
    buffer: false,
    forceKillAfterDelay: 30_000,
  })
  let said = ''
  let hasEnded = false
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (text: Buffer) => (said += text.toString()))
  void child.then(() => (hasEnded = true))
  const rest = new RestClient(properties.listeners)
  const isReady = async (): Promise<boolean> => {
    if (hasEnded) throw new Error('It has ended.')
    return said.includes('Kafka Connect started') && (await rest.call('GET', '/health')).status === 200
  }
  await waitUntil(isReady, 'it is ready', 180_000).catch((cause: unknown) => {
    child.kill('SIGKILL')
    throw new Error(`Kafka's worker did not start:\n${said.slice(-10_000)}`, { cause })
  })
  return {
    pid: child.pid!,
    rest,
    output: () => said,
    async stop(signal = 'SIGTERM') {
      child.kill(signal)
      return (await child).exitCode
    },
  }
}
