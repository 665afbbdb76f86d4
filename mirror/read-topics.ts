/** Reads the topics of both clusters, and pairs them by name. */
import type { RetryOptions } from '../client/cluster.ts'
import type { Mirror } from './mirror.ts'
import { atSource, CopyError, sourceError } from './problems.ts'
import { mirrorKeysOf, topicsOf } from './topic-admin.ts'
import { mismatchOf, sameClusterError, standstillOf } from './topic-problems.ts'
import { clusterOf, hasEnded, namesOf, type TopicPair, type TopicSnapshot } from './topics.ts'

/**
 * Also refreshes the store. A cut-over writes its `ended` note first, and removes the topic's mirror configs afterwards. This
 * reads them in the opposite order, so a topic that has just been cut over never appears as `waiting`.
 */
export async function readTopics(mirror: Mirror, sourceRetries: RetryOptions = {}): Promise<TopicSnapshot> {
  const there = await atSource(topicsOf(mirror.source, sourceRetries)).catch((error: unknown) =>
    sourceError(error),
  )
  const here = await topicsOf(mirror.target)
  const keys = await mirrorKeysOf(
    mirror.target,
    here.topics.map(({ name }) => name),
  )
  await mirror.store.refresh()
  const source =
    there instanceof CopyError || there.clusterId !== here.clusterId
      ? there
      : sameClusterError(here.clusterId)
  const theirs = new Map(
    source instanceof CopyError
      ? []
      : source.topics.map((one) => [one.name, { ...one, source: `${source.clusterId}/${one.id}` }]),
  )
  const ours = new Map(
    here.topics
      .filter(({ name }) => keys.has(name))
      .map((one) => [one.name, { ...one, ...keys.get(one.name)! }]),
  )
  const ended = new Map(
    mirror.store
      .all('ended')
      .filter(([, note]) => source instanceof CopyError || clusterOf(note.source) === source.clusterId),
  )
  // On the way back, the source mirrors this cluster. Its copies of our topics are neither new topics nor late writes.
  const suspects = [...theirs.values()].filter(
    (one) =>
      ended.size > 0 &&
      ours.has(one.name) &&
      !ours.get(one.name)!.state &&
      one.source !== ended.get(one.name)?.source,
  )
  for (const name of await copiesAtSource(
    mirror,
    namesOf(suspects).filter(mirror.takesTopic),
    here.clusterId,
  ))
    theirs.delete(name)
  const names = new Set([
    ...[...theirs.keys(), ...ended.keys()].filter(mirror.takesTopic),
    ...[...ours.values()].filter(({ state }) => state !== undefined).map(({ name }) => name),
  ])
  const states = new Set([...ours.values()].flatMap(({ state }) => state ?? []))
  const isAllPaused = states.size === 1 && states.has('paused')
  const pairs = [...names].sort().map((name): TopicPair => {
    const state = ours.get(name)?.state ?? ended.get(name)?.how ?? 'waiting'
    const pair = { name, state, ours: ours.get(name), theirs: theirs.get(name) } as const
    return {
      ...pair,
      problem:
        source instanceof CopyError || hasEnded(pair)
          ? undefined
          : (mismatchOf(pair, source.clusterId) ?? standstillOf(mirror, pair, source.clusterId, isAllPaused)),
    }
  })
  return {
    pairs,
    leftOut: [...theirs.keys()].filter((name) => !names.has(name)),
    own: [...ours.keys()].filter((name) => !names.has(name)),
    sourceFailure: source instanceof CopyError ? source : undefined,
  }
}

/** Throws a CopyError if the source does not answer. */
export async function readTopicsOrThrow(mirror: Mirror): Promise<TopicSnapshot> {
  const snapshot = await readTopics(mirror)
  if (snapshot.sourceFailure !== undefined) throw snapshot.sourceFailure
  return snapshot
}

/** Those of the source's topics that it mirrors from the cluster with this id. */
async function copiesAtSource(
  { source }: Mirror,
  names: readonly string[],
  clusterId: string,
): Promise<string[]> {
  if (names.length === 0) return []
  const keys = await mirrorKeysOf(source, names).catch(() => undefined)
  return names.filter((name) => clusterOf(keys?.get(name)?.source ?? '') === clusterId)
}
