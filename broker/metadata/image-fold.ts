/**
 * Makes the next image from the changes of the tree. An image depends only on what the tree holds: single changes lead
 * to the same image as a read of the whole tree. The exception is a value that cannot be read. Then the last readable
 * value stays in force (readable-values.ts), so a bad key never stops a broker and never looks like a deletion.
 */
import { atOnce, type Steps } from '../../common/protocol/steps.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import type { ClientQuota, QuotaEntity } from './client-quotas.ts'
import type { BrokerRegistration, ImageDelta, MetadataImage, PartitionImage, TopicImage } from './image.ts'
import {
  type BrokerValue,
  GENERATIONS,
  type KeyMeaning,
  meaningOf,
  type PartitionState,
  type Reassignment,
  type TopicValue,
} from './keys.ts'
import {
  BROKER,
  BROKER_SETTINGS,
  CLUSTER_ID,
  CONTROLLER,
  CONTROLLER_EPOCH,
  GROUP_SETTINGS,
  type Held,
  PARTITION_STATE,
  quotaOf,
  type Settings,
  TOPIC,
  TOPIC_SETTINGS,
  type ValueKind,
  ValueReader,
} from './readable-values.ts'
import { withNamedReplicas } from './reassignment.ts'
import { type ForgottenStates, forgottenKey, forgottenStates, isRemembered } from './rewound.ts'
import { NO_SECURITY, SecurityChanges } from './security-fold.ts'
import type { Entry, TreeChange, TreeUpdate } from './store.ts'

export const EMPTY_IMAGE: MetadataImage = {
  revision: 0,
  clusterId: undefined,
  controller: undefined,
  brokers: new Map(),
  topics: new Map(),
  unreadableTopics: new Set(),
  topicNames: new Map(),
  brokerConfigs: new Map(),
  groupConfigs: new Map(),
  clientQuotas: new Map(),
  ...NO_SECURITY,
}

const NO_REASSIGNMENT: Reassignment = { addingReplicas: [], removingReplicas: [] }
const NO_CONFIGS: Settings = new Map()
const UNWRITTEN: PartitionState = { leader: -1, leaderEpoch: 0, isr: [] }

type TopicMeaning = Extract<KeyMeaning, { readonly topic: string }>

/** The keys of one topic. They may arrive in any order. */
interface TopicParts {
  /** Has no value if the key cannot be read and no earlier value is known. */
  topic: Held<TopicValue | undefined> | undefined
  config: Held<Settings> | undefined
  readonly states: Map<number, Held<PartitionState>>
}

/** What the tree holds, as far as it can be read. */
class Tree {
  clusterId: Held<string | undefined> | undefined
  controller: Held<number | undefined> | undefined
  controllerEpoch: Held<number | undefined> | undefined
  readonly brokers = new Map<number, Held<BrokerValue | undefined>>()
  readonly topics = new Map<string, TopicParts>()
  readonly brokerConfigs = new Map<string, Held<Settings>>()
  readonly groupConfigs = new Map<string, Held<Settings>>()
  readonly clientQuotas = new Map<string, Held<ClientQuota>>()
  /** Entries of all keys except brokers, topics and partition states, readable or not. */
  readonly entries = new Map<string, Entry>()
  /** These change every few seconds, and are no part of the image or of snapshots. */
  readonly generations = new Map<string, Entry>()
}

/** What an update changes. */
interface Changed {
  /** The whole tree is read again, so a known revision may now stand for another change. */
  readonly reset: boolean
  /** The tree after the update. With `reset` it is a new one. */
  readonly tree: Tree
  readonly topics: Set<string>
  /** The partitions whose states have changed, by topic. Empty with `reset`. */
  readonly states: Map<string, number[]>
  readonly deletedTopics: Map<string, string>
  readonly brokers: Set<number>
  brokerConfigs: boolean
  groupConfigs: boolean
  quotas: boolean
  readonly security: SecurityChanges
}

export class ImageFold {
  readonly #values: ValueReader
  #tree = new Tree()
  /** States that a restored quorum has forgotten. The image shows them until the quorum has them again, or later ones. */
  readonly #forgotten: ForgottenStates = new Map()
  #image = EMPTY_IMAGE

