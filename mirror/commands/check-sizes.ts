/** The part of `check` that estimates the disk space and the duration of the first copy. */
import { describeConfigs } from '../../client/admin/configs.ts'
import { forEachKey } from '../../client/admin/coordinators.ts'
import { partitionName } from '../../client/admin/leaders.ts'
import { EARLIEST, LATEST } from '../../client/admin/offsets.ts'
import type { Cluster, TopicPartition } from '../../client/cluster.ts'
import type { MirrorProblem } from '../../common/mirror.ts'
import { atOnce } from '../../common/runtime/at-once.ts'
import { formatBytes } from '../../common/units.ts'
import { counted } from '../../common/runtime/words.ts'
import { takeBatches } from '../copy/batches.ts'
import type { Mirror } from '../mirror.ts'
import { atSource, isError, problem, sourceError } from '../problems.ts'
import { fetchOne, type Leadership, offsetAt, withLeader } from '../requests.ts'
import type { TopicPlan } from '../sync/topics.ts'
import { logDirsOf } from '../topic-admin.ts'
import { partitionsOf, type Topic } from '../topics.ts'
import type { CheckDraft } from './reports.ts'

const SAMPLE_BYTES = 64 * 1024
const TRIAL = { partitions: 4, fetchBytes: 2 * 2 ** 20, intervals: 0.6 }

interface Sample extends TopicPartition {
  readonly start: number
  readonly end: number
  /** Computed from the first batches. */
  readonly bytes: number
}

export async function checkSizes(
  mirror: Mirror,
  topics: readonly Topic[],
  plans: readonly TopicPlan[],
  report: CheckDraft,
): Promise<void> {
  const { source, target, settings } = mirror
  const samples = await samplesOf(source, topics, report.problems)
  const [theirs, ours] = await Promise.all([logDirsOf(source), logDirsOf(target)])
  const sizes = Map.groupBy(theirs?.flatMap(({ replicas }) => replicas) ?? [], partitionName)
  const planOf = new Map(plans.map((plan) => [plan.pair.name, plan]))
  const sizeOf = (sample: Sample): number => {
    const told = sizes.get(partitionName(sample))?.map(({ sizeBytes }) => sizeBytes)
    // A tiered topic is larger than its log directories.
    return told && !planOf.get(sample.topic)?.leftOut.includes('remote.storage.enable')
      ? Math.max(...told)
      : sample.bytes
  }
  const byTopic = Map.groupBy(samples, ({ topic }) => topic)
  report.topics = topics.map(({ name, partitions }) => ({
    name,
    partitions,
    bytes: sum((byTopic.get(name) ?? []).map(sizeOf)),
  }))
  const { entries } = (
    await describeConfigs(target, [{ type: 'broker', name: String(target.brokers[0]!.nodeId) }])
  )[0]!
  // The brokers of a machine share its disks.
  const nodes = [...new Map(target.brokers.map((broker) => [broker.host, broker])).values()]
  const replicas = Number(
    entries.find(({ name }) => name === 'default.replication.factor')?.value ??
      Math.min(3, target.brokers.length),
  )
  const stored = sum(
    ours?.flatMap((dir) =>
      dir.replicas.filter(({ topic }) => byTopic.has(topic)).map(({ sizeBytes }) => sizeBytes),
    ) ?? [],
  )
  report.neededBytes = Math.max(0, replicas * sum(report.topics.map(({ bytes }) => bytes)) - stored)
  report.freeBytes = ours
    ? sum(
        ours
          .filter((dir) => nodes.some(({ nodeId }) => nodeId === dir.nodeId))
          .map(({ usableBytes }) => usableBytes ?? 0),
      )
    : null
  if (report.neededBytes > (report.freeBytes ?? Infinity)) {
    const what = `The copy needs ${formatBytes(report.neededBytes)} for ${counted(replicas, 'replica')}, and the disks here have ${formatBytes(report.freeBytes!)} free.`
    if (plans.some(({ note }) => note.own['remote.storage.enable'] === 'true'))
      report.remarks.push(`${what} The bucket must take the rest.`)
    else
      report.problems.push(
        problem(
          'refused',
          {},
          what,
          'Enlarge the disks, choose fewer topics, or set remote.storage.enable under topicSettings of the mirror.',
        ),
      )
  }
  const rate = await trialRate(mirror, samples)
  if (rate === undefined) return
  report.bytesPerSecond = Math.round(Math.min(rate, nodes.length * settings.maxBytesPerSecond))
  report.hours = report.neededBytes / replicas / report.bytesPerSecond / 3600
}

/** Reading also proves the right to read, and finds old message formats. */
async function samplesOf(
  source: Cluster,
  topics: readonly Topic[],
  problems: MirrorProblem[],
): Promise<Sample[]> {
  const samples: Sample[] = []
  const failed = new Set<string>()
  await forEachKey(topics.flatMap(partitionsOf), async (topicPartition) => {
    try {
      if (failed.has(topicPartition.topic)) return
      await withLeader(source, topicPartition, async (from) => {
        const [start, end] = await Promise.all([offsetAt(from, EARLIEST), offsetAt(from, LATEST)])
        const batches = takeBatches(topicPartition, await recordsFrom(from, start, SAMPLE_BYTES, start < end))
        const share =
          (end - start) / ((batches.at(-1)?.lastOffset ?? start) + 1 - (batches[0]?.baseOffset ?? start))
        samples.push({
          ...topicPartition,
          start,
          end,
          bytes: Math.round(share * sum(batches.map(({ sizeBytes }) => sizeBytes))),
        })
      })
    } catch (error) {
      if (!failed.has(topicPartition.topic)) problems.push(sourceError(error, topicPartition).problem)
      failed.add(topicPartition.topic)
    }
  })
  return samples
}

/** The bytes a second at which this machine reads the largest partitions. */
async function trialRate(
  { source, clock, settings }: Mirror,
  samples: readonly Sample[],
): Promise<number | undefined> {
  const largest = samples.toSorted((one, other) => other.bytes - one.bytes).slice(0, TRIAL.partitions)
  const begunMs = clock.monotonicMs()
  let bytes = 0
  const goesOn = (): boolean =>
    clock.monotonicMs() - begunMs < TRIAL.intervals * settings.intervalMs &&
    bytes < settings.maxBytesPerSecond
  await atOnce(TRIAL.partitions, largest, async (sample) => {
    for (let offset = sample.start; offset < sample.end && goesOn();) {
      const records = await atSource(
        withLeader(source, sample, (from) => recordsFrom(from, offset, TRIAL.fetchBytes)),
        sample,
      )
      bytes += records.length
      offset = (takeBatches(sample, records).at(-1)?.lastOffset ?? Infinity) + 1
    }
  })
  return bytes === 0 ? undefined : (1000 * bytes) / Math.max(1, clock.monotonicMs() - begunMs)
}

/** Retention, or a Streams application, may delete the offset at any moment. Later records are as good a sample. */
async function recordsFrom(
  from: Leadership,
  offset: number,
  maxBytes: number,
  waits = true,
): Promise<Buffer> {
  try {
    return (await fetchOne(from, offset, maxBytes, waits)).records
  } catch (error) {
    const start = isError(error, 'OFFSET_OUT_OF_RANGE') ? await offsetAt(from, EARLIEST) : offset
    if (start <= offset) throw error
    return recordsFrom(from, start, maxBytes, false)
  }
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, one) => total + one, 0)
}
