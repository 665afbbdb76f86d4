/** Commits and reads the offsets of a group for one of its members. */
import { OffsetCommit } from '../../../common/protocol/apis/offset-commit.ts'
import { OffsetFetch } from '../../../common/protocol/apis/offset-fetch.ts'
import { type ErrorName, errorName } from '../../../common/protocol/errors.ts'
import { Coordinator, type CoordinatorOptions } from '../coordinators.ts'
import type { Story } from '../story.ts'
import type { GroupHistory } from './group-history.ts'
import type { Assignment } from './membership.ts'

/** Shorter than the session of a silent member. No other member owns the partitions before that session ends. */
const FETCH_PATIENCE_MS = 1_500

const PASSING = new Set<ErrorName>([
  'NOT_COORDINATOR',
  'COORDINATOR_NOT_AVAILABLE',
  'COORDINATOR_LOAD_IN_PROGRESS',
  'REBALANCE_IN_PROGRESS',
  'ILLEGAL_GENERATION',
  'STALE_MEMBER_EPOCH',
  'UNKNOWN_MEMBER_ID',
  'FENCED_INSTANCE_ID',
  'UNSTABLE_OFFSET_COMMIT',
  'UNKNOWN_TOPIC_OR_PARTITION',
])

export interface GroupOffsetsOptions {
  readonly story: Story
  readonly coordinator: Coordinator
  readonly history: GroupHistory
  readonly groupId: string
  readonly topic: string
}

const RETRY_MS = 100
/** Clients outside the group may read its offsets, too. */
const NOBODY = { memberId: '', instanceId: null, generation: -1 }

/** Resolves when the present coordinator has returned the offsets of all partitions. The history checks that none went back. */
export async function checkOffsets(
  options: Omit<GroupOffsetsOptions, 'coordinator'> & Omit<CoordinatorOptions, 'kind' | 'key' | 'lane'>,
  partitions: number,
): Promise<void> {
  const { groupId: key, world } = options
  const coordinator = new Coordinator({ ...options, kind: 'group', key, lane: `check ${key}` })
  const offsets = new GroupOffsets({ ...options, coordinator })
  const all = { ...NOBODY, partitions: Array.from({ length: partitions }, (_unused, at) => at) }
  while ((await offsets.fetch(all)) === undefined) await world.sleep(RETRY_MS)
}

export class GroupOffsets {
  readonly #o: GroupOffsetsOptions

  constructor(options: GroupOffsetsOptions) {
    this.#o = options
  }

  /** The committed offsets of the member's partitions, 0 where none is committed. Undefined if they cannot be read. */
  async fetch({ memberId, partitions }: Assignment): Promise<Map<number, number> | undefined> {
    const { coordinator, history, groupId, topic } = this.#o
    const asked = partitions.map((partition) => history.asks(partition))
    const topics = [{ name: topic, partitionIndexes: partitions }]
    const groups = [{ groupId, topics }]
    const request = { groups, requireStable: true }
    const group = (await coordinator.ask(OffsetFetch, 8, request, FETCH_PATIENCE_MS))?.groups[0]
    if (group === undefined || !this.#isFine(`read of ${memberId}`, group.errorCode)) return undefined
    const found = new Map<number, number>()
    for (const { partitionIndex, committedOffset, errorCode } of group.topics[0]?.partitions ?? []) {
      if (!this.#isFine(`read of ${memberId}`, errorCode)) return undefined
      history.fetched(
        asked.find(({ partition }) => partition === partitionIndex)!,
        committedOffset,
      )
      found.set(partitionIndex, Math.max(0, committedOffset))
    }
    return found
  }

  /** 'unanswered': the coordinator may still carry out the commit. */
  async commit(
    by: Assignment,
    offsets: ReadonlyMap<number, number>,
  ): Promise<'stored' | 'refused' | 'unanswered'> {
    const { coordinator, history, groupId, topic } = this.#o
    const { memberId, instanceId: groupInstanceId, generation } = by
    const asked = [...offsets.keys()].map((partition) => history.asks(partition))
    const partitions = [...offsets].map(([partitionIndex, committedOffset]) => ({
      partitionIndex,
      committedOffset,
      committedMetadata: '',
    }))
    const response = await coordinator.ask(OffsetCommit, 9, {
      groupId,
      generationIdOrMemberEpoch: generation,
      memberId,
      groupInstanceId,
      topics: [{ name: topic, partitions }],
    })
    if (response === undefined) return 'unanswered'
    let isStored = true
    for (const { partitionIndex, errorCode } of response.topics[0]?.partitions ?? []) {
      if (!this.#isFine(`commit of ${memberId}`, errorCode)) isStored = false
      else {
        const { [0]: before } = asked.filter(({ partition }) => partition === partitionIndex)
        history.committed(before!, by, offsets.get(partitionIndex)!)
      }
    }
    return isStored ? 'stored' : 'refused'
  }

  #isFine(what: string, errorCode: number): boolean {
    const { coordinator, story, groupId } = this.#o
    const error = errorName(errorCode)
    if (error === 'NONE') return true
    if (!PASSING.has(error)) story.violation(`${what} of group ${groupId}: ${error}`)
    coordinator.told(error)
    return false
  }
}
