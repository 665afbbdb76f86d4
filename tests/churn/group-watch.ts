/** What the coordinator reports of one group, and whether the group's committed offsets ever go back. */
import { ConsumerGroupDescribe } from '../../common/protocol/apis/consumer-group-describe.ts'
import { DescribeGroups } from '../../common/protocol/apis/describe-groups.ts'
import { FindCoordinator } from '../../common/protocol/apis/find-coordinator.ts'
import { ListOffsets } from '../../common/protocol/apis/list-offsets.ts'
import { OffsetFetch } from '../../common/protocol/apis/offset-fetch.ts'
import { KafkaError, errorName } from '../../common/protocol/errors.ts'
import type { WireClient } from '../support/wire-client.ts'
import type { GroupProtocol } from './kinds.ts'

const LOOK_EVERY_MS = 250
const LATEST = -1

export interface GroupDescription {
  readonly state: string
  /** One for each member. */
  readonly clientIds: readonly string[]
}

export class GroupWatch {
  /** A line for each time that a partition's committed offset went back or was lost. */
  readonly goneBack: string[] = []
  readonly #client: WireClient
  readonly #group: string
  #offsets: ReadonlyMap<string, number> = new Map()
  #stopping = false
  #done: Promise<void> = Promise.resolve()

  constructor(client: WireClient, group: string) {
    this.#client = client
    this.#group = group
  }

  start(): void {
    this.#done = this.#look()
  }

  async stop(): Promise<void> {
    this.#stopping = true
    await this.#done
  }

  /** "host:port". */
  async coordinator(): Promise<string> {
    const answer = await this.#client.sendToAny(FindCoordinator, 3, { key: this.#group, keyType: 0 })
    throwIf(answer.errorCode)
    return `${answer.host}:${answer.port}`
  }

  /** Each protocol has its own API to describe a group. */
  async describe(protocol: GroupProtocol): Promise<GroupDescription> {
    const coordinator = await this.coordinator()
    const which = { includeAuthorizedOperations: false }
    const answer =
      protocol === 'classic'
        ? await this.#client.send(coordinator, DescribeGroups, 5, { groups: [this.#group], ...which })
        : await this.#client.send(coordinator, ConsumerGroupDescribe, 1, {
            groupIds: [this.#group],
            ...which,
          })
    const { errorCode, groupState, members } = answer.groups[0]!
    throwIf(errorCode)
    return { state: groupState, clientIds: members.map(({ clientId }) => clientId) }
  }

  /** Names the partitions of the topic that are not committed to their end. Empty when all are. */
  async uncommitted(topic: string): Promise<string> {
    const offsets = await this.#fetchOffsets()
    const lines: string[] = []
    for (const partition of (await this.#client.partitions(topic)).keys()) {
      const end = await this.#endOffset(topic, partition)
      const committed = offsets.get(`${topic}-${partition}`) ?? 0
      if (committed !== end) lines.push(`${topic}-${partition} is committed to ${committed} of ${end}`)
    }
    return lines.join('; ')
  }

  async #endOffset(topic: string, partition: number): Promise<number> {
    const leader = await this.#client.leaderAddress(topic, partition)
    const partitions = [{ partitionIndex: partition, timestamp: LATEST }]
    const answer = await this.#client.send(leader, ListOffsets, 5, {
      replicaId: -1,
      isolationLevel: 0,
      topics: [{ name: topic, partitions }],
    })
    const { errorCode, offset } = answer.topics[0]!.partitions[0]!
    throwIf(errorCode)
    return offset
  }

  /** A failed request is skipped. The next comparison follows soon. */
  async #look(): Promise<void> {
    while (!this.#stopping) {
      await this.#compare().catch(() => {})
      await new Promise((resolve) => setTimeout(resolve, LOOK_EVERY_MS))
    }
  }

  async #compare(): Promise<void> {
    const offsets = await this.#fetchOffsets()
    for (const [partition, before] of this.#offsets) {
      const now = offsets.get(partition)
      if (now === undefined || now < before) {
        const at = `by ${new Date().toISOString()}, at ${await this.coordinator()}`
        this.goneBack.push(`${partition} was committed to ${before}, and is to ${now ?? 'nothing'} ${at}`)
      }
    }
    this.#offsets = offsets
  }

  async #fetchOffsets(): Promise<ReadonlyMap<string, number>> {
    const request = { groupId: this.#group, topics: null, requireStable: false }
    const answer = await this.#client.send(await this.coordinator(), OffsetFetch, 7, request)
    throwIf(answer.errorCode)
    const offsets = new Map<string, number>()
    for (const { name, partitions } of answer.topics) {
      for (const { partitionIndex, committedOffset, errorCode } of partitions) {
        throwIf(errorCode)
        offsets.set(`${name}-${partitionIndex}`, committedOffset)
      }
    }
    return offsets
  }
}

function throwIf(errorCode: number): void {
  if (errorCode !== 0) throw new KafkaError(errorName(errorCode), 'the group cannot be asked')
}
