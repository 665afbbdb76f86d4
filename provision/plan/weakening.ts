/**
 * The one check of every change of settings: which values get less safe. It compares the values in effect, because a key can
 * also change through another key, a default, or a value in the quorum. The functions are pure.
 */
import { listed, nounFor } from '../../common/runtime/words.ts'
import { loadConfig, type Config } from '../../broker/config/config.ts'
import { TopicConfig } from '../../broker/config/topic-config.ts'
import { isDynamicKey } from '../../broker/config/dynamic-settings.ts'
import { formatValue, problemOf, type ConfigValue } from '../../broker/config/key-row.ts'
import { rowOfSetting, splitKey } from '../../broker/config/listener-keys.ts'
import { isTopicKey, TOPIC_KEYS, type TopicKey } from '../../broker/config/topic-keys.ts'
import { inLine } from '../../diagnosis/words.ts'

export interface Risk {
  readonly kind: 'deletes-records' | 'may-lose-records' | 'weakens-security' | 'older-release'
  /** The change, in one line. */
  readonly text: string
}

export type Settings = ReadonlyMap<string, string>
type IsWorse = (before: string, after: string) => boolean

const limitOf = (value: string): number => (value === '' || Number(value) < 0 ? Infinity : Number(value))
const isLower: IsWorse = (before, after) => limitOf(after) < limitOf(before)
const isHigher: IsWorse = (before, after) => Number(after) > Number(before)
const turnsOn: IsWorse = (_before, after) => after.toLowerCase() === 'true'
const turnsOff: IsWorse = (before) => before === 'true'
const itemsOf = (list: string): string[] => list.split(/[,;]/).flatMap((item) => item.trim() || [])
const gains: IsWorse = (before, after) => itemsOf(after).some((item) => !itemsOf(before).includes(item))
/** An empty list allows everything. */
const widens: IsWorse = (before, after) => before !== '' && (after === '' || gains(before, after))
const ends: IsWorse = (_before, after) => after === ''
const isReplaced: IsWorse = (before) => before !== ''

const OF_TOPICS = [
  ['retention.ms', 'deletes-records', isLower],
  ['retention.bytes', 'deletes-records', isLower],
  ['cleanup.policy', 'deletes-records', gains],
  ['min.compaction.lag.ms', 'deletes-records', isLower],
  ['delete.retention.ms', 'deletes-records', isLower],
  ['remote.storage.enable', 'deletes-records', turnsOff],
  ['backup.enable', 'may-lose-records', turnsOff],
  ['backup.grace.ms', 'may-lose-records', isLower],
  ['local.retention.ms', 'may-lose-records', isLower],
  ['local.retention.bytes', 'may-lose-records', isLower],
  ['unclean.leader.election.enable', 'may-lose-records', turnsOn],
  ['min.insync.replicas', 'may-lose-records', isLower],
  ['flush.messages', 'may-lose-records', isHigher],
  ['flush.ms', 'may-lose-records', isHigher],
  // With a producer's old timestamps, new records would expire at once on brokers of release 0.6.
  ['message.timestamp.type', 'may-lose-records', (before: string) => before === 'LogAppendTime'],
  ['encryption.key', 'weakens-security', ends],
] as const

const OF_BROKERS = [
  ['bucket.url', 'may-lose-records', isReplaced],
  ['bucket.deleted.retention.ms', 'deletes-records', isLower],
  ['offsets.retention.minutes', 'deletes-records', isLower],
  ['log.cleaner.enable', 'deletes-records', turnsOn],
  ['delete.topic.enable', 'may-lose-records', turnsOn],
  ['authorizer.class.name', 'weakens-security', ends],
  ['allow.everyone.if.no.acl.found', 'weakens-security', turnsOn],
  ['super.users', 'weakens-security', gains],
  ['sasl.oauthbearer.shared.users', 'weakens-security', gains],
  ['sasl.enabled.mechanisms', 'weakens-security', gains],
  ['ssl.enabled.protocols', 'weakens-security', gains],
  ['ssl.endpoint.identification.algorithm', 'weakens-security', ends],
  ['ssl.cipher.suites', 'weakens-security', widens],
  ['ssl.client.auth', 'weakens-security', (before) => before === 'required'],
  ['sasl.oauthbearer.expected.audience', 'weakens-security', widens],
  ['sasl.oauthbearer.clock.skew.seconds', 'weakens-security', isHigher],
  ['sasl.oauthbearer.expected.issuer', 'weakens-security', isReplaced],
  ['sasl.oauthbearer.issuers', 'weakens-security', (_before, after) => after !== ''],
  ['sasl.oauthbearer.sub.claim.name', 'weakens-security', isReplaced],
  ['sasl.oauthbearer.jwks.endpoint.url', 'weakens-security', isReplaced],
  [
    'connections.max.reauth.ms',
    'weakens-security',
    (before, after) => before !== '0' && (after === '0' || isHigher(before, after)),
  ],
  ['delegation.token.expiry.time.ms', 'weakens-security', isHigher],
  ['delegation.token.max.lifetime.ms', 'weakens-security', isHigher],
  ['security.optional.listeners', 'weakens-security', gains],
] as const satisfies readonly (readonly [string, Risk['kind'], IsWorse])[]

