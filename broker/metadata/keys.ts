/**
 * The tree's keys, and the JSON in their values. Both are like Kafka's znodes, so `/brokers/ids/1`, `/controller` and
 * the others mean what Kafka's users expect.
 *
 * Fields that znodes do not have: `node`, `shutting_down`, `short_of_space`, `stalled`, `offline_replicas`, `missing_replicas`,
 * `incomplete_replicas`, `outdated_replicas`, `complete_since`, `synced_since`, `log_ends`, `more_log_ends`, `topic_keys`, `can_drain`,
 * `share_groups` and `missing_keys` of a broker; `isr_revision`, `eligible`, `passed_over` and `unclean_election` of a partition's state.
 */
import type { AclResource } from '../../common/protocol/acl-codes.ts'
import { type QuotaEntity, quotaEntityOf } from './client-quotas.ts'
import type {
  BrokerRegistration,
  Endpoint,
  LogEnd,
  LogEnds,
  MissingKey,
  PartitionAssignment,
  PartitionImage,
  UncleanElection,
} from './image.ts'
import { array, integer, object, parseObject } from './json-values.ts'
import { aclResourceOf, tokenIdOf } from './security-keys.ts'
import { NO_REPLICAS, type ReplicaSet } from './unavailable-replicas.ts'

export const CLUSTER_ID_KEY = '/cluster/id'
export const CONTROLLER_KEY = '/controller'
export const CONTROLLER_EPOCH_KEY = '/controller_epoch'
/** A random secret from which brokers make the salts of unknown users. Kafka has no such znode. */
export const DECOY_SECRET_KEY = '/cluster/decoy_secret'
export const PRODUCER_ID_BLOCK_KEY = '/latest_producer_id_block'

export const brokerKey = (id: number): string => `/brokers/ids/${id}`
/** The generations of each broker's log directories (known-directories.ts). Kafka has no such znodes. */
export const GENERATIONS = '/brokers/generations/'
export const generationsKey = (id: number): string => `${GENERATIONS}${id}`
export const topicKey = (topic: string): string => `/brokers/topics/${topic}`
export const partitionStateKey = (topic: string, index: number): string =>
  `/brokers/topics/${topic}/partitions/${index}/state`
/** A wrapped data key. It lies below its topic, so that every release deletes it with the topic. */
export const dataKeyKey = (topic: string, topicId: string, id: string): string =>
  `/brokers/topics/${topic}/keys/${topicId}/${id}`
export const topicConfigKey = (topic: string): string => `/config/topics/${topic}`
/** The key of dynamic settings: of one broker, or of all brokers if `broker` is "". */
export const brokerConfigKey = (broker: string): string => `/config/brokers/${broker || '<default>'}`

export const groupConfigKey = (group: string): string => `/config/groups/${encodeURIComponent(group)}`

/** What a key stands for. `meaningOf` returns undefined for keys that the image does not use. */
export type KeyMeaning =
  | { readonly kind: 'broker'; readonly id: number }
  | { readonly kind: 'topic'; readonly topic: string }
  | { readonly kind: 'state'; readonly topic: string; readonly index: number }
  | { readonly kind: 'config'; readonly topic: string }
  | { readonly kind: 'brokerConfig'; readonly broker: string }
  | { readonly kind: 'groupConfig'; readonly group: string }
  | { readonly kind: 'quota'; readonly entity: QuotaEntity }
  | { readonly kind: 'acls'; readonly resource: AclResource }
  | { readonly kind: 'dataKey'; readonly topicId: string; readonly id: string }
  | { readonly kind: 'token'; readonly id: string }
  | { readonly kind: 'controller' | 'controllerEpoch' | 'clusterId' | 'decoySecret' | 'producerIdBlock' }

