/**
 * Copies the offsets of groups. A group writes its output before it commits. So a round reads the offsets first and the ends of all
 * partitions afterwards, and commits when the copy has reached those ends. Then no group is ahead of its output.
 */
import { partitionName } from '../../client/admin/leaders.ts'
import { LATEST } from '../../client/admin/offsets.ts'
import type { LateGroup, MirrorProblem } from '../../common/mirror.ts'
import { listed } from '../../common/runtime/words.ts'
import type { Mirror } from '../mirror.ts'
import { type GroupsNote, partitionKey } from '../notes.ts'
import { atSource, sourceError } from '../problems.ts'
import { readTopicsOrThrow } from '../read-topics.ts'
import { shareGroupsToNote } from '../share-groups.ts'
import { type Offsets, offsetsOf, SHORT_TIMEOUT } from '../topic-admin.ts'
import { lateWrites } from '../topic-problems.ts'
import { hasEnded, isLinked, partitionsOf, type TopicPair } from '../topics.ts'
import {
  type ByGroup,
  commitCopies,
  filterOffsets,
  type GroupOffset,
  offsetLookup,
  offsetSum,
  readGroups,
} from './group-offsets.ts'

/** How long a round waits for lagging partitions. It then commits anyway, and marks the groups as `early`. */
const WAIT_INTERVALS = 12
/** The offsets of a group without members expire, so the mirror commits all of them again. */
const RENEW_MS = 3_600_000
export const NO_GROUPS: GroupsNote = {
  count: 0,
  copiedAtMs: null,
  late: [],
  missing: [],
  early: [],
  lacking: '',
  earlyCommits: 0,
}

export class GroupSync {
  readonly #mirror: Mirror
  #renewAtMs = 0
  #known: readonly string[] = []

  constructor(mirror: Mirror) {
    this.#mirror = mirror
  }

