/** The actions of kafka-reassign-partitions. */
import { KafkaError } from '../../../common/protocol/errors.ts'
import { nounFor } from '../../../common/runtime/words.ts'
import { partitionName, type PartitionResult } from '../../../client/admin/leaders.ts'
import { alterReassignments, listReassignments } from '../../../client/admin/reassignments.ts'
import type { Cluster, TopicPartition } from '../../../client/cluster.ts'
import { errorOf } from '../../../client/errors.ts'
import { messageOf, ToolError } from '../../failures.ts'
import { readJsonFile } from '../../json-file.ts'
import {
  brokerIdsOf,
  comparePartitions,
  partitionsOf,
  type PlacedPartition,
  repeated,
} from '../../partitions.ts'
import { place } from './placement.ts'
import { checkPlan, fileOf, type Plan, readPlan, type ReplicaDir, replicaName } from './plan.ts'
import { findReplicas, startMoves, type Whereabouts } from './replica-dirs.ts'
import { Refusal, type Session } from './session.ts'
import { clearThrottles, throttleDirMoves, throttleReplication } from './throttles.ts'

export async function generate(session: Session): Promise<void> {
  const { given, cluster, say, warn, result } = session
  const ids = brokerIdsOf(given.required('broker-list'))
  const file = await readJsonFile(given.required('topics-to-move-json-file'))
  const topics = (file.optional('topics')?.list() ?? []).map((entry) => entry.field('topic').text())
  for (const [list, twice] of [
    ['Broker list', repeated(ids)],
    ['List of topics to reassign', repeated(topics)],
  ] as const)
    if (twice.length > 0) throw new ToolError(`${list} contains duplicate entries: [${twice.join(', ')}]`)

  const current = await partitionsOfTopics(cluster, topics)
  const brokers = cluster.brokers
    .filter(({ nodeId }) => ids.includes(nodeId))
    .map((broker) => (given.has('disable-rack-aware') ? { ...broker, rack: null } : broker))
  for (const id of ids.filter((one) => !brokers.some(({ nodeId }) => nodeId === one)))
    warn(`Broker ${id} is not running, so the proposal does not use it.`)
  if (new Set(brokers.map(({ rack }) => rack === null)).size > 1)
    throw new ToolError(
      'Not all brokers have rack information. Add --disable-rack-aware in command line to make replica assignment without rack information.',
    )
  const proposed = fileOf({ partitions: place(current, brokers), dirs: [] })
  Object.assign(result, { current: await currentFile(session, current), proposed })
  say(`Current partition replica assignment\n${JSON.stringify(result['current'])}\n`)
  say(`Proposed partition reassignment configuration\n${JSON.stringify(proposed)}`)
}

export async function execute(session: Session): Promise<void> {
  const { given, cluster, say, result } = session
  const [rate, dirRate] = [rateOf(session, 'throttle'), rateOf(session, 'replica-alter-log-dirs-throttle')]
  const timeoutMs = timeoutOf(session)
  const plan = await readPlan(given.required('reassignment-json-file'))
  checkPlan(plan)
  const underWay = await listReassignments(cluster)
  if (underWay.length > 0 && !given.has('additional'))
    throw new Refusal(
      'Cannot execute because there is an existing partition assignment.  Use --additional to override this and create a new partition assignment in addition to the existing one. The --additional flag can also be used to change the throttle by resubmitting the current reassignment.',
    )
  const running = new Set((await cluster.metadata([])).brokers.map(({ nodeId }) => nodeId))
  const unknown = plan.partitions.flatMap(({ replicas }) => replicas).find((id) => !running.has(id))
  if (unknown !== undefined) throw new ToolError(`Unknown broker id ${unknown}`)

  const current = await currentReplicas(cluster, plan)
  result['rollback'] = await currentFile(session, current)
  say(`Current partition replica assignment\n\n${JSON.stringify(result['rollback'])}\n`)
  say('Save this to use as the --reassignment-json-file option during rollback')
  if (rate !== undefined || dirRate !== undefined)
    say(
      'Warning: You must run --verify periodically, until the reassignment completes, to ensure the throttle is removed.',
    )
  if (rate !== undefined) {
    await throttleReplication(cluster, rate, { wanted: plan.partitions, current, underWay })
    say(`The inter-broker throttle limit was set to ${rate} B/s`)
  }
  if (dirRate !== undefined) {
    await throttleDirMoves(cluster, dirRate, plan)
    say(`The replica-alter-dir throttle limit was set to ${dirRate} B/s`)
  }

  const keepReplicationFactor = given.has('disallow-replication-factor-change')
  const results = await alterReassignments(cluster, plan.partitions, { keepReplicationFactor })
  result['started'] = results.filter(({ error }) => !error)
  refuseFailures(results, () => 'Error reassigning partition(s):')
  say(`Successfully started partition ${nounFor(results.length, 'reassignment')} for ${namesOf(results)}`)
  await moveDirs(session, plan.dirs, timeoutMs)
}