const singleKeys: Readonly<Record<string, KeyMeaning>> = {
  [CLUSTER_ID_KEY]: { kind: 'clusterId' },
  [DECOY_SECRET_KEY]: { kind: 'decoySecret' },
  [CONTROLLER_KEY]: { kind: 'controller' },
  [CONTROLLER_EPOCH_KEY]: { kind: 'controllerEpoch' },
  [PRODUCER_ID_BLOCK_KEY]: { kind: 'producerIdBlock' },
}

/** Most keys are partition states, so `meaningOf` tries this pattern first. */
const STATE_KEY = /^\/brokers\/topics\/([^/]+)\/partitions\/(0|[1-9]\d{0,9})\/state$/

const DATA_KEY = /^\/brokers\/topics\/[^/]+\/keys\/([^/]+)\/([\da-f]{16})$/

export function meaningOf(key: string): KeyMeaning | undefined {
  const state = STATE_KEY.exec(key)
  if (state !== null) return { kind: 'state', topic: state[1]!, index: Number(state[2]) }
  if (!key.startsWith('/')) return undefined
  const [, root, second, name, fourth] = key.split('/')
  if (root === 'brokers' && second === 'topics' && name && fourth === undefined)
    return { kind: 'topic', topic: name }
  if (root === 'brokers' && second === 'ids' && isIndex(name) && fourth === undefined) {
    return { kind: 'broker', id: Number(name) }
  }
  if (root === 'config' && second === 'topics' && name && fourth === undefined)
    return { kind: 'config', topic: name }
  if (root === 'config' && second === 'brokers' && fourth === undefined) {
    if (name === '<default>') return { kind: 'brokerConfig', broker: '' }
    return isIndex(name) ? { kind: 'brokerConfig', broker: String(name) } : undefined
  }
  if (root === 'config' && second === 'groups' && name && fourth === undefined) {
    return groupConfigOf(name)
  }
  return otherMeaningOf(key)
}

function otherMeaningOf(key: string): KeyMeaning | undefined {
  const dataKey = DATA_KEY.exec(key)
  if (dataKey !== null) return { kind: 'dataKey', topicId: dataKey[1]!, id: dataKey[2]! }
  const resource = aclResourceOf(key)
  if (resource !== undefined) return { kind: 'acls', resource }
  const id = tokenIdOf(key)
  if (id !== undefined) return { kind: 'token', id }
  const entity = quotaEntityOf(key)
  return entity === undefined ? singleKeys[key] : { kind: 'quota', entity }
}

/** Returns undefined for a name that no broker has written. */
function groupConfigOf(name: string): KeyMeaning | undefined {
  try {
    return { kind: 'groupConfig', group: decodeURIComponent(name) }
  } catch {
    return undefined
  }
}

export interface BrokerValue extends Pick<
  BrokerRegistration,
  | 'endpoints'
  | 'rack'
  | 'node'
  | 'shuttingDown'
  | 'shortOfSpace'
  | 'stalled'
  | 'offlineReplicas'
  | 'missingReplicas'
  | 'incompleteReplicas'
  | 'outdatedReplicas'
  | 'syncedSince'
  | 'logEnds'
  | 'hasMoreLogEnds'
  | 'missingKeys'
> {
  /** undefined: since this registration. */
  readonly completeSince: number | undefined
  readonly timestampMs: number
}

