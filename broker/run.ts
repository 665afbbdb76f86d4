/**
 * Makes this process one broker, until SIGTERM or SIGINT. main.ts, kafka-server-start and the container all start here.
 *
 * The log goes to stdout as JSON lines (LOG_LEVEL=debug for more). If the start fails, one line on stderr says why,
 * and the process exits with 1. After a stop it exits with 0, within STOP_TIMEOUT_MS. If systemd started the process,
 * the broker reports its state to systemd (runtime/service-manager.ts).
 */
import { readFileSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { setFlagsFromString } from 'node:v8'
import { type Config, loadConfig } from './config/config.ts'
import { asTyped } from './runtime/as-typed.ts'
import { systemClock } from './runtime/clock.ts'
import { createLogger, LOG_LEVELS, type Logger, type LogLevel } from './runtime/logger.ts'
import { openNotifySocket } from './runtime/notify-socket.ts'
import { FAILED_START_MS, ServiceManager, silenceAllowedMs } from './runtime/service-manager.ts'
import { decodeText } from './runtime/text-file.ts'
import { openStore } from './metadata/open-store.ts'
import { quorumCertificates } from './metadata/quorum-certificates.ts'
import type { MetadataStore } from './metadata/store.ts'
import type { BrokerServer } from './server.ts'

const STOP_TIMEOUT_MS = 9_500
const USAGE = asTyped(`usage: npm run broker -- server.properties [--override key=value]...

Runs one broker until SIGTERM or Ctrl+C. docs/configuration.md lists the keys of server.properties.

  --override key=value   use this value instead of the one in the file; can be repeated
  --help                 show this help

The log goes to stdout, one line of JSON for each event. LOG_LEVEL sets how much it says:
${LOG_LEVELS.join(', ')} (default: info).
`)

interface Asked {
  readonly file: string
  readonly overrides: Readonly<Record<string, string>>
  readonly logLevel: LogLevel
}

/** Reads the command line and LOG_LEVEL. Returns undefined if help was requested. Throws if they are invalid. */
function readCommandLine(args: readonly string[]): Asked | undefined {
  const { positionals, values } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: { override: { type: 'string', multiple: true }, help: { type: 'boolean', short: 'h' } },
  })
  if (values.help) return undefined
  const [file, ...rest] = positionals
  if (file === undefined || rest.length > 0) throw new Error('name one server.properties')
  const overrides = (values.override ?? []).map((text): [string, string] => {
    const at = text.indexOf('=')
    if (at < 1) throw new Error(`--override ${text}: must be key=value`)
    return [text.slice(0, at).trim(), text.slice(at + 1)]
  })
  return { file, overrides: Object.fromEntries(overrides), logLevel: askedLogLevel() }
}

/** Throws if LOG_LEVEL is invalid. */
export function askedLogLevel(): LogLevel {
  const level = process.env['LOG_LEVEL']?.toLowerCase() ?? 'info'
  const logLevel = LOG_LEVELS.find((known) => known === level)
  if (logLevel === undefined) throw new Error(`LOG_LEVEL=${level}: must be one of ${LOG_LEVELS.join(', ')}`)
  return logLevel
}

function readProperties(file: string): string {
  try {
    return decodeText(readFileSync(file))
  } catch (error) {
    throw new Error(`${file} cannot be read: ${messageOf(error)}`, { cause: error })
  }
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}

/** Logs the error with its stack, and writes one line to stderr for the person who started the process. */
function report(logger: Logger, error: unknown, message: string): void {
  logger.error({ err: error }, message)
  process.stderr.write(asTyped(`${message}: ${messageOf(error)}\n`))
}

/**
 * Exits after a failed start. If the system caused the failure, systemd should keep retrying. The process then waits
 * first, because too many failures in a short time reach systemd's start limit.
 */
async function failStart(
  { manager, logger }: Pick<Running, 'manager' | 'logger'>,
  error: unknown,
): Promise<never> {
  report(logger, error, 'broker cannot start')
  if (manager !== undefined && isFromSystem(error)) await systemClock.sleep(FAILED_START_MS)
  process.exit(1)
}

/** Whether a system call failed. Such failures can pass: a disk gets space, an address appears, a port becomes free. */
function isFromSystem(error: unknown): boolean {
  return error instanceof Error && ('syscall' in error || isFromSystem(error.cause))
}

/** A program that runs beside the broker, and without which the broker must not go on. */
export interface Companion {
  /** Resolves if the program ends by itself. */
  readonly failure: Promise<Error>
  /** Runs after the broker has stopped. */
  stop(): Promise<void>
}

