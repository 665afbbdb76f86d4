/** What connect-standalone and connect-distributed share. The process becomes the worker, and has the exit codes of Kafka's. */

import { ConfigError } from '../../common/properties/config-error.ts'
import { parseProperties, parsePropertyLines } from '../../common/properties/properties-file.ts'
import { LogOutput } from '../../common/runtime/log-output.ts'
import { readText } from '../../common/runtime/text-file.ts'
import { admit } from '../../connect/config/admission.ts'
import { connectorOfFile, type NewConnector } from '../../connect/config/connector-file.ts'
import { type WorkerConfig, workerConfigOf } from '../../connect/config/worker-config.ts'
import type { Mode } from '../../connect/config/worker-keys.ts'
import { startWorker } from '../../connect/start.ts'
import { LEVELS, Loggers } from '../../connect/worker/loggers.ts'
import { logTime } from '../text/times.ts'
import type { Terminal } from '../tool.ts'
import { reportStarted } from './starting.ts'

const [WORKER_FAILED, CONNECTOR_FAILED] = [2, 3]

/** Resolves only if the worker cannot start. */
export async function runWorker(
  mode: Mode,
  [workerFile, ...connectorFiles]: readonly string[],
  terminal: Terminal,
): Promise<number> {
  let worker
  try {
    const config = await workerConfigOf(mode, Object.fromEntries(parseProperties(textOf(workerFile!))))
    const connectors = connectorsIn(connectorFiles, config, terminal)
    if (connectors.length < connectorFiles.length) return CONNECTOR_FAILED
    worker = await startWorker(config, loggersOf(terminal), connectors)
  } catch (error) {
    if (terminal.streams.env['BROKERKIT_STACK'] !== undefined) terminal.err((error as Error).stack)
    terminal.err(`The worker of ${workerFile} cannot start:\n${(error as Error).message}`)
    return WORKER_FAILED
  }
  reportStarted()
  await new Promise((resolve) => process.on('SIGTERM', resolve).on('SIGINT', resolve))
  await worker.stop()
  // A plugin may have left a timer or a socket open.
  return process.exit(0)
}

/** Reports the mistakes of all files, and returns the connectors that have none. */
function connectorsIn(files: readonly string[], config: WorkerConfig, terminal: Terminal): NewConnector[] {
  const connectors: NewConnector[] = []
  for (const file of files)
    try {
      const connector = connectorOfFile(textOf(file))
      const { errors, warnings } = admit(config, connector.properties)
      if (errors.length > 0)
        throw new ConfigError([...new Set([...errors, ...warnings].map(({ message }) => message))].join('\n'))
      if (connectors.some(({ name }) => name === connector.name))
        throw new ConfigError(`An earlier file has the name ${connector.name} too.`)
      connectors.push(connector)
    } catch (error) {
      terminal.err(`The connector of ${file} cannot start:\n${(error as Error).message}`)
    }
  return connectors
}

function textOf(file: string): string {
  try {
    // No line of JSON begins like a comment of a properties file.
    return readText(file, parsePropertyLines)
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException
    throw new ConfigError(
      code === 'ENOENT' ? 'The file does not exist.' : `The file cannot be read: ${message}`,
      { cause },
    )
  }
}

function loggersOf({ streams: { env } }: Terminal): Loggers {
  const output = new LogOutput(1, ({ lines, reason }) =>
    loggers.say('WARN', `${lines} lines of this log could not be written (${reason}).`),
  )
  const loggers: Loggers = new Loggers((line) => output.write(`[${logTime(Date.now())}] ${line}\n`))
  process.once('exit', () => output.finish())
  const level = env['LOG_LEVEL']?.toUpperCase() ?? ''
  if (LEVELS.includes(level)) loggers.set('root', level)
  return loggers
}
