/** A standby cluster: its Connect workers, and the steps of docs/runbooks/fail-over.md. */
import { readFileSync } from 'node:fs'

import { GUARDED } from '../../common/schemas-topic.ts'
import { KafkaStreams, StreamsBuilder } from '../../streams/api.ts'
import { runOurs } from '../cli/harness/in-process.ts'
import { AS_TEXT, BROKER_SETTINGS, WorkerScene } from '../connect/support/worker-scene.ts'
import { waitUntil } from '../support/wait-until.ts'
import { type Side, TwoClusters, useTwoClusters } from './two-clusters.ts'
import { followTool } from './advice.ts'

const RUNBOOK = readFileSync(`${import.meta.dirname}/../../docs/runbooks/fail-over.md`, 'utf8')
const DONE = { isDone: true, problems: [] }
const CALM = { intervalMs: 250 }
const TIMEOUT_MS = 180_000
const twoClusters = useTwoClusters()
const scene = new WorkerScene()

test(
  "a worker starts the source's connectors only after the cut-over",
  async () => {
    const two = await twoClusters(BROKER_SETTINGS, BROKER_SETTINGS)
    await using workers = new AsyncDisposableStack()
    const start = async ({ brokers }: Side) =>
      workers.adopt(
        await scene.worker('distributed', { 'group.id': 'connect', 'bootstrap.servers': brokers.address(1) }),
        (worker) => worker.stop(),
      )
    const file = `${scene.folder}/orders.txt`
    const delivered = (): string => readFileSync(file, { encoding: 'utf8', flag: 'a+' })
    const sink = {
      'connector.class': 'FileStreamSink',
      'key.converter': AS_TEXT['value.converter'],
      ...AS_TEXT,
      topics: 'orders',
      file,
    }
    const [there, here] = [await start(two.source), await start(two.target)]
    await two.source.write('orders', 'a')
    await there.rest.put('sink', sink)
    two.start(CALM)
    await waitUntil(
      () => here.output().includes('This worker is a standby') && delivered() !== '',
      'both workers have the connector',
    )
    await expect(here.rest.put('other', sink)).rejects.toThrow(/409.*standby/)
    await waitUntil(
      async () =>
        (await two.run('cut-over', { topics: ['connect.*'], dryRun: true })).problems.some(({ what }) =>
          what.includes('still run at the source'),
        ),
      'the cut-over names the workers',
    )
    await there.stop()
    expect(await two.run('cut-over')).toMatchObject(DONE)
    await two.target.write('orders', 'b')
    await waitUntil(() => delivered().includes('b'), 'the sink runs here')
    expect(delivered()).toBe('a\nb\n')
  },
  TIMEOUT_MS,
)

/** Runs the application `totals` until it has seen the record `last`. Returns its count of that record's key. */
async function countAt(side: Side, site: string, last: string): Promise<unknown> {
  const builder = new StreamsBuilder()
  let hasSeenLast = false
  builder
    .stream('orders')
    .peek((value) => void (hasSeenLast ||= value === last))
    .groupByKey()
    .count('n')
  await side.write('orders', last)
  const streams = new KafkaStreams(builder.build(), {
    'application.id': 'totals',
    'bootstrap.servers': side.brokers.address(1),
    'state.dir': `${scene.folder}/${site}`,
    'commit.interval.ms': 20,
  })
  await streams.start()
  try {
    const [, end] = await side.bounds('orders')
    await waitUntil(
      async () => hasSeenLast && (await side.offsetOf('totals')) === end,
      'all records are counted',
    )
    return streams.store('n').get('k')
  } finally {
    await streams.close()
  }
}

test(
  'the runbook fails over and moves back, with all records and right counts',
  async () => {
    const two = await twoClusters()
    const { source: primary, target: standby } = two
    /** Runs the runbook's commands that match. */
    const type = async (pattern: RegExp, [first, second] = [primary, standby]): Promise<string> => {
      let output = ''
      for (const line of RUNBOOK.match(/(?<=^ +)kafka-[^>\n]*/gm)!.filter((one) => pattern.test(one))) {
        const result = await runOurs(
          line
            .trim()
            .replace('PRIMARY', first.brokers.address(1))
            .replace('STANDBY', second.brokers.address(1)),
        )
        expect(result).toMatchObject({ code: 0 })
        output += result.stdout
      }
      return output
    }
    await primary.create('_schemas', GUARDED)
    await primary.write('_schemas', 'key={"id":1}')
    await primary.create('changelog__visits--orders--default')
    await primary.write('orders', 'k=1', 'k=2')
    expect(await countAt(primary, 'primary', 'k=3')).toBe(3)
    // The standby gets offsets that are older than the changelog.
    for (const group of ['totals', 'visits', 'stateless']) await primary.commit(group, 'orders', 1)
    two.start(CALM)
    for (const topic of ['_schemas', 'orders', 'totals-n-changelog']) await two.copied(topic)
    await two.until(
      ({ groups, remarks }) =>
        groups.copiedAtMs && groups.count === 3 && groups.late.length + remarks.length === 0,
    )
    await two.stop()
    await primary.write('orders', 'k=4', 'k=5')
    await primary.brokers.stop()

    const failOver = await two.run('fail-over')
    expect(failOver).toMatchObject({
      ...DONE,
      doubtfulGroups: [
        { group: 'visits', why: expect.stringContaining('must rebuild its state') },
        { group: 'totals', why: expect.stringMatching(/--application-id totals --input-topics orders$/) },
      ],
    })
    await followTool(standby, failOver.doubtfulGroups[1]!.why, 'kafka-streams-application-reset')
    expect(await standby.offsetOf('totals')).toBe(0)
    await type(/STANDBY/)
    expect(await standby.offsetOf('visits')).toBe(0)
    await standby.create('changelog__visits--orders--default')
    expect(await countAt(standby, 'standby', 'k=6')).toBe(4)

    await primary.brokers.start(1)
    expect((await two.run('status')).problems).toMatchObject([
      { what: expect.stringContaining('offsets 3 to 4 of partition 0') },
    ])
    await standby.write('orders', ...(await type(/console-consumer/)).match(/k=\d/g)!)
    await type(/PRIMARY --(alter|delete)/)
    const back = scene.keep(new TwoClusters(standby, primary))
    back.start(CALM)
    for (const topic of ['_schemas', 'orders', 'totals-n-changelog']) await back.copied(topic)
    expect((await back.run('verify')).problems).toEqual([])
    const report = await back.run('cut-over')
    expect(report).toMatchObject(DONE)
    expect(report.remarks.join()).toMatch(/DELETE THE LOCAL STATE.*totals-n-changelog/)
    // Unlike Java, our library notices that its local state belongs to another changelog.
    expect(await countAt(primary, 'primary', 'k=7')).toBe(7)

    await type(/PRIMARY --(alter|delete)/, [standby, primary])
    expect((await two.run('check')).problems).toEqual([])
    two.start(CALM)
    expect((await two.run('resume', { recopy: true, topics: ['.*'] })).problems).toEqual([])
    for (const topic of ['_schemas', 'orders']) await two.copied(topic)
    expect(await standby.read('orders')).toEqual(await primary.read('orders'))
    // If the operator has forgotten to remove the other mirror, it does not take these copies for late writes.
    expect((await back.run('status')).problems).toEqual([])
  },
  TIMEOUT_MS,
)
