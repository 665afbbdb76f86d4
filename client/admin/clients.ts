/** Lists the clients of a cluster. Only brokerkit's brokers can tell them. */
import type { ClientDescription, ClientList } from '../../common/client-list.ts'
import { DescribeClients } from '../../common/protocol/describe-clients.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import type { DecodedResponse } from '../../common/protocol/schema.ts'
import { isOwnClient } from '../../common/services.ts'
import type { Cluster, RetryOptions } from '../cluster.ts'
import { checked } from '../errors.ts'

type Answer = DecodedResponse<typeof DescribeClients>
type OfBroker = Answer['clients'][number] & { readonly broker: number }

/** A client's first requests would otherwise make a huge rate. */
const LEAST_WINDOW_MS = 1000

/** Needs Describe on the cluster. With `topic`, it lists the clients of that topic; their rates still cover all topics. */
export async function describeClients(
  cluster: Cluster,
  options: RetryOptions & { readonly topic?: string | undefined } = {},
): Promise<ClientList> {
  const gaps: string[] = []
  const ask = async (broker: number): Promise<OfBroker[]> => {
    const attempt = async (): Promise<Answer> =>
      checked(await (await cluster.broker(broker)).request(DescribeClients, { topic: options.topic ?? '' }))
    try {
      const { clients, isPartial, absentBrokers } = await cluster.retry('DescribeClients', attempt, options)
      if (isPartial) gaps.push(`Broker ${broker} has more clients or topics than it can list.`)
      for (const id of absentBrokers) gaps.push(`Broker ${id} is down, so the rates lack what it has served.`)
      return clients.map((client) => ({ ...client, broker }))
    } catch (error) {
      if (!(error instanceof KafkaError) || error.error.endsWith('AUTHORIZATION_FAILED')) throw error
      gaps.push(
        error.error === 'UNSUPPORTED_VERSION'
          ? `Broker ${broker} cannot list its clients. Only the brokers of brokerkit can.`
          : `The clients of broker ${broker} are missing: ${error.text}`,
      )
      return []
    }
  }
  const { brokers } = await cluster.metadata([], options)
  const all = (await Promise.all(brokers.map(({ nodeId }) => ask(nodeId)))).flat()
  const same = Map.groupBy(all, (one) => JSON.stringify([one.user, one.address, one.clientId, one.software]))
  const traffic = (one: ClientDescription): number => one.bytesInRate + one.bytesOutRate
  const clients = Array.from(same.values(), merged).sort(
    (a, b) => traffic(b) - traffic(a) || b.requestsRate - a.requestsRate,
  )
  return { clients, gaps: [...new Set(gaps)].sort() }
}

function merged(parts: readonly OfBroker[]): ClientDescription {
  const { user, address, clientId, software } = parts[0]!
  const sum = (valueOf: (part: OfBroker) => number): number =>
    parts.reduce((all, part) => all + valueOf(part), 0)
  const rate = (name: 'requests' | 'recordsIn' | 'bytesIn' | 'bytesOut'): number =>
    tenths(sum((part) => (1000 * part[name]) / Math.max(part.windowMs, LEAST_WINDOW_MS)))
  const batches = sum(({ batchesIn }) => batchesIn)
  const perBatch = (name: 'bytesIn' | 'recordsIn'): number | null =>
    batches === 0 ? null : tenths(sum((part) => part[name]) / batches)
  const topics = (name: 'writes' | 'reads'): string[] =>
    [...new Set(parts.flatMap((part) => part[name]))].sort()
  const [failed] = parts
    .filter(({ lastError }) => lastError !== '')
    .sort((a, b) => a.lastErrorAgoMs - b.lastErrorAgoMs)
  return {
    user,
    address,
    clientId,
    software,
    isInternal: isOwnClient(clientId, user) || clientId === 'brokerkit-admin',
    brokers: parts.map(({ broker }) => broker).sort((a, b) => a - b),
    connections: sum(({ connections }) => connections),
    idleMs: Math.min(...parts.map(({ idleMs }) => idleMs)),
    requestsRate: rate('requests'),
    recordsInRate: rate('recordsIn'),
    bytesInRate: rate('bytesIn'),
    bytesOutRate: rate('bytesOut'),
    batchBytes: perBatch('bytesIn'),
    batchRecords: perBatch('recordsIn'),
    lastError: failed
      ? { error: failed.lastError, api: failed.lastErrorApi, agoMs: failed.lastErrorAgoMs }
      : null,
    writes: topics('writes'),
    reads: topics('reads'),
  }
}

function tenths(value: number): number {
  return Math.round(value * 10) / 10
}
