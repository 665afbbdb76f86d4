/** DescribeClients: lists the clients of this broker. It names only the topics that the caller may describe. */
import type { DescribeClients } from '../../common/protocol/describe-clients.ts'
import type { MetadataImage } from '../metadata/image.ts'
import type { ErrorResponse, Handler } from './context.ts'
import { answerEach } from './support/long-lists.ts'
import { demand } from './support/rights.ts'

export const describeClients: Handler<typeof DescribeClients> = async ({ topic }, context) => {
  const { clients, clock, access } = context
  if (topic !== '') demand(context, 'describe', 'Topic', topic)
  const isShown = (name: string): boolean =>
    topic === '' ? access.has('describe', 'Topic', name) : name === topic
  const chosen = (clients?.all() ?? []).filter((client) => topic === '' || client.uses(topic))
  return {
    errorCode: 0,
    errorMessage: '',
    isPartial: clients?.isPartial ?? false,
    absentBrokers: absentBrokers(context.metadata.image),
    clients: await answerEach(
      context,
      chosen,
      (client) => client.describe(clock.monotonicMs(), isShown),
      ({ topicCount }) => 1 + topicCount,
    ),
  }
}

function absentBrokers({ topics, brokers }: MetadataImage): number[] {
  const absent = new Set<number>()
  for (const { partitions } of topics.values())
    for (const { replicas } of partitions) for (const id of replicas) if (!brokers.has(id)) absent.add(id)
  return [...absent]
}

export const describeClientsFailed: ErrorResponse<typeof DescribeClients> = (_request, error) => ({
  errorCode: error.code,
  errorMessage: error.text,
  isPartial: false,
  absentBrokers: [],
  clients: [],
})