  constructor(logger: Logger) {
    this.#values = new ValueReader(logger)
  }

  get image(): MetadataImage {
    return this.#image
  }

  /** States that must be written back to a restored quorum. */
  get forgotten(): ForgottenStates {
    return this.#forgotten
  }

  /** Returns the last known entry of a single key (`/controller_epoch`, …) or of settings, ACLs, a token or generations. */
  entry(key: string): Entry | undefined {
    return this.#tree.entries.get(key) ?? this.#tree.generations.get(key)
  }

  /** All entries that `entry` can return, except generations. */
  entries(): Entry[] {
    return [...this.#tree.entries.values()]
  }

  /** The epoch of the last controller, also while there is no controller. */
  get controllerEpoch(): number {
    return this.#tree.controllerEpoch?.value ?? 0
  }

  /** Makes the next image, and returns what differs from the one before. */
  apply(update: TreeUpdate): ImageDelta {
    return atOnce(this.applyInSteps(update))
  }

  /**
   * Like `apply`. Other work may run between the steps: it sees the earlier image and entries until the last step.
   * No other update may be applied meanwhile.
   */
  *applyInSteps(update: TreeUpdate): Steps<ImageDelta> {
    const before = this.#image
    const known = this.#tree
    const { reset } = update
    const changed: Changed = {
      reset,
      tree: reset ? new Tree() : known,
      topics: new Set(reset ? known.topics.keys() : []),
      states: new Map(),
      deletedTopics: new Map(),
      brokers: new Set(reset ? known.brokers.keys() : []),
      brokerConfigs: reset && known.brokerConfigs.size > 0,
      groupConfigs: reset && known.groupConfigs.size > 0,
      quotas: reset && known.clientQuotas.size > 0,
      security: new SecurityChanges(),
    }
    // Without `reset`, the tree in use is changed. Other work can see all of it, except the states of partitions.
    const visible: [KeyMeaning, TreeChange][] = []
    for (const change of update.changes) {
      if (change.key.startsWith(GENERATIONS)) setOrDelete(changed.tree.generations, change.key, change.entry)
      const meaning = meaningOf(change.key)
      if (meaning === undefined) continue
      if (reset || meaning.kind === 'state') this.#place(meaning, change, changed, known)
      else visible.push([meaning, change])
      yield
    }
    for (const [meaning, change] of visible) this.#place(meaning, change, changed, known)
    for (const key of reset ? known.entries.keys() : []) {
      if (!changed.tree.entries.has(key)) changed.security.add(key, meaningOf(key)!)
      yield
    }
    const building = this.#build(before, update.revision, changed)
    this.#image = reset ? yield* building : atOnce(building)
    this.#tree = changed.tree
    const rewound = reset && this.#rememberSince(before, changed.topics, update.rewound)
    const controllerChanged =
      before.controller?.revision !== this.#image.controller?.revision ||
      before.controller?.epoch !== this.#image.controller?.epoch
    return {
      topics: changed.topics,
      ...(changed.deletedTopics.size > 0 && { deletedTopics: changed.deletedTopics }),
      brokers: changed.brokers,
      controllerChanged,
      brokerConfigsChanged: changed.brokerConfigs,
      clientQuotasChanged: changed.quotas,
      ...changed.security.delta,
      ...(rewound && { rewound }),
    }
  }

  /**
   * Replaces restored states of partitions by later ones that `before` had. Returns true if the quorum went back to an
   * earlier state. The revision may not show that, because a backup can be restored with higher revisions.
   */
  #rememberSince(before: MetadataImage, names: Set<string>, rewound?: true): true | undefined {
    const forgotten = forgottenStates(before, this.#image)
    for (const id of this.#forgotten.keys()) if (!forgotten.has(id)) this.#forgotten.delete(id)
    for (const [id, state] of forgotten) this.#forgotten.set(id, state)
    if (forgotten.size === 0) return rewound
    this.#image = atOnce(
      this.#build(this.#image, this.#image.revision, {
        reset: true,
        tree: this.#tree,
        topics: names,
        states: new Map(),
        deletedTopics: new Map(),
        brokers: new Set<number>(),
        brokerConfigs: false,
        groupConfigs: false,
        quotas: false,
        security: new SecurityChanges(),
      }),
    )
    return true
  }

  /** `known` is the tree before this update, also if the update contains the whole tree. */
  #place(meaning: KeyMeaning, { key, entry }: TreeChange, changed: Changed, known: Tree): void {
    const { tree } = changed
    // Most ACLs, users and tokens are unchanged when the whole tree is read again, and there may be very many.
    if (!changed.reset || entry?.value !== known.entries.get(key)?.value) changed.security.add(key, meaning)
    if (isKept(meaning)) setOrDelete(tree.entries, key, entry)
    switch (meaning.kind) {
      case 'broker':
        changed.brokers.add(meaning.id)
        return setOrDelete(tree.brokers, meaning.id, this.#read(BROKER, entry, known.brokers.get(meaning.id)))
      case 'topic':
      case 'state':
      case 'config':
        changed.topics.add(meaning.topic)
        return this.#placeOfTopic(meaning, entry, changed, known)
      case 'brokerConfig': {
        changed.brokerConfigs = true
        const { broker } = meaning
        const before = known.brokerConfigs.get(broker)
        return setOrDelete(tree.brokerConfigs, broker, this.#read(BROKER_SETTINGS, entry, before))
      }
      case 'groupConfig': {
        changed.groupConfigs = true
        const { group } = meaning
        const before = known.groupConfigs.get(group)
        return setOrDelete(tree.groupConfigs, group, this.#read(GROUP_SETTINGS, entry, before))
      }
      case 'quota':
        return this.#placeOfClient(meaning.entity, { key, entry }, changed, known)
      case 'controller':
        tree.controller = this.#read(CONTROLLER, entry, known.controller)
        return
      case 'controllerEpoch':
        tree.controllerEpoch = this.#read(CONTROLLER_EPOCH, entry, known.controllerEpoch)
        return
      case 'clusterId':
        tree.clusterId = this.#read(CLUSTER_ID, entry, known.clusterId)
        return
      case 'acls':
      case 'token':
      case 'dataKey':
      case 'decoySecret':
      case 'producerIdBlock':
    }
  }

  /** A user's key has quotas, credentials, or both. Without a limit it is no quota: any quota makes brokers count. */
  #placeOfClient(entity: QuotaEntity, { key, entry }: TreeChange, changed: Changed, known: Tree): void {
    const before = known.clientQuotas.get(key)
    const held = this.#read(quotaOf(entity), entry, before)
    const quota = held?.value.limits.size === 0 ? undefined : held
    if (quota !== before) changed.quotas = true
    setOrDelete(changed.tree.clientQuotas, key, quota)
  }

  #placeOfTopic(meaning: TopicMeaning, entry: Entry | undefined, changed: Changed, known: Tree): void {
    const { topics } = changed.tree
    const before = known.topics.get(meaning.topic)
    const present = topics.get(meaning.topic)
    const parts: TopicParts = present ?? { topic: undefined, config: undefined, states: new Map() }
    if (meaning.kind === 'topic') {
      const topic = before?.topic
      // If the whole tree was read, a missing topic was not necessarily deleted.
      const isDeleted = !changed.reset && topic?.entry.createRevision !== entry?.createRevision
      if (isDeleted && topic?.value !== undefined) changed.deletedTopics.set(topic.value.id, meaning.topic)
      parts.topic = this.#read(TOPIC, entry, topic)
    } else if (meaning.kind === 'config') {
      parts.config = this.#read(TOPIC_SETTINGS, entry, before?.config)
    } else {
      const state = before?.states.get(meaning.index)
      const next = this.#read(PARTITION_STATE, entry, state)
      setOrDelete(parts.states, meaning.index, changed.reset ? next : undamaged(next, state))
      if (!changed.reset) addTo(changed.states, meaning.topic, meaning.index)
    }
    const isEmpty = parts.topic === undefined && parts.config === undefined && parts.states.size === 0
    if (isEmpty) topics.delete(meaning.topic)
    else if (present === undefined) topics.set(meaning.topic, parts)
  }

  #read<T>(kind: ValueKind<T>, entry: Entry | undefined, before: Held<T> | undefined): Held<T> | undefined {
    return entry && this.#values.read(kind, entry, before)
  }

  *#build(before: MetadataImage, revision: number, changed: Changed): Steps<MetadataImage> {
    const { tree } = changed
    const security = yield* changed.security.applyTo(before, tree.entries, this.#values)
    const shared = {
      revision,
      clusterId: tree.clusterId?.value,
      controller: controllerOf(tree),
      brokers: changed.brokers.size > 0 ? brokersOf(before, changed) : before.brokers,
      brokerConfigs: changed.brokerConfigs ? valuesOf(tree.brokerConfigs) : before.brokerConfigs,
      groupConfigs: changed.groupConfigs ? valuesOf(tree.groupConfigs) : before.groupConfigs,
      clientQuotas: changed.quotas ? valuesOf(tree.clientQuotas) : before.clientQuotas,
      ...security,
    }
    if (changed.topics.size === 0) return { ...before, ...shared }
    const isReadOn = !changed.reset && this.#forgotten.size === 0
    const topics = new Map(before.topics)
    const topicNames = new Map(before.topicNames)
    const unreadableTopics = new Set(before.unreadableTopics)
    for (const name of changed.topics) {
      const old = topics.get(name)
      if (old !== undefined) topicNames.delete(old.id)
      const parts = tree.topics.get(name)
      const next = this.#remembered(
        topicImage(name, parts, isReadOn ? old : undefined, changed.states.get(name)),
      )
      if (next === undefined) topics.delete(name)
      else topics.set(name, next)
      if (next === undefined && parts?.topic !== undefined) unreadableTopics.add(name)
      else unreadableTopics.delete(name)
      yield
    }
    for (const name of changed.topics) {
      const topic = topics.get(name)
      if (topic !== undefined) topicNames.set(topic.id, name)
    }
    return { ...shared, topics, unreadableTopics, topicNames }
  }

  #remembered(topic: TopicImage | undefined): TopicImage | undefined {
    if (topic === undefined || this.#forgotten.size === 0) return topic
    const partitions = topic.partitions.map((found) => {
      const id = forgottenKey(topic.id, found.index)
      const forgotten = this.#forgotten.get(id)
      if (forgotten === undefined) return found
      if (!isRemembered(forgotten, found)) return withNamedReplicas({ ...found, ...forgotten })
      this.#forgotten.delete(id)
      return found
    })
    return { ...topic, partitions }
  }
}