export async function verify(session: Session): Promise<void> {
  const { given, cluster, say, result } = session
  const plan = await readPlan(given.required('reassignment-json-file'))
  const underWay = new Set((await listReassignments(cluster)).map(partitionName))
  await cluster.metadata(topicsOf(plan))
  const partitions = plan.partitions.map(({ topic, partition, replicas: target }) => {
    const replicas = cluster.topic(topic)?.partitions[partition]?.replicaNodes ?? []
    const ended = replicas.join() === target.join() ? 'completed' : 'different'
    return {
      topic,
      partition,
      replicas,
      target,
      state: underWay.has(partitionName({ topic, partition })) ? 'moving' : ended,
    }
  })
  if (given.has('zookeeper'))
    say(
      'Warning: because you are using the deprecated --zookeeper option, the results may be incomplete.  Use --bootstrap-server instead for more accurate results.',
    )
  say('Status of partition reassignment:')
  const done = given.has('zookeeper') ? 'complete' : 'completed'
  for (const one of partitions) {
    const name = partitionName(one)
    if (one.state === 'different')
      say(
        `There is no active reassignment of partition ${name}, but replica set is ${one.replicas.join()} rather than ${one.target.join()}.`,
      )
    else say(`Reassignment of partition ${name} is ${one.state === 'moving' ? 'still in progress' : done}.`)
  }

  const found = await findReplicas(cluster, plan.dirs)
  const logDirs = plan.dirs.map((move) => ({ ...move, ...found.get(replicaName(move)) }))
  if (!given.has('zookeeper')) say(logDirs.map(moveStatus).join('\n'))

  // The throttles of the brokers also serve reassignments of other files.
  const isBusy = underWay.size > 0 || logDirs.some(({ current, future }) => !current || future)
  const throttlesCleared = !isBusy && !given.has('preserve-throttles')
  const completed =
    partitions.every(({ state }) => state === 'completed') &&
    logDirs.every(({ path, current, future }) => current === path && !future)
  Object.assign(result, { completed, partitions, logDirs })
  if (throttlesCleared) await clearThrottles(session, plan)
  result['throttlesCleared'] = throttlesCleared
}

export async function cancel(session: Session): Promise<void> {
  const { given, cluster, say, result } = session
  const timeoutMs = timeoutOf(session)
  const plan = await readPlan(given.required('reassignment-json-file'))
  const named = new Set(plan.partitions.map(partitionName))
  const active = (await listReassignments(cluster)).filter((one) => named.has(partitionName(one)))
  const results =
    active.length === 0
      ? []
      : await alterReassignments(
          cluster,
          active.map((one) => ({ ...one, replicas: null })),
        )
  result['cancelled'] = results.filter(({ error }) => !error)
  refuseFailures(results, (count) => `Error cancelling partition ${nounFor(count, 'reassignment')} for:`)
  if (active.length === 0) say('None of the specified partition reassignments are active.')
  else
    say(`Successfully cancelled partition ${nounFor(active.length, 'reassignment')} for: ${namesOf(active)}`)

  // A move to the directory where the replica is cancels the move that is under way.
  const found = await findReplicas(cluster, plan.dirs)
  const back = plan.dirs.flatMap((move) => {
    const { current, future } = found.get(replicaName(move))!
    return current && future ? [{ ...move, path: current }] : []
  })
  // Kafka's tool does not end this line.
  if (back.length === 0) say('None of the specified partition moves are active.', '')
  await moveDirs(session, back, timeoutMs)
  if (!given.has('preserve-throttles')) await clearThrottles(session, plan)
}

