import { jest } from '@jest/globals'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { loadConfig } from '../../../broker/config/config.ts'
import { ClusterMetadata, type ImageListener } from '../../../broker/metadata/cluster-metadata.ts'
import { Controller } from '../../../broker/metadata/controller.ts'
import { EmbeddedDatabase } from '../../../broker/metadata/drivers/embedded-database.ts'
import type { PartitionImage } from '../../../broker/metadata/image.ts'
import { openStore } from '../../../broker/metadata/open-store.ts'
import { reassign } from '../../../broker/metadata/reassignment.ts'
import { commitStates } from '../../../broker/metadata/state-commits.ts'
import { systemClock } from '../../../common/runtime/clock.ts'
import { silentLogger } from '../../../common/runtime/logger.ts'

// Each broker starts a thread. That can take seconds on a busy machine.
jest.setTimeout(240_000)

const folder = mkdtempSync(path.join(tmpdir(), 'brokerkit-metadata-'))
const SESSION_MS = 6_000
const WAIT_MS = 60_000
const endpoint = { listener: 'PLAINTEXT', securityProtocol: 'PLAINTEXT', host: '127.0.0.1', port: 9092 }
const configs = new Map<string, string>()
const opened: { metadata: ClusterMetadata; controller?: Controller }[] = []
let files = 0
let file = ''

beforeEach(() => {
  file = path.join(folder, `${++files}.db`)
})
afterEach(async () => {
  for (const { metadata, controller } of opened.splice(0)) {
    await controller?.close()
    await metadata.registration?.close()
    await metadata.close()
  }
})
afterAll(() => rmSync(folder, { recursive: true, force: true }))

async function openMetadata(): Promise<ClusterMetadata> {
  const options = { clock: systemClock, logger: silentLogger }
  const metadata = new ClusterMetadata({ ...options, store: openStore(`embedded:${file}`, options) })
  await metadata.open(WAIT_MS)
  opened.push({ metadata })
  return metadata
}

async function startBroker(
  id: number,
): Promise<{ metadata: ClusterMetadata; controller: Controller; stop(): Promise<void> }> {
  const metadata = await openMetadata()
  await metadata.register({ id, endpoints: [endpoint], rack: null }, SESSION_MS)
  const config = loadConfig({ 'node.id': String(id), 'quorum.connect': `embedded:${file}` })
  const controller = new Controller({
    brokerId: id,
    metadata,
    clock: systemClock,
    logger: silentLogger,
    config,
  })
  controller.start()
  opened.at(-1)!.controller = controller
  // The first broker must become the controller, however long that takes.
  await metadata.waitFor((image) => image.controller !== undefined, WAIT_MS)
  const stop = async (): Promise<void> => {
    await controller.close()
    await metadata.registration?.close()
  }
  return { metadata, controller, stop }
}

async function startCluster() {
  const brokers = [await startBroker(1), await startBroker(2), await startBroker(3)]
  for (const { metadata } of brokers) {
    expect(await metadata.waitFor((i) => i.brokers.size === 3 && i.controller !== undefined, WAIT_MS)).toBe(
      true,
    )
  }
  return brokers
}

const assignment = [
  [1, 2, 3],
  [2, 3, 1],
]

test('brokers that ask for the cluster id at once agree on one', async () => {
  const [a, b] = [await openMetadata(), await openMetadata()]
  const ids = await Promise.all([
    a.ensureClusterId(WAIT_MS),
    b.ensureClusterId(WAIT_MS),
    a.ensureClusterId(WAIT_MS),
  ])
  expect(new Set(ids).size).toBe(1)
  expect(ids[0]).toMatch(/^[\w-]{22}$/)
})

test('if several brokers create a topic at once, one succeeds and the others get TOPIC_ALREADY_EXISTS', async () => {
  const brokers = await startCluster()
  const results = await Promise.allSettled(
    brokers.map(({ metadata }) => metadata.createTopic({ name: 't', assignment, configs })),
  )
  expect(results.filter(({ status }) => status === 'fulfilled')).toHaveLength(1)
  for (const result of results) {
    if (result.status === 'rejected') expect(result.reason).toMatchObject({ error: 'TOPIC_ALREADY_EXISTS' })
    else expect(result.value.partitions[1]).toMatchObject({ leader: 2, leaderEpoch: 0, isr: [2, 3, 1] })
  }
})

