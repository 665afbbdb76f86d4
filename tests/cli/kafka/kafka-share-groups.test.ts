/** What only our share tools have. tests/cli/scripts/share-groups.ts has the rest. */
import { randomBytes } from 'node:crypto'
import {
  alterConfigs,
  deleteRecords,
  deleteTopics,
  Producer,
  type ProducerRecord,
} from '../../../client/api.ts'
import { numbers } from '../../client/producer/scene.ts'
import { Scene } from '../../client/share/scene.ts'
import { type Output, runOurs, type ToolContext } from '../harness/in-process.ts'

const scene = new Scene(1, {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'allow.everyone.if.no.acl.found': 'true',
})

function run(line: string, context?: ToolContext): Promise<Output> {
  return runOurs(`${line} --bootstrap-server ${scene.brokers.bootstrap[0]}`, context)
}

const redrive = (group: string, more = '--execute', context?: ToolContext): Promise<Output> =>
  run(`kafka-share-groups --redrive --group ${group} ${more}`, context)

async function send(record: ProducerRecord): Promise<void> {
  const producer = new Producer(scene.cluster)
  await producer.send(record)
  await producer.close()
}

/** Makes a queue whose dead letters go to `letters`. */
async function queue(
  name: string,
  values: readonly string[],
  { copy = true, letters = `dlq.${name}` } = {},
): Promise<void> {
  if (letters === `dlq.${name}`)
    await scene.topic({ name: letters, configs: { 'errors.deadletterqueue.group.enable': 'true' } })
  const settings = {
    'errors.deadletterqueue.topic.name': letters,
    'errors.deadletterqueue.copy.record.enable': String(copy),
  }
  await scene.queue(values, settings, { name })
}

async function reject(name: string, count: number): Promise<void> {
  await run(`kafka-console-share-consumer --topic ${name} --group ${name} --max-messages ${count} --reject`)
  await scene.drained(name)
}

/** The headers, the key and the value of each record from this offset on. */
async function recordsOf(topic: string, offset: number): Promise<string[]> {
  const { stdout } = await run(
    `kafka-console-consumer --topic ${topic} --partition 0 --offset ${offset} --exit-at-end --formatter-property print.headers=true --formatter-property print.key=true`,
  )
  return stdout
    .split('\n')
    .slice(0, -1)
    .map((line) => line.replace('NO_HEADERS\t', '').replaceAll('\t', ' '))
}

