/** One quick case for each guard against lost or wrong results. The heavy suites test them under faults. */
import { LATEST, listGroupOffsets, listOffsets } from '../../../client/api.ts'
import { StreamsBuilder } from '../../../streams/api.ts'
import { writeAborted } from '../../support/aborted-records.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { built, Scene } from './scene.ts'

const scene = new Scene()

async function copying(outputSettings = {}) {
  const [input, output] = [await scene.topic('in'), await scene.topic('out', 1, outputSettings)]
  const builder = new StreamsBuilder()
  builder.stream(input).to(output)
  return { input, output, topology: builder.build() }
}

test.each(['exactly_once_v2', 'at_least_once'] as const)(
  '%s: aborted input is not processed',
  async (guarantee) => {
    const { input, output, topology } = await copying()
    await writeAborted(scene.cluster, { topic: input, value: '1' })
    await scene.write(input, [{ value: '2' }])
    await scene.start({ 'processing.guarantee': guarantee }, topology)
    expect(await scene.values(output, 1)).toEqual(['2'])
  },
)

test('a topology without stores writes each result once, although its first process fails before a commit', async () => {
  const [input, output] = [await scene.topic('in'), await scene.topic('out')]
  const copy = (failing: string) =>
    built((b) =>
      b
        .stream(input)
        .peek((value) => {
          if (value === failing) throw new Error('planned')
        })
        .to(output),
    )
  await scene.write(input, [{ value: 'a' }])
  const first = await scene.start({ 'commit.interval.ms': 30_000 }, copy('b'))
  const end = { topic: output, partition: 0, timestamp: LATEST }
  await waitUntil(
    async () => (await listOffsets(scene.cluster, [end])).some((one) => !one.error && one.offset > 0),
    'the result is in the log',
  )
  await scene.write(input, [{ value: 'b' }])
  await expect(first.ended).rejects.toThrow('planned')
  await scene.start({}, copy('none'))
  expect(await scene.values(output, 2)).toEqual(['a', 'b'])
})

test('aborted records of a changelog are not restored', async () => {
  const tally = await scene.tally(1)
  const first = await scene.start()
  await tally.write('a')
  await tally.counted()
  await first.close()
  await writeAborted(scene.cluster, { topic: `${scene.name}-counts-changelog`, key: 'a', value: null })
  const second = await scene.start({ 'state.dir': scene.newPath('empty') })
  expect(second.store('counts').get('a')).toBe(1)
})

test('an offset is not committed before the broker has taken the result', async () => {
  const { input, topology } = await copying({ 'max.message.bytes': '100' })
  await scene.write(input, [{ value: JSON.stringify('x'.repeat(200)) }])
  const config = { 'processing.guarantee': 'at_least_once', 'linger.ms': 5000 } as const
  expect(await scene.failureOf(config, topology)).toContain('cannot be written')
  expect((await listGroupOffsets(scene.cluster, scene.name)).filter(({ offset }) => offset > 0)).toEqual([])
})

test('close commits the updates that a table still holds', async () => {
  const tally = await scene.tally(1)
  const streams = await scene.start({
    'processing.guarantee': 'at_least_once',
    'commit.interval.ms': 600_000,
  })
  await tally.write('a a a')
  await waitUntil(() => streams.store('counts').get('a') === 3, 'the store has the count')
  await streams.close()
  await tally.counted()
  expect(tally.seen.get('a')).toEqual([3])
})
