/** Creates the mirrored topics, and keeps their partitions and settings like the source's. */
import { askAllBrokers } from '../../client/admin/coordinators.ts'
import { EARLIEST, LATEST } from '../../client/admin/offsets.ts'
import { createPartitions, createTopics, type TopicResult } from '../../client/admin/topic-changes.ts'
import { type MirrorProblem, SOURCE_KEY, STATE_KEY } from '../../common/mirror.ts'
import { SCHEMAS_TOPIC } from '../../common/schemas-topic.ts'
import type { Mirror } from '../mirror.ts'
import { describes, type NoteUpdate, postponed, type TopicNote } from '../notes.ts'
import {
  atSource,
  deletionOf,
  FAIL_OVER_RUNBOOK,
  isError,
  OR_EXCLUDE,
  problem,
  sourceError,
  toCopyError,
} from '../problems.ts'
import { mustTakeCopies } from '../requests.ts'
import { changeSettings, offsetsOf, settingsOf } from '../topic-admin.ts'
import { hasEnded, type SourceTopic, type TopicPair } from '../topics.ts'
import { leftOutSettings, overridesOf, planSettings, wantedSettings } from './settings.ts'

const TOPICS_AT_ONCE = 100
const SECOND_COPY_SHOWN_MS = 86_400_000
const KEY_SETTING = 'encryption.key'

type CopyablePair = TopicPair & { readonly theirs: SourceTopic }

export interface Synced {
  readonly problems: MirrorProblem[]
  readonly remarks: string[]
}

/** The config changes for one topic, and the note to store before they are applied. */
export interface TopicPlan {
  readonly pair: CopyablePair
  readonly note: TopicNote
  readonly changes: Readonly<Record<string, string | null>>
  readonly leftOut: readonly string[]
}

/** With `validateOnly`, the brokers only check the changes. */
export async function syncTopics(
  mirror: Mirror,
  pairs: readonly TopicPair[],
  validateOnly = false,
): Promise<Synced & { readonly plans: TopicPlan[] }> {
  const offered = pairs.filter(
    (pair): pair is CopyablePair => pair.theirs !== undefined && !pair.problem && !hasEnded(pair),
  )
  if (offered.some(({ state }) => state === 'waiting'))
    await askAllBrokers(mirror.target, 'ApiVersions', {}, (broker) => mustTakeCopies(broker).then(() => []))
  const synced = { problems: [] as MirrorProblem[], remarks: [], plans: [] as TopicPlan[] }
  for (let from = 0; from < offered.length; from += TOPICS_AT_ONCE) {
    const some = offered.slice(from, from + TOPICS_AT_ONCE)
    const storedText = (): string => JSON.stringify(some.map(({ name }) => mirror.store.get('topic', name)))
    const before = storedText()
    const plans = await plansOf(mirror, some, synced)
    const entries = plans.map(({ pair, note }): NoteUpdate => ['topic', pair.name, note])
    let isOutdated = false
    if (!validateOnly)
      await mirror.store.change(() => {
        isOutdated = storedText() !== before
        return isOutdated ? [] : entries
      })
    // Another process has just done the same work.
    if (!isOutdated) synced.problems.push(...(await applyPlans(mirror, plans, validateOnly)))
    synced.plans.push(...plans)
  }
  return synced
}

