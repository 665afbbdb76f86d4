/**
 * Decides from the facts what is wrong, as a pure function. Each area has a function, and the larger ones have their own file.
 * diagnosis/ has the checks that the console shares, and the explanation of each kind of problem. A problem that only follows from another one is left out, so
 * that the first finding is the one to fix first. Equal problems of a node are one finding.
 */
import { bucketProblems } from '../../diagnosis/bucket-problems.ts'
import { connectProblems } from '../../diagnosis/connect-problems.ts'
import { runText } from '../applied/record.ts'
import { isRunning } from '../commands/units.ts'
import { BROKER_UNIT, CERTIFICATE_FILES, QUORUM_UNIT } from '../commands/host-layout.ts'
import { backupProblems, timerProblems } from './backup-problems.ts'
import { bucketOn } from './bucket.ts'
import { clientProblems } from './client-problems.ts'
import { diskProblems } from './disk-problems.ts'
import { extraBrokerProblems } from './extra-broker-problems.ts'
import { isSeen, lastRunOf, namesOf, type ClusterFacts, type NodeFacts, type SeenNode } from './facts.ts'
import { fileProblems } from './file-problems.ts'
import type { Finding } from '../../diagnosis/finding.ts'
import { findingsOf } from '../../diagnosis/findings.ts'
import { clockProblems } from '../../diagnosis/clock-problems.ts'
import { consoleProblems } from '../../diagnosis/console-problems.ts'
import { controllerProblems } from '../../diagnosis/quorum-problems.ts'
import { keyProblems } from './key-problems.ts'
import type { Problem, ProblemKind } from '../../diagnosis/known-problems.ts'
import { nodeOf, serviceName } from './node-brokers.ts'
import { partitionProblems } from './partition-problems.ts'
import { clientPortProblems, quorumPortProblems } from './port-problems.ts'
import { quorumProblems } from './quorum-problems.ts'
import { quorumState } from './quorum-state.ts'
import { hasExpiredBetweenNodes, modeInEffect, securityProblems } from './security-problems.ts'
import { hasEnded, lastSaid, serviceProblems } from './service-problems.ts'
import { throttleProblems } from './throttle-problems.ts'
import { connectStatusOf } from './workers.ts'

/** How an expired certificate looks from the other nodes. */
const AFTER_EXPIRY: ReadonlySet<ProblemKind> = new Set([
  'node-cut-off',
  'quorum-without-majority',
  'quorum-member-unwell',
])

/** The problems that follow from another problem of the same node. */
const EFFECTS: Partial<Readonly<Record<ProblemKind, readonly ProblemKind[]>>> = {
  'node-cut-off': ['quorum-member-unwell', 'quorum-port-blocked'],
  'quorum-port-blocked': ['quorum-member-unwell'],
  'certificate-missing': ['keystore-unreadable', 'quorum-member-unwell'],
  'file-unreadable': ['keystore-unreadable'],
  'disk-read-only': ['disk-failing'],
  'wrong-advertised-address': ['certificate-other-address'],
}

/** Returns all findings, the most severe first. */
export function diagnose(facts: ClusterFacts): Finding[] {
  const problems = [
    ...unreachable(facts),
    ...facts.nodes
      .filter(isSeen)
      .flatMap((node) => [
        ...diskProblems(node, facts),
        ...(node.host.vitals.release === undefined
          ? [releaseMissing(node, facts)]
          : [
              ...serviceProblems(node, facts),
              ...fileProblems(node),
              ...backupProblems(node),
              ...timerProblems(node),
            ]),
      ]),
    ...securityProblems(facts),
    ...clientPortProblems(facts),
    ...clientProblems(facts),
    ...keyProblems(facts),
    ...bucketProblems(bucketOn(facts)),
    ...clockProblems(new Map(facts.nodes.filter(isSeen).map(({ id, host }) => [`node ${id}`, host.clock]))),
    ...releaseProblems(facts),
    ...quorumPortProblems(facts),
    ...quorumProblems(facts),
    ...brokerProblems(facts),
    ...consoleProblems(
      facts.nodes.flatMap((node) =>
        node.host?.console === undefined ? [] : [{ ...node.host.console, node }],
      ),
    ),
    ...connectProblems(connectStatusOf(facts) ?? { workers: [], connectors: null }, facts.nodes),
    ...accessProblems(facts),
    ...unfinishedAuthority(facts),
    ...unfinishedRun(facts),
    ...driftProblems(facts),
  ]
  const broken = problems.some(({ kind }) => kind === 'release-broken')
  const hasExpired = hasExpiredBetweenNodes(facts)
  const causes = problems
    .filter(({ kind }) => !(hasExpired && AFTER_EXPIRY.has(kind)))
    .filter((problem) => !problems.some((other) => explains(other, problem)))
    .filter(({ kind }) => !(kind === 'releases-mixed' && broken))
  return findingsOf(causes, { kind: 'hosts', nodes: facts.nodes })
}

