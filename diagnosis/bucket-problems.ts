/** Finds in the brokers' metrics how far the backup in the bucket is behind, and why it fails. */
import { counted } from '../common/runtime/words.ts'
import type { Problem } from './known-problems.ts'
import { samplesOf } from './samples.ts'
import { ageText, gib, inLine, namesOf } from './words.ts'
import { fix } from './steps.ts'

/** What the brokers of one node say. Consoles share it and `status --json` prints it, so only add fields. */
export interface BucketSigns {
  readonly behindSeconds: number
  readonly intervalSeconds: number
  readonly storedBytes: number
  readonly missedRecords: number
  /** The one that has lasted longest. */
  readonly failure: { readonly reason: string; readonly seconds: number } | null
  /** Set if a consumer has lately asked for tiered records that the bucket has lost. */
  readonly lostRead?: string
  /** A partition whose leader has lacked records of the bucket, within the last day. */
  readonly setAside?: string
  /** Set if there are replicas whose first records are only in the bucket. */
  readonly tieredReplicas?: number
}

export interface BucketStatus {
  /** The largest of all nodes. Null if no broker answers. */
  readonly behindSeconds: number | null
  readonly storedBytes: number
  readonly nodes: readonly NodeSigns[]
  /** The figures lack these nodes. */
  readonly unreadNodes: readonly number[]
}

type NodeSigns = BucketSigns & { readonly node: number }

/** Beyond the interval. With the default interval, a backup is late after five minutes. */
const LATE_SECONDS = 60
const CRITICAL_SECONDS = 3_600
const MAX_REASON_CHARS = 600

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0)

/** Takes the metrics of each broker. Undefined if none has a bucket. */
export function bucketSignsIn(texts: readonly string[]): BucketSigns | undefined {
  const samples = (name: string) => texts.flatMap((text) => samplesOf(text, name))
  const values = (name: string): number[] => samples(name).map(({ value }) => value)
  const behind = values('kafka_bucket_behind_seconds')
  if (behind.length === 0) return undefined
  const [oldest] = samples('kafka_bucket_failing_seconds').toSorted((a, b) => b.value - a.value)
  const [lost] = samples('kafka_bucket_lost_read_seconds')
  const tieredReplicas = sum(values('kafka_bucket_tiered_replicas'))
  const [aside] = samples('kafka_bucket_set_aside_seconds')
  return {
    behindSeconds: Math.round(Math.max(...behind)),
    intervalSeconds: Math.max(...values('kafka_bucket_interval_seconds')),
    storedBytes: sum(values('kafka_bucket_stored_bytes')),
    missedRecords: sum(values('kafka_bucket_missed_records_total')),
    failure: oldest
      ? { reason: inLine(oldest.label, MAX_REASON_CHARS), seconds: Math.round(oldest.value) }
      : null,
    ...(tieredReplicas > 0 && { tieredReplicas }),
    ...(aside && { setAside: inLine(aside.label) }),
    ...(lost && { lostRead: inLine(lost.label, MAX_REASON_CHARS) }),
  }
}

/** A node's `signs` are null if it has a bucket and its brokers do not answer. Undefined if no node shows a bucket. */
export function bucketStatusOf(
  all: readonly { readonly id: number; readonly signs: BucketSigns | null | undefined }[],
): BucketStatus | undefined {
  if (all.every(({ signs }) => signs === undefined)) return undefined
  const nodes = all.flatMap(({ id, signs }) => (signs ? [{ ...signs, node: id }] : []))
  return {
    behindSeconds: nodes.length === 0 ? null : Math.max(...nodes.map(({ behindSeconds }) => behindSeconds)),
    storedBytes: sum(nodes.map(({ storedBytes }) => storedBytes)),
    nodes,
    unreadNodes: all.flatMap(({ id, signs }) => (signs ? [] : [id])),
  }
}

/** A bucket usually fails for all nodes at once. So the problems belong to the cluster, and make one alert. */
export function bucketProblems(status: BucketStatus | undefined): Problem[] {
  const nodes = status?.nodes ?? []
  const missed = sum(nodes.map(({ missedRecords }) => missedRecords))
  const text = `the bucket has missed ${counted(missed, 'record')} since the brokers started`
  return [
    ...lostProblems(nodes.filter(({ lostRead }) => lostRead !== undefined)),
    ...setAsideProblems(nodes.flatMap(({ setAside }) => setAside ?? [])),
    ...failingProblems(nodes.filter(({ failure }) => failure !== null)),
    ...lateProblems(nodes.filter((node) => node.failure === null && overdueSeconds(node) > LATE_SECONDS)),
    ...(missed === 0 ? [] : [{ kind: 'bucket-missed', text } as const]),
  ]
}

