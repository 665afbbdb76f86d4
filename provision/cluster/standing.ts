/** Records what brokers lead and follow before a restart, and finds what is still missing afterwards. */
import { listed } from '../../common/runtime/words.ts'
import type { MetadataImage } from '../../broker/metadata/image.ts'
import { nodeOf } from '../../broker/metadata/nodes.ts'
import { brokersOfNode, type NodeWithBrokers } from './brokers-of-node.ts'

export interface Standing {
  readonly broker: number
  /** Partitions, by topic, that the broker led as their preferred leader. It must lead them again after the restart. */
  readonly leads: ReadonlyMap<string, readonly number[]>
  /** Partitions, by topic, for which the broker was an in-sync replica. */
  readonly inSync: ReadonlyMap<string, readonly number[]>
}

/**
 * `leads` leaves out partitions that the broker led although another replica is preferred, because that replica should
 * lead them afterwards.
 */
export function standingOf(broker: number, { topics }: Pick<MetadataImage, 'topics'>): Standing {
  const those = (
    has: (partition: { leader: number; replicas: readonly number[]; isr: readonly number[] }) => boolean,
  ) =>
    new Map(
      [...topics.values()].flatMap(({ name, partitions }): [string, number[]][] => {
        const found = partitions.filter(has).map(({ index }) => index)
        return found.length === 0 ? [] : [[name, found]]
      }),
    )
  return {
    broker,
    leads: those(({ leader, replicas }) => leader === broker && replicas[0] === broker),
    inSync: those(({ isr }) => isr.includes(broker)),
  }
}

/** Partitions, by topic, whose preferred leader is on one of these nodes and in sync, but does not lead them. */
export function preferredBy(
  nodes: readonly { readonly id: number }[],
  image: Pick<MetadataImage, 'topics' | 'brokers'>,
): ReadonlyMap<string, readonly number[]> {
  const isThere = (broker: number): boolean => nodes.some(({ id }) => id === nodeOf(broker, image.brokers))
  const found = [...image.topics.values()].map(({ name, partitions }): [string, number[]] => {
    const theirs = partitions.filter(
      ({ leader, replicas, isr }) =>
        leader !== replicas[0] && isr.includes(replicas[0]!) && isThere(replicas[0]!),
    )
    return [name, theirs.map(({ index }) => index)]
  })
  return new Map(found.filter(([, indexes]) => indexes.length > 0))
}

export interface Missing {
  readonly registered: boolean
  /**
   * Partitions ("orders-0") for which the broker is not in sync again. Leaves out topics that were deleted and replicas
   * that were moved meanwhile.
   */
  readonly behind: readonly string[]
  /**
   * Partitions that the broker does not lead again. Empty if its disk is short of space, because other brokers should
   * lead then.
   */
  readonly notLed: readonly string[]
}

export function missingOf(
  { broker, leads, inSync }: Standing,
  { topics, brokers }: Pick<MetadataImage, 'topics' | 'brokers'>,
): Missing {
  const those = (
    remembered: Standing['leads'],
    lacks: (partition: { leader: number; replicas: readonly number[]; isr: readonly number[] }) => boolean,
  ): string[] =>
    [...remembered].flatMap(([topic, indexes]) =>
      indexes
        .filter((index) => {
          const partition = topics.get(topic)?.partitions[index]
          return partition !== undefined && lacks(partition)
        })
        .map((index) => `${topic}-${index}`),
    )
  return {
    registered: brokers.get(broker)?.shuttingDown === false,
    behind: those(inSync, ({ replicas, isr }) => replicas.includes(broker) && !isr.includes(broker)),
    notLed: brokers.get(broker)?.shortOfSpace
      ? []
      : those(leads, ({ replicas, leader }) => replicas[0] === broker && leader !== broker),
  }
}

/** What each broker of a restarted node still lacks, by broker. `before` is the image before the restart. */
export function missingOnNode(
  node: NodeWithBrokers,
  before: Pick<MetadataImage, 'topics'>,
  now: Pick<MetadataImage, 'topics' | 'brokers'>,
): [number, Missing][] {
  return brokersOfNode(node, now).map((broker) => [broker, missingOf(standingOf(broker, before), now)])
}

/** The partitions, by topic, that the brokers of a node lead as their preferred leaders. */
export function ledByNode(
  node: NodeWithBrokers,
  image: Pick<MetadataImage, 'topics' | 'brokers'>,
): ReadonlyMap<string, readonly number[]> {
  const led = new Map<string, number[]>()
  for (const broker of brokersOfNode(node, image)) {
    for (const [topic, indexes] of standingOf(broker, image).leads)
      led.set(topic, [...(led.get(topic) ?? []), ...indexes])
  }
  return led
}

/** Says how a node stands once nothing is missing. A restart cures neither a full disk nor a replica that was behind before. */
export function standingText(
  node: NodeWithBrokers,
  image: Pick<MetadataImage, 'topics' | 'brokers'>,
): string {
  const brokers = brokersOfNode(node, image)
  const behind = [...image.topics.values()].flatMap(({ name, partitions }) =>
    partitions
      .filter(({ replicas, isr }) => brokers.some((id) => replicas.includes(id) && !isr.includes(id)))
      .map(({ index }) => `${name}-${index}`),
  )
  const lacks = [
    ...(brokers.some((id) => image.brokers.get(id)?.shortOfSpace)
      ? ['is short of disk space, so others lead its partitions where they can']
      : []),
    ...(behind.length === 0 ? [] : [`is not in sync: ${listed(behind, 3)}`]),
  ]
  return lacks.length === 0
    ? 'it is back in sync and leads its partitions again'
    : `it ${lacks.join(', and ')}. See: npm run provision -- doctor`
}

/** Descriptions for people. Empty if nothing is missing. */
export function missingLines(broker: number, { registered, behind, notLed }: Missing): string[] {
  return [
    ...(registered ? [] : [`broker ${broker} is not registered in the quorum`]),
    ...(behind.length === 0 ? [] : [`broker ${broker} is not in sync yet: ${listed(behind, 3)}`]),
    ...(notLed.length === 0 ? [] : [`broker ${broker} has not regained leadership: ${listed(notLed, 3)}`]),
  ]
}
