/** Formats a status for a screen of 80 columns. */
import { releaseText } from '../release/versions.ts'
import { formatBytes } from '../../common/units.ts'
import { counted } from '../../common/runtime/words.ts'
import { bucketText } from '../../diagnosis/bucket-problems.ts'
import { nodesText, runningText, worstOf } from '../../diagnosis/connect-problems.ts'
import { inLine } from '../../diagnosis/words.ts'
import type { Checked, HostsStatus, NodeStatus } from './status.ts'
import { runText } from '../applied/record.ts'
import { formatUnsecuredClients } from '../cluster/unsecured-clients.ts'
import { formatTable } from '../operator/table.ts'
import { backupText } from './backup-problems.ts'
import { hanging } from './hanging.ts'
import type { BrokerStatus } from './node-brokers.ts'
import { clientPortsText } from './port-problems.ts'
import { queueTable } from './queue-table.ts'
import { mirrorText } from '../../diagnosis/mirror-problems.ts'

const WIDTH = 80
/** Longer addresses (IPv6, names) are cut, so that each row fits on one line. */
const ADDRESS_WIDTH = 15
/** The first column of the summary. */
const NAME_WIDTH = 'partitions  '.length
const SHOWN_PROBLEMS = 12
const MODES = {
  none: 'none: plaintext, no authentication (docs/runbooks/secure.md)',
  optional: 'optional: clients can still connect without TLS or authentication',
  required: 'required: TLS, authentication and ACLs',
} as const

export function formatStatus(status: HostsStatus, nowMs = Date.now()): string {
  const { cluster, clusterId, healthy } = status
  const title = `cluster ${cluster} (${clusterId ?? 'not answering'}): ${healthy ? 'all is well' : 'not well'}`
  return [
    title,
    '',
    nodeTable(status),
    ...diskTable(status),
    ...connectorTable(status),
    ...queueTable(status.queues),
    '',
    formatTable(summary(status)),
    ...(status.mirror === undefined ? [] : [line('mirror lag', mirrorText(status.mirror))]),
    ...checkedLines(status),
    ...bucketFailure(status),
    ...(status.lastRun === null ? [] : [line('last change', runText(status.lastRun))]),
    ...migrationLines(status, nowMs),
    ...problemLines(status),
  ].join('\n')
}

/** The counts of brokers take room. If the rows get too long with them, the addresses are cut further. */
function nodeTable(status: HostsStatus): string {
  const table = tableWith(status, ADDRESS_WIDTH)
  const excess = Math.max(...table.split('\n').map(({ length }) => length)) - WIDTH
  return excess > 0 && excess < ADDRESS_WIDTH / 2 ? tableWith(status, ADDRESS_WIDTH - excess) : table
}

function tableWith({ nodes, controllerNode, quorum }: HostsStatus, addressWidth: number): string {
  return formatTable([
    ['node', 'address', 'quorum', 'broker', 'disk', 'full in', 'certs', 'clock'],
    ...nodes.map((node) => [
      String(node.id),
      cut(node.address, addressWidth),
      node.quorum === 'active' ? (node.id === quorum.leader ? 'leader' : 'member') : short(node.quorum),
      brokerWord(node, controllerNode) + brokerCount(node),
      node.disk === null ? '-' : `${node.disk.usedPercent} %`,
      fullIn(node),
      validity(node),
      node.clockOffsetMs === null ? '-' : offset(node.clockOffsetMs),
    ]),
  ])
}

/** Only for nodes with several data disks. */
function diskTable({ nodes }: HostsStatus): string[] {
  const rows = nodes.flatMap(({ id, disks = [] }) =>
    disks.map(({ folder, flaw, usedPercent, freeMiB, replicas }) => [
      String(id),
      folder,
      ...(flaw === null
        ? [`${usedPercent} %`, `${(freeMiB / 1024).toFixed(1)} GiB`, String(replicas)]
        : [flaw, '-', '-']),
    ]),
  )
  return rows.length === 0 ? [] : ['', formatTable([['node', 'disk', 'used', 'free', 'replicas'], ...rows])]
}

function connectorTable({ connect }: HostsStatus): string[] {
  const rows = (connect?.connectors ?? []).map((one) => [
    inLine(one.name, 40),
    worstOf(one).state.toLowerCase(),
    runningText(one),
    nodesText(one),
  ])
  return rows.length === 0 ? [] : ['', formatTable([['connector', 'state', 'tasks', 'on node'], ...rows])]
}

function brokerWord({ id, broker, registered }: NodeStatus, controller: number | null): string {
  if (broker !== 'active') return short(broker)
  if (!registered) return 'starting'
  return id === controller ? 'controller' : 'serving'
}

/** " 3/4" if three of the node's four brokers serve. Empty for a node with one broker, or if the quorum does not answer. */
function brokerCount({ brokers, replicas }: NodeStatus): string {
  return brokers.length === 1 || replicas === null
    ? ''
    : ` ${brokers.filter(isServing).length}/${brokers.length}`
}

