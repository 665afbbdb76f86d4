/** What only our share tools have. tests/cli/scripts/share-groups.ts has the rest. */
import { randomBytes } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import {
  alterConfigs,
  deleteRecords,
  deleteTopics,
  Producer,
  type ProducerRecord,
  Reject,
} from '../../../client/api.ts'
import { allChecked } from '../../../client/errors.ts'
import { MarkDeadLetters } from '../../../common/protocol/queues.ts'
import { TRACE_TOPIC } from '../../../common/share-groups.ts'
import { numbers } from '../../client/producer/scene.ts'
import { Scene } from '../../client/share/scene.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { type Output, runOurs, type ToolContext } from '../harness/in-process.ts'

const keys = tempFolder()('keys')
beforeAll(() => {
  mkdirSync(keys)
  writeFileSync(`${keys}/main.key`, randomBytes(32).toString('base64'))
})
const scene = new Scene(1, {
  'encryption.keys.dir': keys,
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

const listed = async (group: string, more = '') =>
  JSON.parse(
    (await run(`kafka-share-groups --dead-letters --group ${group} --output json ${more}`.trim())).stdout,
  ) as {
    waiting: number
    deleted: number
    letters: { letter: string; offset: number; error: string | null }[]
  }

async function waiting(group: string): Promise<number[]> {
  const list = await listed(group)
  expect(list.waiting).toBe(list.letters.length)
  return list.letters.map(({ offset }) => offset)
}

async function obey(stderr: string): Promise<void> {
  const lines = [...stderr.matchAll(/run kafka-share-groups with: (.*)/g)]
  expect(lines).not.toEqual([])
  for (const [, options] of lines) expect((await run(`kafka-share-groups ${options}`)).code).toBe(0)
}

/** A worker rejects all jobs with this error. */
async function failWith(name: string, error: string): Promise<void> {
  const worker = scene.consumer(name)
  const working = worker.work(name, { concurrency: 10 }, () => Promise.reject(new Reject(error)))
  await scene.drained(name)
  await worker.close()
  await working
}

describe('a group without a dead-letter topic', () => {
  test('leaves a trace without payload and error, from which each group gets only its own jobs back', async () => {
    const copies = { 'errors.deadletterqueue.copy.record.enable': 'true' }
    const [one, other] = [await scene.queue(['secret-a'], copies), await scene.queue(['secret-b'])]
    for (const name of [one, other]) await failWith(name, 'secret-error')
    await scene.write(one, ['secret-c'])
    await failWith(one, 'secret-error')
    const trace = await recordsOf(TRACE_TOPIC, 0)
    expect(trace.filter((line) => line.includes(`group:${one},`))).toHaveLength(2)
    expect(trace.join()).not.toContain('secret')
    expect([(await waiting(one)).length, (await waiting(other)).length]).toEqual([2, 1])

    expect((await redrive(one)).code).toBe(0)
    expect([await recordsOf(one, 2), await recordsOf(other, 1)]).toEqual([
      ['secret-a secret-a', 'secret-c secret-c'],
      [],
    ])
    expect([(await waiting(one)).length, (await waiting(other)).length]).toEqual([0, 1])
    await expect(send({ topic: TRACE_TOPIC, value: 'forged' })).rejects.toThrow('written by the brokers only')
    expect((await run(`kafka-configs --describe --topic ${TRACE_TOPIC}`)).stdout).toContain('retention.ms=-1')
  })

  test('lets an operator free the space of the trace, which only a group with waiting letters notices', async () => {
    const [kept, done] = [await scene.queue(['a']), await scene.queue(['b'])]
    for (const name of [kept, done]) await reject(name, 1)
    await redrive(done)
    allChecked(await deleteRecords(scene.cluster, [{ topic: TRACE_TOPIC, partition: 0, offset: -1 }]))
    expect([(await listed(kept)).deleted, (await listed(done)).deleted]).toEqual([1, 0])
  })

  test('keeps those letters when it gets a topic', async () => {
    const name = await scene.queue(['early'])
    await reject(name, 1)
    await queue('later', [])
    await scene.configure(name, { 'errors.deadletterqueue.topic.name': 'dlq.later' })
    await scene.write(name, ['late'])
    await reject(name, 1)
    await redrive(name)
    expect((await recordsOf(name, 2)).sort()).toEqual(['early early', 'late late'])
  })
})

describe('the letters that wait', () => {
  test('are listed with their errors, which cannot steer the terminal', async () => {
    await queue('told', ['a', 'b'])
    await failWith('told', 'No address.\n\u001b[2J')
    expect((await listed('told')).letters).toMatchObject(
      [0, 1].map((offset) => ({ offset, error: expect.stringContaining('No address.') })),
    )
    const { stdout } = await run('kafka-share-groups --dead-letters --group told --max-letters 1')
    expect(stdout).toMatch(
      /\ndlq.told:0:0 +\S+Z +told:0:\d +1 +.*No address. \[2J\s+These are 1 of 2 letters/,
    )
    await redrive('told')
    expect((await recordsOf('told', 2)).sort()).toEqual(['a a', 'b b'])
  })

  test('have no error if that would reveal the content of an encrypted topic', async () => {
    await queue('clear', [])
    const settings = { 'errors.deadletterqueue.topic.name': 'dlq.clear' }
    await scene.queue(['card number'], settings, { name: 'sealed', configs: { 'encryption.key': 'main' } })
    await failWith('sealed', 'bad card number')
    expect(await recordsOf('dlq.clear', 0)).toEqual([expect.not.stringContaining('card number')])
    await redrive('sealed')
    expect(await recordsOf('sealed', 1)).toEqual(['card number card number'])
  })

  test('keep their copy rather than their error, if only one fits', async () => {
    const configs = { 'errors.deadletterqueue.group.enable': 'true', 'max.message.bytes': '700' }
    await scene.topic({ name: 'dlq.tight', configs })
    await queue('narrow', ['a'], { letters: 'dlq.tight' })
    await failWith('narrow', randomBytes(600).toString('base64'))
    expect((await listed('narrow')).letters).toMatchObject([{ isCopy: true, error: null }])
  })

  test('are sent back or dismissed one by one, and the bookmark is no group', async () => {
    await queue('single', ['a', 'b', 'c', 'd', 'e'])
    await reject('single', 5)
    expect((await redrive('single', '--letter dlq.single:0:3 --execute')).code).toBe(0)
    expect((await redrive('single', '--letter dlq.single:0:3 --execute')).stderr).toContain(
      'is not a waiting letter',
    )
    const dismiss = 'kafka-share-groups --dismiss --group single'
    await run(`${dismiss} --letter dlq.single:0:1 --execute`)
    expect((await run(dismiss)).stdout).toContain('would dismiss 3 dead letters')
    expect(await waiting('single')).toEqual([0, 2, 4])
    await redrive('single')
    expect(await recordsOf('single', 5)).toEqual(['d d', 'a a', 'c c', 'e e'])
    for (const line of ['--list', '--describe --all-groups'])
      expect((await run(`kafka-share-groups ${line}`)).stdout).not.toContain('single.redrive')

    await reject('single', 4)
    await run(`${dismiss} --execute`)
    expect(await waiting('single')).toEqual([])
    await run(
      'kafka-share-groups --reset-offsets --group single.redrive --topic dlq.single --to-offset 7 --execute',
    )
    expect(await waiting('single')).toEqual([7, 8])
  })

  test('are sent once by runs at the same time', async () => {
    await queue('race', numbers(1200))
    await reject('race', 1200)
    const runs = await Promise.all([1, 2, 3].map(() => redrive('race')))
    expect(runs.map(({ code }) => code)).toEqual([0, 0, 0])
    expect((await recordsOf('race', 1200)).sort()).toEqual(
      numbers(1200)
        .map((n) => `${n} ${n}`)
        .sort(),
    )
  })

  test('stay while a killed run has its claim, and a reset of the bookmark ends that claim', async () => {
    await queue('claimed', ['a'])
    await reject('claimed', 1)
    const entries = [{ groupId: 'claimed', topic: 'dlq.claimed', partition: 0, token: 'killed', done: null }]
    await scene.cluster.requestAny(MarkDeadLetters, { entries })
    expect(await redrive('claimed', '--execute --timeout 1000')).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/Somebody else is sending .* try again in \d+ s/),
    })
    expect(await recordsOf('claimed', 1)).toEqual([])
    await run(
      'kafka-share-groups --reset-offsets --group claimed.redrive --all-topics --to-earliest --execute',
    )
    expect((await redrive('claimed')).code).toBe(0)
  })

  test('are reported once if a purge has deleted them', async () => {
    await queue('purged', ['a', 'b', 'c', 'd'])
    await reject('purged', 4)
    await redrive('purged', '--letter dlq.purged:0:1 --execute')
    await deleteRecords(scene.cluster, [{ topic: 'dlq.purged', partition: 0, offset: 3 }])
    expect(await listed('purged')).toMatchObject({ waiting: 1, deleted: 2 })
    for (const more of ['--dry-run', '--execute'])
      expect(await redrive('purged', more)).toMatchObject({
        code: 1,
        stderr: expect.stringContaining('deleted 2 dead letters in dlq.purged-0'),
      })
    expect((await redrive('purged')).code).toBe(0)
    expect(await recordsOf('purged', 4)).toEqual(['b b', 'd d'])
  })

  test('in a shared topic, only their own group has lost them', async () => {
    await queue('owner', ['a'])
    await queue('guest', [], { letters: 'dlq.owner' })
    await reject('owner', 1)
    await waiting('owner')
    await deleteRecords(scene.cluster, [{ topic: 'dlq.owner', partition: 0, offset: 1 }])
    expect([(await listed('owner')).deleted, (await listed('guest')).deleted]).toEqual([1, 0])
  })
})

