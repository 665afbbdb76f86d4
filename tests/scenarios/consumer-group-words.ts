/** What a group replies and stores, in the language of consumer-group-script.ts. */
import {
  type AnyAssignment,
  fromList,
  type TopicPartitions,
} from '../../broker/coordinator/groups/consumer/assignment.ts'
import type { Replies } from '../../broker/coordinator/groups/messages.ts'
import type {
  GroupStateRecord,
  StoredCurrent,
  StoredGroup,
} from '../../broker/coordinator/groups/state-records.ts'
import { ByteReader } from '../../common/protocol/reader.ts'
import { ConsumerProtocolAssignment } from '../../common/protocol/records/consumer-protocol.ts'

export class ConsumerGroupWords {
  /** The name of the topic with this id, if there is one. */
  readonly #topicName: (topicId: string) => string | undefined

  constructor(topicName: (topicId: string) => string | undefined) {
    this.#topicName = topicName
  }

  reply(reply: Replies[keyof Replies]): string {
    if ('memberEpoch' in reply) {
      if (reply.error !== 'NONE')
        return `${reply.error}${reply.errorMessage === null ? '' : `: ${reply.errorMessage}`}`
      const { memberId, memberEpoch, assignment } = reply
      const assigned = assignment === null ? '' : ` assigned ${this.#list(assignment)}`
      return `${memberId} epoch=${memberEpoch}${assigned}`
    }
    if ('skipAssignment' in reply) {
      if (reply.error !== 'NONE') return `${reply.error} ${reply.memberId}`.trimEnd()
      return `${reply.memberId} generation=${reply.generationId} protocol=${reply.protocolName} leader=${reply.leader || 'nobody'}`
    }
    if ('assignment' in reply)
      return reply.error === 'NONE' ? `has ${describeBytes(reply.assignment)}` : reply.error
    if ('members' in reply) {
      return reply.members.map((each) => `${each.instanceId ?? each.memberId}:${each.error}`).join(' ')
    }
    return reply.error
  }

  #describePartitions(assignment: AnyAssignment): string {
    const topics = Array.from(assignment, ([topicId, partitions]) => {
      const indexes = [...partitions.keys()].toSorted((a, b) => a - b).join('+')
      return `${this.#topicName(topicId) ?? topicId}:${indexes}`
    })
    return topics.toSorted().join(',') || 'nothing'
  }

  record(record: GroupStateRecord): string {
    const what = record.value === null ? undefined : this.#contents(record)
    if (what === undefined) return `no ${nameOf(record)}`
    return [nameOf(record), what].join(' ').trimEnd()
  }

  /** What a record holds beyond its key; undefined for a tombstone. */
  #contents(record: GroupStateRecord): string | undefined {
    if (record.kind === 'classic') return record.value === null ? undefined : describeClassic(record.value)
    if (record.kind === 'epoch') return record.value?.epoch.toString()
    if (record.kind === 'target-epoch') return record.value?.assignmentEpoch.toString()
    if (record.kind === 'target')
      return record.value === null ? undefined : this.#list(record.value.topicPartitions)
    if (record.kind === 'current') return record.value === null ? undefined : this.#current(record.value)
    if (record.kind === 'regex')
      return record.value === null ? undefined : record.value.topics.join(',') || 'nothing'
    return record.value === null ? undefined : ''
  }

  #current(current: StoredCurrent): string {
    const pending = this.#list(current.partitionsPendingRevocation)
    const state = `epoch=${current.memberEpoch}<${current.previousMemberEpoch} state=${current.state}`
    const givesUp = pending === 'nothing' ? '' : ` gives up ${pending}`
    return `${state} has ${this.#describeEpochs(current.assignedPartitions)}${givesUp}`
  }

  #list(partitions: readonly TopicPartitions[]): string {
    return this.#describePartitions(fromList(partitions))
  }

  #describeEpochs(list: StoredCurrent['assignedPartitions']): string {
    const topics = list.map(({ topicId, partitions, assignmentEpochs }) => {
      const indexes = partitions.map((each, index) => `${each}@${assignmentEpochs![index]}`).join('+')
      return `${this.#topicName(topicId) ?? topicId}:${indexes}`
    })
    return topics.toSorted().join(',') || 'nothing'
  }
}

function nameOf(record: GroupStateRecord): string {
  if ('memberId' in record && record.memberId !== undefined) return `${record.kind} ${record.memberId}`
  return 'regex' in record && record.regex !== undefined ? `${record.kind} ${record.regex}` : record.kind
}

function describeClassic({ generation, members }: StoredGroup): string {
  const each = members.map(({ memberId, assignment }) => `${memberId} ${describeBytes(assignment)}`)
  return `generation ${generation}: ${each.join('; ')}`
}

function describeBytes(assignment: Buffer): string {
  if (assignment.length === 0) return 'nothing'
  const reader = new ByteReader(assignment)
  const { assignedPartitions } = ConsumerProtocolAssignment.decode(reader.int16(), reader)
  return (
    assignedPartitions
      .map(({ topic, partitions }) => `${topic}:${partitions.join('+')}`)
      .toSorted()
      .join(',') || 'nothing'
  )
}