/** `host` and `port` are those of the first endpoint, for old tools. */
export function encodeBroker(broker: BrokerValue): string {
  const { endpoints, rack, shuttingDown, shortOfSpace, offlineReplicas, missingReplicas } = broker
  const { node, completeSince, logEnds, timestampMs } = broker
  return JSON.stringify({
    listener_security_protocol_map: Object.fromEntries(
      endpoints.map((e) => [e.listener, e.securityProtocol]),
    ),
    endpoints: endpoints.map(
      ({ listener, host, port }) => `${listener}://${host.includes(':') ? `[${host}]` : host}:${port}`,
    ),
    rack,
    host: endpoints[0]?.host ?? null,
    port: endpoints[0]?.port ?? -1,
    version: 5,
    timestamp: String(timestampMs),
    ...(node === undefined ? {} : { node }),
    ...(shuttingDown ? { shutting_down: true } : {}),
    ...(shortOfSpace === undefined ? {} : { short_of_space: true }),
    ...(broker.stalled && { stalled: true }),
    ...(offlineReplicas.size > 0 ? { offline_replicas: encodeReplicas(offlineReplicas) } : {}),
    ...(missingReplicas.size > 0 ? { missing_replicas: encodeReplicas(missingReplicas) } : {}),
    ...(broker.incompleteReplicas?.size && {
      incomplete_replicas: encodeReplicas(broker.incompleteReplicas),
    }),
    ...(broker.outdatedReplicas?.size && { outdated_replicas: encodeReplicas(broker.outdatedReplicas) }),
    ...(completeSince === undefined ? {} : { complete_since: completeSince }),
    ...(broker.syncedSince !== undefined && { synced_since: broker.syncedSince }),
    ...(logEnds === undefined || logEnds.size === 0 ? {} : { log_ends: encodeLogEnds(logEnds) }),
    ...(broker.hasMoreLogEnds && { more_log_ends: true }),
    // Release 0.6 uses these features only with brokers that say so.
    can_drain: true,
    share_groups: true,
    topic_keys: true,
    ...(broker.missingKeys?.length ? { missing_keys: broker.missingKeys } : {}),
  })
}

export function decodeBroker(text: string): BrokerValue {
  const value = parseObject(text)
  const protocols = object(value['listener_security_protocol_map'], 'listener_security_protocol_map')
  return {
    endpoints: array(value['endpoints'], 'endpoints').map((uri) => decodeEndpoint(String(uri), protocols)),
    rack: typeof value['rack'] === 'string' ? value['rack'] : null,
    ...(typeof value['node'] === 'number' && { node: value['node'] }),
    shuttingDown: value['shutting_down'] === true,
    ...(value['short_of_space'] === true && { shortOfSpace: true }),
    ...(value['stalled'] === true && { stalled: true }),
    offlineReplicas: decodeReplicas(value, 'offline_replicas'),
    missingReplicas: decodeReplicas(value, 'missing_replicas'),
    ...('incomplete_replicas' in value && {
      incompleteReplicas: decodeReplicas(value, 'incomplete_replicas'),
    }),
    ...('outdated_replicas' in value && { outdatedReplicas: decodeReplicas(value, 'outdated_replicas') }),
    completeSince: typeof value['complete_since'] === 'number' ? value['complete_since'] : undefined,
    ...(typeof value['synced_since'] === 'number' && { syncedSince: value['synced_since'] }),
    ...(value['log_ends'] === undefined ? {} : { logEnds: decodeLogEnds(value['log_ends']) }),
    ...(value['more_log_ends'] === true && { hasMoreLogEnds: true }),
    ...(value['missing_keys'] !== undefined && { missingKeys: decodeMissingKeys(value['missing_keys']) }),
    timestampMs: Number(value['timestamp']),
  }
}

function decodeMissingKeys(value: unknown): MissingKey[] {
  return array(value, 'missing_keys').map((each) => {
    const { master, reason } = object(each, 'missing_keys')
    return { master: String(master), reason: String(reason) }
  })
}

function encodeReplicas(replicas: ReplicaSet): Record<string, number[]> {
  return Object.fromEntries(
    [...replicas].map(([topicId, indexes]) => [topicId, [...indexes].toSorted((a, b) => a - b)]),
  )
}

function decodeReplicas(broker: Readonly<Record<string, unknown>>, field: string): ReplicaSet {
  if (broker[field] === undefined) return NO_REPLICAS
  const entries = Object.entries(object(broker[field], field))
  return new Map(
    entries.map(([topicId, indexes]) => [
      topicId,
      new Set(array(indexes, topicId).map((index) => integer(index, topicId))),
    ]),
  )
}

