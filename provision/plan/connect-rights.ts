/** Derives the rights that workers and connectors need from their keys. The functions are pure. */
import type { Acl } from '../../common/protocol/acl-codes.ts'
import type { Properties } from '../../connect/plugin/settings.ts'

/** A name that ends in `*` is a prefix. */
export type Grant = readonly [operation: Acl['operation'], type: Acl['resourceType'], name: string]

export interface Needs {
  readonly grants: readonly Grant[]
  /** Set if the keys do not show all topics. This list of `connect` must then name them. */
  readonly unknown?: 'read' | 'write'
}

export function storageTopicsOf(group: string): Record<'config' | 'offset' | 'status', string> {
  return { config: `${group}-configs`, offset: `${group}-offsets`, status: `${group}-status` }
}

export function workerGrants(group: string): Grant[] {
  return [
    ['read', 'Group', group],
    ['write', 'TransactionalId', `${group}-*`],
    ...Object.values(storageTopicsOf(group)).flatMap(toStore),
  ]
}

export function toRead(topic: string): Grant[] {
  return [['read', 'Topic', topic]]
}

export function toWrite(topic: string): Grant[] {
  return [
    ['write', 'Topic', topic],
    ['create', 'Topic', topic],
  ]
}

export function toDescribe(topic: string): Grant[] {
  return [['describeConfigs', 'Topic', topic]]
}

/** A reset of a sink's offsets deletes its group. */
export function toConsumeAs(group: string): Grant[] {
  return [
    ['read', 'Group', group],
    ['delete', 'Group', group],
  ]
}

function toStore(topic: string): Grant[] {
  return [...toRead(topic), ...toWrite(topic), ...toDescribe(topic)]
}

export function needsOf(name: string, kind: 'source' | 'sink', keys: Properties): Needs {
  const topics = withSubjects(kind === 'sink' ? topicsRead(keys) : topicsWritten(keys), keys)
  const known = topics.filter((topic) => /^[\w.-]+\*?$/.test(topic))
  const grants =
    kind === 'sink'
      ? [
          ...known.flatMap(toRead),
          ...toConsumeAs(keys['consumer.override.group.id'] ?? `connect-${name}`),
          ...listOf(keys['errors.deadletterqueue.topic.name']).flatMap(toWrite),
        ]
      : known.flatMap(toWrite)
  grants.push(...toKeepCopies(known, keys))
  if (known.length > 0 && known.length === topics.length) return { grants }
  return { grants, unknown: kind === 'sink' ? 'read' : 'write' }
}

/**
 * Both ends of a copy check what their topics keep. A snapshot with `emptied=true` deletes the older records of a table's topic.
 * By default, a source reads that topic for the keys that a TRUNCATE deletes.
 */
function toKeepCopies(topics: readonly string[], keys: Properties): Grant[] {
  const has = (key: string, value: string): boolean => keys[key]?.trim().toLowerCase() === value
  if (has('delete.enabled', 'true')) return topics.flatMap(toDescribe)
  const [ofTables = ''] = topicsByPrefix(keys)
  if (!('database.hostname' in keys) || !topics.includes(ofTables)) return []
  if (has('drift.handling.mode', 'repair')) return [...toDescribe(ofTables), ['delete', 'Topic', ofTables]]
  return has('drift.handling.mode', 'warn') || has('drift.handling.mode', 'ignore') ? [] : toRead(ofTables)
}

/**
 * The rights on a topic cover its subjects TOPIC-key and TOPIC-value. Any other subject counts as a topic of its own name.
 * The name of a record is unknown here, except that Debezium's names begin like its topics.
 */
function withSubjects(topics: string[], keys: Properties): string[] {
  const strategies = ['key', 'value'].map((part) =>
    keys[`${part}.converter.${part}.subject.name.strategy`]?.trim().split('.').at(-1),
  )
  const ofTopics = strategies.includes('TopicRecordNameStrategy')
    ? topics.filter((topic) => !topic.endsWith('*'))
    : []
  const isUnknown = strategies.includes('RecordNameStrategy') && !('database.hostname' in keys)
  return [...topics, ...ofTopics.map((topic) => `${topic}-*`), ...(isUnknown ? ['*'] : [])]
}

/** Of a pattern, the plain beginning counts. A character before `?`, `*` or `{` may be absent. */
function topicsRead({ topics, 'topics.regex': pattern }: Properties): string[] {
  if (!pattern) return listOf(topics)
  const hasAlternatives = pattern.replaceAll(/\([^()]*\)/g, '').includes('|')
  const beginning = /^\^?((?:(?:[\w-]|\\[.-])(?![?*{]))*)/.exec(pattern)![1]!
  return hasAlternatives ? [] : [`${beginning.replaceAll('\\', '')}*`]
}

function topicsWritten(keys: Properties): string[] {
  let topics = [...listOf(keys['topic'] ?? keys['kafka.topic']), ...topicsByPrefix(keys)]
  // A router may leave some records alone, so the former topics still count.
  for (const alias of listOf(keys['transforms'])) {
    const route = routeOf((key) => keys[`transforms.${alias}.${key}`])
    if (route === undefined) continue
    const routed = route.includes('${topic}')
      ? topics.map((topic) => route.replace('${topic}', topic))
      : [route]
    topics = [...topics, ...routed.map((topic) => topic.replace(/[$*].*/s, '*'))]
  }
  return topics
}

function topicsByPrefix(keys: Properties): string[] {
  const prefix = keys['topic.prefix'] ?? keys['database.server.name']
  if (prefix === undefined) return []
  if (!('database.hostname' in keys)) return [keys['query'] ? prefix : `${prefix}*`]
  const { 'topic.delimiter': dot = '.', 'topic.heartbeat.prefix': heartbeat = '__debezium-heartbeat' } = keys
  return [`${prefix}${dot}*`, `${heartbeat}${dot}${prefix}`, `set-aside.${prefix}`]
}

/** The template of the topic to which a transform sends records. Undefined if it is no known router. */
function routeOf(valueOf: (key: string) => string | undefined): string | undefined {
  const routes = new Map([
    ['RegexRouter', valueOf('replacement')],
    ['TimestampRouter', valueOf('topic.format') ?? '${topic}-${timestamp}'],
    ['ByLogicalTableRouter', valueOf('topic.replacement')],
    ['EventRouter', valueOf('route.topic.replacement') ?? 'outbox.event.${routedByValue}'],
  ])
  return routes.get(valueOf('type')?.trim().split('.').at(-1) ?? '')
}

function listOf(text = ''): string[] {
  return text.split(',').flatMap((item) => item.trim() || [])
}
