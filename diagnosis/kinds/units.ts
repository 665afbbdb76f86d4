/** Why a broker or a member of the quorum does not run, or would not start. */
import { BROKER_STEP } from '../../common/broker-ids.ts'
import { fix, run } from '../steps.ts'
import { andStart, APPLY, DOCTOR, LOGS, PROVISION } from './advice.ts'
import { UNITS_DOWN } from './effect-lists.ts'
import type { Rows } from './row.ts'

export const UNITS_KINDS = {
  'out-of-memory': {
    severity: 'critical',
    cause:
      'the service used more memory than its limit (memoryMiB in cluster.yaml), or than the machine has.',
    why: 'the kernel kills it. Each time it starts again, it must first recover its logs.',
    fix: () => fix`raise memoryMiB in cluster.yaml, then: [[${APPLY}]]`,
    stopsService: true,
    foundBy: 'host',
    alert: 'host',
  },
  'heap-exhausted': {
    severity: 'critical',
    cause: 'the broker’s heap (40 % of broker.memoryMiB) was full.',
    why: 'the broker exits. When it starts again, it must first recover its logs.',
    fix: () => fix`raise broker.memoryMiB in cluster.yaml, then: [[${APPLY}]]`,
    stopsService: true,
    foundBy: 'host',
    alert: 'host',
  },
  'files-exhausted': {
    severity: 'critical',
    cause: 'the process has reached its limit of open files and connections (LimitNOFILE).',
    why: 'connections are refused and segments cannot be opened.',
    fix: (on) =>
      fix`[[${on} 'cat /proc/$(systemctl show --property=MainPID --value broker)/limits']]; then stop any client that leaks connections: [[${on} 'ss -Htn state established']]`,
    stopsService: true,
    effects: {
      same: ['broker-silent'],
      // The canaries of other nodes visit this broker too.
      any: ['canary-fails', 'canary-slow'],
    },
    foundBy: 'host',
    alert: 'host',
  },
  'broker-hung': {
    severity: 'critical',
    cause:
      'its event loop did not respond for 30 s. The disk or the machine stalled, or the broker has a bug.',
    why: 'systemd killed it and starts it again. Meanwhile its replicas are missing.',
    fix: (on) => fix`[[${on} sudo journalctl --dmesg --lines=50]]; docs/runbooks/units.md has more`,
    stopsService: true,
    foundBy: 'host',
    alert: 'host',
  },
  'wrong-meta-properties': {
    severity: 'critical',
    cause:
      'meta.properties names a different cluster or node. The disk or the quorum is the wrong one, or the machine is a clone.',
    why: 'the broker does not start, because it could mix the records of two clusters.',
    fix: (_on, { id }) => run(`${PROVISION} recover-meta --node ${id}`),
    stopsService: true,
    foundBy: 'host',
    alert: 'host',
  },
  'kafka-directory': {
    severity: 'critical',
    cause: 'the log directory is from Apache Kafka, whose topics and settings are in KRaft or ZooKeeper.',
    why: 'the broker does not start, because it could serve none of these records. It has not changed them.',
    fix: () =>
      fix`keep the directory, and run Apache Kafka on it. Give the node an empty one, and copy the topics (docs/mirror.md): [[${PROVISION} mirror start --from old.properties]]`,
    stopsService: true,
    foundBy: 'host',
    alert: 'host',
  },
  'port-taken': {
    severity: 'critical',
    cause: 'another process listens on a port that the service needs, or a closed connection still holds it.',
    why: 'the service cannot start.',
    fix: (on, { id, host }, problem = '') => {
      const named = /cannot listen on \S+:(\d+)/.exec(problem)?.[1]
      const usual = [
        ...[9091, 9092].flatMap((port) =>
          Array.from({ length: host?.processes ?? 1 }, (_, index) => port + index * BROKER_STEP),
        ),
        2379,
        2380,
      ]
      const ports = named === undefined || usual.includes(Number(named)) ? usual : [named]
      const filter = ports.map((port) => `sport = :${port}`).join(' or ')
      return fix`[[${on} 'sudo ss -ltnp "( ${filter} )"']]; stop the other program, or wait a minute if there is none, then: [[${PROVISION} start --node ${id}]]`
    },
    stopsService: true,
    foundBy: 'host',
    alert: 'host',
  },
  'file-unreadable': {
    severity: 'warning',
    cause:
      'its owner or mode has changed, often because root has copied or edited it. apply repairs this, too.',
    why: 'a service that needs the file cannot start, also not after a crash or a reboot.',
    fix: (on, { id, host }) => {
      const files = host?.access?.unreadable.join(' ') ?? ''
      if (files === '') return run(APPLY)
      return run(
        `${on} 'sudo chown root:kafka ${files} && sudo chmod u=rwX,g=rX,o= ${files}'${andStart(id, host)}`,
      )
    },
    effects: { same: UNITS_DOWN, replaces: ['keystore-unreadable'] },
    foundBy: 'host',
    alert: 'host',
  },
  'permission-denied': {
    severity: 'critical',
    cause: 'the user kafka may not use a file or folder, often because it was copied or restored as root.',
    why: 'the service cannot start, or takes a log directory offline.',
    fix: (on) =>
      run(
        `${on} 'sudo chown -R kafka:kafka /home/kafka/logs /home/kafka/quorum; sudo systemctl reset-failed quorum broker; sudo systemctl restart quorum broker'`,
      ),
    stopsService: true,
    foundBy: 'host',
    alert: 'host',
  },
  'address-missing': {
    severity: 'critical',
    cause: 'most likely the network gave the machine a different address, or none yet.',
    why: 'the service cannot listen on its address. Meanwhile its replicas are missing.',
    fix: (on, { id }) =>
      fix`[[${on} ip -brief address]]; give the machine its address from cluster.yaml again, or keep the new one: [[${PROVISION} set-address ${id} NEW_ADDRESS]] (docs/runbooks/address.md)`,
    stopsService: true,
    foundBy: 'host',
    alert: 'host',
  },
  'wrong-setting': {
    severity: 'critical',
    cause: 'the broker cannot start with one of its settings.',
    why: 'its replicas are missing. Other brokers with this setting may fail at their next start.',
    fix: () =>
      fix`if cluster.yaml has that value (broker.settings), correct it there. To give the node the settings of cluster.yaml: [[${APPLY}]]`,
    stopsService: true,
    foundBy: 'host',
    alert: 'host',
  },
  'settings-damaged': {
    severity: 'critical',
    cause: 'a file in /home/kafka/kafka/config was deleted, or edited on the host.',
    why: 'the service cannot start.',
    fix: () => run(APPLY),
    stopsService: true,
    foundBy: 'host',
    alert: 'host',
  },
  'unit-overridden': {
    severity: 'critical',
    cause: 'most likely a drop-in file, which somebody has added to the unit. apply leaves such files alone.',
    why: 'the service cannot start.',
    fix: (on) => run(`${on} systemctl cat quorum broker`),
    stopsService: true,
    foundBy: 'host',
    alert: 'host',
  },
  'release-damaged': {
    severity: 'critical',
    cause: 'files of the release were deleted or changed on the host, or the disk has damaged them.',
    why: 'the service cannot start.',
    fix: () => run(APPLY),
    stopsService: true,
    foundBy: 'host',
    alert: 'host',
  },
  'release-broken': {
    severity: 'critical',
    cause: 'possibly the release on this node, because other nodes have a different one.',
    why: 'its replicas are missing, and an upgrade cannot continue.',
    fix: () => run(`${PROVISION} rollback`),
    effects: { replacesAll: ['releases-mixed'] },
  },
  'volume-locked': {
    severity: 'critical',
    cause: "the host's key fits, but the volume was attached too late, or somebody has closed it.",
    why: 'the broker does not start without its records (docs/security/encryption-at-rest.md, "The volume did not open").',
    fix: () => run(APPLY),
    effects: { replaces: ['mount-not-at-boot'] },
  },
  'volume-not-mounted': {
    severity: 'critical',
    cause: 'the data volume is not attached, was attached too late, or its file system could not be mounted.',
    why: 'the broker does not start without its records (docs/runbooks/units.md). Meanwhile its replicas are missing.',
    fix: (_on, { id }) =>
      fix`attach the node's own disk, or a copy of it, then: [[${APPLY}]]. If the disk is dead: ${PROVISION} stop --node ${id}, then docs/runbooks/disks.md, "A disk is dead"`,
    stopsService: true,
    effects: { replaces: ['mount-not-at-boot'] },
    foundBy: 'host',
    alert: 'host',
  },
  'mount-not-at-boot': {
    severity: 'warning',
    cause: 'a person or a tool has rewritten that file, or has mounted another disk by hand.',
    why: 'after a reboot, the broker would not start, or would start with another disk.',
    fix: () => fix`if a tool owns that file, keep the line there too. To write it: [[${APPLY}]]`,
    foundBy: 'host',
    alert: 'host',
  },
  'data-hidden': {
    severity: 'critical',
    cause:
      'somebody has mounted that volume, or has added it to /etc/fstab, without a current copy of the data.',
    why: 'the service does not find its data. Nothing is deleted.',
    fix: (on) => run(`${on} findmnt`),
    stopsService: true,
    effects: {
      replaces: [
        'permission-denied',
        'release-missing',
        'broker-down',
        'quorum-down',
        'disk-failing',
        'disk-read-only',
      ],
    },
    foundBy: 'host',
    alert: 'host',
  },
  'mount-over-data': {
    severity: 'warning',
    cause: 'a person or a tool has added that mount.',
    why: 'systemd mounts it at the next start or boot, which hides the data from the service.',
    fix: (on) => run(`${on} findmnt --fstab`),
    foundBy: 'host',
    alert: 'host',
  },
  'broker-down': {
    severity: 'critical',
    cause: 'it was stopped, or was not started after a boot.',
    why: 'its replicas are missing. Partitions without another in-sync replica are unavailable.',
    fix: (_on, { id }) => run(`${PROVISION} start --node ${id}`),
  },
  'broker-not-registered': {
    severity: 'critical',
    symptomOf: 'broker',
    cause: 'it is starting or recovering its logs, or it cannot reach the quorum.',
    why: 'it neither leads nor follows partitions.',
    fix: (on) => run(`${on} sudo tail -n 50 /home/kafka/kafka/kafka.log`),
  },
  'extra-broker-missing': {
    severity: 'critical',
    symptomOf: 'broker',
    cause:
      "it has ended, is starting, or cannot reach the quorum. The node's first broker starts it again when it ends.",
    why: 'it neither leads nor follows partitions.',
    fix: (_on, { id }) =>
      fix`[[${LOGS} --node ${id}]]; if it does not come back: [[${PROVISION} restart --node ${id}]]`,
    outageOf: 'service',
    effects: { same: ['leaders-changed'], any: ['partitions-under-replicated'] },
    alert: 'extra-broker-missing',
  },
  'broker-silent': {
    severity: 'warning',
    symptomOf: 'broker',
    cause:
      'it is overloaded, the network is slow on its node or on that of the console, a firewall blocks its port, or it gives clients a wrong address.',
    why: 'clients may not reach the partitions that it leads either.',
    fix: () => run(DOCTOR),
    effects: { same: ['canary-fails'] },
    alert: 'broker-silent',
  },
  'extra-broker-restarted': {
    severity: 'warning',
    cause: "its process exited, was killed or hung, and the node's first broker started it again.",
    why: 'each time, its partitions get other leaders, and it must recover its logs. One restart is harmless.',
    fix: (_on, { id }) => fix`[[${LOGS} --node ${id}]]; docs/runbooks/units.md has more`,
    alert: 'restarts',
  },
  'extra-broker-beyond': {
    severity: 'warning',
    cause:
      "the number was lowered while the broker's folder still had partitions. The node runs it so that they stay online.",
    why: "the node's memory is sized for fewer brokers, so the service can reach its limit.",
    fix: (_on, { host }) => run(`${PROVISION} set-brokers ${host?.processes ?? 1}`),
    foundBy: 'host',
    alert: 'host',
  },
  'release-missing': {
    severity: 'critical',
    cause: 'the host was never provisioned, or its release was removed.',
    why: 'no service can start on it.',
    fix: () => run(APPLY),
  },
  'unit-disabled': {
    severity: 'warning',
    cause: 'it was disabled or masked, or its unit file is missing.',
    why: 'after a reboot, the machine runs without it.',
    fix: (on) => run(`${on} sudo systemctl enable quorum broker`),
    foundBy: 'host',
    alert: 'host',
  },
  'unit-restarted': {
    severity: 'notice',
    cause: 'the process exited or was killed, and systemd started it again.',
    why: 'one restart is harmless. If the number grows, something is wrong.',
    fix: () => run(LOGS),
    alert: 'restarts',
  },
} as const satisfies Rows
