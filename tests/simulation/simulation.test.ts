/** Runs a few simulations, always with the same seeds. `npm run soak` runs thousands of other seeds. */
import { isSoak } from '../support/soak.ts'
import { simulate, TIMEOUT_MS } from './simulate.ts'

/** Runs the first `count` seeds for some seconds each. Returns how many of `what` each run reached. */
async function runs(work: string, count: number, what: string): Promise<number[]> {
  const report = await simulate(work, '--seed', '1', '--runs', String(count), '--seconds', '20')
  const lines = report.split('\n').filter((line) => line.startsWith('seed '))
  expect(lines).toHaveLength(count)
  expect(lines.filter((line) => !line.includes(': ok, '))).toEqual([])
  return lines.map((line) => Number(new RegExp(`(\\d+) ${what}`).exec(line)?.[1]))
}

test(
  'no acknowledged record is lost, duplicated or reordered by broker, disk, network or quorum faults',
  async () => {
    // Each run must have acknowledged records, or it shows nothing.
    expect(Math.min(...(await runs('records,keys', isSoak ? 200 : 26, 'acknowledged')))).toBeGreaterThan(0)
  },
  TIMEOUT_MS,
)

test(
  'no fault gives a group partition two owners, loses a committed offset or breaks exactly-once copying',
  async () => {
    expect(Math.min(...(await runs('groups,copies', isSoak ? 60 : 11, 'copied')))).toBeGreaterThan(0)
  },
  TIMEOUT_MS,
)

test(
  'nodes with several brokers keep the same promises, also while replicas move between their brokers',
  async () => {
    const count = isSoak ? 60 : 4
    const options = ['--seed', '1', '--runs', String(count), '--seconds', '20', '--processes', '2']
    expect((await simulate('records,keys,groups,copies', ...options)).match(/: ok, /g)).toHaveLength(count)
  },
  TIMEOUT_MS,
)

test(
  'a power cut of all machines loses no record that one disk has, also with min.insync.replicas=1',
  async () => {
    const report = await simulate(
      'records',
      '--seed',
      '1',
      '--runs',
      '4',
      '--no-durable',
      '--faults',
      'power cut everywhere',
    )
    expect(report.match(/: ok, /g)).toHaveLength(4)
  },
  TIMEOUT_MS,
)

test(
  'with flush.messages=1, a power cut of all machines loses no record, committed offset or transaction',
  async () => {
    const options = ['--seed', '1', '--durable', '--faults', 'power cut everywhere']
    const report = await simulate('records,groups,copies', ...options, '--runs', '2', '--story')
    expect(report).toContain('restored records from the journal')
    const planted = simulate('records', ...options, '--runs', '20', '--plant', 'the journal keeps nothing')
    await expect(planted).rejects.toThrow(
      /^ {2}at [\d.]+ s: .*(LOST|acknowledged as|read as|out of range|end is told as|ends at)/m,
    )
  },
  TIMEOUT_MS,
)

test(
  'after a power cut of all machines, two of them serve records, groups and transactions, and lose nothing',
  async () => {
    const options = ['--seed', '1', '--durable', '--faults', 'power cut everywhere and one stays off']
    const report = await simulate(
      'records,groups,copies',
      ...options,
      '--seconds',
      '20',
      '--runs',
      '2',
      '--story',
    )
    expect(report).toContain('FAULT: two machines serve')
    // The run must outlast the wait for two machines, which begins again when they have started.
    const planted = simulate('records', ...options, '--seconds', '80', '--plant', 'no log counts as synced')
    await expect(planted).rejects.toThrow(/^ {2}at [\d.]+ s: two machines do not serve/m)
  },
  TIMEOUT_MS,
)

test(
  'a disk that returns to an older copy costs no record that another replica has',
  async () => {
    const options = ['--seed', '1', '--seconds', '30', '--faults', 'older copy,older copy while all are down']
    const report = await simulate('records,groups,copies', ...options, '--runs', '2', '--story')
    expect(report).toContain('the log directory is an older copy')
    for (const plant of ['a disk vouches for itself', 'an older copy is only distrusted'].slice(
      0,
      isSoak ? 2 : 1,
    )) {
      await expect(simulate('records', ...options, '--runs', '200', '--plant', plant)).rejects.toThrow(
        /^ {2}at [\d.]+ s: .*(LOST|acknowledged as|read as|out of range|end is told as|ends at)/m,
      )
    }
  },
  TIMEOUT_MS,
)

test(
  'the bucket has a whole backup, although brokers die or freeze between their calls to it',
  async () => {
    const count = isSoak ? 100 : 5
    const options = ['--seed', '1', '--seconds', '20', '--bucket']
    const report = await simulate('records,keys,copies', ...options, '--runs', String(count))
    expect(report.match(/: ok, /g)).toHaveLength(count)
    const planted = simulate('records', ...options, '--runs', '50', '--plant', 'the bucket ignores If-Match')
    await expect(planted).rejects.toThrow(/^ {2}at [\d.]+ s: .*(deposed leader|backup went back|is missing)/m)
  },
  TIMEOUT_MS,
)

test(
  'after the mistakes of an operator, each restore is consistent, and each uploaded record can be had',
  async () => {
    const count = isSoak ? 100 : 4
    const report = await simulate('records', '--mistakes', '--seed', '3', '--runs', String(count))
    expect(report.match(/: ok, /g)).toHaveLength(count)
  },
  TIMEOUT_MS,
)

test(
  'a seed repeats its run exactly, and another seed does not',
  async () => {
    const digest = async (seed: number): Promise<string> =>
      /steps, ([0-9a-f]{16})\)/.exec(
        await simulate('records,groups,copies', '--seed', String(seed), '--seconds', '10'),
      )![1]!
    const first = await digest(4711)
    expect(await digest(4711)).toBe(first)
    expect(await digest(4712)).not.toBe(first)
  },
  TIMEOUT_MS,
)

test(
  'a mirror loses nothing at a cut-over, and names each group that a fail-over leaves ahead of its output',
  async () => {
    const count = isSoak ? 100 : 4
    const report = await simulate('records', '--mirror', '--seed', '3', '--runs', String(count))
    expect(report.match(/: ok, /g)).toHaveLength(count)
  },
  TIMEOUT_MS,
)
