/**
 * Decides from the facts what is wrong, as a pure function. Each area has a function, and the larger ones have their own file.
 * diagnosis/ has the checks that the console shares, and the explanation of each kind of problem. A problem that only follows from another one is left out, so
 * that the first finding is the one to fix first. Equal problems of a node are one finding.
 */
import { counted } from '../../common/runtime/words.ts'
import { bucketProblems } from '../../diagnosis/bucket-problems.ts'
import { withoutFailedHandshakes } from '../../diagnosis/certificate-problems.ts'
import { connectProblems } from '../../diagnosis/connect-problems.ts'
import { rackProblems } from '../../diagnosis/rack-problems.ts'
import { isTooOld, KIT_BEFORE, TOO_OLD_PAGE, UPGRADE_WITH_STOP } from '../release/versions.ts'
import { hidingProblems } from '../steps/hiding-mounts.ts'
import { tooOldText } from '../steps/old-release.ts'
import { runText } from '../applied/record.ts'
import { isRunning } from '../commands/units.ts'
import { BROKER_UNIT, CERTIFICATE_FILES, QUORUM_UNIT } from '../commands/host-layout.ts'
import { backupProblems, rotationProblems, timerProblems } from './backup-problems.ts'
import { bucketOn } from './bucket.ts'
import { clientProblems } from './client-problems.ts'
import { diskProblems } from './disk-problems.ts'
import { extraBrokerProblems } from './extra-broker-problems.ts'
import { isSeen, lastRunOf, softwareOf, type ClusterFacts, type NodeFacts, type SeenNode } from './facts.ts'
import { namesOf } from '../../diagnosis/words.ts'
import { fileProblems } from './file-problems.ts'
import type { Finding } from '../../diagnosis/finding.ts'
import { findingsOf } from '../../diagnosis/findings.ts'
import { clockProblems } from '../../diagnosis/clock-problems.ts'
import {
  consoleProblems,
  staleProblems,
  withReported,
  type Reporter,
} from '../../diagnosis/console-problems.ts'
import { problemsOfChecks } from '../../diagnosis/failed-check.ts'
import { controllerProblems } from '../../diagnosis/quorum-problems.ts'
import { keyProblems } from './key-problems.ts'
import type { Problem } from '../../diagnosis/known-problems.ts'
import { nodeOf, serviceName } from './node-brokers.ts'
import { partitionProblems } from './partition-problems.ts'
import { clientPortProblems, quorumPortProblems } from './port-problems.ts'
import { quorumProblems } from './quorum-problems.ts'
import { quorumState } from './quorum-state.ts'
import { hasExpiredBetweenNodes, modeInEffect, securityProblems } from './security-problems.ts'
import { hasEnded, lastSaid, serviceProblems } from './service-problems.ts'
import { symptomsOnHosts, toolTargetOn } from './symptoms.ts'
import { throttleProblems } from './throttle-problems.ts'
import { connectStatusOf } from './workers.ts'
import { companionProblems, withCompanionCause } from './companions.ts'
import { fix, run } from '../../diagnosis/steps.ts'
import { withEvidence } from '../../diagnosis/evidence.ts'
import { quote } from '../commands/shell.ts'
import { errorLinesOf } from './error-lines.ts'
import { withLostPackets } from './lost-packets.ts'
import { softwareProblems } from '../../diagnosis/software-problems.ts'
import { isReplacedBy } from '../../diagnosis/effects.ts'

/** The consoles that run. */
export function reportersOf(facts: ClusterFacts): Reporter[] {
  return facts.nodes.filter(isSeen).flatMap((node) => {
    const { console, clock } = node.host
    return console === undefined || console.down !== undefined
      ? []
      : { node, health: console.health, nowMs: facts.nowMs + clock.clockOffsetMs }
  })
}

/** Returns all findings, the most severe first. */
export function diagnose(facts: ClusterFacts): Finding[] {
  const reporters = reportersOf(facts)
  const problems = problemsOfChecks({
    SSH: () => unreachable(facts),
    'the nodes': () => facts.nodes.filter(isSeen).flatMap((node) => hostProblems(node, facts)),
    security: () => securityProblems(facts),
    "the clients' ports": () => clientPortProblems(facts),
    'the clients': () => clientProblems(facts),
    'what clients get': () => symptomsOnHosts(facts),
    'the keys': () => keyProblems(facts),
    'the bucket': () => bucketProblems(bucketOn(facts)),
    'the clocks': () =>
      clockProblems(new Map(facts.nodes.filter(isSeen).map(({ id, host }) => [`node ${id}`, host.clock]))),
    'the releases': () =>
      softwareProblems(
        facts.nodes.filter(isSeen).map(({ id, host }) => ({ id, ...softwareOf(host) })),
        facts.nowMs,
      ),
    'the versions': () => tooOldProblems(facts),
    "the quorum's ports": () => quorumPortProblems(facts),
    'the quorum': () => quorumProblems(facts),
    'the racks': () => rackProblems(facts.nodes),
    'the brokers': () => brokerProblems(facts),
    'the other services': () => companionProblems(facts),
    'the consoles': () =>
      consoleProblems(
        facts.nodes.flatMap((node) =>
          node.host?.console === undefined ? [] : [{ ...node.host.console, node }],
        ),
      ),
    "the consoles' reports": () => staleProblems(reporters),
    'the connectors': () =>
      connectProblems(connectStatusOf(facts) ?? { workers: [], connectors: null }, facts.nodes),
    access: () => accessProblems(facts),
    'the last changes': () => [
      ...unfinishedAuthority(facts),
      ...unfinishedRun(facts),
      ...driftProblems(facts),
    ],
  })
  const replacing = problems.filter(
    ({ kind }) => kind !== 'certificate-expired' || hasExpiredBetweenNodes(facts),
  )
  const causes = withoutFailedHandshakes(problems)
    .filter((problem) => !replacing.some((cause) => isReplacedBy(problem, cause)))
    .map((problem) => withCompanionCause(withLostPackets(problem, facts), facts))
  const change = lastRunOf(facts)
  return withEvidence(
    withReported(findingsOf(causes, { kind: 'hosts', nodes: facts.nodes }), reporters),
    errorLinesOf(facts),
    change && runText(change),
  )
}