function causeOf(reason: string): Pick<Problem, 'cause' | 'names'> {
  const topic = /^([\w.-]+)-\d+: /.exec(reason)?.[1]
  return { cause: `${reason}.`, ...(topic !== undefined && { names: { topics: [topic] } }) }
}

function lostProblems(nodes: readonly NodeSigns[]): Problem[] {
  if (nodes.length === 0) return []
  const text = `the bucket has lost tiered records that consumers ask for on ${namesIn(nodes)}`
  return [{ kind: 'bucket-lost', text, ...causeOf(nodes[0]!.lostRead!) }]
}

function setAsideProblems(partitions: readonly string[]): Problem[] {
  if (partitions.length === 0) return []
  const text = `leaders lack records that the bucket has, such as in ${partitions.toSorted().join(', ')}`
  return [
    {
      kind: 'bucket-set-aside',
      text,
      names: { topics: partitions.map((name) => name.replace(/-\d+$/, '')) },
    },
  ]
}

/** The brokers' copy of the operator's file. The next apply would overwrite a correction there. */
const LOGIN_ON_HOSTS = '/home/kafka/kafka/config/bucket-login'

function failingProblems(nodes: readonly NodeSigns[]): Problem[] {
  const [oldest] = nodes.map(({ failure }) => failure!).toSorted((a, b) => b.seconds - a.seconds)
  if (oldest === undefined) return []
  return [
    {
      kind: 'bucket-failing',
      text: `the backup in the bucket fails on ${namesIn(nodes)}, and is ${minutesBehind(nodes)} behind`,
      ...causeOf(
        oldest.reason.replace(LOGIN_ON_HOSTS, 'the file that bucket.loginFile names in cluster.yaml'),
      ),
      ...(oldest.reason.includes(LOGIN_ON_HOSTS) && {
        ...fix`correct those credentials, then: [[npm run provision -- apply]]`,
      }),
      ...severityOf(nodes),
    },
  ]
}

function lateProblems(nodes: readonly NodeSigns[]): Problem[] {
  if (nodes.length === 0) return []
  const text = `the backup in the bucket is ${minutesBehind(nodes)} behind on ${namesIn(nodes)}`
  return [{ kind: 'bucket-behind', text, ...severityOf(nodes) }]
}

const namesIn = (nodes: readonly NodeSigns[]): string => namesOf(nodes.map(({ node }) => ({ id: node })))
const overdueSeconds = (node: NodeSigns): number => node.behindSeconds - node.intervalSeconds

/** Without seconds, so that a finding does not change all the time. */
function minutesBehind(nodes: readonly NodeSigns[]): string {
  const seconds = Math.max(...nodes.map(({ behindSeconds }) => behindSeconds))
  return seconds < 60 ? 'less than a minute' : ageText(seconds * 1_000)
}

function severityOf(nodes: readonly NodeSigns[]): Pick<Problem, 'severity'> {
  return nodes.some((node) => overdueSeconds(node) > CRITICAL_SECONDS) ? { severity: 'critical' } : {}
}

/** The line of `status` and `doctor`. */
export function bucketText({
  behindSeconds: seconds,
  storedBytes,
  nodes,
  unreadNodes,
}: BucketStatus): string {
  if (seconds === null) return 'not known, because no broker reports on it'
  const behind = seconds < 120 ? `${seconds} s` : ageText(seconds * 1_000)
  const size = storedBytes < 2 ** 30 ? `${(storedBytes / 2 ** 20).toFixed(1)} MiB` : `${gib(storedBytes)} GiB`
  const unread =
    unreadNodes.length === 0 ? '' : `; not known for ${namesOf(unreadNodes.map((id) => ({ id })))}`
  const tiered = sum(nodes.map(({ tieredReplicas = 0 }) => tieredReplicas))
  return `${behind} behind, has ${size}${tiered > 0 ? `, ${counted(tiered, 'tiered replica')}` : ''}${unread}`
}
