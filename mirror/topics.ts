/** Reads the topics of both clusters, and says how each topic of the mirror stands. */
import { askAnyBroker } from '../client/admin/any-broker.ts'
import { alterConfigs, RESOURCE_TYPES } from '../client/admin/configs.ts'
import { listOffsets } from '../client/admin/offsets.ts'
import type { Address } from '../client/address.ts'
import type { Cluster, RetryOptions, TopicPartition } from '../client/cluster.ts'
import { checked, errorOf } from '../client/errors.ts'
import {
  type MirroredTopic,
  type MirrorProblem,
  type MirrorState,
  SOURCE_KEY,
  STATE_KEY,
} from '../common/mirror.ts'
import { DescribeConfigs } from '../common/protocol/apis/describe-configs.ts'
import { ZERO_UUID } from '../common/protocol/schema.ts'
import { SCHEMAS_TOPIC } from '../common/schemas-topic.ts'
import type { Mirror } from './mirror.ts'
import type { Entry } from './notes.ts'
import {
  deletionOf,
  atSource,
  command,
  isError,
  keepOrRecopy,
  listed,
  OR_EXCLUDE,
  problem,
  sourceStop,
  Stop,
  stopOf,
} from './problems.ts'

/** For calls whose failure only leaves a figure unknown. */
export const BRIEFLY = { timeoutMs: 5000 }

export interface Topic {
  readonly name: string
  readonly id: string
  readonly partitions: number
}

export interface TheirTopic extends Topic {
  /** The `mirror.source` of its copy. */
  readonly source: string
}

export interface OurTopic extends Topic {
  readonly source: string | undefined
  readonly state: MirrorState | undefined
}

export interface Pair {
  readonly name: string
  readonly state: MirroredTopic['state']
  readonly ours: OurTopic | undefined
  readonly theirs: TheirTopic | undefined
  /** Why nothing of the source's topic may be copied. */
  readonly problem: MirrorProblem | undefined
}

/** A mirrored topic that the source still has. */
export interface Linked extends Pair {
  readonly ours: OurTopic
  readonly theirs: TheirTopic
}

export interface Scene {
  readonly pairs: readonly Pair[]
  /** The source's other topics. */
  readonly leftOut: readonly string[]
  /** The other topics here. */
  readonly own: readonly string[]
  /** With it, no pair has `theirs`. */
  readonly sourceFailure: Stop | undefined
}

/** Also reads the notes. A cut-over writes its note before it removes the settings, so this reads them in the other order. */
export async function look(mirror: Mirror, patience: RetryOptions = {}): Promise<Scene> {
  const there = await atSource(topicsOf(mirror.source, patience)).catch((error: unknown) => sourceStop(error))
  const here = await topicsOf(mirror.target)
  const keys = await mirrorKeysOf(
    mirror.target,
    here.topics.map(({ name }) => name),
  )
  await mirror.notes.refresh()
  const source = there instanceof Stop || there.clusterId !== here.clusterId ? there : itself(here.clusterId)
  const theirs = new Map(
    source instanceof Stop
      ? []
      : source.topics.map((one) => [one.name, { ...one, source: `${source.clusterId}/${one.id}` }]),
  )
  const ours = new Map(
    here.topics
      .filter(({ name }) => keys.has(name))
      .map((one) => [one.name, { ...one, ...keys.get(one.name)! }]),
  )
  const ended = new Map(
    mirror.notes
      .all('ended')
      .filter(([, note]) => source instanceof Stop || clusterOf(note.source) === source.clusterId),
  )
  const names = new Set([
    ...[...theirs.keys(), ...ended.keys()].filter(mirror.takesTopic),
    ...[...ours.values()].filter(({ state }) => state !== undefined).map(({ name }) => name),
  ])
  const states = new Set([...ours.values()].flatMap(({ state }) => state ?? []))
  const isAllPaused = states.size === 1 && states.has('paused')
  const pairs = [...names].sort().map((name): Pair => {
    const state = ours.get(name)?.state ?? ended.get(name)?.how ?? 'waiting'
    const pair = { name, state, ours: ours.get(name), theirs: theirs.get(name) } as const
    return {
      ...pair,
      problem:
        source instanceof Stop || hasEnded(pair)
          ? undefined
          : (mismatchOf(pair, source.clusterId) ?? standstillOf(mirror, pair, source.clusterId, isAllPaused)),
    }
  })
  return {
    pairs,
    leftOut: [...theirs.keys()].filter((name) => !names.has(name)),
    own: [...ours.keys()].filter((name) => !names.has(name)),
    sourceFailure: source instanceof Stop ? source : undefined,
  }
}

