/** Decides which settings of the source's topic come along, and when. All is pure. */
import type { ConfigValue } from '../../client/admin/configs.ts'
import { RESERVED_KEY } from '../../common/schemas-topic.ts'
import type { TopicNote } from '../notes.ts'

type Settings = Readonly<Record<string, string>>

/** A lower value of these settings removes records sooner. -1 means no limit. */
const KEEPING = [
  'retention.ms',
  'retention.bytes',
  'delete.retention.ms',
  'min.compaction.lag.ms',
  'max.compaction.lag.ms',
]
const TIME_LIMITS = ['message.timestamp.before.max.ms', 'message.timestamp.after.max.ms']
/** These decide what the topic keeps and what it accepts. So the value in effect counts, wherever it comes from. */
const ALWAYS = new Set([
  ...KEEPING,
  ...TIME_LIMITS,
  'cleanup.policy',
  'max.message.bytes',
  'message.timestamp.type',
  'compression.type',
])
/** These come along unless they have Kafka's default. */
const IF_SET =
  /^(segment\.(bytes|ms|jitter\.ms)|min\.cleanable\.dirty\.ratio|compression\.(gzip|lz4|zstd)\.level)$/
/** Before Kafka 3.6, this key has both limits. */
const BOTH_TIME_LIMITS = 'message.timestamp.difference.max.ms'
const CENTURY_MS = 100 * 365 * 86_400_000
const MIN_SEGMENT_BYTES = 2 ** 20

/** The settings that a topic has itself. */
export function overridesOf(entries: readonly ConfigValue[]): Record<string, string> {
  const own = entries.filter(
    ({ name, source }) => source === 'DYNAMIC_TOPIC_CONFIG' && !name.startsWith('mirror.'),
  )
  return Object.fromEntries(own.map(({ name, value }) => [name, value ?? '']))
}

export function wantedSettings(entries: readonly ConfigValue[]): Record<string, string> {
  const wanted: Record<string, string> = {}
  for (const { name, value, source } of entries) {
    if (value === null) continue
    if (name === BOTH_TIME_LIMITS) for (const limit of TIME_LIMITS) wanted[limit] ??= value
    // Any other value would turn our sync off, although on Kafka it may have been set to sync more often.
    const isSynced = name === 'flush.messages' && value === '1'
    const isSet = (IF_SET.test(name) || isSynced) && source !== 'DEFAULT_CONFIG'
    if (ALWAYS.has(name) || isSet || name === RESERVED_KEY) wanted[name] = value
  }
  if (Number(wanted['segment.bytes']) < MIN_SEGMENT_BYTES) wanted['segment.bytes'] = String(MIN_SEGMENT_BYTES)
  // In Redpanda, a negative value means no limit. Kafka has no such value for these settings.
  for (const key of ['delete.retention.ms', 'max.compaction.lag.ms'])
    if (Number(wanted[key]) < 0) wanted[key] = String(CENTURY_MS)
  // A source that hides its retention must not get ours, which may be shorter.
  for (const key of ['retention.ms', 'retention.bytes']) if (!(Number(wanted[key]) >= 0)) wanted[key] = '-1'
  return wanted
}

/** The names of the topic's own settings that stay behind. */
export function leftOutSettings(entries: readonly ConfigValue[]): string[] {
  const wanted = wantedSettings(entries)
  return Object.keys(overridesOf(entries)).filter((key) => !(key in wanted) && key !== BOTH_TIME_LIMITS)
}

/** The settings here that do not come from the mirror. */
export function ownSettings(present: Settings, written: TopicNote['written']): Record<string, string> {
  return Object.fromEntries(
    Object.entries(present).filter(([key, value]) => key !== RESERVED_KEY && !written[key]?.includes(value)),
  )
}

export interface SettingsPlan extends Pick<
  TopicNote,
  'written' | 'own' | 'held' | 'wasCompacted' | 'tombstonesMs' | 'retentionMs'
> {
  /** The value null removes a setting. */
  readonly changes: Readonly<Record<string, string | null>>
}

/** A change that removes records is held, unless the source has had it since `dueIfSinceMs`. */
export function planSettings(
  wanted: Settings,
  present: Settings,
  note: Pick<TopicNote, 'written' | 'held' | 'wasCompacted'>,
  { nowMs, dueIfSinceMs }: { readonly nowMs: number; readonly dueIfSinceMs: number },
): SettingsPlan {
  const own = ownSettings(present, note.written)
  const changes: Record<string, string | null> = {}
  const written: Record<string, string[]> = {}
  const held: Record<string, TopicNote['held'][string]> = {}
  for (const key of new Set([...Object.keys(wanted), ...Object.keys(note.written)])) {
    const [value, before] = [wanted[key], present[key]]
    if (key in own || (key === RESERVED_KEY && !(Number(value) > Number(before ?? 0)))) continue
    const sinceMs = note.held[key]?.value === value ? (note.held[key]?.sinceMs ?? nowMs) : nowMs
    const first = note.held[key]?.before ?? before
    const isDue = value === undefined || first === undefined || sinceMs <= dueIfSinceMs
    const now = isDue ? value : keepingBoth(key, first, value)
    if (now !== value) held[key] = { value: value!, before: first!, sinceMs }
    if (now !== before) changes[key] = now ?? null
    // The note is written before the change, so it needs both values.
    const values = [before, changes[key]].filter((one) => typeof one === 'string')
    if (values.length > 0) written[key] = values
  }
  const next = { ...present, ...changes }
  const retentionMs = next['cleanup.policy']?.includes('delete') ? Number(next['retention.ms']) : -1
  return {
    changes,
    written,
    own,
    held,
    wasCompacted:
      note.wasCompacted || [wanted, next].some((one) => one['cleanup.policy']?.includes('compact')),
    tombstonesMs: wanted['cleanup.policy']?.includes('compact')
      ? Number(wanted['delete.retention.ms'] ?? 0)
      : null,
    retentionMs: retentionMs >= 0 ? retentionMs : null,
  }
}

/** The value with which the topic keeps all that it would keep with either value. */
function keepingBoth(key: string, before: string, after: string): string {
  if (key === 'cleanup.policy')
    return after
      .split(',')
      .filter((policy) => before.includes(policy.trim()))
      .join()
  const limitOf = (text: string): number => (Number(text) < 0 ? Infinity : Number(text))
  return KEEPING.includes(key) && limitOf(after) < limitOf(before) ? before : after
}
