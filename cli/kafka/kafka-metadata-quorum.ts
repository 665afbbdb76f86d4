/** kafka-metadata-quorum: the members of the quorum that keeps the metadata, and how far each of them is. */
import { ZERO_UUID } from '../../common/protocol/schema.ts'
import { addressText } from '../../client/address.ts'
import { describeCluster } from '../../client/admin/brokers.ts'
import {
  addVoter,
  describeQuorum,
  type Quorum,
  type QuorumMember,
  removeVoter,
  type Voter,
} from '../../client/admin/quorum.ts'
import { commandOf } from '../actions.ts'
import { CONNECTION_OPTIONS, OUTPUT_OPTION, wantsJson } from '../connect.ts'
import { connectToBrokersOrControllers, CONTROLLER_OPTION } from '../controllers.ts'
import { callFailureOf, ToolError } from '../failures.ts'
import type { Given, OptionTable } from '../options.ts'
import { tabbedTable } from '../text/columns.ts'
import { defineTool, type Terminal } from '../tool.ts'

const OPTIONS = {
  ...CONNECTION_OPTIONS,
  ...CONTROLLER_OPTION,
  status: { help: 'With describe: the leader and the members.' },
  replication: { help: 'With describe: the replication progress of each member.' },
  'human-readable': { help: 'With --replication: print how long ago each time is.' },
  'controller-id': { value: 'ID', aliases: ['i'], help: 'With remove-controller: the controller.' },
  'controller-directory-id': {
    value: 'UUID',
    aliases: ['d'],
    help: 'With remove-controller: its DirectoryId.',
  },
  'dry-run': { help: 'Only print what would be added or removed.' },
  ...OUTPUT_OPTION,
} as const satisfies OptionTable

type Options = Given<keyof typeof OPTIONS>

export const tool = defineTool({
  summary: 'Shows the quorum that keeps the metadata of a cluster.',
  examples: {
    '--bootstrap-server localhost:9092 describe --status': 'Show the leader and the members',
    '--bootstrap-server localhost:9092 describe --replication':
      'Show the replication progress of each member',
  },
  commands: {
    describe: 'Show the quorum.',
    'add-controller':
      'Only for Apache Kafka: add the controller whose server.properties is --command-config.',
    'remove-controller': 'Only for Apache Kafka: remove a controller.',
  },
  shortenedNames: true,
  options: OPTIONS,
  async run(given, terminal) {
    const command = commandOf(given, {
      describe: ['status', 'replication', 'human-readable'],
      'add-controller': ['dry-run'],
      'remove-controller': ['controller-id', 'controller-directory-id', 'dry-run'],
    })
    await { describe, 'add-controller': add, 'remove-controller': remove }[command](given, terminal)
  },
  report: (error, terminal) => terminal.err(callFailureOf(error)),
})

async function describe(given: Options, terminal: Terminal): Promise<void> {
  const wantsStatus = given.has('status')
  if (wantsStatus === given.has('replication'))
    throw new ToolError(
      wantsStatus
        ? 'Only one of --status or --replication should be specified with describe sub-command'
        : 'One of --status or --replication must be specified with describe sub-command',
    )
  if (wantsStatus && given.has('human-readable'))
    throw new ToolError('The option --human-readable is only supported along with --replication')
  const cluster = await connectToBrokersOrControllers(given, terminal)
  const { clusterId } = await describeCluster(cluster, { controllers: given.has('bootstrap-controller') })
  const quorum = await describeQuorum(cluster)
  if (wantsJson(given)) return terminal.json({ clusterId, ...quorum })
  const leader = quorum.voters.find(({ id }) => id === quorum.leaderId)
  if (leader === undefined) throw new ToolError('The quorum has no leader among its voters now. Try again.')
  terminal.out(
    wantsStatus
      ? statusOf(clusterId, quorum, leader)
      : replicationOf(quorum, leader, given.has('human-readable')),
  )
}