function explains(cause: Problem, effect: Problem): boolean {
  return cause.node?.id === effect.node?.id && EFFECTS[cause.kind]?.includes(effect.kind) === true
}

function unreachable({ nodes, view }: ClusterFacts): Problem[] {
  const away = nodes.filter((node) => !isSeen(node))
  const [first] = away
  if (first !== undefined && away.length === nodes.length) {
    return [
      {
        kind: 'host-unreachable',
        text: `no host can be reached: ${first.unreachable}`,
        cause: 'most likely a problem on this machine: its network, a VPN, a firewall, or the SSH key.',
        command: `${first.ssh} -- true`,
        ...strangerOf(first),
        ...withoutSudo(first),
      },
    ]
  }
  return away.map((node): Problem => {
    const text = node.unreachable ?? `node ${node.id}`
    const stranger = { ...strangerOf(node), ...withoutSudo(node) }
    const isMember = view?.members.some((member) => member.node === node.id && member.healthy) === true
    if (!isMember) {
      // If the machine answers, SSH itself says what is wrong.
      const isOff = /did not answer in time|no route to the host/.test(text)
      const command = isOff ? {} : { command: `${node.ssh} -- true` }
      return { kind: 'host-unreachable', node, text, ...command, ...stranger }
    }
    const serves =
      view?.image?.brokers.has(node.id) === true ? 'broker and quorum member run' : 'its quorum member runs'
    const only = `only SSH fails on node ${node.id} (${serves}): ${text}`
    return { kind: 'ssh-fails', node, text: only, ...stranger }
  })
}

/** For a machine with an unexpected or unknown host key. The error message says how to accept the key (host.ts). */
function strangerOf({ unreachable = '' }: NodeFacts): Partial<Problem> {
  const [text = '', ...cures] = unreachable.split('\n')
  if (!/offered the key|host key of/.test(text)) return {}
  const exchange = cures.find((line) => line.startsWith('  sed '))?.trim()
  const accept =
    exchange === undefined ? `add this line to known_hosts: ${cures.at(-1)?.trim()}` : `run here: ${exchange}`
  return {
    text,
    cause: 'the machine is new, was replaced or reinstalled, or somebody intercepts the connection.',
    command: `compare the fingerprint with the one on the machine's console; if they match, ${accept}`,
  }
}