/** An end is [epoch, offset]. A synced log has a 1 after these. */
function encodeLogEnds(logEnds: LogEnds): Record<string, Record<string, number[]>> {
  return Object.fromEntries(
    [...logEnds].map(([topicId, ends]) => [
      topicId,
      Object.fromEntries(
        [...ends].map(([index, { epoch, offset, isSynced }]) => [
          String(index),
          isSynced ? [epoch, offset, 1] : [epoch, offset],
        ]),
      ),
    ]),
  )
}

function decodeLogEnds(value: unknown): LogEnds {
  return new Map(
    Object.entries(object(value, 'log_ends')).map(([topicId, ends]) => [
      topicId,
      new Map(
        Object.entries(object(ends, topicId)).map(([index, end]): [number, LogEnd] => {
          const [epoch, offset, synced] = array(end, `log_ends ${topicId} ${index}`)
          return [
            Number(index),
            {
              epoch: integer(epoch, 'epoch'),
              offset: integer(offset, 'offset'),
              ...(synced === 1 && { isSynced: true }),
            },
          ]
        }),
      ),
    ]),
  )
}

function decodeEndpoint(uri: string, protocols: Readonly<Record<string, unknown>>): Endpoint {
  const match = /^([^:]+):\/\/(?:\[([^\]]*)\]|([^:]*)):(\d+)$/.exec(uri)
  if (match === null) throw new Error(`endpoint "${uri}" is not LISTENER://host:port`)
  const listener = match[1]!
  const protocol = protocols[listener]
  return {
    listener,
    securityProtocol: typeof protocol === 'string' ? protocol : listener,
    host: match[2] ?? match[3] ?? '',
    port: Number(match[4]),
  }
}

export interface TopicValue {
  readonly id: string
  /** Broker ids by partition index. */
  readonly assignment: readonly (readonly number[])[]
  /** Only partitions that are being reassigned, by index. */
  readonly reassignments?: ReadonlyMap<number, Reassignment>
}

export type Reassignment = Omit<PartitionAssignment, 'replicas'>

export function encodeTopic({ id, assignment, reassignments = new Map() }: TopicValue): string {
  const some = (field: keyof Reassignment): Record<string, readonly number[]> =>
    Object.fromEntries(
      [...reassignments].flatMap(([index, { [field]: ids }]) =>
        ids.length > 0 ? [[String(index), ids] as const] : [],
      ),
    )
  return JSON.stringify({
    version: 3,
    topic_id: id,
    partitions: Object.fromEntries(assignment.entries()),
    adding_replicas: some('addingReplicas'),
    removing_replicas: some('removingReplicas'),
  })
}

export function decodeTopic(text: string): TopicValue {
  const value = parseObject(text)
  const partitions = object(value['partitions'], 'partitions')
  const assignment = Object.keys(partitions).map((_, index) =>
    brokerIds(partitions[String(index)], `partition ${index}`),
  )
  if (typeof value['topic_id'] !== 'string') throw new Error('topic_id is missing')
  return { id: value['topic_id'], assignment, reassignments: decodeReassignments(value) }
}

function decodeReassignments(topic: Readonly<Record<string, unknown>>): Map<number, Reassignment> {
  const adding = object(topic['adding_replicas'] ?? {}, 'adding_replicas')
  const removing = object(topic['removing_replicas'] ?? {}, 'removing_replicas')
  const indexes = new Set([...Object.keys(adding), ...Object.keys(removing)])
  return new Map(
    [...indexes].map((index) => [
      Number(index),
      {
        addingReplicas: brokerIds(adding[index] ?? [], `adding_replicas ${index}`),
        removingReplicas: brokerIds(removing[index] ?? [], `removing_replicas ${index}`),
      },
    ]),
  )
}

export interface PartitionState extends Pick<
  PartitionImage,
  'leader' | 'leaderEpoch' | 'isr' | 'eligible' | 'passedOver' | 'uncleanElection'
