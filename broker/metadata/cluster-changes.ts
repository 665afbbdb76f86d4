/**
 * Counts and reports what differs between one image and the next: in-sync replicas of the partitions that this broker
 * leads, and elections while this broker is the controller. The images show each change once, whichever broker made it
 * and however often it tried.
 *
 * Each image gives at most one log line for each kind of change, with the names of some partitions. A broker that dies
 * may affect thousands of them.
 */
import type { Logger } from '../../common/runtime/logger.ts'
import type { ClusterMetadata } from './cluster-metadata.ts'
import { holdersOf } from './eligible-replicas.ts'
import type { ImageDelta, MetadataImage, PartitionImage, TopicImage } from './image.ts'
import { losesReplica } from './reassignment.ts'
import { CANARY_TOPIC } from '../../common/canary.ts'

const NAMED_PARTITIONS = 10
const NO_LEADER = -1

export interface ClusterChangesOptions {
  readonly brokerId: number
  readonly metadata: Pick<ClusterMetadata, 'subscribe'>
  readonly minInSyncReplicas: (topic: TopicImage) => number
  readonly logger: Logger
}

interface Change {
  readonly topic: TopicImage
  readonly before: PartitionImage
  readonly after: PartitionImage
}

export class ClusterChanges {
  /** Changes after which an in-sync replica was missing, in partitions that this broker leads. */
  isrShrinks = 0
  isrExpands = 0
  /** Elections of partition leaders while this broker was the controller. */
  elections = 0
  /** Those elections whose new leader was neither in sync nor eligible. */
  uncleanElections = 0
  /** Elections of a controller in the whole cluster since this broker started. */
  controllerChanges = 0
  readonly #options: ClusterChangesOptions
  readonly #logger: Logger

  constructor(options: ClusterChangesOptions) {
    this.#options = options
    this.#logger = options.logger.child({ part: 'metadata' })
  }

  /** Starts counting. Call the result to stop. */
  start(): () => void {
    return this.#options.metadata.subscribe((image, delta, previous) => {
      if (image !== previous) this.#look(image, delta, previous)
    })
  }

  #look(image: MetadataImage, delta: ImageDelta, previous: MetadataImage): void {
    const { brokerId } = this.#options
    const { controller } = image
    if (controller !== undefined && controller.epoch !== previous.controller?.epoch)
      this.controllerChanges += 1
    const changes = changedPartitions(image, delta, previous)
    this.#countIsrChanges(changes.filter(({ after }) => after.leader === brokerId))
    if (controller?.brokerId === brokerId) this.#countElections(changes)
  }

  #countIsrChanges(led: readonly Change[]): void {
    for (const { before, after } of led) {
      if (before.isr.some((id) => !after.isr.includes(id))) this.isrShrinks += 1
      if (after.isr.some((id) => !before.isr.includes(id))) this.isrExpands += 1
    }
    const isUnder = (topic: TopicImage, { isr, replicas }: PartitionImage): boolean =>
      isr.length < Math.min(this.#options.minInSyncReplicas(topic), replicas.length)
    const resized = led.filter(({ before, after }) => before.isr.length !== after.isr.length)
    const under = resized.filter(({ topic, after }) => isUnder(topic, after))
    const over = resized.filter(
      ({ topic, before, after }) => isUnder(topic, before) && !isUnder(topic, after),
    )
    if (under.length > 0)
      this.#logger.warn(
        described(under),
        'fewer replicas in sync than min.insync.replicas, acks=all is refused',
      )
    if (over.length > 0)
      this.#logger.info(described(over), 'enough replicas in sync again, acks=all is accepted')
  }

  #countElections(changes: readonly Change[]): void {
    const decided = changes.filter(({ before, after }) => after.leaderEpoch > before.leaderEpoch)
    // The removal of a replica begins a new epoch, too.
    const isRemoval = ({ before, after }: Change): boolean =>
      after.leader === before.leader && losesReplica(before, after.replicas)
    const elected = decided.filter((change) => change.after.leader !== NO_LEADER && !isRemoval(change))
    const unclean = elected.filter(isUnclean)
    const offline = changes.filter(
      ({ before, after }) => before.leader !== NO_LEADER && after.leader === NO_LEADER,
    )
    this.elections += elected.length
    this.uncleanElections += unclean.length
    if (unclean.length > 0)
      this.#logger.warn(described(unclean), 'elected leaders that were not in sync, records may be lost')
    const uncompared = elected.filter((change) => !isUnclean(change) && passesOver(change))
    if (uncompared.length > 0)
      this.#logger.warn(
        described(uncompared),
        'elected the only in-sync replica that is back after a power cut. Start the other one too, because it may have later records. See docs/runbooks/restore-one-disk.md',
      )
    if (offline.length > 0)
      this.#logger.warn(
        described(offline),
        'nobody can lead these partitions until one of their in-sync replicas is back, or two of them after a power cut (all, for topics without sync)',
      )
  }
}

function isUnclean({ before, after }: Change): boolean {
  // A leader hands over to a replica that was passed over only if that has every acknowledged record.
  const isHandedOver =
    before.leader !== NO_LEADER && before.passedOver?.includes(after.leader) && !after.passedOver
  // The leader was in sync, but its disk is empty.
  const { epoch, away } = after.uncleanElection ?? {}
  const isEmptied = epoch === after.leaderEpoch && away?.size === 0
  return isEmptied || (!holdersOf(before).has(after.leader) && !isHandedOver)
}

function passesOver({ before, after: { passedOver = [] } }: Change): boolean {
  return passedOver.some((id) => !before.passedOver?.includes(id))
}

/** Returns the partitions that existed before and have a new state. */
function changedPartitions(image: MetadataImage, delta: ImageDelta, previous: MetadataImage): Change[] {
  return [...delta.topics].flatMap((name) => {
    if (name === CANARY_TOPIC) return []
    const [was, topic] = [previous.topics.get(name), image.topics.get(name)]
    if (topic === undefined || was?.id !== topic.id) return []
    const hasChanged = (after: PartitionImage, index: number): boolean => {
      const before = was.partitions[index]
      if (before === after || before === undefined) return false
      return before.stateRevision !== 0 && before.stateRevision !== after.stateRevision
    }
    return topic.partitions
      .filter(hasChanged)
      .map((after) => ({ topic, before: was.partitions[after.index]!, after }))
  })
}

function described(changes: readonly Change[]): object {
  const some = changes.slice(0, NAMED_PARTITIONS)
  return {
    count: changes.length,
    partitions: some.map(({ topic, after }) => `${topic.name}-${after.index}`),
    isr: some.map(({ after }) => after.isr),
  }
}
