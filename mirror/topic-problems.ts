/** Finds what is wrong with a pair of topics, and words the problem and its remedy. It sends no request. */
import type { MirrorProblem } from '../common/mirror.ts'
import { ZERO_UUID } from '../common/protocol/schema.ts'
import { SCHEMAS_TOPIC } from '../common/schemas-topic.ts'
import { isDerived } from './application-topics.ts'
import type { Mirror } from './mirror.ts'
import type { NoteUpdate } from './notes.ts'
import { command, CopyError, deletionOf, keepOrRecopy, OR_EXCLUDE, problem } from './problems.ts'
import type { Offsets } from './topic-admin.ts'
import { clusterOf, hasEnded, isMirrored, type TopicPair, type TopicSnapshot } from './topics.ts'

/** Why the topic here is not, or cannot become, a copy of the source's topic. `clusterId` is the source's. */
export function mismatchOf(
  { name: topic, ours, theirs }: Omit<TopicPair, 'problem'>,
  clusterId: string,
): MirrorProblem | undefined {
  if (ours?.source !== undefined) {
    if (clusterOf(ours.source) !== clusterId) {
      const what = `${topic} came from the cluster ${clusterOf(ours.source)}, but the source is now the cluster ${clusterId}.`
      return problem(
        'wrong-source',
        { topic },
        what,
        `Check the source's addresses. If it was restored from a backup, this copy may have newer records, so save those first. ${keepOrRecopy(topic)}`,
      )
    }
    if (theirs === undefined) {
      const what = `The source no longer shows ${topic}. It was deleted there, or the mirror's user has lost its permissions. The copy stays.`
      return problem(
        'deleted',
        { topic },
        what,
        `To use the copy: ${command('fail-over', topic)}. To delete it, with what may be the last copy of its records: ${deletionOf(topic)}`,
      )
    }
    // An old source gives its topics their ids when it is upgraded.
    if (ours.source !== theirs.source && !ours.source.endsWith(ZERO_UUID))
      return problem(
        'made-again',
        { topic },
        `${topic} was deleted at the source and recreated. The copy of the former topic stays.`,
        keepOrRecopy(topic),
      )
  }
  if (ours === undefined || theirs === undefined || ours.partitions <= theirs.partitions) return undefined
  const what = `${topic} has ${ours.partitions} partitions here and ${theirs.partitions} at the source, so keys would go to other partitions.`
  return problem(
    'occupied',
    { topic },
    what,
    `${OR_EXCLUDE} To copy it, delete the topic here, with all its records: ${deletionOf(topic)}`,
  )
}

/** If these topics are the last that are copied, returns the note that keeps the mirror from taking new ones. */
export function standstillAfter(
  { settings }: Mirror,
  { pairs }: TopicSnapshot,
  names: readonly string[],
  why: 'pause' | 'end',
): NoteUpdate[] {
  const mirrored = pairs.filter(isMirrored)
  if (mirrored.length === 0 || !mirrored.every(({ name }) => names.includes(name))) return []
  return [
    [
      'standstill',
      '',
      { why, clusterId: clusterOf(mirrored[0]!.ours.source!), patterns: settings.topics.join('\n') },
    ],
  ]
}

/** Why a new topic of the source is not copied: all other topics are paused, or have been cut over. */
export function standstillOf(
  { store, settings }: Mirror,
  { name: topic, state }: Omit<TopicPair, 'problem'>,
  clusterId: string,
  isAllPaused: boolean,
): MirrorProblem | undefined {
  if (state !== 'waiting') return undefined
  // A restore to an earlier moment pauses the topics without a note.
  if (isAllPaused && store.get('topic', topic) === undefined) {
    const what = `The source has the topic ${topic}, but the mirror adds no new topics while all its topics are paused.`
    return problem('behind', { topic }, what, `To continue: ${command('resume')}. ${OR_EXCLUDE}`)
  }
  const note = store.get('standstill')
  if (note?.clusterId !== clusterId || note.patterns !== settings.topics.join('\n')) return undefined
  const what = `The source has the topic ${topic}, but the mirror adds no new topics since its ${note.why}.`
  return problem(
    note.why === 'end' ? 'late-writes' : 'behind',
    { topic },
    what,
    `To copy the new topics: ${command('resume', topic)}. ${OR_EXCLUDE}`,
  )
}

/** A topic that was deleted here after its cut-over is not copied again by itself, because clients may make it again. */
export function lostCopy({ store }: Mirror, pair: TopicPair): MirrorProblem | undefined {
  const { name: topic, ours, theirs } = pair
  if (!hasEnded(pair) || theirs === undefined || ours?.id === store.get('ended', topic)?.id) return undefined
  // After a reset, an application creates its topics again.
  if (ours !== undefined && isDerived(topic)) return undefined
  const what = `${topic} was deleted here after its mirror had ended, so this cluster lacks the source's records.`
  return problem(
    'behind',
    { topic },
    what,
    `To copy it again: ${command('resume --recopy', topic)}. ${OR_EXCLUDE}`,
  )
}

/** Reports the source's records beyond the offsets at which the copy ended. */
export function lateWrites({ store }: Mirror, pair: TopicPair, sourceEnds: Offsets): MirrorProblem[] {
  const { name: topic, theirs } = pair
  const note = store.get('ended', topic)
  if (note === undefined || !hasEnded(pair)) return []
  // After a fail-over, a topic that was made again at the source is another topic.
  if (theirs?.source !== note.source && note.how === 'failed-over') return []
  const copied = theirs?.source === note.source ? note.ends : []
  const ranges = (sourceEnds.get(topic) ?? []).flatMap((end = 0, index) =>
    end > (copied[index] ?? 0) ? `offsets ${copied[index] ?? 0} to ${end - 1} of partition ${index}` : [],
  )
  if (ranges.length === 0) return []
  const what = `The source has records of ${topic} that did not arrive before the ${note.how === 'cut-over' ? 'cut-over' : 'fail-over'}: ${ranges.join(', ')}.`
  const remedy =
    topic === SCHEMAS_TOPIC
      ? "Move the registry's clients here, and bring the new schemas with: npm run provision -- schemas import URL"
      : isDerived(topic)
        ? 'Stop their application at the source. Do not send them again, because it computes them from its input'
        : 'Move their writer here. Read them at the source with kafka-console-consumer --partition --offset, and send them again, unless they are results that an application computes again here'
  const caution =
    theirs?.source === note.source
      ? ''
      : 'The topic was created again at the source. If you have moved it back there, remove this mirror, and send nothing again. Otherwise: '
  return [
    problem(
      'late-writes',
      { topic },
      what,
      `${caution}${remedy}. Then add the topic to excludeTopics of the mirror.`,
    ),
  ]
}

export function sameClusterError(clusterId: string): CopyError {
  const what = `The source has the id of this cluster, ${clusterId}. A cluster cannot be its own mirror.`
  return new CopyError(
    problem(
      'wrong-source',
      {},
      what,
      "Put the other cluster's addresses into bootstrap.servers of the source's properties file.",
    ),
  )
}

export function unfinishedEnd({ name: topic, state }: TopicPair): MirrorProblem | undefined {
  if (state !== 'closing') return undefined
  const what = `A cut-over or fail-over of ${topic} has begun and not ended. The topic gets neither copies nor clients' records.`
  return problem(
    'unfinished',
    { topic },
    what,
    `If the command no longer runs, repeat it. To continue copying instead: ${command('resume', topic)}`,
  )
}
