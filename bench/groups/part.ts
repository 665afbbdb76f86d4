/**
 * The part `groups`: compares the groups and transactions of one of our brokers with those of one of Apache Kafka's.
 * It measures rebalances, commits, transactions, and the time that a broker takes to load a million committed
 * offsets. Both brokers have the same client, which speaks the protocol itself (load-connection.ts).
 */
import { mkdtempSync, rmSync } from 'node:fs'
import os from 'node:os'
import path from 'node:path'
import { type Contender, type ContenderName, startContender } from '../contenders.ts'
import { goalsOf } from '../goals.ts'
import type { ClusterPart, PartOptions, PartResults } from '../parts.ts'
import { table } from '../report.ts'
import { describeMeasured, ResultList } from '../result-list.ts'
import { withTopics } from '../topics.ts'
import { GROUP_CASES, type GroupCase } from './cases.ts'
import { checkOffsets, offsetsAreLoaded, storeOffsets } from './offsets-load.ts'
import { groupsAreServed, groupsInEachPartition, OFFSETS_PARTITIONS } from './ready.ts'

const PART = 'groups'
const READY_TIMEOUT_MS = 60_000
const NAMES: readonly ContenderName[] = ['ours', 'kafka']
const READY_GROUPS = groupsInEachPartition((index) => `ready-${index}`)
/** Both brokers have the same settings, without delays that would only add waiting time. */
const SETTINGS = {
  'group.initial.rebalance.delay.ms': '0',
  'group.consumer.assignment.interval.ms': '0',
  'offsets.topic.num.partitions': String(OFFSETS_PARTITIONS),
  'transaction.state.log.num.partitions': '50',
}
const LOAD_CASE = 'a million committed offsets'
const LOAD_TOPIC = 'stored'
const LOAD_PARTITIONS = 100
const LOAD_GROUPS = 10_000
const QUICK_LOAD_GROUPS = 2_500
const LOAD_ROUNDS = 3

const METHOD = `One broker of each kind, \`group.initial.rebalance.delay.ms=0\` and \`group.consumer.assignment.interval.ms=0\` for both. A
client speaks the protocol over a connection for each member, all in one process. A rebalance takes from the first request of the
change until the last member has its assignment; members hear of it by heartbeats one after another. All commits of a case
are of one group. A transaction is a Produce request for three partitions and EndTxn (transaction version 2); the next one
begins at once. Loading goes from the start of the process until a group of every partition of \`__consumer_offsets\` is answered for.`

export const GROUPS: ClusterPart = {
  name: PART,
  doc: 'rebalances of 3, 30 and 300 members, commits and transactions a second, loading of a million offsets',
  async run(options) {
    const results = new ResultList()
    await runCases(options, results)
    await runLoads(options, results)
    const { all } = results
    return {
      goals: goalsOf(all),
      text: `${METHOD}\n\n${table(all)}`,
      values: all,
    } satisfies PartResults
  },
}

async function runCases(options: PartOptions, results: ResultList): Promise<void> {
  const cases = GROUP_CASES.filter(({ name }) => name.includes(options.only))
  if (cases.length === 0) return
  const contenders: Contender[] = []
  try {
    for (const name of NAMES) {
      const contender = await startContender(name, options.tools, {
        overrides: SETTINGS,
        against: options.against,
      })
      contenders.push(contender)
      await groupsAreServed(contender.address, READY_GROUPS)
    }
    for (const [index, one] of cases.entries()) await runCase(one, index, contenders, options, results)
  } finally {
    for (const contender of contenders) await contender.stop()
  }
}

async function runCase(
  one: GroupCase,
  index: number,
  contenders: readonly Contender[],
  { quick, trials, report }: PartOptions,
  results: ResultList,
): Promise<void> {
  const topic = `${PART}-${index}`
  for (const { address } of contenders) {
    await withTopics(address, async (client) => {
      await client.createTopic(topic, { partitions: one.partitions, replicationFactor: 1 })
      await client.waitForIsr(topic, 1, READY_TIMEOUT_MS)
      await client.waitUntilServed(topic, READY_TIMEOUT_MS)
    })
  }
  const rounds = trials ?? (quick ? one.quickRounds : one.rounds)
  // In the first round, code runs for the first time, so this round does not count.
  for (let round = 0; round <= rounds; round += 1) {
    // The first server may find the machine in a different state than the second one, so the order alternates.
    for (const contender of round % 2 === 1 ? contenders : contenders.toReversed()) {
      const measured = await one.run({ contender, label: `${topic}-${round}`, topic, quick })
      if (round === 0) continue
      for (const [title, values] of Object.entries(measured)) {
        results.add(PART, title, contender.name, values)
        report(`${title}, round ${round}, ${contender.name}: ${describeMeasured(values)}`)
      }
    }
  }
}

async function runLoads(options: PartOptions, results: ResultList): Promise<void> {
  if (!LOAD_CASE.includes(options.only)) return
  for (const name of NAMES) {
    const folder = mkdtempSync(path.join(os.tmpdir(), 'brokerkit-bench-groups-'))
    try {
      await runLoad(name, folder, options, results)
    } finally {
      rmSync(folder, { recursive: true, force: true })
    }
  }
}

async function runLoad(
  name: ContenderName,
  folder: string,
  { quick, trials, against, tools, report }: PartOptions,
  results: ResultList,
): Promise<void> {
  const groups = quick ? QUICK_LOAD_GROUPS : LOAD_GROUPS
  const stored = { topic: LOAD_TOPIC, partitions: LOAD_PARTITIONS, groups }
  const title = quick ? `${LOAD_CASE} (a quarter of them)` : LOAD_CASE
  const start = (): Promise<Contender> =>
    startContender(name, tools, { folder, overrides: SETTINGS, against })
  const first = await start()
  try {
    await groupsAreServed(first.address, READY_GROUPS)
    await withTopics(first.address, async (client) => {
      await client.createTopic(LOAD_TOPIC, { partitions: LOAD_PARTITIONS, replicationFactor: 1 })
      await client.waitForIsr(LOAD_TOPIC, 1, READY_TIMEOUT_MS)
      await client.waitUntilServed(LOAD_TOPIC, READY_TIMEOUT_MS)
    })
    await storeOffsets(first.address, stored)
  } finally {
    await first.stop()
  }
  for (let round = 1; round <= (trials ?? (quick ? 1 : LOAD_ROUNDS)); round += 1) {
    const startedMs = performance.now()
    const again = await start()
    try {
      await offsetsAreLoaded(again.address)
      const measured = { offsetsLoaded: (performance.now() - startedMs) / 1000 }
      await checkOffsets(again.address, stored)
      results.add(PART, title, name, measured)
      report(`${title}, round ${round}, ${name}: ${describeMeasured(measured)}`)
    } finally {
      await again.stop()
    }
  }
}