test('letters still wait when their group names another topic, or none', async () => {
  await queue('moved', ['first'])
  await reject('moved', 1)
  await scene.configure('moved', { 'errors.deadletterqueue.topic.name': '' })
  await scene.write('moved', ['second'])
  await reject('moved', 1)
  expect((await listed('moved')).waiting).toBe(2)
  await redrive('moved')
  expect((await recordsOf('moved', 2)).sort()).toEqual(['first first', 'second second'])
})

test('a user who may not read a queue can pause it, but cannot take its letters', async () => {
  const acl = (how: string, what: string) => run(`kafka-acls --${how}-principal User:ANONYMOUS ${what}`)
  await queue('private', ['secret'])
  await scene.topic({ name: 'dlq.mine', configs: { 'errors.deadletterqueue.group.enable': 'true' } })
  const worker = scene.subscriber('private')
  await worker.poll()
  await acl('add --allow', '--operation All --cluster')
  await acl('add --deny', '--operation AlterConfigs --cluster')
  await acl('add --allow', '--operation Describe --topic private')
  const divert = () =>
    run('kafka-configs --alter --group private --add-config errors.deadletterqueue.topic.name=dlq.mine')
  expect(await divert()).toMatchObject({ code: 1, stderr: expect.stringContaining('private') })
  await acl('add --allow', '--operation Read --topic private')
  expect((await divert()).code).toBe(0)
  await acl('add --deny', '--operation All --topic private')
  expect((await run('kafka-share-groups --pause --group private')).code).toBe(0)
  await acl('remove --force --deny', '--operation AlterConfigs --cluster')
})