function isServing({ state }: BrokerStatus): boolean {
  return state === 'serving'
}

/** Shortens systemd's states to fit into a column. */
function short(state: string): string {
  const words: Readonly<Record<string, string>> = {
    unreachable: 'no answer',
    activating: 'starting',
    deactivating: 'stopping',
  }
  return words[state] ?? state
}

function validity({ certificateDays }: NodeStatus): string {
  if (certificateDays === null) return '-'
  return certificateDays < 0 ? 'expired' : `${certificateDays} d`
}

function fullIn({ disk }: NodeStatus): string {
  if (disk === null || disk.growsMiBPerDay === null) return '-'
  return disk.daysUntilReserve === null ? '> 1 yr' : `${disk.daysUntilReserve} d`
}

function offset(ms: number): string {
  if (Math.abs(ms) < 10_000) return `${ms > 0 ? '+' : ''}${ms} ms`
  const seconds = Math.round(ms / 1_000)
  return `${seconds > 0 ? '+' : ''}${seconds} s`
}

function summary(status: HostsStatus): string[][] {
  const { quorum, nodes, partitions, underReplicated, underMinIsr, offline, drift, security } = status
  const brokers = nodes.flatMap((node) => node.brokers)
  const healthy = quorum.members.filter((member) => member.healthy).length
  const sizes = quorum.members.flatMap(({ dbBytes }) => dbBytes ?? [])
  const size = sizes.length === 0 ? '' : `, database ${formatBytes(Math.max(...sizes))}`
  const releases = [
    ...new Set(
      nodes.flatMap(({ release, version }) => (release === null ? [] : releaseText(release, version))),
    ),
  ]
  return [
    [
      'quorum',
      `${healthy} of ${nodes.length} members healthy, ${quorum.leader === null ? 'no leader' : `node ${quorum.leader} leads`}${size}`,
    ],
    [
      'brokers',
      `${brokers.filter(isServing).length} of ${brokers.length} registered, release ${releases.join(', ') || 'unknown'}`,
    ],
    [
      'partitions',
      `${partitions}; ${underReplicated} under-replicated, ${underMinIsr} below min.insync, ${offline} without leader`,
    ],
    ...(status.services ?? []).map(({ name, nodes: all }) => [
      name,
      `${all.filter(({ ready }) => ready).length} of ${all.length} ready`,
    ]),
    ['security', security.mode === null ? 'not known' : MODES[security.mode]],
    [
      'drift',
      drift === null ? 'not checked (use --drift or plan)' : `apply would make ${counted(drift, 'change')}`,
    ],
  ]
}

/** The lines about client ports and backups. `doctor` prints them, too. */
export function checkedLines({ clientPorts, backups, bucket }: Checked): string[] {
  return [
    ...(clientPorts === null || clientPorts.length === 0
      ? []
      : [line('clients', clientPortsText(clientPorts))]),
    ...(backups === null ? [] : [line('backup', backupText(backups))]),
    ...(bucket === undefined ? [] : [line('bucket', bucketText(bucket))]),
  ]
}

/** The list of problems has no causes, and this one says what to do. */
function bucketFailure({ bucket }: HostsStatus): string[] {
  const reasons = new Set(bucket?.nodes.flatMap(({ failure }) => failure?.reason ?? []))
  return [...reasons].map((reason) => line('', reason))
}

function line(name: string, text: string): string {
  return hanging(name.padEnd(NAME_WIDTH), text, WIDTH)
}

function migrationLines(
  { security: { unsecuredClients, unreadNodes } }: HostsStatus,
  nowMs: number,
): string[] {
  if (unsecuredClients === null) return []
  const title = 'Clients without TLS or authentication in the last 24 hours:'
  const isEmpty = unsecuredClients.length === 0
  const list = isEmpty ? [`${title} none`] : [title, formatUnsecuredClients(unsecuredClients, nowMs)]
  if (unreadNodes.length > 0)
    return ['', ...list, `The clients of node ${unreadNodes.join(', ')} are not known.`]
  return ['', ...list, ...(isEmpty ? ['To refuse such clients: npm run provision -- secure --require'] : [])]
}

function problemLines({ problems, findings }: HostsStatus): string[] {
  if (problems.length === 0) return []
  const marks = { critical: '!!', warning: '! ', notice: '  ' } as const
  const shown = problems.slice(0, SHOWN_PROBLEMS).map((problem, index) => {
    return hanging(`${marks[findings[index]!.severity]} `, problem, WIDTH)
  })
  const more = problems.length > SHOWN_PROBLEMS ? [`   and ${problems.length - SHOWN_PROBLEMS} more`] : []
  return ['', ...shown, ...more, '', 'What to do about it: npm run provision -- doctor']
}

function cut(address: string, width: number): string {
  return address.length <= width ? address : `${address.slice(0, width - 1)}…`
}
