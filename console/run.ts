/**
 * Makes this process one console, until SIGTERM or SIGINT. main.ts and the container start here.
 *
 * The log goes to stdout as JSON lines. The page's address goes to stderr, and so does the reason of a failed start.
 */
import { existsSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { setFlagsFromString } from 'node:v8'

import { ConfigError } from '../common/properties/config-error.ts'
import { asTyped } from '../common/runtime/as-typed.ts'
import { createLogger, LOG_LEVELS, type Logger } from '../common/runtime/logger.ts'
import { signToken } from './http/tokens.ts'
import { readSettingsFile, type Setup } from './settings-file.ts'
import { FLAGS, refuseBesideFile, setupOf, type Variables } from './variables.ts'

const STOP_TIMEOUT_MS = 5000
const FOLDER_CHECK_MS = 2000
const LINK_MS = 3_600_000
const USAGE = `usage: npm run ui -- --bootstrap-server HOST:PORT [options]

Serves a web UI for any Kafka cluster, until SIGTERM or Ctrl+C. It is read-only, and only this machine can open it.
A brokerkit cluster already has one: npm run provision -- ui

  --bootstrap-server LIST   brokers, as HOST:PORT,…             KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS
  --command-config FILE     Java's settings for TLS and SASL    KAFKA_CLUSTERS_0_PROPERTIES_*
  --schema-registry URL     for Avro, Protobuf and JSON Schema  KAFKA_CLUSTERS_0_SCHEMAREGISTRY
  --name NAME               the name that the web UI shows      KAFKA_CLUSTERS_0_NAME
  --allow-changes           offer changes, such as new topics   KAFKA_CLUSTERS_0_READONLY=false
  --port PORT               default: 8080; 0 takes a free one   SERVER_PORT
  --address ADDRESS         default: 127.0.0.1                  SERVER_ADDRESS
  --path PATH               the web UI's path behind a proxy    SERVER_SERVLET_CONTEXT_PATH
  --anonymous ROLE          the role without a login: viewer,   BROKERKIT_UI_ANONYMOUS
                            reader, operator or administrator
  --names LIST              the web UI's DNS names              BROKERKIT_UI_NAMES
  --state-folder FOLDER     keeps history and audit log         BROKERKIT_UI_STATE_FOLDER
  --settings FILE           all settings as JSON, instead of options and variables
  --help                    show this help

An option overrides its variable. LOG_LEVEL sets the log level. docs/console.md has accounts and TLS.
`

/** Resolves when the page is served. Exits with 1 if the start fails, and with 2 for a wrong command line. */
export async function runConsole(args: readonly string[], variables: Variables = process.env): Promise<void> {
  // Without this handler, a failed write to stderr would end the process.
  process.stderr.on('error', () => {})
  const flags = flagsOf(args)
  if (flags.help) return void process.stdout.write(asTyped(USAGE))
  try {
    const logger = loggerOf(variables)
    const setup =
      flags.settings === undefined
        ? await setupOf(flags, variables)
        : readSettingsFile(flags.settings, variables)
    // The console of a local cluster inherits the variables of a developer's shell.
    if (flags.settings !== undefined && setup.settings.place === 'other') refuseBesideFile(variables)
    for (const mistake of setup.warnings ?? []) logger.warn({ mistake }, 'setting ignored')
    await serve(setup, logger, flags.settings)
  } catch (error) {
    const isPlain = error instanceof ConfigError || error instanceof RangeError
    say(`The console cannot start. ${isPlain ? error.message : (error as Error).stack}`)
    process.exit(1)
  }
}

function flagsOf(args: readonly string[]) {
  try {
    const options = { ...FLAGS, settings: { type: 'string' }, help: { type: 'boolean', short: 'h' } } as const
    const { values } = parseArgs({ args: [...args], options })
    const other = Object.keys(values).find((name) => name in FLAGS)
    if (values.settings === undefined || other === undefined) return values
    throw new Error(`--settings has all settings. Leave out --${other}.`)
  } catch (error) {
    say(`${(error as Error).message}\n\n${USAGE}`)
    return process.exit(2)
  }
}

function loggerOf({ LOG_LEVEL: asked = 'info' }: Variables): Logger {
  const level = LOG_LEVELS.find((known) => known === asked.toLowerCase())
  if (level === undefined)
    throw new ConfigError(`LOG_LEVEL=${asked}: it must be one of ${LOG_LEVELS.join(', ')}.`)
  return createLogger(level)
}

async function serve({ settings, secrets }: Setup, logger: Logger, settingsFile?: string): Promise<void> {
  const starting = import('./console.ts').then(({ startConsole }) =>
    startConsole(settings, secrets, { logger }),
  )
  let isStopping = false
  const stop = async (signal: string): Promise<void> => {
    if (isStopping) return
    isStopping = true
    logger.info({ signal }, 'stopping')
    setTimeout(() => {
      logger.error({ timeoutMs: STOP_TIMEOUT_MS }, 'stopped before all parts had closed')
      process.exit(0)
    }, STOP_TIMEOUT_MS)
    await (await starting.catch(() => undefined))?.stop()
    logger.info({}, 'console stopped')
    process.exit(0)
  }
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.on(signal, () => void stop(signal))
  // The console holds no data of the cluster. After a fault in one part, the others can still show a failure and report it.
  process.on('uncaughtException', (error) =>
    logger.error({ error }, 'a part has failed; the others continue'),
  )
  const { url } = await starting
  // No command could find the console of a local cluster whose folder was deleted.
  if (settings.place === 'local' && settingsFile !== undefined)
    setInterval(() => void (existsSync(settingsFile) || stop('its folder is gone')), FOLDER_CHECK_MS)
  // With V8's defaults, a console beside 10,000 partitions takes 400 MB instead of 140. Set earlier, these would void the compile cache.
  setFlagsFromString('--semi-space-growth-factor=1')
  setFlagsFromString('--heap-growing-percent=40')
  // While a host's port is taken, there may be only timers, and they do not keep a process alive.
  setInterval(() => {}, 3_600_000)
  if (url === undefined) return
  const needsLink =
    settingsFile === undefined && !settings.web.anonymous && settings.web.accounts.length === 0
  const token = { use: 'link', who: 'operator', untilMs: Date.now() + LINK_MS } as const
  // Scripts wait for this line.
  say(`The page of ${settings.name} is at ${url}${needsLink ? `#link=${signToken(secrets.key, token)}` : ''}`)
  if (needsLink)
    say(
      'This link works once. To let in everybody on this machine with your Kafka login, add: --anonymous reader',
    )
}

function say(text: string): void {
  process.stderr.write(asTyped(`${text}\n`))
}
