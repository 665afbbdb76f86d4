/**
 * Sends the administrative requests that provisioning needs to the brokers of a cluster. It runs on their nodes.
 *
 * `node provision/on-host/broker-admin.ts --bootstrap host:port,… COMMAND`, where COMMAND is one of
 *
 *   elect-preferred                 elects the preferred leaders; stdin: partitions, {"topic": [0, 1]}
 *   set --key KEY                   changes a setting of all brokers; stdin: the value
 *   unset --key KEY [--broker ID]   removes a setting of all brokers, or only of broker ID, which must be the one asked
 *   alter                           changes many settings; stdin: SettingsToAlter
 *   reassign                        assigns other replicas; stdin: {"topic": {"0": [4, 2, 3]}}
 *   users                           changes rights, a password or a topic; stdin: AdminRequest
 *   disk-use                        prints the DiskUse of each of these brokers; with their ids on stdin, [1, 2], of their nodes
 *
 * Prints {"ok":true} and exits with 0, or prints {"ok":false,"error":…} and exits with 1. A wrong command line exits
 * with 2.
 */
import process from 'node:process'
import { text } from 'node:stream/consumers'

import { Command } from 'commander'

import { portOfBroker } from '../../broker/config/node-brokers.ts'
import { AlterPartitionReassignments } from '../../common/protocol/apis/alter-partition-reassignments.ts'
import { DescribeLogDirs } from '../../common/protocol/apis/describe-log-dirs.ts'
import { ElectLeaders } from '../../common/protocol/apis/elect-leaders.ts'
import { IncrementalAlterConfigs } from '../../common/protocol/apis/incremental-alter-configs.ts'
import { Metadata } from '../../common/protocol/apis/metadata.ts'
import { errorName } from '../../common/protocol/errors.ts'
import { addressText, parseAddress } from '../../client/address.ts'
import { brokersByNode } from '../../client/broker-nodes.ts'
import { requestOfAny } from './broker-request.ts'
import { routeTo, type Route } from './broker-route.ts'
import { carryOutRequest, type AdminRequest } from './users.ts'

/** Settings by key; null removes a setting. */
export type Settings = Readonly<Record<string, string | null>>

export interface SettingsToAlter {
  /** Settings of all brokers, changed while they run. */
  readonly brokers: Settings
  readonly topics: Readonly<Record<string, Settings>>
}

/** The use of the disks of one broker, or of all brokers of a node. */
export interface DiskUse {
  /** null if the broker cannot tell. */
  readonly freeBytes: number | null
  /** Total size of the disks. Only meaningful if `freeBytes` is not null. */
  readonly totalBytes: number
  /** Size of the replicas in bytes, by topic and partition. */
  readonly partitions: Readonly<Record<string, Readonly<Record<string, number>>>>
}

const TIMEOUT_MS = 10_000
const PREFERRED = 0
const TOPIC_RESOURCE = 2
const BROKER_RESOURCE = 4
const ALL_BROKERS = ''
const SET = 0
const DELETE = 1
/** Results that are no failures: the preferred replica already leads, or the caller waits for it and asks again. */
const NOT_FAILURES: ReadonlySet<string> = new Set([
  'NONE',
  'ELECTION_NOT_NEEDED',
  'PREFERRED_LEADER_NOT_AVAILABLE',
  'UNKNOWN_TOPIC_OR_PARTITION',
])

const program = new Command('broker-admin')
  .requiredOption('--bootstrap <host:port,...>', 'some brokers of the cluster')
  .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : 2))

program
  .command('elect-preferred')
  .description('makes the first replica of each partition its leader')
  .action((_options, command: Command) =>
    report(async () => {
      const partitions = JSON.parse(await text(process.stdin)) as Record<string, number[]>
      await electPreferred(await routeOf(command), partitions)
    }),
  )

program
  .command('set')
  .description('changes a setting of all brokers while they run; the value is read from stdin')
  .requiredOption('--key <key>', 'the setting')
  .action((options: { key: string }, command: Command) =>
    report(async () => alter(await routeOf(command), ALL_BROKERS, options.key, await text(process.stdin))),
  )