describe('--redrive', () => {
  test.each([true, false])(
    'sends each record back once, and only with --execute (copies: %s)',
    async (copy) => {
      const name = `copy-${copy}`
      await queue(name, ['a'], { copy })
      await send({ topic: name, value: null, headers: { trace: '7', '__dlq.errors.topic': 'other' } })
      await reject(name, 2)
      const dry = await redrive(name, '')
      expect(dry).toMatchObject({
        code: 0,
        stderr: expect.stringContaining(`Every group that reads ${name} gets`),
      })
      expect(dry.stdout).toMatch(
        new RegExp(`${name} +dlq.${name} +${name} +2\n\nNothing was sent.*--execute`),
      )
      expect(await recordsOf(name, 2)).toEqual([])
      expect((await run('kafka-share-groups --list')).stdout).not.toContain(`${name}.redrive`)

      expect(JSON.parse((await redrive(name, '--execute --output json')).stdout)).toEqual({
        executed: true,
        groupId: name,
        deadLetterTopic: `dlq.${name}`,
        topics: [{ topic: name, records: 2 }],
        skipped: 0,
      })
      expect(await redrive(name)).toMatchObject({
        code: 0,
        stdout: expect.stringContaining('No dead letter'),
        stderr: '',
      })
      expect(await recordsOf(name, 2)).toEqual(['a a', 'trace:7 null null'])

      await reject(name, 2)
      await redrive(name)
      expect(await recordsOf(name, 4)).toEqual(['a a', 'trace:7 null null'])
      expect(await recordsOf(`dlq.${name}`, 0)).toHaveLength(4)
    },
  )

  test('finds the originals of many letters in several partitions', async () => {
    await scene.topic({
      name: 'dlq.many',
      partitions: 2,
      configs: { 'errors.deadletterqueue.group.enable': 'true' },
    })
    await scene.queue(
      numbers(2500),
      { 'errors.deadletterqueue.topic.name': 'dlq.many' },
      { name: 'many', partitions: 3 },
    )
    await reject('many', 2500)
    expect((await redrive('many')).code).toBe(0)
    const { stdout } = await run('kafka-console-share-consumer --topic many --group many --max-messages 2500')
    expect(stdout.trim().split('\n').sort()).toEqual(numbers(2500).sort())
    await scene.drained('many')
  })

  test('leaves the letters of other groups to their own runs', async () => {
    await queue('first', ['a'])
    await queue('second', ['b'], { letters: 'dlq.first' })
    for (const name of ['second', 'first']) await reject(name, 1)
    await redrive('first')
    expect([await recordsOf('first', 1), await recordsOf('second', 1)]).toEqual([['a a'], []])
    await redrive('second')
    expect(await recordsOf('second', 1)).toEqual(['b b'])
  })

  test('names each letter that has no record, and sends the others', async () => {
    await queue('old', ['a', 'b'], { copy: false })
    await reject('old', 2)
    await deleteRecords(scene.cluster, [{ topic: 'old', partition: 0, offset: 1 }])
    await send({ topic: 'dlq.old', value: 'x', headers: { '__dlq.errors.group': 'old' } })
    const { code, stderr } = await redrive('old')
    expect(code).toBe(1)
    expect(stderr).toMatch(/offset 0 of dlq.old-0 cannot be sent back.* no longer has offset 0 of old-0/)
    expect(stderr).toMatch(/offset 2 of dlq.old-0 cannot be sent back, because its headers/)
    expect(await recordsOf('old', 2)).toEqual(['b b'])
    expect((await redrive('old')).code).toBe(0)
  })

  test('does not create a deleted topic again', async () => {
    await queue('gone', ['a'])
    await reject('gone', 1)
    await deleteTopics(scene.cluster, ['gone'])
    expect(await redrive('gone')).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('gone-0 no longer exists'),
    })
  })

  test('stops at a record that the topic refuses, and goes on from there', async () => {
    const large = randomBytes(600).toString('hex')
    const limit = (value: string) =>
      alterConfigs(scene.cluster, [
        { type: 'topic', name: 'small', changes: [{ name: 'max.message.bytes', operation: 'set', value }] },
      ])
    await queue('small', [large, 'b'])
    await reject('small', 2)
    await limit('500')
    for (const _ of [1, 2])
      expect(await redrive('small')).toMatchObject({
        code: 1,
        stderr: expect.stringContaining('offset 0 of dlq.small-0 was not sent back'),
      })
    await limit('5000')
    expect((await redrive('small')).code).toBe(0)
    expect(await recordsOf('small', 2)).toEqual([`${large} ${large}`, 'b b'])
  })

  test('takes no record of a topic that was created again for the original', async () => {
    await queue('again', ['failed'], { copy: false })
    await reject('again', 1)
    await deleteTopics(scene.cluster, ['again'])
    await scene.queue(['innocent'], {}, { name: 'again' })
    expect(await redrive('again')).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('again was created again'),
    })
    expect(await recordsOf('again', 1)).toEqual([])
  })

  test('sends a record that fits only when compressed, and says how to skip one that does not fit', async () => {
    const values = [randomBytes(600).toString('hex'), 'x'.repeat(5000)]
    await queue('packed', values)
    await reject('packed', 2)
    await run('kafka-configs --alter --topic packed --add-config max.message.bytes=500')
    const [, skip] = /run kafka-share-groups with: (.*)/.exec((await redrive('packed')).stderr)!
    expect((await run(`kafka-share-groups ${skip}`)).code).toBe(0)
    expect((await redrive('packed')).code).toBe(0)
    expect(await recordsOf('packed', 2)).toEqual([`${values[1]} ${values[1]}`])
  })

  test('sends nothing that it cannot note, and needs only the permissions that the manual names', async () => {
    const allow = (what: string) =>
      run(`kafka-acls --add --allow-principal User:ANONYMOUS --operation ${what}`)
    await queue('guarded', ['a'], { copy: false })
    await reject('guarded', 1)
    await allow('DescribeConfigs --group guarded')
    await allow('Read --topic guarded --topic dlq.guarded')
    await allow('Write --topic guarded')
    await allow('Describe --group guarded.redrive')
    expect(await redrive('guarded')).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('guarded.redrive'),
    })
    await allow('Read --group guarded.redrive')
    expect((await redrive('guarded')).code).toBe(0)
    expect(await recordsOf('guarded', 1)).toEqual(['a a'])
  })

  test('loses no letter at Ctrl+C', async () => {
    await queue('stopped', ['a'])
    await reject('stopped', 1)
    expect((await redrive('stopped', '--execute', { signal: AbortSignal.abort() })).code).toBe(1)
    await redrive('stopped')
    expect(await recordsOf('stopped', 1)).toEqual(['a a'])
  })

  test.each([
    ['--group plain', 'does not have the setting errors.deadletterqueue.topic.name'],
    ['--execute', 'takes the option: [group]'],
    ['--group plain --topic jobs', 'can\'t be used with option "[topic]"'],
  ])('refuses %s', async (options, message) => {
    expect(await run(`kafka-share-groups --redrive ${options}`)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining(message),
    })
  })
})

test('--output json has what the tables lack, and a failure exits with 1', async () => {
  const name = await scene.queue(['a', 'b'])
  const taken = await run(
    `kafka-console-share-consumer --topic ${name} --group ${name} --max-messages 1 --reject --output json`,
  )
  expect(JSON.parse(taken.stdout)).toMatchObject({ value: 'a', deliveryCount: 1 })
  expect(
    JSON.parse((await run(`kafka-share-groups --describe --group ${name} --output json`)).stdout),
  ).toMatchObject([
    {
      groupId: name,
      state: 'Empty',
      partitions: [{ startOffset: 1, lag: 1, discarded: 1, failedDeliveries: 0 }],
    },
  ])
  const measured = await run(
    `kafka-share-consumer-perf-test --topic ${name} --group ${name} --num-records 1 --output json`,
  )
  expect(JSON.parse(measured.stdout)).toMatchObject({ records: 1, bytes: 2 })
  expect(await run('kafka-share-groups --describe --group absent --output json')).toMatchObject({
    code: 1,
    stdout: '',
  })
})