function tooOldProblems({ nodes }: ClusterFacts): Problem[] {
  const old = nodes.flatMap(({ id, host }) =>
    isTooOld(host?.version) ? { id, version: host!.version! } : [],
  )
  if (old.length === 0) return []
  const advice = fix`to upgrade, with a stop of all brokers: [[${UPGRADE_WITH_STOP}]]; for no stop, or for other commands, use ${KIT_BEFORE}: ${TOO_OLD_PAGE}`
  // `status` shows only the text.
  const text = `${tooOldText(old)}. For the ways to upgrade: npm run provision -- upgrade --preview`
  return [{ kind: 'release-too-old', text, ...advice }]
}

function hostProblems(node: SeenNode, facts: ClusterFacts): Problem[] {
  const on = `on node ${node.id}`
  return problemsOfChecks({
    [`the disks ${on}`]: () => diskProblems(node, facts),
    [`the mounts ${on}`]: () => hidingProblems(node, node.host.ownMounts),
    ...(node.host.vitals.release === undefined
      ? { [`the release ${on}`]: () => [releaseMissing(node, facts)] }
      : {
          [`the services ${on}`]: () => serviceProblems(node, facts),
          [`the files ${on}`]: () => fileProblems(node),
          [`the backups ${on}`]: () => [
            ...backupProblems(node),
            ...timerProblems(node),
            ...rotationProblems(node),
          ],
        }),
  })
}

function unreachable({ nodes, view }: ClusterFacts): Problem[] {
  const away = nodes.filter((node) => !isSeen(node))
  const [first] = away
  if (first !== undefined && away.length === nodes.length) {
    return [
      {
        kind: 'host-unreachable',
        text: `no host can be reached: ${first.unreachable}`,
        isSymptom: sshCause(first).cause === undefined,
        cause:
          'a problem on this machine: its network, a VPN, a firewall, or the SSH key. Or all hosts are off.',
        ...run(`${first.ssh} -- true`),
        ...sshCause(first),
      },
    ]
  }
  return away.map((node): Problem => {
    const text = node.unreachable ?? `node ${node.id}`
    const known = sshCause(node)
    const isMember = view?.members.some((member) => member.node === node.id && member.healthy) === true
    if (!isMember) {
      // If the machine answers, SSH itself says what is wrong.
      const isOff = node.trouble?.code === 'no-answer'
      const command = isOff ? {} : run(`${node.ssh} -- true`)
      return { kind: 'host-unreachable', node, text, ...command, ...known }
    }
    const serves =
      view?.image?.brokers.has(node.id) === true ? 'its broker is registered' : 'its quorum member answers'
    return { kind: 'ssh-fails', node, text: `SSH fails on node ${node.id} (${serves}): ${text}`, ...known }
  })
}

/** For a machine that has an unexpected host key, or does not let our user become root. */
function sshCause({ trouble, unreachable = '' }: NodeFacts): Partial<Problem> {
  if (trouble?.code === 'sudo')
    return {
      cause: 'SSH works, but the sudo rules ask our user for a password.',
      ...fix`as root at the machine's console: [[echo ${quote(trouble.line)} > ${quote(trouble.file)}]]`,
    }
  if (trouble?.code !== 'host-key') return {}
  const compare = "compare the fingerprint with the one on the machine's console; if they match"
  return {
    text: unreachable.split('\n')[0]!,
    cause: 'the machine is new, was replaced or reinstalled, or somebody intercepts the connection.',
    ...(trouble.command === undefined
      ? fix`${compare}, add this line to known_hosts: ${trouble.line}`
      : fix`${compare}, run here: [[${trouble.command}]]`),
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
  const advice = run(`npm run provision -- ${isKnown ? 'replace-node' : 'add-node'} --node ${id}`)
  return { kind: 'release-missing', node, text, ...advice }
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
    ...partitionProblems(image, facts, {
      hasBucket: bucketOn(facts) !== undefined,
      tools: toolTargetOn(facts),
    }),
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
      text: `an old and a new CA are trusted on ${namesOf(both)}`,
    },
  ]
}

function unfinishedRun(facts: ClusterFacts): Problem[] {
  const last = lastRunOf(facts)
  if (last === undefined || last.outcome === 'done') return []
  return [{ kind: 'run-unfinished', text: `the last change is not complete: ${runText(last)}` }]
}

function driftProblems({ drift }: ClusterFacts): Problem[] {
  if (drift === null || drift === 0) return []
  return [{ kind: 'drift', text: `apply would make ${counted(drift, 'change')}` }]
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