program
  .command('unset')
  .description('removes a setting that was changed while brokers ran')
  .requiredOption('--key <key>', 'the setting')
  .option('--broker <id>', 'only of this broker (default: of all)', ALL_BROKERS)
  .action((options: { key: string; broker: string }, command: Command) =>
    report(async () => alter(await routeOf(command), options.broker, options.key, null)),
  )

program
  .command('alter')
  .description('changes settings of all brokers and of topics, while they run')
  .action((_options, command: Command) =>
    report(async () =>
      alterMany(await routeOf(command), JSON.parse(await text(process.stdin)) as SettingsToAlter),
    ),
  )

program
  .command('reassign')
  .description('moves partitions to other replicas; answers once the move has begun')
  .action((_options, command: Command) =>
    report(async () => reassign(await routeOf(command), JSON.parse(await text(process.stdin)) as Replicas)),
  )

program
  .command('users')
  .description("changes a user's rights or password, or a topic")
  .action((_options, command: Command) =>
    report(async () => {
      const request = JSON.parse(await text(process.stdin)) as AdminRequest
      return { unconfirmed: await carryOutRequest(await routeOf(command), request) }
    }),
  )

program
  .command('disk-use')
  .description('shows the size of the replicas on these brokers, and the free space')
  .action((_options, command: Command) =>
    report(async () => {
      const { bootstrap, tls } = await routeOf(command)
      const ids = JSON.parse((process.stdin.isTTY ? '' : await text(process.stdin)) || '[]') as number[]
      const used = bootstrap.map(async (address, index) =>
        diskUse(await routesOnNode({ bootstrap: [address], tls }, ids[index])),
      )
      return { brokers: await Promise.all(used) }
    }),
  )

async function electPreferred(route: Route, partitions: Readonly<Record<string, number[]>>): Promise<void> {
  const topicPartitions = Object.entries(partitions).map(([topic, indexes]) => ({
    topic,
    partitions: indexes,
  }))
  const request = { electionType: PREFERRED, topicPartitions, timeoutMs: TIMEOUT_MS }
  const { replicaElectionResults } = await requestOfAny(route, ElectLeaders, request, TIMEOUT_MS)
  for (const { topic, partitionResult } of replicaElectionResults) {
    for (const { partitionId, errorCode, errorMessage } of partitionResult) {
      if (NOT_FAILURES.has(errorName(errorCode))) continue
      throw new Error(`${topic}-${partitionId}: ${errorName(errorCode)}: ${errorMessage}`)
    }
  }
}

/** `value`: null removes the setting. */
async function alter(route: Route, broker: string, key: string, value: string | null): Promise<void> {
  const configs = [{ name: key, configOperation: value === null ? DELETE : SET, value }]
  const resources = [{ resourceType: BROKER_RESOURCE, resourceName: broker, configs }]
  const request = { resources, validateOnly: false }
  const { responses } = await requestOfAny(route, IncrementalAlterConfigs, request, TIMEOUT_MS)
  const { errorCode, errorMessage } = responses[0]!
  if (errorCode !== 0) throw new Error(`${key}: ${errorName(errorCode)}: ${errorMessage}`)
}

/** Sends all changes in one request. Ignores topics that no longer exist. */
async function alterMany(route: Route, { brokers, topics }: SettingsToAlter): Promise<void> {
  const resource = (resourceType: number, resourceName: string, settings: Settings) => ({
    resourceType,
    resourceName,
    configs: Object.entries(settings).map(([name, value]) => {
      return { name, configOperation: value === null ? DELETE : SET, value }
    }),
  })
  const resources = [
    resource(BROKER_RESOURCE, ALL_BROKERS, brokers),
    ...Object.entries(topics).map(([topic, settings]) => resource(TOPIC_RESOURCE, topic, settings)),
  ].filter(({ configs }) => configs.length > 0)
  const request = { resources, validateOnly: false }
  const { responses } = await requestOfAny(route, IncrementalAlterConfigs, request, TIMEOUT_MS)
  for (const { resourceName, errorCode, errorMessage } of responses) {
    if (errorCode === 0 || errorName(errorCode) === 'UNKNOWN_TOPIC_OR_PARTITION') continue
    throw new Error(`settings of ${resourceName || 'all brokers'}: ${errorName(errorCode)}: ${errorMessage}`)
  }
}

