/** Picks out the changes of a look that a person must not overlook, because they delete records or weaken security. */
import { loadConfig, TopicConfig, type Config } from '../../broker/config/config.ts'
import { rowOfSetting } from '../../broker/config/listener-keys.ts'
import { problemOf } from '../../broker/config/key-row.ts'
import { parseProperties } from '../../common/properties/properties-file.ts'
import type { ReleaseChange } from '../applied/releases.ts'
import type { ClusterFile } from '../cluster-file/cluster-file.ts'
import { BROKER_UNIT, CONFIG_FILES, USER } from '../commands/host-layout.ts'
import { sudoersFile } from '../commands/users.ts'
import { inLine } from '../operator/printable.ts'
import type { PlannedHost } from '../steps/services.ts'
import type { ClusterLook } from './look.ts'

export interface Risk {
  readonly kind: 'deletes-records' | 'may-lose-records' | 'weakens-security' | 'older-release'
  /** The change, in one line. */
  readonly text: string
}

type Settings = ReadonlyMap<string, string>
type Value = string | number | boolean | readonly string[] | null | undefined
type IsWorse = (before: string, after: string) => boolean

const limitOf = (value: string): number => (Number(value) < 0 ? Infinity : Number(value))
const isLower: IsWorse = (before, after) => limitOf(after) < limitOf(before)
const isHigher: IsWorse = (before, after) => Number(after) > Number(before)
const wasOne: IsWorse = (before) => before === '1'
const turnsOn: IsWorse = (_before, after) => after.toLowerCase() === 'true'
const itemsOf = (list: string): string[] => list.split(/[,;]/).flatMap((item) => item.trim() || [])
const gains: IsWorse = (before, after) => itemsOf(after).some((item) => !itemsOf(before).includes(item))
const ends: IsWorse = (_before, after) => after === ''
const isReplaced: IsWorse = (before) => before !== ''

const OF_TOPICS = [
  ['retention.ms', 'deletes-records', isLower],
  ['retention.bytes', 'deletes-records', isLower],
  ['cleanup.policy', 'deletes-records', gains],
  ['min.compaction.lag.ms', 'deletes-records', isLower],
  ['delete.retention.ms', 'deletes-records', isLower],
  ['unclean.leader.election.enable', 'may-lose-records', turnsOn],
  ['min.insync.replicas', 'may-lose-records', isLower],
  ['flush.messages', 'may-lose-records', wasOne],
  ['encryption.key', 'weakens-security', ends],
] as const

const OF_BROKERS = [
  ['bucket.url', 'may-lose-records', isReplaced],
  ['bucket.deleted.retention.ms', 'deletes-records', isLower],
  ['offsets.retention.minutes', 'deletes-records', isLower],
  ['allow.everyone.if.no.acl.found', 'weakens-security', turnsOn],
  ['super.users', 'weakens-security', gains],
  ['sasl.enabled.mechanisms', 'weakens-security', gains],
  ['ssl.enabled.protocols', 'weakens-security', gains],
  ['ssl.endpoint.identification.algorithm', 'weakens-security', ends],
  [
    'sasl.oauthbearer.expected.audience',
    'weakens-security',
    (before, after) => before !== '' && (after === '' || gains(before, after)),
  ],
  ['sasl.oauthbearer.expected.issuer', 'weakens-security', isReplaced],
  ['sasl.oauthbearer.jwks.endpoint.url', 'weakens-security', isReplaced],
  [
    'connections.max.reauth.ms',
    'weakens-security',
    (before, after) => before !== '0' && (after === '0' || isHigher(before, after)),
  ],
  ['delegation.token.max.lifetime.ms', 'weakens-security', isHigher],
  ['security.optional.listeners', 'weakens-security', gains],
] as const satisfies readonly (readonly [string, Risk['kind'], IsWorse])[]

const MOST_NAMES = 5

/** A new cluster has nothing to lose, so it has no risks. `back` is a host that would get an older release. */
export function risksOf(
  hosts: readonly PlannedHost[],
  look: ClusterLook,
  file: Pick<ClusterFile, 'topics' | 'users'>,
  back?: ReleaseChange,
): Risk[] {
  if (look.view === undefined) return []
  const risks: Risk[] = [
    ...hosts.flatMap((host) => risksOfSettings(host, look, file)),
    ...risksOfAccess(look, file),
    ...(look.weakened ?? []).map((text) => ({ kind: 'weakens-security' as const, text })),
    ...(back ? [{ kind: 'older-release' as const, text: `${back.current} → ${back.planned}` }] : []),
  ]
  return [...new Map(risks.map(({ kind, text }) => [text, { kind, text: inLine(text) }])).values()]
}

export function riskLine({ kind, text }: Risk): string {
  const label = {
    'deletes-records': 'DELETES RECORDS',
    'may-lose-records': 'MAY LOSE RECORDS',
    'weakens-security': 'WEAKENS SECURITY',
    'older-release': 'GOES BACK TO AN OLDER RELEASE',
  }[kind]
  return `${label}: ${text}`
}

