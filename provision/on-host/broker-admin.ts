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
 *   queues                          the same as users; the kit of release 0.6.0 calls it for queues
 *   share-groups                    prints the ShareGroups; stdin: the names of queues, ["jobs"]
 *   copied-acls                     prints the ACLs that a mirror has created
 *   clients                         prints the ClientList; stdin: a topic, or nothing
 *   disk-use                        prints the DiskUse of each of these brokers; with their ids on stdin, [1, 2], of their nodes
 *   log-folders                     prints the LogFolders of each of these brokers
 *   move-to-folders                 moves replicas to other log directories; stdin: the FolderOrders of each of these brokers
 *
 * Prints {"ok":true} and exits with 0, or prints {"ok":false,"error":…} and exits with 1. A wrong command line exits
 * with 2.
 */
import process from 'node:process'
import { text } from 'node:stream/consumers'

import { Command } from 'commander'

import { portOfBroker } from '../../common/broker-ids.ts'
import { Metadata } from '../../common/protocol/apis/metadata.ts'
import { addressText, parseAddress } from '../../client/address.ts'
import { brokersByNode } from '../../client/broker-nodes.ts'
import { ALL_BROKERS, alter, alterMany, electPreferred, reassign, TIMEOUT_MS } from './admin-requests.ts'
import type { Replicas, SettingsToAlter } from './admin-requests.ts'
import { requestOfAny } from './broker-request.ts'
import { routeTo, type Route } from './broker-route.ts'
import { logDirs, logFolders, moveToFolders, type FolderOrder } from './log-folders.ts'
import type { AdminRequest } from './users.ts'

/** The use of the disks of one broker, or of all brokers of a node. */
export interface DiskUse {
  /** null if the broker cannot tell. */
  readonly freeBytes: number | null
  /** Total size of the disks. Only meaningful if `freeBytes` is not null. */
  readonly totalBytes: number
  /** Size of the replicas in bytes, by topic and partition. */
  readonly partitions: Readonly<Record<string, Readonly<Record<string, number>>>>
}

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
  .alias('queues')
  .description("changes a user's permissions or password, a topic or a queue")
  .action((_options, command: Command) =>
    report(async () => {
      const { carryOutRequest } = await import('./users.ts')
      const request = JSON.parse(await text(process.stdin)) as AdminRequest
      return { unconfirmed: await carryOutRequest(await routeOf(command), request) }
    }),
  )

program
  .command('share-groups')
  .description('shows the share groups, and the state of the queues on stdin')
  .action((_options, command: Command) =>
    report(async () => {
      const { readShareGroups } = await import('./queues.ts')
      return readShareGroups(await routeOf(command), JSON.parse(await text(process.stdin)) as string[])
    }),
  )

program
  .command('copied-acls')
  .description('shows the ACLs that a mirror has created')
  .action((_options, command: Command) =>
    report(async () => {
      const { readCopiedAcls } = await import('./copied-acls.ts')
      return { acls: await readCopiedAcls(await routeOf(command)) }
    }),
  )

program
  .command('clients')
  .description('shows the clients, or those of the topic on stdin')
  .action((_options, command: Command) =>
    report(async () => {
      const { readClients } = await import('./clients.ts')
      return readClients(await routeOf(command), (await text(process.stdin)) || undefined)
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

program
  .command('log-folders')
  .description('shows the log directories of these brokers, with their replicas and their free space')
  .action((_options, command: Command) =>
    report(async () => ({ brokers: await Promise.all(eachOf(await routeOf(command)).map(logFolders)) })),
  )

program
  .command('move-to-folders')
  .description('moves replicas to other log directories of their brokers; answers once the moves have begun')
  .action((_options, command: Command) =>
    report(async () => {
      const orders = JSON.parse(await text(process.stdin)) as FolderOrder[][]
      const routes = eachOf(await routeOf(command))
      await Promise.all(routes.map((route, index) => moveToFolders(route, orders[index]!)))
    }),
  )

function eachOf({ bootstrap, tls }: Route): Route[] {
  return bootstrap.map((address) => ({ bootstrap: [address], tls }))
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
  const answers = await Promise.all(routes.map(logDirs))
  // A replica that moves within the node is there twice. The larger size comes last, and counts.
  const replicas = answers
    .flat()
    .flatMap((dir) => dir.replicas)
    .toSorted((a, b) => a.sizeBytes - b.sizeBytes)
  const sizes = [...Map.groupBy(replicas, ({ topic }) => topic)].map(
    ([topic, own]) => [topic, Object.fromEntries(own.map((one) => [one.partition, one.sizeBytes]))] as const,
  )
  const online = answers[0]!.filter(({ error }) => error === undefined)
  const sum = (of: 'usableBytes' | 'totalBytes'): number =>
    online.reduce((bytes, dir) => bytes + (dir[of] ?? 0), 0)
  const freeBytes = online.some(({ usableBytes }) => usableBytes === null) ? null : sum('usableBytes')
  return { freeBytes, totalBytes: sum('totalBytes'), partitions: Object.fromEntries(sizes) }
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
