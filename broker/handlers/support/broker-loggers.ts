/** The resource type BROKER_LOGGER (KIP-412). There is one logger, `root`. As in Apache Kafka, its level is not stored. */
import { KafkaError } from '../../../common/protocol/errors.ts'
import type { LogLevel, LogThreshold } from '../../../common/runtime/logger.ts'
import type { RequestContext } from '../context.ts'
import type { ConfigEntry } from './config-entries.ts'
import type { ResourceChange } from './config-resources.ts'

const ROOT = 'root'
const LOGGER_SOURCE = 6
/** The keys are Kafka's names for the levels. */
const LEVELS: ReadonlyMap<string, LogLevel> = new Map([
  ['FATAL', 'fatal'],
  ['ERROR', 'error'],
  ['WARN', 'warn'],
  ['INFO', 'info'],
  ['DEBUG', 'debug'],
  ['TRACE', 'trace'],
  ['OFF', 'silent'],
])

function levelOf({ level }: LogThreshold): string {
  return [...LEVELS].find(([, own]) => own === level)![0]
}

export function loggerEntries({ logThreshold }: RequestContext): ConfigEntry[] {
  if (logThreshold === undefined) return []
  const fixed = { readOnly: false, isSensitive: false, synonyms: [], configType: 0, documentation: null }
  return [{ name: ROOT, value: levelOf(logThreshold), configSource: LOGGER_SOURCE, ...fixed }]
}

/** Throws KafkaError. */
export function alterLogger(change: ResourceChange, validateOnly: boolean, context: RequestContext): void {
  const { logThreshold, logger, identity, clientId } = context
  const unknown = change.keys.find((name) => name !== ROOT)
  if (unknown !== undefined || logThreshold === undefined)
    throw new KafkaError(
      'INVALID_CONFIG',
      `the logger ${unknown ?? ROOT} does not exist; the only one is ${ROOT}`,
    )
  const name = change.apply(new Map([[ROOT, levelOf(logThreshold)]]), () => undefined).get(ROOT)
  if (name === undefined)
    throw new KafkaError('INVALID_REQUEST', `the level of ${ROOT} cannot be removed; set ${ROOT}=INFO`)
  const level = LEVELS.get(name.toUpperCase())
  if (level === undefined)
    throw new KafkaError(
      'INVALID_CONFIG',
      `${ROOT}=${name}: the level must be one of ${[...LEVELS.keys()].join(', ')}`,
    )
  if (validateOnly) return
  logger.warn(
    { from: logThreshold.level, to: level, user: identity.user, clientId },
    'the log level was changed',
  )
  logThreshold.level = level
}