function brokersOf(before: MetadataImage, changed: Changed): Map<number, BrokerRegistration> {
  const brokers = new Map(before.brokers)
  for (const id of changed.brokers) setOrDelete(brokers, id, brokerImage(id, changed.tree.brokers.get(id)))
  return brokers
}

function controllerOf({ controller, controllerEpoch }: Tree): MetadataImage['controller'] {
  if (controller?.value === undefined) return undefined
  const { value: brokerId, entry, unreadable = entry } = controller
  return { brokerId, epoch: controllerEpoch?.value ?? 0, revision: unreadable.modRevision }
}

/** Whether the entry itself is needed later, for its value or for its revision. */
function isKept({ kind }: KeyMeaning): boolean {
  return kind !== 'broker' && kind !== 'topic' && kind !== 'state'
}

function setOrDelete<K, V>(map: Map<K, V>, key: K, value: V | undefined): void {
  if (value === undefined) map.delete(key)
  else map.set(key, value)
}

function addTo<K, V>(lists: Map<K, V[]>, key: K, value: V): void {
  const list = lists.get(key)
  if (list === undefined) lists.set(key, [value])
  else list.push(value)
}

function valuesOf<K, V>(held: ReadonlyMap<K, Held<V>>): Map<K, V> {
  return new Map([...held].map(([key, { value }]) => [key, value]))
}

