/**
 * Makes this process one broker, until SIGTERM or SIGINT. main.ts, kafka-server-start and the container all start here.
 * If the node has several brokers, this one starts the others, which also come here (extra-brokers.ts).
 *
 * The log goes to stdout as JSON lines (LOG_LEVEL=debug for more). If the start fails, one line on stderr says why,
 * and the process exits with 1. After a stop it exits with 0, within STOP_TIMEOUT_MS. If systemd started the process,
 * the broker reports its state to systemd (runtime/service-manager.ts).
 */
import { once } from 'node:events'
import { parseArgs } from 'node:util'
import { setFlagsFromString } from 'node:v8'
import { parsePropertyLines } from '../common/properties/properties-file.ts'
import type { ObjectStore } from './bucket/object-store.ts'
import { type Config, loadConfig } from './config/config.ts'
import { prepareDefaultDirectory } from './config/default-log-directory.ts'
import { type BrokerSettings, configOf } from './config/node-config.ts'
import {
  divideNode,
  EXTRA_BROKER,
  EXTRA_SILENCE_MS,
  type ExtraBroker,
  type ExtraReport,
  ExtraStartError,
} from './extra-brokers.ts'
import { asTyped } from '../common/runtime/as-typed.ts'
import { systemClock } from '../common/runtime/clock.ts'
import { createLogger, LOG_LEVELS, type Logger, type LogLevel } from '../common/runtime/logger.ts'
import { openNotifySocket } from '../common/runtime/notify-socket.ts'
import { FAILED_START_MS, ServiceManager, silenceAllowedMs } from '../common/runtime/service-manager.ts'
import { readText } from '../common/runtime/text-file.ts'
import { openStore } from './metadata/open-store.ts'
import { quorumCertificates } from './metadata/quorum-certificates.ts'
import type { MetadataStore } from './metadata/store.ts'
import type { BrokerServer } from './server.ts'
import { readOrigin, refuseKafkaDirectories } from './storage/directories/kafka-directories.ts'

