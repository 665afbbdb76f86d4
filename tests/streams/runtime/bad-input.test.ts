import { readFileSync, writeFileSync } from 'node:fs'

import { Consumer, createPartitions, deleteRecords, deleteTopics } from '../../../client/api.ts'
import { json, StreamsBuilder, type StreamsConfig, type Topology } from '../../../streams/api.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { Scene } from './scene.ts'
import { type Tally, wordCount } from './word-count.ts'

const scene = new Scene()
const internalTopics = (): string[] =>
  ['changelog', 'repartition'].map((kind) => `${scene.name}-counts-${kind}`)

async function count(tally: Tally, line: string, config?: Partial<StreamsConfig>): Promise<Tally> {
  await tally.write(line)
  const streams = await scene.start(config)
  await tally.counted()
  await streams.close()
  return tally
}

describe('records', () => {
  test('a record that does not decode stops each start, until it gets a dead letter', async () => {
    const [input, out, deadLetter] = [
      await scene.topic('in', 2),
      await scene.topic('out'),
      `${scene.name}.dead`,
    ]
    await scene.write(
      input,
      ['1', '{"half', '3'].map((value) => ({ value, partition: 1 })),
    )
    const builder = new StreamsBuilder()
    builder.stream(input, { value: json<number>() }).to(out)
    for (let start = 0; start < 2; start++)
      expect(await scene.failureOf({}, builder.build())).toMatch(
        `The value does not decode at topic ${input}, partition 1, offset 1:`,
      )
    await scene.start({ onError: { deadLetter } }, builder.build())
    expect(await scene.values(out, 2)).toEqual(['1', '3'])
    expect(await scene.values(deadLetter, 1)).toEqual(['{"half'])
  })

  test.each(['exactly_once_v2', 'at_least_once'] as const)(
    '%s: a result that the broker refuses is never passed over',
    async (guarantee) => {
      const [input, out] = [
        await scene.topic('in'),
        await scene.topic('out', 1, { 'max.message.bytes': '1000' }),
      ]
      await scene.write(input, [{ value: 'x'.repeat(2000) }])
      const builder = new StreamsBuilder()
      builder.stream(input).to(out)
      for (let start = 0; start < 2; start++)
        expect(await scene.failureOf({ 'processing.guarantee': guarantee }, builder.build())).toMatch(
          `MESSAGE_TOO_LARGE: A record for topic ${out}`,
        )
    },
  )

  test('records that retention has deleted are skipped only by choice', async () => {
    const tally = await count(await scene.tally(1), 'a')
    await tally.write('lost', 'b')
    await deleteRecords(scene.cluster, [{ topic: `${scene.name}.lines`, partition: 0, offset: 2 }])
    expect(await scene.failureOf()).toMatch(
      /lines-0 has no offset 1\..*set consumer.auto.offset.reset to earliest/,
    )
    await scene.start({ 'auto.offset.reset': 'earliest' })
    expect(await scene.values(`${scene.name}.counts`, 2)).toEqual(['a 1', 'b 1'])
  })
})

describe('topics', () => {
  test('a missing input topic is named', async () => {
    expect(await scene.failureOf()).toMatch(
      `The input topic ${scene.name}.lines does not exist. Create it first`,
    )
  })

  test('the topics of a join need the same number of partitions', async () => {
    const [a, b] = [await scene.topic('a', 2), await scene.topic('b', 3)]
    const builder = new StreamsBuilder()
    builder.stream(a).join(builder.table(b))
    await expect(scene.start({}, builder.build())).rejects.toThrow(
      `not co-partitioned: ${a} has 2 partitions, ${b} has 3 partitions.`,
    )
  })

  test('more partitions under a store end the application', async () => {
    const topic = await scene.topic('table')
    const builder = new StreamsBuilder()
    builder.table(topic, { store: 'table' })
    await scene.write(topic, [{ key: 'k', value: 'v' }])
    const failure = (await scene.start({}, builder.build())).ended.catch(String)
    await createPartitions(scene.cluster, [{ name: topic, count: 2 }])
    expect(await failure).toContain(
      `has 1 partitions, and needs 2, because the input of store table (${topic}) has that many now`,
    )
    await scene.follow((await failure)!)
    const table = (await scene.start({}, builder.build())).store('table')
    await waitUntil(() => table.get('k') === 'v', 'the table is built again')
  })

  test('an input topic that is made again ends the application, and the next start reads all of it', async () => {
    const tally = await count(await scene.tally(1), 'a')
    const failure = (await scene.start()).ended.catch(String)
    await deleteTopics(scene.cluster, [`${scene.name}.lines`])
    await scene.write(await scene.topic('lines'), [{ value: 'b' }, { value: 'c' }])
    expect(await failure).toMatch(/\.lines.* (deleted|made again|recreated)/)
    await scene.start()
    await waitUntil(() => tally.seen.has('c'), 'the last word is counted')
    expect(Object.fromEntries(tally.latest)).toEqual({ a: 1, b: 1, c: 1 })
  })

  test('a deleted changelog is refused, and after a reset the old file does not count', async () => {
    await count(await scene.tally(1), 'a a')
    await deleteTopics(scene.cluster, internalTopics())
    const failure = await scene.failureOf()
    expect(failure).toMatch('was deleted, and it had the state of store counts')
    await scene.follow(failure)
    const streams = await scene.start()
    await waitUntil(() => streams.status().processed === 3, 'the line is counted again')
    expect(streams.store('counts').get('a')).toBe(2)
  })

  test('a group with other members is explained', async () => {
    await (await scene.tally(1)).write('a')
    const other = new Consumer(scene.cluster, {
      groupId: scene.name,
      autoOffsetReset: 'earliest',
      autoCommit: false,
    })
    other.subscribe([`${scene.name}.lines`])
    await other.poll()
    const starting = scene.start()
    await waitUntil(() => scene.warnings.length > 0, 'it warns')
    await Promise.all([other.close(), starting])
    expect(scene.warnings).toEqual([expect.stringMatching(/members of another kind.*Waiting for up to 60 s/)])
  })
})