export interface Launch {
  /** May throw, which is a failed start. */
  readonly loadSettings: () => Config
  readonly logger: Logger
  readonly companion?: Companion | undefined
}

interface Running {
  readonly companion: Companion | undefined
  readonly server: BrokerServer
  /** Undefined unless systemd started the process and waits for its reports. */
  readonly manager: ServiceManager | undefined
  readonly logger: Logger
}

/** Connects to the service manager that NOTIFY_SOCKET names. */
async function serviceManager(logger: Logger): Promise<ServiceManager | undefined> {
  const socket = process.env['NOTIFY_SOCKET']
  if (socket === undefined) return undefined
  const notify = await openNotifySocket(socket)
  return new ServiceManager({
    notify,
    silenceMs: silenceAllowedMs(process.env, process.pid),
    clock: systemClock,
    logger,
  })
}

/** Closes the broker and exits. Exits after STOP_TIMEOUT_MS even if closing takes longer. */
async function stopAndExit({ server, manager, logger, companion }: Running, code: number): Promise<never> {
  setTimeout(() => {
    logger.error({ timeoutMs: STOP_TIMEOUT_MS }, 'stopped without a clean mark: closing took too long')
    process.exit(code)
  }, STOP_TIMEOUT_MS)
  manager?.stopping()
  await server.stop()
  logger.info({}, 'broker stopped')
  await companion?.stop()
  process.exit(code)
}

/** Stops the broker on SIGTERM and SIGINT. The returned function tells whether a signal has arrived. */
function stopOnSignal(running: Running): () => boolean {
  const { logger } = running
  let stopping = false
  const stop = async (signal: string): Promise<void> => {
    if (stopping) return logger.info({ signal }, 'already stopping')
    stopping = true
    logger.info({ signal }, 'stopping')
    await stopAndExit(running, 0)
  }
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.on(signal, () => void stop(signal))
  return () => stopping
}

function storeOf(config: Config, logger: Logger): MetadataStore {
  const certificates = quorumCertificates(config, logger)
  return openStore(config.get('quorum.connect') ?? '', { clock: systemClock, logger, certificates })
}

export async function runCommandLine(args: readonly string[]): Promise<void> {
  let asked: Asked | undefined
  try {
    asked = readCommandLine(args)
  } catch (error) {
    process.stderr.write(`${messageOf(error)}\n\n${USAGE}`)
    process.exitCode = 1
    return
  }
  if (asked === undefined) return void process.stdout.write(USAGE)
  const { file, overrides, logLevel } = asked
  const loadSettings = (): Config => loadConfig(readProperties(file), { file, overrides })
  await runBroker({ loadSettings, logger: createLogger(logLevel) })
}

/** Resolves when the broker serves, or with undefined if a signal ends its start. Exits the process if the start fails. */
export async function runBroker({
  loadSettings,
  logger,
  companion,
}: Launch): Promise<BrokerServer | undefined> {
  // V8 takes the memory of requests and responses for a growing heap, and marks the whole heap far too often
  // (docs/design/event-loop.md).
  setFlagsFromString('--external-memory-accounted-in-global-limit')
  setFlagsFromString('--heap-growing-percent=200')
  // Without this handler, a failed write to stderr would end the process.
  process.stderr.on('error', () => {})
  process.on('uncaughtException', (error) => {
    report(logger, error, 'broker failed')
    process.exit(1)
  })
  let running: Running
  let manager: ServiceManager | undefined
  try {
    manager = await serviceManager(logger)
    manager?.starting()
    const config = loadSettings()
    for (const warning of config.warnings) logger.warn({ warning }, 'setting ignored')
    const onFailure = (error: Error): void => {
      report(logger, error, 'broker failed')
      void stopAndExit(running, 1)
    }
    const store = storeOf(config, logger)
    // This import loads most of the program, and takes most of the start-up time. The store's thread starts in the
    // meantime.
    const { BrokerServer } = await import('./server.ts')
    const clock = systemClock
    const server = new BrokerServer({ config, store, clock, logger, random: Math.random, onFailure })
    running = { server, manager, logger, companion }
    void companion?.failure.then(onFailure)
  } catch (error) {
    return failStart({ manager, logger }, error)
  }
  const stopping = stopOnSignal(running)
  await running.server.start().catch(async (error: unknown) => {
    // A signal during the start is a normal stop, not a failure.
    if (!stopping()) await failStart(running, error)
  })
  running.manager?.serving()
  return stopping() ? undefined : running.server
}