/**
 * Lets the next change of a partition overwrite a state that is not even JSON. No broker writes such text, so it hides
 * no decision. The state before it must be known and readable. That state then counts as written at the revision of the
 * damage.
 */
function undamaged(
  next: Held<PartitionState> | undefined,
  before: Held<PartitionState> | undefined,
): Held<PartitionState> | undefined {
  const damage = next?.unreadable
  const isKept = before !== undefined && before.unreadable === undefined && next?.entry === before.entry
  if (damage === undefined || !isKept || isJson(damage.value)) return next
  const { value, entry } = before
  return { value: { isrRevision: entry.modRevision, ...value }, entry: damage }
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text)
    return true
  } catch {
    return false
  }
}

/**
 * Only the broker itself writes its registration. So an unreadable value belongs to the same registration, and the
 * broker may overwrite it.
 */
function brokerImage(
  id: number,
  held: Held<BrokerValue | undefined> | undefined,
): BrokerRegistration | undefined {
  if (held?.value === undefined) return undefined
  const { value, entry, unreadable = entry } = held
  const { endpoints, rack, shuttingDown, shortOfSpace, offlineReplicas, missingReplicas } = value
  const { node, completeSince, logEnds } = value
  const { createRevision: epoch } = entry
  return {
    id,
    epoch,
    endpoints,
    rack,
    ...(node !== undefined && { node }),
    shuttingDown,
    ...(shortOfSpace !== undefined && { shortOfSpace }),
    offlineReplicas,
    missingReplicas,
    ...(value.incompleteReplicas && { incompleteReplicas: value.incompleteReplicas }),
    ...(value.outdatedReplicas && { outdatedReplicas: value.outdatedReplicas }),
    completeSince: completeSince ?? epoch,
    ...(value.syncedSince !== undefined && { syncedSince: value.syncedSince }),
    ...(logEnds !== undefined && { logEnds }),
    ...(value.hasMoreLogEnds && { hasMoreLogEnds: true }),
    ...(value.stalled && { stalled: true }),
    ...(value.missingKeys && { missingKeys: value.missingKeys }),
    revision: unreadable.modRevision,
  }
}