> {
  /** Only given if it differs from the revision at which this state is written. */
  readonly isrRevision?: number
}

export function encodePartitionState(
  { leader, leaderEpoch, isr, isrRevision, eligible, passedOver = [], uncleanElection }: PartitionState,
  controllerEpoch: number,
): string {
  return JSON.stringify({
    controller_epoch: controllerEpoch,
    leader,
    version: 1,
    leader_epoch: leaderEpoch,
    isr,
    ...(isrRevision === undefined ? {} : { isr_revision: isrRevision }),
    ...(eligible === undefined || eligible.size === 0 ? {} : { eligible: Object.fromEntries(eligible) }),
    ...(passedOver.length > 0 && { passed_over: passedOver }),
    ...(uncleanElection && {
      unclean_election: { epoch: uncleanElection.epoch, away: Object.fromEntries(uncleanElection.away) },
    }),
  })
}

export function decodePartitionState(text: string): PartitionState {
  const value = parseObject(text)
  return {
    leader: integer(value['leader'], 'leader'),
    leaderEpoch: integer(value['leader_epoch'], 'leader_epoch'),
    isr: brokerIds(value['isr'], 'isr'),
    ...(value['isr_revision'] === undefined
      ? {}
      : { isrRevision: integer(value['isr_revision'], 'isr_revision') }),
    ...(value['eligible'] === undefined ? {} : { eligible: decodeRevisions(value['eligible'], 'eligible') }),
    ...(value['passed_over'] !== undefined && { passedOver: brokerIds(value['passed_over'], 'passed_over') }),
    ...(value['unclean_election'] !== undefined && {
      uncleanElection: decodeElection(value['unclean_election']),
    }),
  }
}

function decodeElection(value: unknown): UncleanElection {
  const { epoch, away } = object(value, 'unclean_election')
  return { epoch: integer(epoch, 'epoch'), away: decodeRevisions(away, 'away') }
}

function decodeRevisions(value: unknown, what: string): ReadonlyMap<number, number> {
  const entries = Object.entries(object(value, what))
  return new Map(entries.map(([id, revision]) => [Number(id), integer(revision, `${what} ${id}`)]))
}

export function encodeController(brokerId: number, timestampMs: number): string {
  return JSON.stringify({ version: 1, brokerid: brokerId, timestamp: String(timestampMs) })
}

export function decodeController(text: string): number {
  return integer(parseObject(text)['brokerid'], 'brokerid')
}

export function decodeControllerEpoch(text: string): number {
  return integer(JSON.parse(text), 'the value')
}

export function encodeClusterId(id: string): string {
  return JSON.stringify({ version: '1', id })
}

export function decodeClusterId(text: string): string {
  const { id } = parseObject(text)
  if (typeof id !== 'string') throw new Error('id is missing')
  return id
}

/** `last` is the last id of the block. */
export interface ProducerIdBlockValue {
  readonly brokerId: number
  readonly first: number
  readonly last: number
}

/** Ids are written as text, like in Kafka, because they are 64 bits wide. */
export function encodeProducerIdBlock({ brokerId, first, last }: ProducerIdBlockValue): string {
  return JSON.stringify({ version: 1, broker: brokerId, block_start: String(first), block_end: String(last) })
}

export function decodeProducerIdBlock(text: string): ProducerIdBlockValue {
  const value = parseObject(text)
  return {
    brokerId: integer(value['broker'], 'broker'),
    first: integer(Number(value['block_start']), 'block_start'),
    last: integer(Number(value['block_end']), 'block_end'),
  }
}

function isIndex(text: string | undefined): boolean {
  return text !== undefined && /^(0|[1-9]\d{0,9})$/.test(text)
}

function brokerIds(value: unknown, what: string): readonly number[] {
  return array(value, what).map((id) => integer(id, what))
}
