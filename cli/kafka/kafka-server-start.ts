/** kafka-server-start: makes this process a broker, so signals and the exit code are the broker's own. */
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

import { isOnlyController, rolesOf } from '../../broker/config/kafka-node.ts'
import { parseProperties, parsePropertyLines } from '../../common/properties/properties-file.ts'
import {
  type DirectoryLock,
  DirectoryLockedError,
  lockDirectory,
} from '../../broker/storage/directories/directory-lock.ts'
import { messageOf, ToolError, UsageError } from '../failures.ts'
import { readText } from '../files.ts'
import type { Given } from '../options.ts'
import { chooseMetadataFile, quorumAddressOf } from '../servers/metadata-file.ts'
import { type NodeSettings, nodeSettingsOf } from '../servers/node-settings.ts'
import { ServerList } from '../servers/server-list.ts'
import { brokerStartLine, controllerStartLine } from '../servers/start-line.ts'
import { DAEMON_OPTION, reportStarted, settingsFileOf, standIn, startDaemon } from '../servers/starting.ts'
import { defineTool } from '../tool.ts'
import { refuseKafkaDirectories } from '../../broker/storage/directories/kafka-directories.ts'
import { asTyped } from '../../common/runtime/as-typed.ts'

const LOCK_WAIT_MS = 30_000
const LOCK_POLL_MS = 20

export const tool = defineTool({
  summary: 'Runs a broker until kafka-server-stop, SIGTERM or Ctrl+C. LOG_LEVEL=debug makes it log more.',
  examples: {
    'config/server.properties': 'Run a broker in this terminal',
    '-daemon config/server.properties --override num.partitions=3':
      'Run it in the background, with one other setting',
  },
  options: {
    ...DAEMON_OPTION,
    override: { value: 'KEY=VALUE', help: 'Use this value instead of the one in the file. Can be repeated.' },
  },
  async run(given, terminal) {
    const file = settingsFileOf(given, 'config/server.properties')
    const overrides = overridesOf(given)
    const text = await readText(file, parsePropertyLines)
    const node = nodeSettingsOf(file, new Map([...parseProperties(text), ...overrides]), terminal.streams.env)
    if (!isOnlyController(node.settings)) refuseKafkaDirectories(node.logDirs, node.metadataDirectory)
    if (given.has('daemon')) return startDaemon('kafka-server-start', 'kafkaServer.out', terminal)
    const metadataFile = await enlist(node, new ServerList(terminal.streams.env))
    if (isOnlyController(node.settings))
      return standIn(
        'No controller is needed: one of the brokers does that work.',
        terminal,
        controllerStartLine(node.nodeId),
      )
    if (metadataFile !== undefined) overrides.set('quorum.connect', `embedded:${metadataFile}`)
    await serve(node, text, overrides, metadataFile)
  },
  report(error, terminal) {
    const isMissing = error instanceof ToolError && error.javaClass.endsWith('NoSuchFileException')
    terminal.err(`broker cannot start: ${asTyped(messageOf(error))}${isMissing ? ' does not exist' : ''}`)
  },
})

function overridesOf(given: Given): Map<string, string> {
  const wrong = given.all('override').find((pair) => pair.indexOf('=') < 1)
  if (wrong !== undefined) throw new UsageError(`--override ${wrong}: must be key=value`)
  return new Map(given.pairs('override').map(([key, value]) => [key.trim(), value]))
}

/** Adds this process to the list. Returns the file for the metadata, unless the settings have `quorum.connect`. */
async function enlist(node: NodeSettings, list: ServerList): Promise<string | undefined> {
  const { nodeId, settings } = node
  const needsFile = !settings.get('quorum.connect') && !isOnlyController(settings)
  const address = needsFile ? quorumAddressOf(node) : undefined
  // Brokers that start at the same moment must agree on one file.
  const lock = await locked(list.folder)
  try {
    const metadata =
      address === undefined ? undefined : { address, file: chooseMetadataFile(node, address, list.running()) }
    list.addSelf({ kind: 'kafka', file: path.resolve(node.file), nodeId, roles: rolesOf(settings), metadata })
    return metadata?.file
  } finally {
    lock.release()
  }
}

async function locked(folder: string): Promise<DirectoryLock> {
  for (
    const deadline = performance.now() + LOCK_WAIT_MS;
    performance.now() < deadline;
    await sleep(LOCK_POLL_MS)
  ) {
    try {
      return lockDirectory(folder)
    } catch (error) {
      if (!(error instanceof DirectoryLockedError)) throw error
    }
  }
  throw new ToolError(`another kafka-server-start has locked ${folder} for ${LOCK_WAIT_MS / 1000} s`)
}

async function serve(
  { file, nodeId }: NodeSettings,
  text: string,
  overrides: ReadonlyMap<string, string>,
  metadataFile: string | undefined,
): Promise<void> {
  const [{ askedLogLevel, runBroker }, { loadConfig }, { createLogger }] = await Promise.all([
    import('../../broker/run.ts'),
    import('../../broker/config/config.ts'),
    import('../../common/runtime/logger.ts'),
  ])
  const logger = createLogger(askedLogLevel())
  if (metadataFile !== undefined)
    logger.info({ file: metadataFile }, 'the metadata is kept in a file on this machine')
  const server = await runBroker({
    loadSettings: () => loadConfig(text, { file, overrides: Object.fromEntries(overrides) }),
    logger,
  })
  if (server === undefined) return
  logger.info({}, brokerStartLine(nodeId))
  reportStarted()
}
