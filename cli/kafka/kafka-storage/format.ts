/** `kafka-storage format`. It checks everything before it writes anything. */
import { isOnlyController, parseControllers, rolesOf } from '../../../broker/config/kafka-node.ts'
import { firstUsers } from '../../../broker/security/first-users.ts'
import { formatDirectory } from '../../../broker/storage/directories/formatting.ts'
import {
  metaPropertiesPath,
  readMetaProperties,
} from '../../../broker/storage/directories/meta-properties.ts'
import { wantsJson } from '../../connect.ts'
import { ToolError, UsageError } from '../../failures.ts'
import type { Given } from '../../options.ts'
import type { NodeSettings } from '../../servers/node-settings.ts'
import { inHashOrder, stringHash } from '../../text/hash-order.ts'
import type { Terminal } from '../../tool.ts'
import { parseAddScram } from './add-scram.ts'
import { featuresToFormat, levelOf } from './features.ts'
import { Refusal } from './refusal.ts'
import { kafkaRefusal } from '../../../broker/storage/directories/kafka-directories.ts'
import { asTyped } from '../../../common/runtime/as-typed.ts'

const QUORUM_OPTIONS = ['standalone', 'no-initial-controllers', 'initial-controllers']
const FIRST_WITH_SCRAM = '3.5-IV2'

export async function format(node: NodeSettings, given: Given, terminal: Terminal): Promise<void> {
  const clusterId = clusterIdOf(given)
  const isJson = wantsJson(given)
  const { release, levels } = featuresToFormat(given)
  const metadata = metadataDirectoryOf(node, given)
  if (given.has('add-scram') && levelOf(release) < levelOf(FIRST_WITH_SCRAM))
    throw new Refusal(`SCRAM is only supported in metadata.version ${FIRST_WITH_SCRAM} or later.`)
  const users = await firstUsers(given.all('add-scram').map(parseAddScram))
  // Scripts format before each start, and a controller's stand-in runs beside Kafka's files without using them.
  const isStandIn = isOnlyController(node.settings) && given.has('ignore-formatted')
  const refusal = isStandIn ? undefined : kafkaRefusal(node.logDirs, node.metadataDirectory)
  if (refusal !== undefined) throw new Refusal(asTyped(refusal))
  const empty = emptyDirectories(node, clusterId, given.has('ignore-formatted'))
  const say = (line: string): void => void (isJson || terminal.out(line))
  say(empty.length === 0 ? 'All of the log directories are already formatted.' : bootstrapLine(levels))
  for (const directory of empty) {
    const { kind, directoryId } = directory === node.metadataDirectory ? metadata : { kind: 'data' }
    say(`Formatting ${kind} directory ${directory} with metadata.version ${release}.`)
    await formatDirectory(directory, { clusterId, nodeId: node.nodeId, users, directoryId })
  }
  if (users.length > 0 && isOnlyController(node.settings))
    terminal.log(
      'WARN',
      'A broker creates the first users. Give --add-scram when you format the brokers, too.',
    )
  if (isJson) terminal.json({ clusterId, nodeId: node.nodeId, formatted: empty })
}

function clusterIdOf(given: Given): string {
  const id = given.text('cluster-id')
  if (id === undefined) throw new UsageError('argument --cluster-id/-t is required')
  if (/^[\w.+/=-]{1,255}$/.test(id)) return id
  throw new UsageError(`"${id}" is not a cluster id.`, 'To make one, type: kafka-storage random-uuid')
}

/** Checks the options for controllers as Kafka does, if the file is written for Kafka's controllers. */
function metadataDirectoryOf(
  { settings, nodeId }: NodeSettings,
  given: Given,
): { kind: string; directoryId?: string | undefined } {
  for (const option of QUORUM_OPTIONS) given.exclude(option, QUORUM_OPTIONS)
  const roles = rolesOf(settings)
  const hasVoters = Boolean(settings.get('controller.quorum.voters'))
  const initial = given.text('initial-controllers')
  if (hasVoters && (given.has('standalone') || initial !== undefined)) {
    throw new Refusal(
      'You cannot specify controller.quorum.voters and format the node with --initial-controllers or --standalone. If you want to use dynamic quorum, please remove controller.quorum.voters and specify controller.quorum.bootstrap.servers instead.',
    )
  }
  if (given.has('standalone') && roles.join() === 'broker')
    throw new Refusal('You can only use --standalone on a controller.')
  const hasQuorum =
    hasVoters || settings.has('quorum.connect') || QUORUM_OPTIONS.some((option) => given.has(option))
  if (roles.includes('controller') && !hasQuorum) {
    throw new Refusal(
      'Because controller.quorum.voters is not set on this controller, you must specify one of the following: --standalone, --initial-controllers, or --no-initial-controllers.',
    )
  }
  if (initial === undefined) return { kind: given.has('standalone') ? 'dynamic metadata voter' : 'metadata' }
  const own = parseControllers('--initial-controllers', initial).find(({ id }) => id === nodeId)
  return {
    kind: own === undefined ? 'dynamic metadata' : 'dynamic metadata voter',
    directoryId: own?.directoryId,
  }
}

function emptyDirectories(
  { directories, nodeId }: NodeSettings,
  clusterId: string,
  skipsFormatted: boolean,
): string[] {
  const formatted = directories.toSorted().filter((directory) => {
    const found = readMetaProperties(directory)
    const path = metaPropertiesPath(directory)
    const fail = (message: string): never => {
      throw new ToolError(message, 'java.lang.RuntimeException')
    }
    if ((found?.clusterId ?? clusterId) !== clusterId)
      fail(`Invalid cluster.id in: ${path}. Expected ${clusterId}, but read ${found?.clusterId}`)
    if ((found?.nodeId ?? nodeId) !== nodeId)
      fail(
        `Stored node id ${found?.nodeId} doesn't match previous node id ${nodeId} in ${path}. If you moved your data, make sure your configured node id matches. If you intend to create a new node, you should remove all data in your data directories.`,
      )
    return found !== undefined
  })
  if (formatted.length > 0 && !skipsFormatted) {
    throw new Refusal(
      `Log directory ${inHashOrder(formatted, stringHash)[0]} is already formatted. Use --ignore-formatted to ignore this directory and format the others.`,
    )
  }
  const empty = directories.filter((directory) => !formatted.includes(directory))
  return inHashOrder(empty, stringHash)
}

/** Kafka's line also has the keys of the first users. They are secrets, so this line leaves them out. */
function bootstrapLine(levels: readonly (readonly [string, number])[]): string {
  const records = levels.map(
    ([name, level]) =>
      `ApiMessageAndVersion(FeatureLevelRecord(name='${name}', featureLevel=${level}) at version 0)`,
  )
  return `Bootstrap metadata: BootstrapMetadata(records=[${records.join(', ')}], metadataVersionLevel=${levels[0]![1]}, source=format command)`
}