describe('a changed topology', () => {
  test('a store with another name is refused until its old topics are deleted', async () => {
    await count(await scene.tally(1), 'a')
    const changed = wordCount(scene.name, 'sums')
    expect(await scene.failureOf({ 'state.dir': scene.newPath('empty') }, changed)).toMatch(
      /Store sums would start empty, and nothing would read .*-counts-changelog/,
    )
    await deleteTopics(scene.cluster, internalTopics())
    await scene.start({}, changed)
    expect(scene.warnings).toEqual([expect.stringContaining('Store sums is new and starts empty')])
  })

  test('windows of another size are refused, also without the file, and the former size starts again', async () => {
    const topic = await scene.topic('in')
    const windowsOf = (size: number): Topology => {
      const builder = new StreamsBuilder()
      builder.stream(topic).groupByKey().window({ size, grace: 0 }).count('windows')
      return builder.build()
    }
    await scene.write(topic, [{ key: 'k', value: '' }])
    const streams = await scene.start({}, windowsOf(10))
    await waitUntil(() => streams.status().processed === 1, 'the record is counted')
    await streams.close()
    const elsewhere = { 'state.dir': scene.newPath('empty') }
    expect(await scene.failureOf(elsewhere, windowsOf(20))).toMatch(
      new RegExp(`expects windows of 20 ms in store windows.* --input-topics ${topic}$`),
    )
    expect([...(await scene.start(elsewhere, windowsOf(10))).store('windows').all()]).toHaveLength(1)
  })

  test('a repartition topic may change its name once it is read to its end', async () => {
    const [input, out] = [await scene.topic('in'), await scene.topic('out')]
    const config = { 'processing.guarantee': 'at_least_once' } as const
    const through = (name: string): Topology => {
      const builder = new StreamsBuilder()
      builder.stream(input).repartition({ name }).to(out)
      return builder.build()
    }
    for (const [index, value] of ['first', 'second'].entries()) {
      await scene.write(input, [{ key: 'k', value }])
      const streams = await scene.start(config, through(value))
      await scene.read(out, index + 1)
      await streams.close()
    }
    await scene.write(`${scene.name}-second-repartition`, [{ key: 'k', value: 'unread' }])
    expect(await scene.failureOf(config, through('third'))).toMatch(
      `nothing would read ${scene.name}-second-repartition.`,
    )
  })
})

describe('the state folder', () => {
  test.each<[string, (bytes: Buffer) => Buffer]>([
    ['other content', () => Buffer.from('no database'.repeat(100))],
    ['a lost end', (bytes) => bytes.subarray(0, 5000)],
    ['a page of zeros', (bytes) => bytes.fill(0, bytes.length - 4096)],
    ['a wrong count', (bytes) => bytes.fill(9, bytes.indexOf('apple') + 12, bytes.indexOf('apple') + 13)],
  ])('a file with %s is restored', async (_, damaged) => {
    const tally = await count(await scene.tally(1), 'apple apple')
    const folder = `${scene.stateDir}/${scene.name}/process-1`
    writeFileSync(`${folder}/1_0.sqlite`, damaged(readFileSync(`${folder}/1_0.sqlite`)))
    for (const name of ['lock', 'process.json']) writeFileSync(`${folder}/${name}`, 'damaged')
    await count(tally, 'apple')
    expect(tally.latest).toEqual(tally.written)
    expect(scene.warnings).toEqual([
      expect.stringContaining(`Store counts of task 1_0 is damaged in ${folder}/1_0.sqlite`),
    ])
  })

  test('a file that may have missed a tombstone is restored, and an old file that has missed nothing stays', async () => {
    const tally = await count(await scene.tally(1), 'a', { 'topic.delete.retention.ms': 1 })
    await count(tally, 'a')
    expect(scene.warnings).toEqual([])
    await count(tally, 'a', { 'state.dir': scene.newPath('elsewhere') })
    await count(tally, 'a')
    expect(tally.gapsAndRepeats).toEqual([])
    expect(scene.warnings).toEqual([
      expect.stringContaining('restored from the beginning. The file is older than the delete.retention.ms'),
    ])
  })

  test('a folder that cannot be made is named', async () => {
    writeFileSync(scene.stateDir, '')
    expect(await scene.failureOf()).toMatch(`cannot be kept in ${scene.stateDir}/${scene.name}: ENOTDIR`)
  })
})