/** Throws a Stop if the source does not answer. */
export async function lookAtBoth(mirror: Mirror): Promise<Scene> {
  const scene = await look(mirror)
  if (scene.sourceFailure !== undefined) throw scene.sourceFailure
  return scene
}

export function isMirrored(pair: Pair): pair is Pair & { readonly ours: OurTopic } {
  return pair.ours?.state !== undefined
}

export function isLinked(pair: Pair): pair is Linked {
  return isMirrored(pair) && pair.theirs !== undefined && pair.problem === undefined
}

export function hasEnded({ state }: Pick<Pair, 'state'>): boolean {
  return state === 'cut-over' || state === 'failed-over'
}

/** Kafka Streams deletes the records of such a topic as soon as it has processed them. */
export function isRepartition(topic: string): boolean {
  return topic.endsWith('-repartition')
}

export function partitionsOf({ name, partitions }: Topic): TopicPartition[] {
  return Array.from({ length: partitions }, (_, partition) => ({ topic: name, partition }))
}

/** For each topic, an offset for each partition. It is undefined if the leader has not answered. */
export type Offsets = ReadonlyMap<string, readonly (number | undefined)[]>

export async function offsetsOf(
  cluster: Cluster,
  topics: readonly Topic[],
  timestamp: number,
  options: Parameters<typeof listOffsets>[2] = BRIEFLY,
): Promise<Offsets> {
  const queries = topics.flatMap(partitionsOf).map((place) => ({ ...place, timestamp }))
  const results = Map.groupBy(await listOffsets(cluster, queries, options), ({ topic }) => topic)
  return new Map(
    topics.map(({ name }) => [
      name,
      (results.get(name) ?? []).map((one) => (one.error ? undefined : one.offset)),
    ]),
  )
}

/** The value null removes a setting. Returns a problem for each topic that refuses its change. */
export async function changeSettings(
  target: Cluster,
  topics: readonly (readonly [name: string, Readonly<Record<string, string | null>>])[],
  options: { readonly validateOnly?: boolean } = {},
): Promise<MirrorProblem[]> {
  const resources = topics.map(([name, settings]) => ({
    type: 'topic' as const,
    name,
    changes: Object.entries(settings).map(([key, value]) =>
      value === null
        ? ({ name: key, operation: 'delete' } as const)
        : ({ name: key, operation: 'set', value } as const),
    ),
  }))
  const results = await alterConfigs(target, resources, options)
  return results.flatMap(({ name, error }) => (error ? stopOf(error, { topic: name }).problem : []))
}

/** The result lacks the topics that do not exist. */
export function mirrorKeysOf(
  target: Cluster,
  names: readonly string[],
  at?: Address,
): Promise<Map<string, Pick<OurTopic, 'source' | 'state'>>> {
  const configurationKeys = [SOURCE_KEY, STATE_KEY]
  const resources = names.map((resourceName) => ({
    resourceType: RESOURCE_TYPES.topic,
    resourceName,
    configurationKeys,
  }))
  return askAnyBroker(target, DescribeConfigs, { resources }, { at }, ({ results }) => {
    const found = results.filter(
      (one) => !isError(errorOf(one), 'UNKNOWN_TOPIC_OR_PARTITION', 'TOPIC_AUTHORIZATION_FAILED'),
    )
    return new Map(
      found.map(checked).map(({ resourceName, configs }) => {
        const [source, state] = configurationKeys.map(
          (key) => configs.find(({ name }) => name === key)?.value || undefined,
        )
        return [resourceName, { source, state: state as MirrorState | undefined }]
      }),
    )
  })
}

async function topicsOf(
  cluster: Cluster,
  options?: RetryOptions,
): Promise<{ clusterId: string; topics: Topic[] }> {
  const { clusterId, topics } = await cluster.metadata(null, options)
  return {
    clusterId: clusterId ?? '',
    topics: topics
      .filter(({ partitions }) => partitions.length > 0)
      .map(({ name, topicId, partitions }) => ({ name: name!, id: topicId, partitions: partitions.length })),
  }
}