export async function list({ cluster, say, result }: Session): Promise<void> {
  const reassignments = (await listReassignments(cluster)).sort(comparePartitions)
  result['reassignments'] = reassignments
  say(reassignments.length === 0 ? 'No partition reassignments found.' : 'Current partition reassignments:')
  const part = (title: string, ids: readonly number[]): string =>
    ids.length === 0 ? '' : ` ${title}: ${ids.join()}.`
  for (const one of reassignments)
    say(
      `${partitionName(one)}:${part('replicas', one.replicas)}${part('adding', one.addingReplicas)}${part('removing', one.removingReplicas)}`,
    )
}

/** A rate stays text, because scripts pass Java's largest number for "no limit". A negative rate sets no throttle. */
function rateOf({ given }: Session, option: string): string | undefined {
  return (given.integer(option) ?? -1) < 0 ? undefined : String(BigInt(given.required(option)))
}

function timeoutOf({ given }: Session): number {
  return given.integer('timeout') ?? 10_000
}

function topicsOf({ partitions }: Plan): string[] {
  return [...new Set(partitions.map(({ topic }) => topic))]
}

function namesOf(partitions: readonly TopicPartition[]): string {
  return partitions.toSorted(comparePartitions).map(partitionName).join()
}

async function partitionsOfTopics(cluster: Cluster, names: readonly string[]): Promise<PlacedPartition[]> {
  const { topics } = await cluster.metadata(names)
  const missing = topics.find((topic) => errorOf(topic)?.error === 'UNKNOWN_TOPIC_OR_PARTITION')
  if (missing) throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `Topic ${missing.name} not found.`)
  return topics.flatMap(partitionsOf).sort(comparePartitions)
}

async function currentReplicas(cluster: Cluster, plan: Plan): Promise<PlacedPartition[]> {
  const all = new Map(
    (await partitionsOfTopics(cluster, topicsOf(plan))).map((one) => [partitionName(one), one]),
  )
  const names = plan.partitions.map(partitionName)
  const missing = names.filter((name) => !all.has(name))
  if (missing.length > 0)
    throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `Unable to find partition: ${missing.join(', ')}`)
  return names.map((name) => all.get(name)!)
}

/** The file that would bring these partitions back to where they are. ZooKeeper knew no log directories. */
async function currentFile(
  { given, cluster }: Session,
  partitions: readonly PlacedPartition[],
): Promise<object> {
  const replicas = given.has('zookeeper')
    ? []
    : partitions.flatMap(({ topic, partition, replicas }) =>
        replicas.map((nodeId) => ({ topic, partition, nodeId })),
      )
  const found = await findReplicas(cluster, replicas)
  const dirs = replicas.flatMap((replica) => {
    const path = found.get(replicaName(replica))!.current
    return path === undefined ? [] : [{ ...replica, path }]
  })
  return fileOf({ partitions, dirs })
}

function refuseFailures(
  results: readonly PartitionResult<object>[],
  headline: (count: number) => string,
): void {
  const failed = results.filter(({ error }) => error).sort(comparePartitions)
  const lines = failed.map((one) => `${partitionName(one)}: ${messageOf(one.error)}`)
  if (failed.length > 0) throw new Refusal([headline(failed.length), ...lines].join('\n'))
}

function moveDirs(
  { cluster, say, result }: Session,
  moves: readonly ReplicaDir[],
  timeoutMs: number,
): Promise<void> {
  const started: ReplicaDir[] = []
  result['logDirMoves'] = started
  return startMoves(cluster, moves, timeoutMs, (move) => {
    started.push(move)
    say(
      `Successfully started moving log directory to ${move.path} for replica ${partitionName(move)} with broker ${move.nodeId} `,
    )
  })
}

function moveStatus(move: ReplicaDir & Whereabouts): string {
  const { path, nodeId, current, future } = move
  const partition = `Partition ${partitionName(move)}`
  if (current === undefined)
    return `${partition} is not found in any live log dir on broker ${nodeId}. There is likely an offline log directory on the broker.`
  if ((future ?? current) === path)
    return `Reassignment of replica ${replicaName(move)} ${future ? 'is still in progress' : 'completed successfully'}.`
  if (future !== undefined)
    return `${partition} on broker ${nodeId} is being moved to log dir ${future} instead of ${path}.`
  return `${partition} on broker ${nodeId} is not being moved from log dir ${current} to ${path}.`
}