const MOST_NAMES = 5

const NONE: Settings = new Map()
const GUARDED = new Set([...OF_TOPICS, ...OF_BROKERS].flatMap(([key]) => brokerKeysOf(key)))

/** The settings with which one broker works. */
export interface InEffect {
  /** Its file, with the values of the quorum over it. */
  readonly broker: Settings
  /** The topics' own settings, by name. */
  readonly topics: ReadonlyMap<string, Settings>
}

export interface Weakening {
  readonly kind: Risk['kind']
  readonly key: string
  readonly before: string
  readonly after: string
  /** Empty for topics that are made later. Undefined for a setting that only brokers have. */
  readonly topic?: string
}

/** Leaves out the topics that only one side has. */
export function weakenings(before: InEffect, after: InEffect): Weakening[] {
  const [now, then] = [configOf(before.broker), configOf(after.broker)]
  const names = [...before.topics.keys()].filter((name) => after.topics.has(name))
  const ofTopics = [...names, ''].flatMap((topic) => {
    const was = new TopicConfig(now, before.topics.get(topic) ?? NONE)
    const gets = new TopicConfig(then, after.topics.get(topic) ?? NONE)
    return OF_TOPICS.filter(([key]) => counts(key, gets))
      .flatMap((rule) => worse(rule, was.exact(rule[0]), gets.exact(rule[0])))
      .map((found) => ({ ...found, topic }))
  })
  return [
    ...ofTopics,
    ...OF_BROKERS.flatMap((rule) => worse(rule, now.exact(rule[0]), then.exact(rule[0]))),
    ...ofListeners([before.broker, now], [after.broker, then]),
  ]
}

/** Compares each `listener.name.NAME.KEY` that one side has, unless the listener is new or gone. */
function ofListeners(...sides: (readonly [Settings, Config])[]): Weakening[] {
  return [...new Set(sides.flatMap(([settings]) => [...settings.keys()]))].flatMap((name) => {
    const split = splitKey(name)
    const rule = OF_BROKERS.find(([key]) => key === split?.key)
    const listener = split?.scope.split('.')[0]
    // The kit owns the brokers' listener, and the mode of security has its own check.
    if (rule === undefined || listener === 'brokers') return []
    if (
      sides.some(
        ([settings]) => settings.get('listeners')?.toLowerCase().includes(`${listener}://`) === false,
      )
    )
      return []
    const values = sides.map(
      ([settings, config]) =>
        settings.get(name) ?? settings.get(`listener.name.${listener}.${rule[0]}`) ?? config.exact(rule[0]),
    )
    return worse([name, rule[1], rule[2]], ...values)
  })
}

/**
 * Gives the topics of `after` the values of `before` as their own, wherever these are safer. `kept` has what this prevents.
 * `may` can forbid a value.
 */
export function withSaferTopics(
  before: InEffect,
  after: InEffect,
  may: (found: Weakening) => boolean = () => true,
): { readonly topics: InEffect['topics']; readonly kept: readonly Weakening[] } {
  const topics = new Map(after.topics)
  // The policy and tiering come first, because they decide which other keys count.
  const kept = [/^(cleanup|remote)\./, /./].flatMap((keys) => {
    const found = weakenings(before, { ...after, topics }).filter(
      (one) => one.topic && keys.test(one.key) && may(one),
    )
    for (const { topic, key, before: value } of found)
      topics.set(topic!, new Map(topics.get(topic!)).set(key, value))
    return found
  })
  return { topics, kept }
}