/**
 * Returns undefined if the topic's assignment is not known. A partition whose state is not written yet is offline, with
 * state revision 0. Partitions that have not changed keep their objects, so a change of one partition in ten thousand
 * creates one object. `changedStates` names the partitions whose states may differ from `before`.
 */
function topicImage(
  name: string,
  parts: TopicParts | undefined,
  before: TopicImage | undefined,
  changedStates: readonly number[] = [],
): TopicImage | undefined {
  if (parts?.topic?.value === undefined) return undefined
  const { value, entry, unreadable } = parts.topic
  const kept = before?.revision === entry.modRevision ? before.partitions : undefined
  const partitionOf = (replicas: readonly number[], index: number): PartitionImage => {
    const state = parts.states.get(index)
    const stateRevision = state?.entry.modRevision ?? 0
    const unreadableAt = state?.unreadable?.modRevision
    const known = kept?.[index]
    if (known?.stateRevision === stateRevision && known.unreadableAt === unreadableAt) return known
    const { addingReplicas, removingReplicas } = value.reassignments?.get(index) ?? NO_REASSIGNMENT
    const {
      leader,
      leaderEpoch,
      isr,
      isrRevision = stateRevision,
      eligible,
      passedOver,
      uncleanElection,
    } = state?.value ?? UNWRITTEN
    return withNamedReplicas({
      index,
      // The last readable assignment may be older than the state, and a state names only replicas.
      replicas: unreadable ? [...new Set([...replicas, ...isr, ...(eligible?.keys() ?? [])])] : replicas,
      addingReplicas,
      removingReplicas,
      leader,
      leaderEpoch,
      isr,
      stateRevision,
      isrRevision,
      ...(eligible !== undefined && { eligible }),
      ...(passedOver !== undefined && { passedOver }),
      ...(uncleanElection !== undefined && { uncleanElection }),
      ...(unreadableAt !== undefined && { unreadableAt }),
    })
  }
  const partitions = kept?.slice() ?? value.assignment.map(partitionOf)
  for (const index of kept === undefined ? [] : changedStates) {
    const replicas = value.assignment[index]
    if (replicas !== undefined) partitions[index] = partitionOf(replicas, index)
  }
  const configs = parts.config?.value ?? NO_CONFIGS
  const unreadableAt = unreadable?.modRevision
  const { modRevision: revision } = entry
  return { name, id: value.id, partitions, configs, revision, ...(unreadableAt && { unreadableAt }) }
}
