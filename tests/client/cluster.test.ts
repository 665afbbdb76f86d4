/** The client's connections, retries and admin calls, with real brokers and with servers that misbehave. */
import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'

import { DescribeCluster } from '../../common/protocol/apis/describe-cluster.ts'
import { Metadata } from '../../common/protocol/apis/metadata.ts'
import { addressText, parseAddress } from '../../client/address.ts'
import { alterConfigs, describeConfigs } from '../../client/admin/configs.ts'
import { LATEST, listOffsets } from '../../client/admin/offsets.ts'
import { createTopics } from '../../client/admin/topic-changes.ts'
import { describeTopics } from '../../client/admin/topics.ts'
import { Cluster } from '../../client/cluster.ts'
import type { ClusterOptions } from '../../client/cluster-options.ts'
import { allChecked } from '../../client/errors.ts'
import { freePorts } from '../support/free-ports.ts'
import { useCluster } from '../support/use-cluster.ts'
import { waitUntil } from '../support/wait-until.ts'

const closers: (() => void)[] = []
afterEach(() => closers.splice(0).forEach((close) => close()))

function clientOf(options: ClusterOptions): Cluster {
  const cluster = new Cluster(options)
  closers.push(() => cluster.close())
  return cluster
}

async function serverThat(behave: (socket: Socket) => void): Promise<string> {
  const server = createServer((socket) => behave(socket.on('error', () => {}))).listen(0, '127.0.0.1')
  closers.push(() => server.close())
  await once(server, 'listening')
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}

describe('addresses', () => {
  test.each([
    ['kafka:9092', 'kafka:9092'],
    [' SASL_SSL://10.0.1.11:9093 ', '10.0.1.11:9093'],
    ['[fd00::1]:9092', '[fd00::1]:9092'],
  ])('%s is an address', (text, plain) => expect(addressText(parseAddress(text))).toBe(plain))

  test.each(['kafka', 'kafka:', ':9092', 'kafka:99999', 'a b:1'])('%s is refused', (text) =>
    expect(() => parseAddress(text)).toThrow(`"${text}" is not the address of a broker`),
  )
})

describe('without a broker', () => {
  test.each([
    ['closes each connection', (socket: Socket) => socket.resume().end(), 'If the broker expects TLS'],
    [
      'speaks HTTP',
      (socket: Socket) => socket.resume().write('HTTP/1.1 400 Bad Request\r\n\r\n'),
      'cannot be read',
    ],
    ['is silent', (socket: Socket) => socket.resume(), 'did not answer within'],
  ])('a call to a server that %s says so', async (what, behave, words) => {
    const stop = new AbortController()
    const connectTimeoutMs = what === 'is silent' ? 50 : 30_000
    const cluster = clientOf({
      bootstrap: [await serverThat(behave)],
      connectTimeoutMs,
      onRetry: (error) => stop.abort(error),
    })
    await expect(cluster.metadata([], { signal: stop.signal })).rejects.toThrow(words)
  })

  test('a call ends at its time, although its request may take longer', async () => {
    const cluster = clientOf({
      bootstrap: [await serverThat((socket) => socket.resume())],
      connectTimeoutMs: 600_000,
      callTimeoutMs: 50,
    })
    await expect(cluster.metadata([])).rejects.toThrow('Metadata did not succeed within 50 ms')
  })

  test('closing the client ends its calls, and later calls fail', async () => {
    const cluster = clientOf({
      bootstrap: [`127.0.0.1:${await freePorts(1)}`],
      onRetry: () => cluster.close(),
    })
    await expect(cluster.metadata([])).rejects.toThrow('the client is closed')
    await expect(cluster.metadata([])).rejects.toThrow('the client is closed')
  })
})

describe('with three brokers', () => {
  const used = useCluster()

  test('a dead bootstrap address is passed over', async () => {
    const cluster = clientOf({ bootstrap: [`127.0.0.1:${await freePorts(1)}`, used.cluster.address(2)] })
    expect((await cluster.metadata([])).brokers).toHaveLength(3)
  })

  test('requests that wait for the connection leave in the order of the calls', async () => {
    const connection = clientOf({ bootstrap: used.cluster.bootstrap }).connection(
      parseAddress(used.cluster.address(1)),
    )
    const names = Array.from({ length: 200 }, (_, index) => `absent-${index}`)
    const answered: (string | null)[] = []
    const ask = async (name: string): Promise<number> =>
      answered.push(
        (await connection.request(Metadata, { topics: [{ name }], allowAutoTopicCreation: false })).topics[0]!
          .name,
      )
    await Promise.all(names.map(ask))
    expect(answered).toEqual(names)
  })

  test('a version that the broker lacks fails the request, but not the connection', async () => {
    const connection = clientOf({ bootstrap: used.cluster.bootstrap }).connection(
      parseAddress(used.cluster.address(1)),
    )
    const request = { includeClusterAuthorizedOperations: false }
    await expect(connection.request(DescribeCluster, request, { minVersion: 99 })).rejects.toThrow(
      'UNSUPPORTED_VERSION',
    )
    expect((await connection.request(DescribeCluster, request)).brokers).toHaveLength(3)
  })

  test("a broker's own settings go to that broker", async () => {
    const cluster = clientOf({ bootstrap: [used.cluster.address(1)] })
    const resources = ['3', '2'].map((name) => ({ type: 'broker', name }) as const)
    allChecked(
      await alterConfigs(cluster, [
        { ...resources[0]!, changes: [{ name: 'max.connections', operation: 'set', value: '777' }] },
      ]),
    )
    const limits = async (): Promise<boolean[]> =>
      allChecked(await describeConfigs(cluster, resources)).map(({ entries }) =>
        entries.some(({ value }) => value === '777'),
      )
    await waitUntil(async () => (await limits())[0]!, 'broker 3 has the setting')
    expect(await limits()).toEqual([true, false])
  })

  test('calls go on after the only bootstrap broker is killed, and a partition without a leader fails alone', async () => {
    const cluster = clientOf({ bootstrap: [used.cluster.address(1)] })
    allChecked(
      await createTopics(cluster, [
        {
          name: 'moves',
          assignment: [
            [1, 2],
            [2, 3],
          ],
        },
        { name: 'stays', assignment: [[1]] },
      ]),
    )
    const queries = [
      { topic: 'moves', partition: 0 },
      { topic: 'moves', partition: 1 },
      { topic: 'moves', partition: 2 },
      { topic: 'stays', partition: 0 },
    ].map((partition) => ({ ...partition, timestamp: LATEST }))
    const offsets = async (timeoutMs?: number): Promise<unknown[]> =>
      (await listOffsets(cluster, queries, { timeoutMs })).map((result) =>
        result.error ? result.error.error : result.offset,
      )
    await waitUntil(async () => (await offsets())[3] === 0, 'the topics are there')
    await used.cluster.kill(1)
    await waitUntil(
      async () => (await describeTopics(cluster, ['moves'], { pageSize: 1 }))[0]!.partitions[0]!.leader === 2,
      'broker 2 leads',
    )
    await waitUntil(async () => (await offsets(1000))[0] === 0, 'the new leader answers', 50_000)
    expect(await offsets(3000)).toEqual([0, 0, 'UNKNOWN_TOPIC_OR_PARTITION', 'REQUEST_TIMED_OUT'])
  })
})
