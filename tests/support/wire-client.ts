/**
 * Talks to brokers in their own protocol, one request at a time, so that a test sees exactly what a broker
 * answers. It finds leaders by Metadata, and retries nothing but that.
 */
import { randomBytes } from 'node:crypto'
import { connect } from 'node:tls'
import { tcp } from '../../broker/network/network.ts'
import { Peer, PeerUnavailableError } from '../../broker/network/peer.ts'
import { AlterUserScramCredentials } from '../../common/protocol/apis/alter-user-scram-credentials.ts'
import { CreateTopics } from '../../common/protocol/apis/create-topics.ts'
import { DeleteTopics } from '../../common/protocol/apis/delete-topics.ts'
import { Fetch } from '../../common/protocol/apis/fetch.ts'
import { IncrementalAlterConfigs } from '../../common/protocol/apis/incremental-alter-configs.ts'
import { ListOffsets } from '../../common/protocol/apis/list-offsets.ts'
import { Metadata } from '../../common/protocol/apis/metadata.ts'
import { Produce } from '../../common/protocol/apis/produce.ts'
import { errorName, KafkaError } from '../../common/protocol/errors.ts'
import { splitBatches } from '../../common/protocol/record-batch.ts'
import { decodeRecords } from '../../common/protocol/record-codec.ts'
import type { AnyApi, DecodedResponse, RequestToSend } from '../../common/protocol/schema.ts'
import { systemClock } from '../../common/runtime/clock.ts'
import {
  MIN_ITERATIONS,
  saltPassword,
  SCRAM_MECHANISMS,
  type ScramMechanism,
} from '../../common/security/scram.ts'
import { logIn } from '../../common/security/log-in.ts'
import type { ClientSecurity } from './logins.ts'
import { batchOfTexts } from './records.ts'
import { waitUntil } from './wait-until.ts'

/** Longer than a busy machine stalls. A request that times out may still have been carried out. */
const TIMEOUT_MS = 20_000
const LATEST = -1
/** Nothing was appended: another broker leads, or the leader does not know yet that it leads. */
const MOVED: ReadonlySet<string> = new Set([
  'NOT_LEADER_OR_FOLLOWER',
  'UNKNOWN_TOPIC_OR_PARTITION',
  'LEADER_NOT_AVAILABLE',
])

export interface PartitionView {
  readonly leader: number
  readonly leaderEpoch: number
  readonly replicas: readonly number[]
  readonly isr: readonly number[]
}

export class WireClient {
  /** A broker that did not answer moves to the end. */
  #bootstrap: readonly string[]
  readonly #peers = new Map<string, Peer>()
  readonly #timeoutMs: number
  readonly #security: ClientSecurity

  /**
   * `bootstrap`: "host:port" of every broker. `timeoutMs`: how long to wait for a broker before the next one
   * is asked, if any.
   */
  constructor(bootstrap: readonly string[], timeoutMs = TIMEOUT_MS, security: ClientSecurity = {}) {
    this.#bootstrap = bootstrap
    this.#timeoutMs = timeoutMs
    this.#security = security
  }

  static secure(bootstrap: readonly string[], security: ClientSecurity): WireClient {
    return new WireClient(bootstrap, TIMEOUT_MS, security)
  }