/** For a machine that lets our user in, but not become root (ssh/host.ts). */
function withoutSudo({ unreachable = '' }: NodeFacts): Partial<Problem> {
  const [, line, file] = /passwordless sudo \(e\.g\. "([^"']+)" in (\S+)\)/.exec(unreachable) ?? []
  if (line === undefined) return {}
  return {
    cause: 'SSH works, but somebody has changed the sudo rules or the groups of our user.',
    command: `as root at the machine's console: echo '${line}' > ${file}`,
  }
}

/** The host is an empty machine that replaces a node, a new node, or part of a cluster that does not exist yet. */
function releaseMissing(node: SeenNode, facts: ClusterFacts): Problem {
  const { id } = node
  const text = `node ${id} has no release: it has not been provisioned`
  const image = facts.view?.image
  if (image?.clusterId === undefined) return { kind: 'release-missing', node, text }
  const isKnown = [...image.topics.values()].some(({ partitions }) =>
    partitions.some(({ replicas }) => replicas.some((broker) => nodeOf(broker, facts) === id)),
  )
  const command = `npm run provision -- ${isKnown ? 'replace-node' : 'add-node'} --node ${id}`
  return { kind: 'release-missing', node, text, command }
}

function releaseProblems({ nodes }: ClusterFacts): Problem[] {
  const releases = Map.groupBy(nodes.filter(isSeen), ({ host }) => host.vitals.release)
  releases.delete(undefined)
  if (releases.size < 2) return []
  const list = [...releases].map(
    ([release, those]) => `${release} on node ${those.map(({ id }) => id).join(', ')}`,
  )
  return [{ kind: 'releases-mixed', text: `the nodes use different releases: ${list.join('; ')}` }]
}

function brokerProblems(facts: ClusterFacts): Problem[] {
  const { nodes, view } = facts
  const image = view?.image
  if (image === undefined || quorumState(facts) === 'reset') return []
  const absent = nodes.filter(isSeen).flatMap((node): Problem[] => {
    const { id, host } = node
    const isStarting = host.units[BROKER_UNIT].active !== 'active'
    if (hasEnded(node, BROKER_UNIT) || (!isStarting && image.brokers.has(id))) return []
    const isMember = view?.members.some((member) => member.node === id && member.healthy) === true
    if (!isStarting && !isMember && isRunning(host.units[QUORUM_UNIT]) && host.memberLoss === undefined)
      return [
        { kind: 'node-cut-off', node, text: `the other nodes cannot reach node ${id}, but its services run` },
      ]
    const said = lastSaid(node)
    const what = isStarting
      ? 'is starting or recovering its logs'
      : 'runs, but is not registered in the quorum'
    const text = `${serviceName(node)} ${what}${said === undefined ? '' : `: ${said}`}`
    return [{ kind: 'broker-not-registered', node, text }]
  })
  return [
    ...absent,
    ...extraBrokerProblems(facts),
    ...controllerProblems(image.controller?.brokerId ?? null, [...image.brokers.keys()]),
    ...throttleProblems(image, facts),
    ...partitionProblems(image, facts),
  ]
}

function unfinishedAuthority({ nodes }: ClusterFacts): Problem[] {
  const both = nodes.filter(
    ({ host }) =>
      (host?.certificates ?? []).filter(({ path }) => path === CERTIFICATE_FILES.trust).length > 1,
  )
  if (both.length === 0) return []
  return [
    {
      kind: 'authority-change-unfinished',
      text: `an old and a new authority are trusted on ${namesOf(both)}`,
    },
  ]
}

function unfinishedRun(facts: ClusterFacts): Problem[] {
  const run = lastRunOf(facts)
  if (run === undefined || run.outcome === 'done') return []
  return [{ kind: 'run-unfinished', text: `the last change is not complete: ${runText(run)}` }]
}

function driftProblems({ drift }: ClusterFacts): Problem[] {
  if (drift === null || drift === 0) return []
  return [{ kind: 'drift', text: `apply would make ${drift === 1 ? '1 change' : `${drift} changes`}` }]
}

/** Finds access that a cluster does not need. These are only notices, because somebody may want it. */
function accessProblems(facts: ClusterFacts): Problem[] {
  const { nodes } = facts
  const rooted = nodes.filter(({ host }) => host?.vitals.kafkaIsRoot === true)
  const open = modeInEffect(facts) === 'required' ? [] : nodes.filter(({ internet }) => internet.length > 0)
  return [
    ...(rooted.length === 0
      ? []
      : [
          {
            kind: 'kafka-is-root' as const,
            text: `the user kafka can become root without a password on ${namesOf(rooted)}`,
          },
        ]),
    ...(open.length === 0
      ? []
      : [
          {
            kind: 'open-to-internet' as const,
            text: `brokers listen on public addresses: ${open.flatMap(({ internet }) => internet).join(', ')}`,
          },
        ]),
  ]
}