/** If these topics are the last that are copied, returns the note that keeps the mirror from taking new ones. */
export function standstillAfter(
  { settings }: Mirror,
  { pairs }: Scene,
  names: readonly string[],
  why: 'pause' | 'end',
): Entry[] {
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

function standstillOf(
  { notes, settings }: Mirror,
  { name: topic, state }: Omit<Pair, 'problem'>,
  clusterId: string,
  isAllPaused: boolean,
): MirrorProblem | undefined {
  if (state !== 'waiting') return undefined
  // A restore to an earlier moment pauses the topics without a note.
  if (isAllPaused && notes.get('topic', topic) === undefined) {
    const what = `The source has the topic ${topic}, but the mirror takes no new topics while all its topics are paused.`
    return problem('behind', { topic }, what, `To go on: ${command('resume')}. ${OR_EXCLUDE}`)
  }
  const note = notes.get('standstill')
  if (note?.clusterId !== clusterId || note.patterns !== settings.topics.join('\n')) return undefined
  const what = `The source has the topic ${topic}, but the mirror takes no new topics since its ${note.why}.`
  return problem(
    note.why === 'end' ? 'late-writes' : 'behind',
    { topic },
    what,
    `To copy the new topics: ${command('resume', topic)}. ${OR_EXCLUDE}`,
  )
}

/** A topic that was deleted here after its cut-over is not copied again by itself, because clients may make it again. */
export function lostCopy({ notes }: Mirror, pair: Pair): MirrorProblem | undefined {
  const { name: topic, ours, theirs } = pair
  if (!hasEnded(pair) || theirs === undefined || ours?.id === notes.get('ended', topic)?.id) return undefined
  const what = `${topic} was deleted here after its mirror had ended, so this cluster lacks the source's records.`
  return problem(
    'behind',
    { topic },
    what,
    `To copy it again: ${command('resume --recopy', topic)}. ${OR_EXCLUDE}`,
  )
}

export function lateWrites({ notes }: Mirror, pair: Pair, sourceEnds: Offsets): MirrorProblem[] {
  const { name: topic, theirs } = pair
  const note = notes.get('ended', topic)
  if (note === undefined || !hasEnded(pair)) return []
  // After a fail-over, a topic that was made again at the source is another topic.
  if (theirs?.source !== note.source && note.how === 'failed-over') return []
  const copied = theirs?.source === note.source ? note.ends : []
  const ranges = (sourceEnds.get(topic) ?? []).flatMap((end = 0, index) =>
    end > (copied[index] ?? 0) ? `offsets ${copied[index] ?? 0} to ${end - 1} of partition ${index}` : [],
  )
  if (ranges.length === 0) return []
  const what = `The source has records of ${topic} that did not arrive before the ${note.how === 'cut-over' ? 'cut-over' : 'fail-over'}: ${listed(ranges)}.`
  const remedy =
    topic === SCHEMAS_TOPIC
      ? "Move the registry's clients here, and bring the new schemas with: npm run provision -- schemas import"
      : 'Move their writer here. Read them at the source with kafka-console-consumer --partition --offset, and send them again'
  return [
    problem('late-writes', { topic }, what, `${remedy}. Then add the topic to excludeTopics of the mirror.`),
  ]
}

function clusterOf(source: string): string {
  return source.slice(0, source.lastIndexOf('/'))
}

function itself(clusterId: string): Stop {
  const what = `The source has the id of this cluster, ${clusterId}. A cluster cannot be its own mirror.`
  return new Stop(
    problem(
      'wrong-source',
      {},
      what,
      "Put the other cluster's addresses into bootstrap.servers of the source's properties file.",
    ),
  )
}

function mismatchOf(
  { name: topic, ours, theirs }: Omit<Pair, 'problem'>,
  clusterId: string,
): MirrorProblem | undefined {
  if (ours?.source !== undefined) {
    if (clusterOf(ours.source) !== clusterId) {
      const what = `${topic} came from the cluster ${clusterOf(ours.source)}, but the source is now the cluster ${clusterId}.`
      return problem('wrong-source', { topic }, what, `Check the source's addresses. ${keepOrRecopy(topic)}`)
    }
    if (theirs === undefined) {
      const what = `The source no longer shows ${topic}. It was deleted there, or the mirror's user has lost its rights. The copy stays.`
      return problem(
        'deleted',
        { topic },
        what,
        `To use the copy: ${command('fail-over', topic)}. To remove it: ${deletionOf(topic)}`,
      )
    }
    // An old source gives its topics their ids when it is upgraded.
    if (ours.source !== theirs.source && !ours.source.endsWith(ZERO_UUID))
      return problem(
        'made-again',
        { topic },
        `${topic} was deleted at the source and made again. The copy of the former topic stays.`,
        keepOrRecopy(topic),
      )
  }
  if (ours === undefined || theirs === undefined || ours.partitions <= theirs.partitions) return undefined
  const what = `${topic} has ${ours.partitions} partitions here and ${theirs.partitions} at the source, so keys would go to other partitions.`
  return problem('occupied', { topic }, what, `Delete the topic here: ${deletionOf(topic)}. ${OR_EXCLUDE}`)
}