async function plansOf(
  mirror: Mirror,
  pairs: readonly CopyablePair[],
  { problems, remarks }: Synced,
): Promise<TopicPlan[]> {
  const { source, target, store, settings, clock } = mirror
  const waiting = pairs.filter(({ state }) => state === 'waiting')
  const unnoted = pairs.filter(
    ({ name, state, ours }) => state === 'waiting' || !describes(store.get('topic', name), ours!.id),
  )
  const [theirs, ours, ends, starts] = await Promise.all([
    atSource(settingsOf(source, pairs)),
    settingsOf(target, pairs),
    offsetsOf(
      target,
      waiting.flatMap((pair) => pair.ours ?? []),
      LATEST,
    ),
    atSource(
      offsetsOf(
        source,
        unnoted.map((pair) => pair.theirs),
        EARLIEST,
      ),
    ),
  ])
  const nowMs = clock.now()
  return pairs.flatMap((pair, index): TopicPlan[] => {
    const [{ name: topic, state }, there, here] = [pair, theirs[index]!, ours[index]!]
    const refuse = (found: MirrorProblem): [] => (problems.push(found), [])
    if (there.error) return refuse(sourceError(there.error, { topic }).problem)
    if (ends.get(topic)?.some((end) => end !== undefined && end > 0)) return refuse(occupied(topic))
    // The topic has come or gone since the snapshot, or has no leader yet.
    if (!here.error !== (pair.ours !== undefined) || ends.get(topic)?.includes(undefined)) return []
    const [former, wanted, overrides] = [
      store.get('topic', topic),
      wantedSettings(there.entries),
      overridesOf(here.entries),
    ]
    const isNew = state === 'waiting'
    const present = isNew ? { ...former?.own, ...settings.topicSettings, ...overrides } : overrides
    if (isNew && wanted['cleanup.policy']?.includes('compact')) dropTiering(present)
    if (overridesOf(there.entries)[KEY_SETTING] && !present[KEY_SETTING]) {
      problems.push(needsKey(topic))
      if (isNew) return []
    }
    const known = unnoted.includes(pair)
      ? firstNote(pair, former, wanted, starts.get(topic) ?? [], nowMs)
      : former
    if (known === undefined) return []
    const note = { ...(state === 'copying' ? known : postponed(known, nowMs)), id: pair.ours?.id }
    if (note.isSecondCopy && nowMs - note.sinceMs < SECOND_COPY_SHOWN_MS)
      remarks.push(
        `${topic} was deleted here, and the mirror has recreated it. All its groups get the source's offsets.`,
      )
    const dueIfSinceMs = state === 'copying' ? nowMs - settings.delayMs : -Infinity
    const { changes, ...planned } = planSettings(wanted, present, note, { nowMs, dueIfSinceMs })
    for (const [key, value] of Object.entries(planned.own))
      if ((wanted[key] ?? value) !== value)
        remarks.push(`${topic} keeps ${key}=${value}, which was set here. The source has ${wanted[key]}.`)
    const all = isNew ? { ...present, ...changes, [STATE_KEY]: 'copying' } : changes
    return [
      {
        pair,
        note: { ...note, ...planned, ...lostTombstones(note, planned.tombstonesMs, nowMs) },
        changes: all,
        leftOut: leftOutSettings(there.entries),
      },
    ]
  })
}

/** The note of a new copy, or of a copy that a restore has brought back. Undefined until the source tells all log `starts` of the latter. */
function firstNote(
  { state, ours, theirs }: CopyablePair,
  former: TopicNote | undefined,
  wanted: Readonly<Record<string, string>>,
  starts: readonly (number | undefined)[],
  nowMs: number,
): TopicNote | undefined {
  const offsets = starts.map((offset) => offset ?? 0)
  const note: TopicNote = {
    source: ours?.source ?? theirs.source,
    sinceMs: nowMs,
    partitions: theirs.partitions,
    isSecondCopy: false,
    tombstonesMs: null,
    retentionMs: null,
    wasCompacted: false,
    written: {},
    own: {},
    held: {},
    starts: [],
  }
  if (state === 'waiting') {
    const isSecondCopy = former !== undefined && (former.isSecondCopy || former.id !== ours?.id)
    // The copier raises the log start offset of a new copy. This entry does it if the copier dies in between. For a second copy it
    // waits, because a restore may bring the first copy back before the note has an id.
    const first = { sinceMs: isSecondCopy ? nowMs : 0, offsets }
    return { ...note, isSecondCopy, starts: offsets.some(Boolean) ? [first] : [] }
  }
  if (starts.includes(undefined)) return undefined
  // The age of this copy is not known, and the operator wants the records that the source has deleted.
  return {
    ...note,
    wasCompacted: former?.wasCompacted ?? false,
    written: asWritten(wanted),
    tombstonesFromMs: nowMs + 1,
    refusedStarts: offsets,
  }
}

