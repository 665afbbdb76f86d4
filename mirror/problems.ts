/** Turns errors into problems for the operator. A problem says what has happened, and has a remedy. */
import { partitionName } from '../client/admin/leaders.ts'
import type { TopicPartition } from '../client/cluster.ts'
import type { MirrorProblem, MirrorProblemKind } from '../common/mirror.ts'
import { KafkaError } from '../common/protocol/errors.ts'
import { listed, shellWord } from '../common/runtime/words.ts'

type ProblemScope = Pick<MirrorProblem, 'topic' | 'partition'>

const CARE_WITH_ACLS =
  'If the source has allow.everyone.if.no.acl.found=true, an ACL for * locks its other clients out.'
export const FAIL_OVER_RUNBOOK = 'docs/runbooks/fail-over.md'
export const OR_EXCLUDE = 'To leave the topic behind, add it to excludeTopics of the mirror.'

/** Carries a problem to the code that reports it. */
export class CopyError extends Error {
  readonly problem: MirrorProblem
  /** An election or a restart causes such errors, so they count only if they last. */
  readonly isTransient: boolean

  constructor(found: MirrorProblem, isTransient = false) {
    super(found.what)
    this.problem = found
    this.isTransient = isTransient
  }
}

export function problem(
  kind: MirrorProblemKind,
  { topic, partition }: ProblemScope,
  what: string,
  remedy: string,
): MirrorProblem {
  return {
    kind,
    ...(topic !== undefined && { topic }),
    ...(partition !== undefined && { partition }),
    what,
    remedy,
  }
}

export function command(words: string, topic?: string): string {
  return `npm run provision -- mirror ${words}${topic === undefined ? '' : ` --topics ${patternOf(topic)}`}`
}

/** A command line of a Kafka tool. It names the cluster, because the operator works with two during a migration. */
export function toolHere(tool: string, words: string): string {
  return `${tool} --bootstrap-server THIS_CLUSTER ${words}`
}

export function deletionOf(topic: string): string {
  return toolHere('kafka-topics', `--delete --topic ${patternOf(topic)}`)
}

export function keepOrRecopy(topic: string): string {
  return `To keep the records here: ${command('fail-over', topic)}. To delete them and copy the source's: ${command('resume --recopy', topic)}`
}

export function diverged(scope: TopicPartition, offset: number): MirrorProblem {
  return problem(
    'diverged',
    scope,
    `${partitionName(scope)} differs from the source at offset ${offset}. One of the clusters has lost records in an unclean election or a restore, or a fail-over was interrupted.`,
    keepOrRecopy(scope.topic),
  )
}

/** The reason for a failed call of the source. */
export function sourceError(error: unknown, scope: ProblemScope = {}): CopyError {
  if (error instanceof CopyError) return error
  const [name, text] = [error instanceof KafkaError ? error.error : '', sentenceOf(error)]
  if (name.endsWith('AUTHORIZATION_FAILED')) {
    const remedy = `Give the mirror's user these permissions at the source: Read and DescribeConfigs on the topics, Describe on the groups and on the cluster. ${CARE_WITH_ACLS}`
    return new CopyError(
      problem('forbidden', scope, `The source refuses to show ${nameOf(scope, 'its data')}: ${text}`, remedy),
    )
  }
  if (name === 'CORRUPT_MESSAGE') {
    const what = `The source cannot deliver the next records of ${nameOf(scope, 'a topic')}, because they are damaged or their key is lost: ${text}`
    const remedy = `Look for the cause in the log of the source's leader (docs/runbooks/damaged-records.md). The mirror retries automatically, and skips nothing. ${OR_EXCLUDE}`
    return new CopyError(problem('bad-batch', scope, what, remedy))
  }
  const remedy =
    name === 'SASL_AUTHENTICATION_FAILED'
      ? `Put a valid password into the source's properties file, and run: ${command('start --from FILE')}.`
      : "Check that the source runs, and that each node reaches every address that the source's brokers advertise."
  const what = `The mirror cannot read ${nameOf(scope, 'anything')} at the source. ${text}`
  return new CopyError(
    problem('unreachable', scope, what.replace(' anything at', ''), remedy),
    isTransient(error),
  )
}

/** Blames this cluster for any error that is not a CopyError yet. Calls to the source go through `atSource`. */
export function toCopyError(error: unknown, scope: ProblemScope = {}): CopyError {
  if (error instanceof CopyError) return error
  const what = `This cluster does not accept ${nameOf(scope, 'the requests')} from the mirror: ${sentenceOf(error)}`
  const remedy = 'A running mirror retries automatically. To find the cause: npm run provision -- doctor'
  return new CopyError(problem('refused', scope, what, remedy), isTransient(error))
}

/** Wraps a call to the source, so that its failure is reported as the source's. */
export async function atSource<T>(call: Promise<T>, scope?: ProblemScope): Promise<T> {
  try {
    return await call
  } catch (error) {
    throw sourceError(error, scope)
  }
}

/** Removes duplicates. Many partitions or nodes report the same failure. */
export function distinct(problems: readonly MirrorProblem[]): MirrorProblem[] {
  return [...new Map(problems.map((one) => [one.what, one])).values()]
}

export function isError(error: unknown, ...names: KafkaError['error'][]): boolean {
  return error instanceof KafkaError && names.includes(error.error)
}

function isTransient(error: unknown): boolean {
  return (
    (error instanceof KafkaError && error.retriable) ||
    isError(error, 'OFFSET_OUT_OF_RANGE', 'FENCED_STATE_EPOCH')
  )
}

function nameOf({ topic, partition }: ProblemScope, otherwise: string): string {
  return topic === undefined || partition === undefined
    ? (topic ?? otherwise)
    : partitionName({ topic, partition })
}

function sentenceOf(error: unknown): string {
  const text = error instanceof KafkaError ? error.text : String(error)
  return text.replace(/^\w+ did not succeed within \d+ ms\. /, '').replace(/\.?$/, '.')
}

/** Adds a sentence about the names, unless there are none. */
export function addListed(
  into: string[],
  names: readonly string[],
  sentence: (list: string) => string,
): void {
  if (names.length > 0) into.push(sentence(listed(names)))
}

/** A shell word with the regular expression for exactly this name. A comma would separate two patterns. */
export function patternOf(name: string): string {
  return shellWord(name.replaceAll(/[\\^$.*+?()[\]|{}]/g, String.raw`\$&`).replaceAll(',', String.raw`\x2c`))
}