  /** Copies the offsets once. `stopped` returns the problems of all nodes, so that it does not wait for a stopped partition. */
  async round(stopped: () => readonly MirrorProblem[]): Promise<void> {
    const mirror = this.#mirror
    const { source, target, store, clock } = mirror
    const [readAtMs, { early, earlyCommits }] = [clock.now(), store.get('groups') ?? NO_GROUPS]
    const theirs = await atSource(readGroups(mirror, source, { known: this.#known }))
    const all = (await readTopicsOrThrow(mirror)).pairs
    const pairs = all.filter((pair) => !hasEnded(pair))
    const goals = await atSource(
      offsetsOf(
        source,
        all.flatMap((pair) => pair.theirs ?? []),
        LATEST,
      ),
    )
    const names = new Set(pairs.flatMap((pair) => pair.theirs?.name ?? []))
    const groups = filterOffsets(theirs.offsets, ({ topic }) => names.has(topic))
    this.#known = [...groups.keys(), ...theirs.failures.keys()]
    const present = offsetLookup((await readGroups(mirror, target)).offsets)
    const missing = [...filterOffsets(groups, (one, group) => !present(group, one)).keys()]
    await changeNote(mirror, ({ shareGroups }) => ({
      count: groups.size,
      missing,
      shareGroups: shareGroupsToNote(theirs, shareGroups),
    }))

    const lacking = groups.size + early.length === 0 ? [] : await this.#waitFor(pairs, goals, stopped)
    lacking.push(...all.filter((pair) => lateWrites(mirror, pair, goals).length > 0).map(({ name }) => name))
    const isWhole = lacking.length === 0
    // The last whole offsets are the best for a fail-over. So this throws if the source has died meanwhile.
    const now = isWhole ? pairs : (await readTopicsOrThrow(mirror)).pairs
    const copying = new Map(
      now
        .filter(isLinked)
        .filter(({ state }) => state === 'copying')
        .map(({ name, ours }) => [name, ours]),
    )
    const ends = await offsetsOf(target, [...copying.values()], LATEST)
    const endOf = ({ topic, partition }: GroupOffset): number | undefined =>
      store.get('stop', partitionKey(copying.get(topic)?.id, partition))?.kind === 'diverged'
        ? undefined
        : ends.get(topic)?.[partition]
    const wanted = new Map(
      [...filterOffsets(groups, (one) => endOf(one) !== undefined)].map(([group, offsets]) => [
        group,
        offsets.map((one) => ({ ...one, offset: Math.min(one.offset, endOf(one)!) })),
      ]),
    )
    const differs = (one: GroupOffset, group: string): boolean =>
      present(group, one)?.offset !== one.offset || present(group, one)?.metadata !== one.metadata
    const changed = filterOffsets(wanted, differs)
    await noteEarly(mirror, [...changed.keys()], lacking)
    const renews = clock.monotonicMs() >= this.#renewAtMs
    const refusals = (await commitCopies(mirror, renews ? wanted : changed, 'copying')).filter(({ group }) =>
      changed.has(group),
    )
    if (renews) this.#renewAtMs = clock.monotonicMs() + RENEW_MS

    const waiting = filterOffsets(
      groups,
      (one, group) => differs(one, group) && (endOf(one) ?? -1) < one.offset,
    )
    const late: LateGroup[] = [
      ...[...theirs.failures].map(([group, error]) => ({
        group,
        why: `cannot be read at the source: ${error.text}`,
      })),
      ...refusals.map(({ group, why }) => ({ group, why })),
      ...[...waiting].map(([group, [one]]) => ({
        group,
        why: `is at offset ${one!.offset} of ${partitionName(one!)} at the source, and that offset is not copied yet.`,
      })),
    ]
    const runningHere = new Set(refusals.filter(({ isOurs }) => isOurs).map(({ group }) => group))
    const ahead = filterOffsets(
      groups,
      (one, group) => runningHere.has(group) && (present(group, one)?.offset ?? -1) > one.offset,
    )
    await changeNote(mirror, (note) => ({
      overtaken: withOvertaken(
        (note.overtaken ?? []).filter(([, topic]) => names.has(topic)),
        ahead,
        groups,
      ),
      copiedAtMs: readAtMs,
      late,
      missing: [],
      ...(isWhole && note.earlyCommits === earlyCommits && { early: [] }),
    }))
    if (theirs.unlisted !== undefined) throw sourceError(theirs.unlisted)
  }

  /** Returns the partitions that do not reach their goals. The last stable offset counts, because a fail-over aborts the open transactions. */
  async #waitFor(
    pairs: readonly TopicPair[],
    goals: Offsets,
    stopped: () => readonly MirrorProblem[],
  ): Promise<string[]> {
    const mirror = this.#mirror
    const { target, clock, settings } = mirror
    const endMs = clock.monotonicMs() + WAIT_INTERVALS * settings.intervalMs
    let open = pairs.flatMap((pair) =>
      partitionsOf(pair.theirs ?? pair.ours!).map((topicPartition) => ({ ...topicPartition, pair })),
    )
    for (;;) {
      const topics = new Set(open.flatMap(({ pair }) => (isLinked(pair) ? pair.ours : [])))
      const stable = await offsetsOf(target, [...topics], LATEST, { ...SHORT_TIMEOUT, readCommitted: true })
      open = open.filter(
        ({ topic, partition }) =>
          (stable.get(topic)?.[partition] ?? 0) < (goals.get(topic)?.[partition] ?? Infinity),
      )
      const stuck = new Set(stopped().map(({ topic, partition }) => `${topic} ${partition}`))
      const mayArrive = open.some(
        ({ topic, partition, pair }) =>
          isLinked(pair) && pair.state === 'copying' && !stuck.has(`${topic} ${partition}`),
      )
      if (!mayArrive || clock.monotonicMs() >= endMs) return open.map(partitionName)
      await mirror.sleepIntervals(0.2)
    }
  }
}

type Overtaken = NonNullable<GroupsNote['overtaken']>

/** Adds the topics in which a group is `ahead` here for the first time. */
function withOvertaken(known: Overtaken, ahead: ByGroup, theirs: ByGroup): Overtaken {
  const keys = new Set(known.map(([group, topic]) => `${topic} ${group}`))
  const added = [...ahead].flatMap(([group, offsets]) =>
    [...new Set(offsets.map(({ topic }) => topic))]
      .filter((topic) => !keys.has(`${topic} ${group}`))
      .map((topic) => [group, topic, offsetSum(theirs.get(group)!, topic)] as const),
  )
  return [...known, ...added]
}

/** Call this before the groups get their offsets. `lacking` names the topics or partitions that may lack their output. */
export async function noteEarly(
  mirror: Mirror,
  groups: readonly string[],
  lacking: readonly string[],
): Promise<void> {
  if (groups.length === 0 || lacking.length === 0) return
  await changeNote(mirror, ({ early, earlyCommits }) => ({
    early: [...new Set([...early, ...groups])],
    lacking: listed(lacking),
    earlyCommits: earlyCommits + 1,
  }))
}

function changeNote({ store }: Mirror, change: (note: GroupsNote) => Partial<GroupsNote>): Promise<void> {
  return store.change(() => {
    const note = store.get('groups') ?? NO_GROUPS
    return [['groups', '', { ...note, ...change(note) }]]
  })
}