test('creates and deletes a topic with hundreds of partitions completely', async () => {
  const [a, b] = await startCluster()
  const many = Array.from({ length: 350 }, (_, i) => assignment[i % 2]!)
  const spec = { name: 'big', assignment: many, configs: new Map([['retention.ms', '1']]) }
  const topic = await a!.metadata.createTopic(spec)
  expect(
    topic.partitions.filter((partition) => partition.stateRevision > 0 && partition.leader > 0),
  ).toHaveLength(350)
  await b!.metadata.waitFor((image) => image.topics.has('big'), WAIT_MS)
  expect(b!.metadata.image.topicNames.get(topic.id)).toBe('big')
  await expect(b!.metadata.deleteTopic('big', 'another-id')).rejects.toMatchObject({
    error: 'UNKNOWN_TOPIC_OR_PARTITION',
  })
  await b!.metadata.deleteTopic('big', topic.id)
  expect(b!.metadata.image.topics.size).toBe(0)
  const again = await b!.metadata.createTopic({ name: 'big', assignment, configs })
  expect(again.configs.size).toBe(0)
  expect(again.partitions).toHaveLength(2)
})

test('deletes a topic while another broker keeps adding partitions', async () => {
  const [a, b] = await startCluster()
  const topic = await a!.metadata.createTopic({ name: 'grows', assignment: [[1]], configs })
  let grown = 0
  const grows = async (): Promise<void> => {
    for (let present = b!.metadata.image.topics.get('grows'); present?.id === topic.id; grown += 1) {
      await b!.metadata.addPartitions(present, [[2]])
      present = b!.metadata.image.topics.get('grows')
    }
  }
  await b!.metadata.waitFor(({ topics }) => topics.has('grows'), WAIT_MS)
  await Promise.all([grows(), a!.metadata.deleteTopic('grows', topic.id)])
  expect(a!.metadata.image.topics.has('grows')).toBe(false)
  expect(grown).toBeGreaterThan(0)
})

test('the controller completes 40 reassignments in one transaction once their new replicas are in sync', async () => {
  const [a] = await startCluster()
  const { metadata } = a!
  // The first 40 all belong to the first topic.
  for (const [name, count] of [
    ['moves', 45],
    ['moves too', 5],
  ] as const) {
    const assignment = Array.from({ length: count }, () => [1, 2])
    await metadata.createTopic({ name, assignment, configs })
  }
  const { image } = metadata
  const begun = [...image.topics.values()].flatMap((topic) =>
    topic.partitions.map((partition) => ({
      ...reassign(image, topic, partition, [3, 2])!,
      next: { leader: 1, leaderEpoch: 0, isr: [1, 2, 3] },
    })),
  )
  expect((await commitStates(image, begun, a!)).size).toBe(50)
  const partitions = (): PartitionImage[] =>
    [...metadata.image.topics.values()].flatMap((topic) => topic.partitions)
  const isMoved = (): boolean =>
    partitions().every(({ replicas, leader }) => replicas.join() === '3,2' && leader === 3)
  expect(await metadata.waitFor(isMoved, WAIT_MS)).toBe(true)
  // All states that one transaction writes have the same revision.
  const written = Map.groupBy(partitions(), ({ stateRevision }) => stateRevision)
  expect(Array.from(written.values(), (together) => together.length)).toEqual([40, 10])
  expect(metadata.image.topics.get('moves')!.partitions[0]).toMatchObject({
    removingReplicas: [],
    isr: [3, 2],
    leaderEpoch: 1,
  })
})

test('a change to a partition fails if another broker has changed it first', async () => {
  const [a, b] = await startCluster()
  const { partitions } = await a!.metadata.createTopic({ name: 't', assignment, configs })
  await b!.metadata.waitFor((image) => image.topics.has('t'), WAIT_MS)
  const next = { leader: 1, leaderEpoch: 0, isr: [1, 2] }
  expect(await a!.metadata.changePartition('t', partitions[0]!, next)).toBe(true)
  expect(a!.metadata.image.topics.get('t')!.partitions[0]!.isr).toEqual([1, 2])
  expect(await b!.metadata.changePartition('t', partitions[0]!, { ...next, isr: [1] })).toBe(false)
  expect(b!.metadata.image.topics.get('t')!.partitions[0]!.isr).toEqual([1, 2])
})

test('blocks of producer ids never overlap', async () => {
  const brokers = await startCluster()
  const blocks = await Promise.all(
    brokers.flatMap(({ metadata }) => [metadata.producerIdBlock(), metadata.producerIdBlock()]),
  )
  expect(blocks.map(({ first }) => first).toSorted((x, y) => x - y)).toEqual([
    0, 1000, 2000, 3000, 4000, 5000,
  ])
})

