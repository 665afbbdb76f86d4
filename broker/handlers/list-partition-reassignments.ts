/**
 * ListPartitionReassignments: lists the reassignments under way among the requested partitions (null: all
 * partitions).
 */
import type { PartitionImage } from '../metadata/image.ts'
import { isReassigned } from '../metadata/reassignment.ts'
import type { ListPartitionReassignments } from '../../common/protocol/apis/list-partition-reassignments.ts'
import type { ResponseOf } from '../../common/protocol/schema.ts'
import type { ErrorResponse, Handler } from './context.ts'
import { visitEach } from './support/long-lists.ts'

type Topic = ResponseOf<typeof ListPartitionReassignments>['topics'][number]

export const listPartitionReassignments: Handler<typeof ListPartitionReassignments> = async (
  { topics: asked },
  { metadata },
) => {
  const { topics } = metadata.image
  const found = new Map<string, Set<PartitionImage>>()
  const look = (name: string, partition: PartitionImage | undefined): void => {
    if (partition !== undefined && isReassigned(partition))
      found.set(name, (found.get(name) ?? new Set<PartitionImage>()).add(partition))
  }
  if (asked === null) {
    await visitEach(topics.values(), ({ name, partitions }) => {
      for (const partition of partitions) look(name, partition)
    })
  } else {
    await visitEach(
      asked,
      ({ name, partitionIndexes }) => {
        const partitions = topics.get(name)?.partitions ?? []
        for (const index of partitionIndexes) look(name, partitions[index])
      },
      ({ partitionIndexes }) => 1 + partitionIndexes.length,
    )
  }
  return {
    throttleTimeMs: 0,
    errorCode: 0,
    topics: Array.from(found, ([name, partitions]) => underWay(name, [...partitions])),
  }
}

function underWay(name: string, partitions: readonly PartitionImage[]): Topic {
  return {
    name,
    partitions: partitions.map(({ index, replicas, addingReplicas, removingReplicas }) => ({
      partitionIndex: index,
      replicas: [...replicas],
      addingReplicas: [...addingReplicas],
      removingReplicas: [...removingReplicas],
    })),
  }
}

export const listPartitionReassignmentsFailed: ErrorResponse<typeof ListPartitionReassignments> = (
  _request,
  error,
) => ({
  throttleTimeMs: 0,
  errorCode: error.code,
  errorMessage: error.text,
  topics: [],
})
