/** Computes what a container must run from its variables. It changes nothing, and asks only the `Machine`. */
import { ConfigError } from '../common/properties/config-error.ts'
import { isOnlyController, listOf, nodeIdOf } from '../broker/config/kafka-node.ts'
import type { NewTopic } from '../broker/metadata/topic-creator.ts'
import type { FirstPassword } from '../broker/security/first-users.ts'
import { takeFirstTopics } from './first-topics.ts'
import { completeListeners, restoreListenerNames, takeControllerListener } from './listeners.ts'
import { isOnVolume, type Machine } from './machine.ts'
import { completeMasterKeys } from './master-keys.ts'
import { completeQuorum, type MemberPlan } from './quorum.ts'
import { completeSecurity, unnamedJaasFile } from './security.ts'
import { readSettings, type Settings, variableOf, type Variables } from './variables.ts'
import { checkAlone } from './zookeeper.ts'

/** Where Apache's and Confluent's, Bitnami's, and wurstmeister's images keep records. */
const DATA_FOLDERS = ['/var/lib/kafka/data', '/bitnami/kafka/data', '/kafka/kafka-logs']
/** These keys have done their work here. */
const USED = /^(process\.roles|controller\.quorum\.(voters|bootstrap\.servers)|metadata\.log\.dir|opts|home)$/
/** These keys are for Java, ZooKeeper or the scripts of other images. */
const IDLE =
  /^(zookeeper|jmx|log4j|tools\.log4j|gc\.log|heap|jvm|confluent|controller\.(user|password)|sasl\.mechanism\.controller|client\.(listener|sasl)|enable\.kraft|kraft\.mode|skip\.kraft|version|debug)(\.|$)/
const IDLE_VARIABLES = /^(ALLOW_PLAINTEXT_LISTENER|JMX_PORT|LOG4J_\w+|CUSTOM_INIT_SCRIPT)$/

export interface BrokerPlan {
  readonly settings: ReadonlyMap<string, string>
  /** It counts only for a new cluster. */
  readonly clusterId: string | undefined
  readonly passwords: readonly FirstPassword[]
  readonly topics: readonly NewTopic[]
  /** The broker must read it, although KAFKA_OPTS does not name it. */
  readonly jaasFile: string | undefined
  /** Why the broker must not use master keys in files. */
  readonly noKeyFiles?: string | undefined
}

export interface Plan {
  /** Undefined on a node that is only a controller. */
  readonly broker: BrokerPlan | undefined
  readonly member: MemberPlan | undefined
  /** The container must be able to write to them: the log directories, and then the folder of the metadata. */
  readonly directories: readonly string[]
  /** Sentences for the log. */
  readonly notes: readonly string[]
  readonly warnings: readonly string[]
}

/** Throws a ConfigError. */
export function planOf(variables: Variables, machine: Machine): Plan {
  const settings = readSettings(variables, machine)
  const { warnings } = settings
  const nodeId = completeNodeId(settings)
  if (!settings.has('log.dir')) settings.setDefault('log.dirs', dataFolderOf(machine))
  const logDirs = listOf(settings.get('log.dirs') ?? settings.get('log.dir'))
  const directory = settings.get('metadata.log.dir') ?? logDirs[0]
  if (directory === undefined) throw new ConfigError('KAFKA_LOG_DIRS must name a folder.')
  const controllerListener = takeControllerListener(settings)
  const hadQuorum = settings.has('quorum.connect')
  const member = completeQuorum(settings, { nodeId, directory, controllerListener })
  if (isOnlyController(settings))
    return { broker: undefined, member, directories: [directory], notes: [], warnings }
  const notes = completeListeners(settings, machine.hostname)
  restoreListenerNames(settings)
  const passwords = completeSecurity(settings, machine)
  const jaasFile = unnamedJaasFile(settings, machine)
  if (jaasFile !== undefined) notes.push(`Listeners without users in variables take them from ${jaasFile}.`)
  const noKeyFiles = completeMasterKeys(settings, machine)
  const topics = takeFirstTopics(settings)
  const isAlone = !hadQuorum && settings.get('quorum.connect')!.startsWith('embedded:')
  if (isAlone && settings.has('zookeeper.connect')) {
    const hasData = machine.exists(`${directory}/metadata.db`)
    notes.push(...checkAlone(settings, { nodeId, topics, hasData }))
  }
  const clusterId = settings.take('cluster.id')?.trim()
  notes.push(...takeIdle(settings, variables))
  return {
    broker: { settings, clusterId, passwords, topics, jaasFile, noKeyFiles },
    member,
    directories: [...logDirs, directory],
    notes,
    warnings,
  }
}

function completeNodeId(settings: Settings): number {
  if (settings.get('broker.id') === '-1') settings.delete('broker.id')
  if (!settings.has('broker.id')) settings.setDefault('node.id', '1')
  const nodeId = nodeIdOf(settings)
  if (nodeId !== undefined) return nodeId
  const key = settings.has('node.id') ? 'node.id' : 'broker.id'
  throw new ConfigError(`${variableOf(key)}=${settings.get(key)}: must be a whole number of 0 or more`)
}

/** The folder that has data, or else the one on a volume. */
function dataFolderOf(machine: Machine): string {
  const used = DATA_FOLDERS.find((folder) => machine.exists(`${machine.root}${folder}/meta.properties`))
  return (
    machine.root + (used ?? DATA_FOLDERS.find((folder) => isOnVolume(folder, machine)) ?? DATA_FOLDERS[0]!)
  )
}

/** Removes the keys that are not for the broker. Returns one sentence about those without effect. */
function takeIdle(settings: Settings, variables: Variables): string[] {
  const keys = [...settings.keys()]
  const idle = keys.filter((key) => IDLE.test(key))
  for (const key of [...idle, ...keys.filter((one) => USED.test(one))]) settings.delete(key)
  const names = [
    ...idle.map(variableOf),
    ...Object.keys(variables).filter((name) => IDLE_VARIABLES.test(name)),
  ]
  return names.length === 0 ? [] : [`These variables have no effect: ${names.join(', ')}.`]
}
