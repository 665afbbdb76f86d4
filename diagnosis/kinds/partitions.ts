/** Partitions, their replicas and their leaders. */
import { fix, run, say } from '../steps.ts'
import { LOGS, PROVISION } from './advice.ts'
import { CLIENTS, SYMPTOMS } from './effect-lists.ts'
import type { Rows } from './row.ts'

const BEHIND =
  'a broker is catching up after its start, the network between the nodes loses packets, or a disk is slow or offline.'

export const PARTITIONS_KINDS = {
  'no-controller': {
    severity: 'critical',
    symptomOf: 'broker',
    cause: 'no broker runs, or the quorum does not grant a lease.',
    why: 'a partition that loses its leader does not get a new one.',
    fix: () => run(LOGS),
    alert: 'no-controller',
  },
  'throttle-left': {
    severity: 'notice',
    cause:
      'a move of replicas was interrupted, or kafka-reassign-partitions ran without --verify at its end.',
    why: 'a replica that falls behind, for example in a restart, catches up only at this rate, or never.',
    fix: () => say('remove the settings *.replication.throttled.rate with kafka-configs'),
    foundBy: 'host',
    alert: 'host',
  },
  'partitions-offline': {
    severity: 'critical',
    cause: 'their in-sync replicas are down, offline or empty, or no controller has elected one yet.',
    why: 'clients cannot read or write them.',
    fix: () =>
      say('start the brokers that were in sync; if they run or are lost, see docs/runbooks/alarms.md'),
    effects: {
      any: ['partitions-under-replicated', 'queue-dead-letters-fail', ...CLIENTS],
      hides: ['partitions-under-replicated', 'partitions-under-min-isr'],
    },
    alert: 'partitions-offline',
  },
  'partitions-under-min-isr': {
    severity: 'critical',
    symptomOf: 'broker',
    cause: BEHIND,
    why: 'writes with acks=all are refused.',
    fix: () =>
      fix`wait until the replicas are in sync: [[${PROVISION} status]]; if they stay behind: [[${LOGS}]]`,
    effects: { any: ['partitions-under-replicated', ...SYMPTOMS] },
    alert: 'under-min-isr',
  },
  'partitions-under-replicated': {
    severity: 'warning',
    symptomOf: 'broker',
    cause: BEHIND,
    why: 'if one more broker fails, partitions may become unavailable.',
    fix: () => fix`check again in a minute: [[${PROVISION} status]]; if nothing has changed: [[${LOGS}]]`,
    effects: {
      any: ['throttle-left'],
      // As a notice, it is still the same problem.
      hides: ['partitions-under-replicated'],
    },
    alert: 'replicas-behind',
  },
  'replicas-on-one-node': {
    severity: 'warning',
    cause:
      'they were assigned while the brokers did not show that they share a node, or the metadata was edited.',
    why: 'the loss of that node takes both replicas at once.',
    fix: () =>
      say(
        'move one of them to another node with kafka-reassign-partitions: see docs/runbooks/units.md, "Two replicas on one node"',
      ),
  },
  'set-brokers-unfinished': {
    severity: 'notice',
    cause: 'set-brokers is running or stopped halfway, or the number of brokers was changed without it.',
    why: "the brokers do not share the work evenly, so some of the nodes' cores stay unused.",
    fix: () => run(`${PROVISION} set-brokers N`),
  },
  'unclean-election': {
    severity: 'notice',
    cause:
      'unclean.leader.election.enable or a manual election let a replica become leader that was not in sync.',
    why: 'acknowledged records may be lost.',
    fix: () => say('compare the records with the logs of the producers; see docs/runbooks/alarms.md'),
    alert: 'unclean-election',
    isLoss: true,
  },
  'leaders-changed': {
    severity: 'warning',
    symptomOf: 'broker',
    cause: 'its broker was briefly unavailable, was too slow for the quorum, or is short of disk space.',
    why: 'clients had to find the new leaders. Once is harmless. If it happens again, something is wrong.',
    fix: (_on, { id }) => run(`${LOGS} --node ${id}`),
    alert: 'leaders-changed',
  },
  'state-topic-deletes': {
    severity: 'warning',
    cause: 'the setting was changed, or a restore has lost it. The brokers create the topic with compact.',
    why: 'retention deletes old commits and transactions. After the next change of its coordinator, a group can lose its offsets.',
    fix: () => say('set cleanup.policy=compact with kafka-configs'),
    alert: 'state-topic-deletes',
  },
  'single-replica': {
    severity: 'notice',
    cause: 'the replication factor is 1.',
    why: 'such a partition is offline while its node restarts, and is lost with its disk.',
    fix: () => say('if the records matter, add replicas with kafka-reassign-partitions'),
  },
  'rack-holds-quorum': {
    severity: 'notice',
    cause: 'the nodes are not spread evenly over three racks or availability zones.',
    why: 'if it fails, the quorum has no majority, and writes stop.',
    fix: () => say('add a node in another rack, then remove one of these (docs/runbooks/nodes.md)'),
  },
  'no-spare-replica': {
    severity: 'notice',
    cause: 'min.insync.replicas is not lower than the replication factor.',
    why: 'writes with acks=all fail while one of these nodes is down. So upgrade and restart refuse to begin.',
    fix: () => say('add a replica with kafka-reassign-partitions, or lower min.insync.replicas of the topic'),
  },
} as const satisfies Rows