test('refuses to register the id of a live broker, and names its address', async () => {
  await startBroker(1)
  const second = await openMetadata()
  const registering = second.register({ id: 1, endpoints: [endpoint], rack: null }, 200)
  await expect(registering).rejects.toThrow('another broker with id 1 is alive at 127.0.0.1:9092')
})

test('when a broker stops, others take over its leaderships and the controller role', async () => {
  const [a, b, c] = await startCluster()
  await a!.metadata.createTopic({ name: 't', assignment, configs })
  expect(a!.metadata.image.controller?.brokerId).toBe(1)
  await a!.stop()
  const moved = await c!.metadata.waitFor(
    (image) => image.topics.get('t')?.partitions.every((p) => p.leader === 2 && !p.isr.includes(1)) ?? false,
    WAIT_MS,
  )
  expect(moved).toBe(true)
  expect(c!.metadata.image.topics.get('t')!.partitions.map((p) => p.leaderEpoch)).toEqual([1, 0])
  expect([b!.metadata.registration!.brokerId, 3]).toContain(c!.metadata.image.controller?.brokerId)
  expect(c!.metadata.image.controller?.epoch).toBe(2)
})

test('a broker that asks to shut down loses its leaderships before it stops', async () => {
  const [a, b] = await startCluster()
  await a!.metadata.createTopic({ name: 't', assignment, configs })
  await a!.metadata.registration!.requestShutdown()
  expect(
    await a!.metadata.waitFor(
      (image) => image.topics.get('t')!.partitions.every((p) => p.leader !== 1),
      WAIT_MS,
    ),
  ).toBe(true)
  const seen = b!.metadata.waitFor((image) => image.brokers.get(1)?.shuttingDown === true, WAIT_MS)
  expect(await seen).toBe(true)
})

test('a broker short of disk space leads no partition that another broker can lead', async () => {
  const [a, b] = await startCluster()
  const { registration } = a!.metadata
  const isLed = (topic: string): Promise<boolean> =>
    b!.metadata.waitFor(
      ({ topics }) => topics.get(topic)?.partitions.every(({ leader }) => leader !== 1) === true,
      WAIT_MS,
    )
  await a!.metadata.createTopic({ name: 't', assignment, configs })
  await registration!.setShortOfSpace(true)
  expect(await isLed('t')).toBe(true)
  const made = await b!.metadata.createTopic({ name: 'new', assignment, configs })
  expect(made.partitions.map(({ leader }) => leader)).not.toContain(1)
  await registration!.setShortOfSpace(false)
  expect(await b!.metadata.waitFor(({ brokers }) => !brokers.get(1)?.shortOfSpace, WAIT_MS)).toBe(true)
})

test('a broker whose lease ended registers again in a new epoch, and a controller is elected', async () => {
  const [a, b] = await startCluster()
  const { epoch } = a!.metadata.registration!
  const database = new EmbeddedDatabase(file)
  database.endLease(a!.metadata.registration!.lease!.id)
  database.close()
  expect(await b!.metadata.waitFor((image) => (image.brokers.get(1)?.epoch ?? 0) > epoch, WAIT_MS)).toBe(true)
  expect(await b!.metadata.waitFor((image) => image.controller?.epoch === 2, WAIT_MS)).toBe(true)
})

test('a single broker that lost its lease becomes the controller again', async () => {
  const a = await startBroker(1)
  const database = new EmbeddedDatabase(file)
  database.endLease(a.metadata.registration!.lease!.id)
  database.close()
  expect(await a.metadata.waitFor((image) => image.controller?.epoch === 2, WAIT_MS)).toBe(true)
  expect(a.metadata.image.controller?.brokerId).toBe(1)
})

test('listeners get the current image, then each change in order until they unsubscribe, even if another one throws', async () => {
  const [a] = await startCluster()
  const { metadata } = a!
  const calls: Parameters<ImageListener>[] = []
  metadata.subscribe(() => {
    throw new Error('a listener that fails')
  })
  const unsubscribe = metadata.subscribe((...call) => calls.push(call))
  await metadata.createTopic({ name: 't', assignment, configs })
  const images = calls.map(([image]) => image)
  expect(images.length).toBeGreaterThan(1)
  expect(images.at(-1)).toBe(metadata.image)
  expect(calls[0]![1].brokers).toEqual(new Set([1, 2, 3]))
  // Each call also gets the image of the call before.
  expect(calls.slice(1).map(([, , previous]) => previous)).toEqual(images.slice(0, -1))
  unsubscribe()
  const { revision } = metadata.image
  await metadata.producerIdBlock()
  expect(await metadata.waitFor((image) => image.revision > revision, WAIT_MS)).toBe(true)
  expect(calls).toHaveLength(images.length)
})