const STOP_TIMEOUT_MS = 9_500
const USAGE = asTyped(`usage: npm run broker -- server.properties [--override key=value]...

Runs one broker until SIGTERM or Ctrl+C, or as many as broker.processes says.
docs/configuration.md lists the keys of server.properties.

  --override key=value   use this value instead of the one in the file; can be repeated
  --help                 show this help

The log goes to stdout, one line of JSON for each event. LOG_LEVEL sets the level:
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
    return readText(file, parsePropertyLines)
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
  if (error instanceof ExtraStartError) return error.isFromSystem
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
  readonly extras: readonly ExtraBroker[]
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

/** The brokers of a node share no partition, so all can hand over at once. */
async function stopBrokers({ server, extras }: Running): Promise<void> {
  await Promise.all([server, ...extras].map((broker) => broker.stop()))
}

/** Closes the broker and exits. Exits after STOP_TIMEOUT_MS even if closing takes longer. */
async function stopAndExit(running: Running, code: number): Promise<never> {
  const { manager, logger, companion } = running
  setTimeout(() => {
    logger.error({ timeoutMs: STOP_TIMEOUT_MS }, 'stopped without a clean mark: closing took too long')
    process.exit(code)
  }, STOP_TIMEOUT_MS)
  manager?.stopping()
  await stopBrokers(running)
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

/** Only wrong settings fail the start. A bucket that is away does not. */
async function bucketOf(config: Config): Promise<{ store: ObjectStore } | undefined> {
  if (config.get('bucket.url') === null) return undefined
  if (!config.get('bucket.recipients.file')) {
    throw new Error(
      'bucket.url is set, but bucket.recipients.file is not. Set it to a file with the public age keys ' +
        'of the people who may restore the cluster',
    )
  }
  const { openBucket } = await import('./bucket/s3.ts')
  return { store: openBucket(config)! }
}

export async function runCommandLine(args: readonly string[]): Promise<void> {
  if (args[0] === EXTRA_BROKER && process.connected) return runExtraBroker()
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

/** Resolves when all brokers of the node serve, or with undefined if a signal ends the start. Exits the process if the start fails. */
export async function runBroker({
  loadSettings,
  logger,
  companion,
}: Launch): Promise<BrokerServer | undefined> {
  prepareProcess(logger)
  let manager: ServiceManager | undefined
  try {
    manager = await serviceManager(logger)
    manager?.starting()
    const config = loadSettings()
    for (const warning of config.warnings) logger.warn({ warning }, 'setting ignored')
    refuseKafkaDirectories(config.logDirs)
    if (config.hasDefaultLogDir) prepareDefaultDirectory(config.logDirs[0]!, logger)
    for (const directory of config.logDirs.filter((one) => readOrigin(one) === 'taken over'))
      logger.warn(
        { directory },
        'Apache Kafka has used this log directory. If its topics are missing, do not create them again: see docs/runbooks/meta-properties.md',
      )
    const { first, extras } = divideNode(config, { clock: systemClock, logger })
    process.once('exit', () => {
      for (const extra of extras) extra.kill()
    })
    return await serve(first, logger, { extras, manager, logger, companion })
  } catch (error) {
    return failStart({ manager, logger }, error)
  }
}

/** Makes this process an extra broker. The first broker, which has started it, stands in for systemd. */
async function runExtraBroker(): Promise<void> {
  // The first broker has died. Its next start needs this broker's ports and folders.
  process.once('disconnect', () => process.exit(1))
  const [settings] = (await once(process, 'message')) as [BrokerSettings]
  const config = configOf(settings)
  const plainLogger = createLogger(askedLogLevel())
  const logger = plainLogger.child({ brokerId: config.brokerId })
  logger.info({ pid: process.pid, node: config.node.id }, 'extra broker starting')
  prepareProcess(logger)
  const send = (report: ExtraReport, sent = (): void => {}): void => void process.send!(report, sent)
  const manager = new ServiceManager({
    notify: send,
    silenceMs: EXTRA_SILENCE_MS,
    clock: systemClock,
    logger,
  })
  manager.starting()
  await serve(config, plainLogger, { extras: [], manager, logger, companion: undefined }).catch(
    (error: unknown) =>
      send({ cannotStart: messageOf(error), isFromSystem: isFromSystem(error) }, () => process.exit(1)),
  )
}

function prepareProcess(logger: Logger): void {
  // V8 takes the memory of requests and responses for a growing heap, and marks the whole heap far too often
  // (docs/design/event-loop.md).
  setFlagsFromString('--external-memory-accounted-in-global-limit')
  setFlagsFromString('--heap-growing-percent=200')
  // A collection of young objects is too short to share. On a busy machine it would wait for a thread that has no core.
  setFlagsFromString('--no-parallel-scavenge')
  // Without this handler, a failed write to stderr would end the process.
  process.stderr.on('error', () => {})
  process.on('uncaughtException', (error) => {
    report(logger, error, 'broker failed')
    process.exit(1)
  })
}

/**
 * Starts the broker, and then the extra brokers. They wait because their folders may be new: only the first broker
 * can tell whether the quorum is the right one. Resolves with undefined if a signal ends the start. The server adds
 * its id to `serverLogger`.
 */
async function serve(
  config: Config,
  serverLogger: Logger,
  context: Omit<Running, 'server'>,
): Promise<BrokerServer | undefined> {
  const { logger, manager, extras, companion } = context
  const onFailure = (error: Error): void => {
    report(logger, error, 'broker failed')
    void stopAndExit(running, 1)
  }
  const bucket = await bucketOf(config)
  const store = storeOf(config, logger)
  // This import loads most of the program, and takes most of the start-up time. The store's thread starts in the
  // meantime.
  const { BrokerServer } = await import('./server.ts')
  const server = new BrokerServer({
    metricsFolder: process.env['BROKERKIT_METRICS_FOLDER'] || undefined,
    ownsProcess: true,
    config,
    store,
    bucket,
    clock: systemClock,
    logger: serverLogger,
    random: Math.random,
    onFailure,
  })
  const running: Running = { ...context, server }
  void companion?.failure.then(onFailure)
  const stopping = stopOnSignal(running)
  try {
    await server.start()
    await Promise.all(extras.map((extra) => extra.start()))
  } catch (error) {
    // A signal during the start is a normal stop, not a failure.
    if (stopping()) return undefined
    await stopBrokers(running)
    throw error
  }
  if (stopping()) return undefined
  if (extras.length > 0) logger.info({ brokers: config.node.brokers }, 'all brokers of the node started')
  manager?.serving()
  return server
}