/** Compares the values in effect, because a key can also change through another key, a default, or a value in the quorum. */
function risksOfSettings(
  host: PlannedHost,
  { changes, view }: ClusterLook,
  { topics = {} }: Pick<ClusterFile, 'topics'>,
): Risk[] {
  const planned = host.plan.settings
  const text = changes.find((one) => one.host === host && one.pending.name === CONFIG_FILES[BROKER_UNIT])
    ?.pending.before
  const present = typeof text === 'string' ? parseProperties(text) : planned
  const overrides = ['', String(host.inventory.id)].flatMap((whose) => [
    ...(view?.image?.brokerConfigs.get(whose) ?? []),
  ])
  // apply removes an override if the file has its key, or had it until now.
  const staying = overrides.filter(([key]) => !planned.has(key) && !present.has(key))
  const [before, after] = [
    configOf(new Map([...present, ...overrides])),
    configOf(new Map([...planned, ...staying])),
  ]
  const ofBrokers = OF_BROKERS.flatMap(([key, kind, isWorse]) =>
    worse(key, kind, isWorse, before.get(key), after.get(key)),
  )
  const existing = [...(view?.image?.topics ?? [])].map(([name, { configs }]): [string, Settings] => [
    name,
    configs,
  ])
  const ofTopics = [...existing, ['', new Map()] as [string, Settings]].flatMap(([name, configs]) => {
    const own = Object.entries(topics[name]?.settings ?? {}).map(
      ([key, value]) => [key, String(value)] as const,
    )
    const [now, then] = [
      new TopicConfig(before, configs),
      new TopicConfig(after, new Map([...configs, ...own])),
    ]
    const keepsAll = !then.get('cleanup.policy').includes('delete')
    const keepsKeys = !then.get('cleanup.policy').includes('compact')
    return OF_TOPICS.filter(([key]) => !(keepsAll && key.startsWith('retention.')))
      .filter(([key]) => !(keepsKeys && /^(min\.compaction|delete\.retention)/.test(key)))
      .flatMap(([key, kind, isWorse]) => worse(key, kind, isWorse, now.get(key), then.get(key)))
      .map((risk) => ({ ...risk, name }))
  })
  const grouped = [...Map.groupBy(ofTopics, ({ text }) => text).values()].map((those): Risk => {
    const { kind, text } = those[0]!
    return { kind, text: `${text}, for ${topicsText(those.flatMap(({ name }) => name || []))}` }
  })
  return [...grouped, ...ofBrokers]
}

function worse(key: string, kind: Risk['kind'], isWorse: IsWorse, ...values: readonly Value[]): Risk[] {
  const [before, after] = values.map((value) => [value ?? ''].flat().join(',')) as [string, string]
  if (before === after || !isWorse(before, after)) return []
  return [{ kind, text: `${key}: ${shown(key, before)} → ${shown(key, after)}` }]
}

function shown(key: string, value: string): string {
  if (value === '' || value === '-1') return value === '' ? '(none)' : 'no limit'
  if (Number(value) >= Number.MAX_SAFE_INTEGER) return 'no limit'
  const hours = key.endsWith('.ms') ? Number(value) / 3_600_000 : 0
  if (hours === 0 || !Number.isInteger(hours)) return value
  return `${value} (${hours > 48 && hours % 24 === 0 ? `${hours / 24} days` : `${hours} h`})`
}

function topicsText(names: readonly string[]): string {
  if (names.length === 0) return 'topics without a value of their own'
  const more = names.length > MOST_NAMES ? ` and ${names.length - MOST_NAMES} more` : ''
  return `topic${names.length === 1 ? '' : 's'} ${names.toSorted().slice(0, MOST_NAMES).join(', ')}${more}`
}

/** Rights for some topics are routine. Rights for everything are not. */
function risksOfAccess({ changes }: ClusterLook, { users = {} }: Pick<ClusterFile, 'users'>): Risk[] {
  const texts = changes.flatMap(({ step, pending: { kind, name, before, after, done } }) => {
    if (after === null) return []
    if (name === sudoersFile(USER) && before === null)
      return [`the user ${USER} can become root without a password`]
    if (kind !== 'acl') return []
    const { admin = false, read = [], write = [] } = users[name.replace(/^User:/, '')] ?? {}
    if (step === 'anonymous') return [done]
    if (admin) return [`${name} gets all rights`]
    return [...read, ...write].includes('*') ? [`${name} gets rights for all topics: ${after}`] : []
  })
  return texts.map((text) => ({ kind: 'weakens-security', text }))
}

/** Takes only the keys that are compared. Leaves out a value that somebody has damaged on a host. */
function configOf(settings: Settings): Config {
  const isCompared = (key: string): boolean =>
    /^(log\.(retention|cleanup|cleaner|flush)|unclean|min\.insync)/.test(key) ||
    OF_BROKERS.some(([name]) => name === key)
  const compared = [...settings].filter(([key, value]) => {
    const row = rowOfSetting(key)
    return isCompared(key) && row !== undefined && problemOf(row, value) === undefined
  })
  return loadConfig({ 'node.id': '1', 'quorum.connect': '127.0.0.1:2379', ...Object.fromEntries(compared) })
}