async function applyPlans(
  { target, logger }: Mirror,
  plans: readonly TopicPlan[],
  validateOnly: boolean,
): Promise<MirrorProblem[]> {
  const changed = plans.filter(({ changes }) => Object.keys(changes).length > 0)
  const settings = ({ changes, note }: TopicPlan): TopicPlan['changes'] => ({
    ...changes,
    [SOURCE_KEY]: note.source,
  })
  const problemsOf = (results: readonly TopicResult[]): MirrorProblem[] =>
    results.flatMap(({ name, error }) =>
      error && !isError(error, 'TOPIC_ALREADY_EXISTS') ? toCopyError(error, { topic: name }).problem : [],
    )
  const created = changed
    .filter(({ pair }) => !pair.ours)
    .map((plan) => ({
      name: plan.pair.name,
      partitions: plan.pair.theirs.partitions,
      configs: settings(plan) as Record<string, string>,
    }))
  const altered = changed
    .filter(({ pair }) => pair.ours)
    .map((plan) => [plan.pair.name, settings(plan)] as const)
  const problems = [
    ...problemsOf(await createTopics(target, created, { validateOnly })),
    ...(await changeSettings(target, altered, { validateOnly })),
  ]
  if (validateOnly) return problems
  for (const { pair, changes } of changed)
    if (!problems.some(({ topic }) => topic === pair.name))
      logger.info({ topic: pair.name, changes }, 'copied the settings')
  const grown = plans.flatMap(({ pair: { name, ours, theirs } }) =>
    ours?.state !== undefined && ours.state !== 'closing' && ours.partitions < theirs.partitions
      ? { name, count: theirs.partitions }
      : [],
  )
  return [...problems, ...problemsOf(await createPartitions(target, grown))]
}

/** When `delete.retention.ms` changes, remembers which tombstones the former value may have removed. */
function lostTombstones(
  former: TopicNote,
  next: number | null,
  nowMs: number,
): Pick<TopicNote, 'tombstonesFromMs'> {
  if (former.tombstonesMs === null || former.tombstonesMs < 0 || former.tombstonesMs === next) return {}
  return { tombstonesFromMs: Math.max(former.tombstonesFromMs ?? 0, nowMs - former.tombstonesMs) }
}

/** Without its note, the mirror claims the settings that equal the source's. */
function asWritten(wanted: Readonly<Record<string, string>>): TopicNote['written'] {
  return Object.fromEntries(Object.entries(wanted).map(([key, value]) => [key, [value]]))
}

/** `topicSettings` are for all topics, but a compacted topic cannot be tiered. */
function dropTiering(settings: Record<string, string>): void {
  for (const key of Object.keys(settings)) if (/^(remote|local)\./.test(key)) delete settings[key]
}

function occupied(topic: string): MirrorProblem {
  const remedy =
    topic === SCHEMAS_TOPIC
      ? `Add ${topic} to excludeTopics of the mirror, and bring the schemas with: npm run provision -- schemas import`
      : `${OR_EXCLUDE} If nobody needs these records: ${deletionOf(topic)}`
  return problem(
    'occupied',
    { topic },
    `${topic} has had records of its own here, so it cannot get the source's offsets.`,
    `If you are moving back after a fail-over, follow ${FAIL_OVER_RUNBOOK} first. ${remedy}`,
  )
}

function needsKey(topic: string): MirrorProblem {
  return problem(
    'needs-key',
    { topic },
    `${topic} is encrypted at the source, and has no ${KEY_SETTING} here. Its records arrive decrypted.`,
    `Give the topic ${KEY_SETTING} under topics in cluster.yaml, or give it to all new topics under topicSettings of the mirror.`,
  )
}
