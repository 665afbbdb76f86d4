/** DrainLeaders: another broker is about to move leaderships away from this one. */
import type { DrainLeaders } from '../metadata/drain-leaders.ts'
import type { ErrorResponse, Handler } from './context.ts'
import { visitEach } from './support/long-lists.ts'

export const drainLeaders: Handler<typeof DrainLeaders> = async (request, { replicas }) => {
  const partitions: { isDrained: boolean }[] = []
  await visitEach(request.partitions, ({ topic, index, leaderEpoch }) =>
    partitions.push({ isDrained: replicas.drain(topic, index, leaderEpoch) }),
  )
  return { errorCode: 0, partitions }
}

export const drainLeadersFailed: ErrorResponse<typeof DrainLeaders> = (_request, error) => ({
  errorCode: error.code,
  partitions: [],
})