test('--pause holds the jobs until --resume, and refuses a mistyped group', async () => {
  const name = await scene.queue(['a'])
  const worker = scene.subscriber(name)
  expect(await worker.poll({ timeoutMs: 30_000 })).toHaveLength(1)
  await worker.commit()
  expect((await run(`kafka-share-groups --pause --group ${name}`)).code).toBe(0)
  expect((await run(`kafka-share-groups --describe --group ${name}`)).stderr).toContain('is paused')
  await scene.write(name, ['b'])
  expect(await worker.poll({ timeoutMs: 500 })).toEqual([])
  expect((await run(`kafka-share-groups --resume --group ${name}`)).code).toBe(0)
  expect(await worker.poll({ timeoutMs: 30_000 })).toHaveLength(1)
  expect((await run('kafka-share-groups --pause --group mistyped')).code).toBe(1)
})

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
        deleted: 0,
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
    expect(await waiting('old')).toEqual([0, 2])
    await obey(stderr)
    expect((await redrive('old')).code).toBe(0)
    expect(await recordsOf('old', 2)).toEqual(['b b'])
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

  test('keeps a letter whose record the topic refuses, and sends the others once', async () => {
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
        stderr: expect.stringContaining(
          'offset 0 of dlq.small-0 cannot be sent back, because its topic refuses',
        ),
      })
    await limit('5000')
    expect((await redrive('small')).code).toBe(0)
    expect(await recordsOf('small', 2)).toEqual(['b b', `${large} ${large}`])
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

  test('sends a record that fits only when compressed, and says how to dismiss one that does not fit', async () => {
    const values = [randomBytes(600).toString('hex'), 'x'.repeat(5000)]
    await queue('packed', values)
    await reject('packed', 2)
    await run('kafka-configs --alter --topic packed --add-config max.message.bytes=500')
    await obey((await redrive('packed')).stderr)
    expect((await redrive('packed')).code).toBe(0)
    expect(await recordsOf('packed', 2)).toEqual([`${values[1]} ${values[1]}`])
  })

  test('sends a record that fits only when it is not compressed', async () => {
    await queue('dense', [])
    await send({ topic: 'dense', value: randomBytes(1000) })
    await reject('dense', 1)
    await run('kafka-configs --alter --topic dense --add-config max.message.bytes=1075')
    expect([(await redrive('dense')).code, await waiting('dense')]).toEqual([0, []])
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
      stdout: '',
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
    ['--group plain --letter 7', 'TOPIC:PARTITION:OFFSET'],
    ['--group plain', 'There is no share group plain'],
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
      partitions: [{ startOffset: 1, lag: 1, failedDeliveries: 0 }],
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