function statusOf(clusterId: string | null, quorum: Quorum, leader: QuorumMember): string {
  const last = quorum.voters.reduce((one, other) => (other.logEndOffset < one.logEndOffset ? other : one))
  const lagMs =
    Math.min(leader.lastCaughtUpTimeMs, last.lastCaughtUpTimeMs) < 0
      ? -1
      : leader.lastCaughtUpTimeMs - last.lastCaughtUpTimeMs
  const fields = {
    ClusterId: clusterId,
    LeaderId: leader.id,
    LeaderEpoch: quorum.leaderEpoch,
    HighWatermark: quorum.highWatermark,
    MaxFollowerLag: leader.logEndOffset - last.logEndOffset,
    MaxFollowerLagTimeMs: last === leader ? 0 : lagMs,
    CurrentVoters: `[${quorum.voters.map(memberText).join(', ')}]`,
    CurrentObservers: `[${quorum.observers.map(memberText).join(', ')}]`,
  }
  return Object.entries(fields)
    .map(([name, value]) => `${`${name}:`.padEnd(24)}${value}`)
    .join('\n')
}

function memberText(member: QuorumMember): string {
  const directory = member.directoryId === ZERO_UUID ? '' : `, "directoryId": "${member.directoryId}"`
  const endpoints =
    member.listeners.length === 0 ? '' : `, "endpoints": ["${endpointsOf(member).join('", "')}"]`
  return `{"id": ${member.id}${directory}${endpoints}}`
}

function endpointsOf({ listeners }: Voter): string[] {
  return listeners.map((listener) => `${listener.name}://${addressText(listener)}`)
}

function replicationOf({ voters, observers }: Quorum, leader: QuorumMember, asAges: boolean): string {
  // The broker's clock may be ahead of this machine's.
  const time = (timeMs: number): string =>
    asAges && timeMs >= 0 ? `${Math.max(0, Date.now() - timeMs)} ms ago` : `${timeMs}`
  return tabbedTable<QuorumMember>(
    {
      NodeId: ({ id }) => id,
      DirectoryId: ({ directoryId }) => directoryId,
      LogEndOffset: ({ logEndOffset }) => logEndOffset,
      Lag: ({ logEndOffset }) => leader.logEndOffset - logEndOffset,
      LastFetchTimestamp: ({ lastFetchTimeMs }) => time(lastFetchTimeMs),
      LastCaughtUpTimestamp: ({ lastCaughtUpTimeMs }) => time(lastCaughtUpTimeMs),
      Status: (member) => (member === leader ? 'Leader' : voters.includes(member) ? 'Follower' : 'Observer'),
    },
    [leader, ...voters.filter((voter) => voter !== leader), ...observers],
  )
}

async function add(given: Options, terminal: Terminal): Promise<void> {
  const file = given.text('command-config')
  if (file === undefined)
    throw new ToolError(
      'You must supply the configuration file of the controller you are adding when using add-controller.',
    )
  const voter = await (await import('./kafka-metadata-quorum/new-voter.ts')).voterOf(file)
  if (!given.has('dry-run')) await addVoter(await connectToBrokersOrControllers(given, terminal), voter)
  terminal.out(
    `${given.has('dry-run') ? 'DRY RUN of adding' : 'Added'} controller ${voter.id} with directory id ${voter.directoryId} ` +
      `and endpoints: ${endpointsOf(voter).join(', ')}`,
  )
}

async function remove(given: Options, terminal: Terminal): Promise<void> {
  const id = given.integer('controller-id') ?? Number(given.required('controller-id'))
  const directoryId = given.required('controller-directory-id')
  if (id < 0) throw new ToolError(`Invalid negative --controller-id: ${id}`)
  if (!/^[\w-]{22}$/.test(directoryId))
    throw new ToolError(
      `Failed to parse --controller-directory-id: "${directoryId}" is not a DirectoryId of describe --replication.`,
    )
  if (!given.has('dry-run'))
    await removeVoter(await connectToBrokersOrControllers(given, terminal), { id, directoryId })
  terminal.out(
    `${given.has('dry-run') ? 'DRY RUN of removing' : 'Removed'}  KRaft controller ${id} with directory id ${directoryId}`,
  )
}