/** Broker ids by topic and partition, the preferred leader first. */
type Replicas = Readonly<Record<string, Readonly<Record<string, readonly number[]>>>>

async function reassign(route: Route, replicas: Replicas): Promise<void> {
  const topics = Object.entries(replicas).map(([name, partitions]) => ({
    name,
    partitions: Object.entries(partitions).map(([index, ids]) => {
      return { partitionIndex: Number(index), replicas: [...ids] }
    }),
  }))
  const request = { timeoutMs: TIMEOUT_MS, topics }
  const { errorCode, errorMessage, responses } = await requestOfAny(
    route,
    AlterPartitionReassignments,
    request,
    TIMEOUT_MS,
  )
  if (errorCode !== 0) throw new Error(`${errorName(errorCode)}: ${errorMessage}`)
  for (const { name, partitions } of responses) {
    for (const partition of partitions) {
      if (partition.errorCode === 0 || errorName(partition.errorCode) === 'UNKNOWN_TOPIC_OR_PARTITION')
        continue
      const reason = `${errorName(partition.errorCode)}: ${partition.errorMessage}`
      throw new Error(`${name}-${partition.partitionIndex}: ${reason}`)
    }
  }
}

/** `first` leads to the first broker of `node`. Returns it, and the routes to the extra brokers that are registered. */
async function routesOnNode(first: Route, node: number | undefined): Promise<Route[]> {
  if (node === undefined) return [first]
  const request = { topics: [], allowAutoTopicCreation: false }
  const { brokers } = await requestOfAny(first, Metadata, request, TIMEOUT_MS)
  const { host, port } = parseAddress(first.bootstrap[0]!)
  const ids = brokersByNode(brokers).find(([id]) => id === node) ?? [node]
  return ids.map((id) => ({
    ...first,
    bootstrap: [addressText({ host, port: portOfBroker(port, node, id) })],
  }))
}

/** The brokers of a node share their disks, so only the first answer counts for the space. */
async function diskUse(routes: readonly Route[]): Promise<DiskUse> {
  const answers = await Promise.all(
    routes.map((route) => requestOfAny(route, DescribeLogDirs, { topics: null }, TIMEOUT_MS)),
  )
  const topics = Map.groupBy(
    answers.flatMap(({ results }) => results).flatMap((directory) => directory.topics),
    ({ name }) => name,
  )
  const sizes = [...topics].map(([name, parts]): [string, Record<string, number>] => {
    // A replica that moves within the node is there twice. The larger size comes last, and counts.
    const partitions = parts
      .flatMap((part) => part.partitions)
      .toSorted((a, b) => a.partitionSize - b.partitionSize)
    return [name, Object.fromEntries(partitions.map((one) => [one.partitionIndex, one.partitionSize]))]
  })
  const online = answers[0]!.results.filter(({ errorCode }) => errorCode === 0)
  const free = online.map(({ usableBytes }) => usableBytes)
  const freeBytes = free.some((bytes) => bytes < 0) ? null : free.reduce((sum, bytes) => sum + bytes, 0)
  const totalBytes = online.reduce((sum, directory) => sum + directory.totalBytes, 0)
  return { freeBytes, totalBytes, partitions: Object.fromEntries(sizes) }
}

function routeOf(command: Command): Promise<Route> {
  return routeTo(command.optsWithGlobals<{ bootstrap: string }>().bootstrap.split(','))
}

/** Runs `work`, and prints its result if it has one. */
async function report(work: () => Promise<object | void>): Promise<void> {
  try {
    const found = await work()
    process.stdout.write(`${JSON.stringify({ ok: true, ...found })}\n`)
  } catch (error) {
    process.stdout.write(`${JSON.stringify({ ok: false, error: (error as Error).message })}\n`)
    process.exitCode = 1
  }
}

await program.parseAsync()
