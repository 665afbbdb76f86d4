/** Fits the advice of kinds/ to where a cluster runs: on hosts, on this machine, or elsewhere with another Kafka. */
import { shellWord } from '../common/runtime/words.ts'
import type { Finding } from './finding.ts'
import { LESS_DATA, PROVISION } from './kinds/advice.ts'
import type { NamedNode } from './kinds/row.ts'
import { KNOWN_PROBLEMS, type Problem, type ProblemKind } from './known-problems.ts'
import { withOption } from './words.ts'
import { fix, type Fix, run, say } from './steps.ts'
import { toolOptions, type ToolTarget } from './tool-options.ts'

export type Place =
  | { readonly kind: 'hosts'; readonly nodes: readonly NamedNode[] }
  | { readonly kind: 'local'; readonly folder: string }
  | { readonly kind: 'other'; readonly bootstrap: string; readonly isSecure?: boolean }

type Advice = Pick<Finding, 'severity' | 'cause' | 'why'> & Fix
type Differences = Partial<Record<ProblemKind, Partial<Advice>>>

export function adviceFor({ kind, node, text }: Problem, place: Place): Advice {
  const { severity, cause, why, fix: usual } = KNOWN_PROBLEMS[kind]
  const named = node ??
    (place.kind === 'hosts' ? (place.nodes.find(({ host }) => host) ?? place.nodes[0]) : undefined) ?? {
      id: 1,
      address: 'HOST',
    }
  const onHosts = { severity, cause, why, ...usual(sshTo(named), named, text) }
  if (place.kind === 'hosts') return onHosts
  const differences =
    place.kind === 'local' ? onThisMachine(place.folder, node) : withOtherKafka(place, named)
  return { ...onHosts, ...differences[kind] }
}

/** The beginning of a command line that runs the rest on the node. */
export function sshTo({ ssh, address }: NamedNode): string {
  return `${ssh ?? `ssh ${shellWord(address)}`} --`
}

/** Makes the commands in the text address the local cluster in `folder`. */
export function withFolder(text: string, folder: string): string {
  return /[/\\]\.brokerkit[/\\]local$/.test(folder) ? text : withOption(text, '--folder', folder)
}

/** What is only a matter of time or of taste on a developer's machine is a notice. */
function onThisMachine(folder: string, node: NamedNode | undefined): Differences {
  const log = `tail -n 50 ${shellWord(folder)}/broker${node?.id ?? '*'}/broker.log`
  const restart = `${PROVISION} stop && ${PROVISION} start`
  const wait = fix`check again in a minute: [[${PROVISION} status]]; if nothing has changed: [[${log}]]`
  const freeSpace = say(`free some space on this machine, or ${LESS_DATA}`)
  const full = {
    cause: 'records or other files fill the disk, which all brokers share.',
    why: 'records are refused until some space is free. Deletes still work.',
    ...freeSpace,
  }
  const renew = `${PROVISION} apply`
  return {
    'no-broker-answers': {
      cause: 'the brokers were stopped, or they hang.',
      why: 'clients cannot read or write.',
      ...fix`[[${PROVISION} start]]; if they run already: [[${log}]]`,
    },
    'node-gone': {
      cause: 'its process was stopped, was killed or has crashed.',
      ...run(`${PROVISION} start`),
    },
    'broker-down': run(`${PROVISION} start`),
    'broker-not-registered': { cause: 'it is starting or recovering its logs, or it hangs.', ...run(log) },
    'broker-silent': { cause: 'it hangs, or this machine is overloaded.', ...run(log) },
    'extra-broker-missing': {
      cause: "it has ended or is starting. The node's first broker starts it again when it ends.",
      ...run(log),
    },
    'no-controller': { cause: 'the brokers cannot write to metadata.db, or they hang.', ...run(log) },
    'partitions-offline': fix`[[${PROVISION} start]]; if all brokers run: [[${log}]]`,
    'disk-damages': run(log),
    'stray-logs': fix`keep the *-stray folders until you have checked them as docs/runbooks/removed-files.md#stray-folders says. To list them: [[find ${shellWord(folder)} -name '*-stray']]`,
    'partitions-under-min-isr': wait,
    'partitions-under-replicated': wait,
    'replicas-on-one-node': { severity: 'notice' },
    'leaders-changed': {
      cause: 'its broker was briefly unavailable, or this machine was asleep or overloaded.',
      ...run(log),
    },
    'disk-full': full,
    'disk-below-reserve': full,
    'disk-fills': { why: 'when only the reserve is left, records are refused.', ...freeSpace },
    'disk-nearly-full': { severity: 'notice', why: 'a burst of records can fill it.', ...freeSpace },
    'disk-failing': fix`[[${log}]]; once the cause is removed: [[${restart}]]`,
    'quorum-corrupt': {
      cause: 'the file is damaged, or belongs to another user.',
      why: 'the brokers keep their metadata in it. Without it, none can start, and no leader can be elected.',
      ...say(
        'restore the file. If you want to delete all records and begin again instead, use the destroy command',
      ),
    },
    'certificate-expires': { severity: 'notice', ...run(renew) },
    'certificate-expired': run(renew),
    'mirror-stopped': run(`tail -n 50 ${shellWord(folder)}/brokerkit-mirror/mirror.log`),
  }
}

function withOtherKafka(target: ToolTarget, { id, address }: NamedNode): Differences {
  const tool = (name: string, rest: string): string => `${name} ${toolOptions(target)} ${rest}`.trim()
  const log = `read server.log of broker ${id} on ${address}`
  const logDirs = tool('kafka-log-dirs', `--describe --broker-list ${id}`)
  const freeSpace = fix`[[${logDirs}]]; then enlarge the volume, or ${LESS_DATA}`
  const full = 'a broker takes a full log directory offline, and stops if it has no other.'
  const renew = `replace the certificate in the keystore of broker ${id} (ssl.keystore.location)`
  return {
    'no-broker-answers': {
      cause:
        'all brokers are down, the network is cut, or the address, TLS settings or credentials of the console are wrong.',
      ...run(tool('kafka-broker-api-versions', '')),
    },
    'node-gone': {
      cause: 'its process has ended, its machine is off, or it cannot reach the controller.',
      ...say(`start broker ${id} on ${address}; if it runs, read its server.log`),
    },
    'broker-silent': fix`check advertised.listeners of broker ${id}: [[${tool('kafka-broker-api-versions', '')}]]`,
    'no-controller': {
      cause: 'the controllers or ZooKeeper are down, or the brokers cannot reach them.',
      ...say('read controller.log on the controllers'),
    },
    'partitions-offline': run(tool('kafka-topics', '--describe --unavailable-partitions')),
    'partitions-under-min-isr': run(tool('kafka-topics', '--describe --under-min-isr-partitions')),
    'partitions-under-replicated': run(tool('kafka-topics', '--describe --under-replicated-partitions')),
    'extra-broker-missing': { cause: 'it has ended or is starting.', ...say(log) },
    'replicas-on-one-node': say('move one of them to another node with kafka-reassign-partitions'),
    'leaders-changed': { cause: 'its broker was briefly unavailable, or was restarted.', ...say(log) },
    'unclean-election': say('compare the records with the logs of the producers'),
    'disk-full': { cause: 'records or other files fill the file system.', why: full, ...freeSpace },
    'disk-below-reserve': freeSpace,
    'disk-fills': { why: full, ...freeSpace },
    'disk-nearly-full': freeSpace,
    'disk-failing': say(`${log}; remove the cause, then restart the broker`),
    'certificate-expires': { cause: 'every certificate expires.', ...say(renew) },
    'certificate-expired': say(renew),
  }
}