/** Returns a line for each weakening that was prevented. */
export function keptLines(kept: readonly Weakening[]): string[] {
  const changes = Map.groupBy(
    kept,
    ({ key, before, after }) => `${key}: ${shown(key, before)}, instead of ${shown(key, after)}`,
  )
  return Array.from(changes, ([change, those]) => inLine(change + whoseText(those, Infinity)))
}

/** Returns one risk for each change, with the topics that it concerns. */
export function risksFrom(found: readonly Weakening[]): Risk[] {
  const changes = Map.groupBy(
    found,
    ({ key, before, after }) => `${key}: ${shown(key, before)} → ${shown(key, after)}`,
  )
  return Array.from(changes, ([change, those]) => ({
    kind: those[0]!.kind,
    text: inLine(change + whoseText(those)),
  }))
}

/** `overrides` are the brokers' settings in the quorum, by broker. The empty name stands for all brokers. */
export function withOverrides(
  file: Settings,
  overrides: ReadonlyMap<string, Settings> | undefined,
  broker: number | string,
): Settings {
  const own = ['', String(broker)].flatMap((whose) => [...(overrides?.get(whose) ?? [])])
  return new Map([...file, ...own.filter(([key]) => isDynamicKey(key))])
}

/** Whether the check compares this key of a broker. */
export function isGuarded(key: string): boolean {
  return GUARDED.has(splitKey(key)?.key ?? key)
}

/** The keys of a broker that give the key of a weakening its value. */
export function brokerKeysOf(key: string): string[] {
  return isTopicKey(key) ? TOPIC_KEYS[key].broker.map((synonym) => synonym.key) : [key]
}

/** Takes only the keys that are compared. Leaves out a value that somebody has damaged on a host. */
export function configOf(settings: Settings): Config {
  const compared = [...settings].filter(
    ([key, value]) => GUARDED.has(key) && problemOf(rowOfSetting(key), value) === undefined,
  )
  return loadConfig({ 'node.id': '1', 'quorum.connect': '127.0.0.1:2379', ...Object.fromEntries(compared) })
}

function counts(key: TopicKey, topic: TopicConfig): boolean {
  if (key === 'cleanup.policy')
    return (
      topic.get(key).includes('compact') ||
      topic.get('retention.ms') >= 0 ||
      topic.get('retention.bytes') >= 0
    )
  if (key.startsWith('retention.')) return topic.get('cleanup.policy').includes('delete')
  if (key === 'remote.storage.enable') return !topic.get('remote.log.download.on.disable')
  if (key === 'flush.ms') return topic.get('flush.messages') > 1
  if (key.startsWith('local.')) return topic.get('remote.storage.enable')
  return !/^(min\.compaction|delete\.retention)/.test(key) || topic.get('cleanup.policy').includes('compact')
}

function worse(
  [key, kind, isWorse]: readonly [string, Risk['kind'], IsWorse],
  ...values: readonly ConfigValue[]
): Weakening[] {
  const [before, after] = values.map((value) => formatValue(value, 'long') ?? '') as [string, string]
  return before !== after && isWorse(before, after) ? [{ kind, key, before, after }] : []
}

function shown(key: string, value: string): string {
  if (value === '' || value === '-1') return value === '' ? '(none)' : 'no limit'
  if (Number(value) >= Number.MAX_SAFE_INTEGER) return 'no limit'
  const hours = key.endsWith('.ms') ? Number(value) / 3_600_000 : 0
  if (hours === 0 || !Number.isInteger(hours)) return value
  return `${value} (${hours > 48 && hours % 24 === 0 ? `${hours / 24} days` : `${hours} h`})`
}

function whoseText(found: readonly Weakening[], most = MOST_NAMES): string {
  if (found[0]!.topic === undefined) return ''
  const names = [...new Set(found.flatMap(({ topic }) => topic || []))]
  if (names.length === 0) return ', for topics without a value of their own'
  return `, for ${nounFor(names.length, 'topic')} ${listed(names.toSorted(), most)}`
}