  #peer(address: string): Peer {
    let peer = this.#peers.get(address)
    if (peer === undefined) {
      const [host, port] = address.split(':')
      const { tls, login } = this.#security
      peer = new Peer({
        host: host!,
        port: Number(port),
        clientId: 'wire-client',
        maxFrameBytes: 100_000_000,
        clock: systemClock,
        network: tls ? { ...tcp, connect: (target) => connect({ ...target, ...tls }).setNoDelay() } : tcp,
        logIn: login && ((send) => logIn(send, login)),
      })
      this.#peers.set(address, peer)
    }
    return peer
  }

  send<A extends AnyApi>(
    address: string,
    api: A,
    version: number,
    request: RequestToSend<A>,
  ): Promise<DecodedResponse<A>> {
    return this.#peer(address).request(api, version, request, this.#timeoutMs)
  }

  /** Sends to the first broker that answers. */
  async sendToAny<A extends AnyApi>(
    api: A,
    version: number,
    request: RequestToSend<A>,
  ): Promise<DecodedResponse<A>> {
    let failure: unknown
    for (const address of this.#bootstrap) {
      try {
        return await this.send(address, api, version, request)
      } catch (error) {
        failure = error
        this.#bootstrap = [...this.#bootstrap.filter((other) => other !== address), address]
      }
    }
    throw failure
  }

  async createTopic(
    name: string,
    o: {
      partitions?: number
      replicationFactor?: number
      configs?: Record<string, string>
      /**
       * The replicas of each partition, the preferred leader first. Replaces `partitions` and
       * `replicationFactor`.
       */
      assignment?: readonly (readonly number[])[]
    } = {},
  ): Promise<void> {
    const configs = Object.entries(o.configs ?? {}).map(([key, value]) => ({ name: key, value }))
    const assignments = (o.assignment ?? []).map((brokerIds, partitionIndex) => ({
      partitionIndex,
      brokerIds: [...brokerIds],
    }))
    const { partitions = 1, replicationFactor = 3 } =
      o.assignment === undefined ? o : { partitions: -1, replicationFactor: -1 }
    const response = await this.sendToAny(CreateTopics, 7, {
      topics: [{ name, numPartitions: partitions, replicationFactor, assignments, configs }],
    })
    const { errorCode, errorMessage } = response.topics[0]!
    if (errorCode !== 0) throw new Error(`${name}: ${errorName(errorCode)}: ${errorMessage}`)
  }

  /** Sets the user's password for one mechanism. null removes it. */
  async setPassword(
    name: string,
    password: string | null,
    mechanism: ScramMechanism = 'SCRAM-SHA-512',
  ): Promise<void> {
    const user = { name, mechanism: SCRAM_MECHANISMS[mechanism].code }
    const [salt, iterations] = [randomBytes(24), MIN_ITERATIONS]
    const saltedPassword = await saltPassword(mechanism, password ?? '', salt, iterations)
    const { results } = await this.sendToAny(AlterUserScramCredentials, 0, {
      deletions: password === null ? [user] : [],
      upsertions: password === null ? [] : [{ ...user, iterations, salt, saltedPassword }],
    })
    const { errorCode, errorMessage } = results[0]!
    if (errorCode !== 0) throw new Error(`${name}: ${errorName(errorCode)}: ${errorMessage}`)
  }

  /**
   * Changes one dynamic setting of `broker`, or of all brokers if that is "". The request goes to the broker
   * at `address`.
   */
  async setBrokerConfig(address: string, broker: string, key: string, value: string): Promise<void> {
    const configs = [{ name: key, configOperation: 0, value }]
    const response = await this.send(address, IncrementalAlterConfigs, 1, {
      resources: [{ resourceType: 4, resourceName: broker, configs }],
      validateOnly: false,
    })
    const { errorCode, errorMessage } = response.responses[0]!
    if (errorCode !== 0) throw new Error(`${key}: ${errorName(errorCode)}: ${errorMessage}`)
  }

  /**
   * Resolves when the topic is gone. After a deletion whose answer came too late, the repeated request finds
   * no such topic.
   */
  async deleteTopic(name: string): Promise<void> {
    const isGone = async (): Promise<boolean> => {
      const response = await this.sendToAny(DeleteTopics, 5, { topicNames: [name], timeoutMs: TIMEOUT_MS })
      const error = errorName(response.responses[0]!.errorCode)
      if (error === 'REQUEST_TIMED_OUT') return false
      if (error === 'NONE' || error === 'UNKNOWN_TOPIC_OR_PARTITION') return true
      throw new Error(`${name}: ${error}`)
    }
    await waitUntil(isGone, `topic ${name} is deleted`)
  }

  /**
   * The partitions of a topic, as the broker at `address` or the first broker that answers knows them. Empty
   * if there is no such topic.
   */
  async partitions(topic: string, address?: string): Promise<PartitionView[]> {
    const request = { topics: [{ name: topic }], allowAutoTopicCreation: false }
    const response =
      address === undefined
        ? await this.sendToAny(Metadata, 12, request)
        : await this.send(address, Metadata, 12, request)
    return (response.topics[0]?.partitions ?? [])
      .toSorted((a, b) => a.partitionIndex - b.partitionIndex)
      .map(({ leaderId, leaderEpoch, replicaNodes, isrNodes }) => ({
        leader: leaderId,
        leaderEpoch,
        replicas: replicaNodes,
        isr: isrNodes,
      }))
  }

  /** Waits until every partition of the topic has a leader and `size` in-sync replicas. */
  async waitForIsr(topic: string, size: number, timeoutMs = 60_000): Promise<void> {
    let last: PartitionView[] = []
    await waitUntil(
      async () => {
        last = await this.partitions(topic).catch(() => [])
        return last.length > 0 && last.every(({ leader, isr }) => leader >= 0 && isr.length === size)
      },
      `${topic} has ${size} replicas in sync`,
      timeoutMs,
    ).catch((error: unknown) => {
      throw new Error(`${String(error)}; it has ${JSON.stringify(last)}`)
    })
  }

  /**
   * Waits until every partition is served by its leader. Other brokers may know of a leader before the leader
   * itself does. A producer with several requests in flight, of which only the first one is refused, ends up
   * with sequence numbers that no broker accepts.
   */
  async waitUntilServed(topic: string, timeoutMs = 60_000): Promise<void> {
    const isServed = async (): Promise<boolean> => {
      const { brokers, topics } = await this.sendToAny(Metadata, 12, { topics: [{ name: topic }] })
      for (const { nodeId, host, port } of brokers) {
        const led = (topics[0]?.partitions ?? []).filter(({ leaderId }) => leaderId === nodeId)
        const indexes = led.map(({ partitionIndex }) => partitionIndex)
        if (led.length > 0 && !(await this.#serves(`${host}:${port}`, topic, indexes))) return false
      }
      return true
    }
    await waitUntil(() => isServed().catch(() => false), `the leaders of ${topic} serve it`, timeoutMs)
  }

  /**
   * Waits until each of these brokers knows the topic, with a leader for every partition, because clients may
   * ask any of them.
   */
  async waitForTopic(topic: string, addresses: readonly string[]): Promise<void> {
    for (const address of addresses) {
      await waitUntil(async () => {
        const partitions = await this.partitions(topic, address).catch(() => [])
        return partitions.length > 0 && partitions.every(({ leader }) => leader >= 0)
      }, `${address} knows who leads ${topic}`)
    }
  }

  /** Waits until each of these brokers knows all of them, and no others. */
  async waitForBrokers(addresses: readonly string[]): Promise<void> {
    const known = (address: string): Promise<string[]> =>
      this.send(address, Metadata, 12, { topics: [] }).then(
        ({ brokers }) => brokers.map(({ host, port }) => `${host}:${port}`),
        () => [],
      )
    await waitUntil(async () => {
      const views = await Promise.all(addresses.map((address) => known(address)))
      return views.every((view) => view.toSorted().join() === addresses.toSorted().join())
    }, `${addresses.length} brokers know each other`)
  }

  /** "host:port" of the partition's leader. Throws LEADER_NOT_AVAILABLE if there is none. */
  async leaderAddress(topic: string, index: number): Promise<string> {
    const metadata = await this.sendToAny(Metadata, 12, {
      topics: [{ name: topic }],
      allowAutoTopicCreation: false,
    })
    const partition = metadata.topics[0]?.partitions.find(({ partitionIndex }) => partitionIndex === index)
    const broker = metadata.brokers.find(({ nodeId }) => nodeId === partition?.leaderId)
    if (broker === undefined) throw new KafkaError('LEADER_NOT_AVAILABLE', `${topic}-${index} has no leader`)
    return `${broker.host}:${broker.port}`
  }

  /** Appends one batch of these values at the leader. Resolves to the name of the error, or NONE. */
  async produce(
    topic: string,
    index: number,
    values: readonly string[],
    o: { acks?: number; timeoutMs?: number; timestamp?: number } = {},
  ): Promise<string> {
    return this.produceTo(await this.leaderAddress(topic, index), topic, index, values, o)
  }

  /**
   * Appends with acks=all, and retries while the leader is not found or not ready. Rejects on other errors.
   */
  async write(topic: string, index: number, values: readonly string[]): Promise<void> {
    let error = ''
    await waitUntil(async () => {
      error = await this.produce(topic, index, values).catch((failure: unknown) => {
        if (isRefused(failure)) return 'LEADER_NOT_AVAILABLE'
        return failure instanceof KafkaError ? failure.error : String(failure)
      })
      return !MOVED.has(error) && error !== 'NOT_ENOUGH_REPLICAS'
    }, `${topic}-${index} has a leader, and replicas enough`)
    if (error !== 'NONE') throw new Error(`${topic}-${index}: ${error}`)
  }

  /** Appends at the broker at `address`, whether or not it leads. */
  async produceTo(
    address: string,
    topic: string,
    index: number,
    values: readonly string[],
    o: { acks?: number; timeoutMs?: number; timestamp?: number } = {},
  ): Promise<string> {
    const records = batchOfTexts(values, { timestamp: o.timestamp ?? Date.now() })
    const response = await this.send(address, Produce, 9, {
      acks: o.acks ?? -1,
      timeoutMs: o.timeoutMs ?? TIMEOUT_MS,
      topicData: [{ name: topic, partitionData: [{ index, records }] }],
    })
    return errorName(response.responses[0]!.partitionResponses[0]!.errorCode)
  }

  /**
   * Every value of the partition below the leader's high watermark, in order. Waits while the leader is not
   * ready, or does not know yet how far its predecessor's records are replicated.
   */
  async readAll(topic: string, index: number): Promise<string[]> {
    let values: string[] | undefined
    await waitUntil(async () => {
      values = await this.#readOnce(topic, index).catch((error: unknown) => {
        if (isRefused(error) || (error instanceof KafkaError && MOVED.has(error.error))) return undefined
        throw error
      })
      return values !== undefined
    }, `${topic}-${index} has a leader that knows what is replicated`)
    return values!
  }

  /** Undefined if another broker leads by now, or if the leader is not ready. */
  async #readOnce(topic: string, index: number): Promise<string[] | undefined> {
    const address = await this.leaderAddress(topic, index)
    if (!(await this.#serves(address, topic, [index]))) return undefined
    const values: string[] = []
    for (let offset = 0; ;) {
      const response = await this.send(address, Fetch, 12, {
        maxWaitMs: 0,
        minBytes: 1,
        topics: [
          {
            topic,
            partitions: [{ partition: index, fetchOffset: offset, partitionMaxBytes: 10_000_000 }],
          },
        ],
        forgottenTopicsData: [],
      })
      const { errorCode, highWatermark, records } = response.responses[0]!.partitions[0]!
      if (MOVED.has(errorName(errorCode))) return undefined
      if (errorCode !== 0) throw new Error(`${topic}-${index} at ${offset}: ${errorName(errorCode)}`)
      for (const batch of splitBatches(records ?? Buffer.alloc(0))) {
        for (const record of decodeRecords(batch)) values.push(record.value?.toString() ?? '')
        offset = batch.lastOffset + 1
      }
      if (offset >= highWatermark) return values
    }
  }

  /** Whether the broker leads these partitions, and knows their high watermarks. */
  async #serves(address: string, topic: string, indexes: readonly number[]): Promise<boolean> {
    const partitions = indexes.map((partitionIndex) => ({ partitionIndex, timestamp: LATEST }))
    const answer = await this.send(address, ListOffsets, 7, {
      replicaId: -1,
      topics: [{ name: topic, partitions }],
    })
    return answer.topics.every((one) => one.partitions.every(({ errorCode }) => errorCode === 0))
  }

  async close(): Promise<void> {
    await Promise.all([...this.#peers.values()].map((peer) => peer.close()))
  }
}

/** Nothing listens at the leader's address, so nothing was sent. */
function isRefused(failure: unknown): boolean {
  return failure instanceof PeerUnavailableError && failure.refused
}
