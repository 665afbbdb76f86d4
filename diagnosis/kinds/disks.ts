/** Disks that fill, fail or stall, and the records on them. */
import { fix, run, say } from '../steps.ts'
import { LOGS, MAKE_ROOM, PROVISION } from './advice.ts'
import { PARTITIONS, SYMPTOMS } from './effect-lists.ts'
import type { Rows } from './row.ts'

const DISK_SIGNS = ['disk-fills', 'disk-nearly-full', 'leaders-changed'] as const

export const DISKS_KINDS = {
  'disk-full': {
    severity: 'critical',
    cause: 'records or other files fill the disk.',
    why: 'records are refused, and the broker cannot save its own files either.',
    fix: (on) =>
      fix`[[${on} df -h]]; enlarge the volume or free some space, but remove no files of partitions; then: [[${on} 'sudo systemctl reset-failed quorum broker; sudo systemctl start quorum broker']]`,
    effects: { same: DISK_SIGNS, any: [...PARTITIONS, ...SYMPTOMS] },
    alert: 'disk-space',
  },
  'disk-below-reserve': {
    severity: 'critical',
    cause: 'records or other files fill the disk. The last free space is reserved for the cluster itself.',
    why: 'a partition refuses records while none of its in-sync replicas has space. Deletes still work.',
    fix: () => say(MAKE_ROOM),
    effects: { same: DISK_SIGNS, any: SYMPTOMS },
    alert: 'disk-space',
  },
  'disk-fills': {
    severity: 'warning',
    cause: 'topics are growing, and their retention allows more data than the disk can hold.',
    why: 'when only the reserve is left, other brokers lead its partitions. If none of them has space, records are refused.',
    fix: () => say(MAKE_ROOM),
    alert: 'disk-space',
  },
  'disk-nearly-full': {
    severity: 'warning',
    cause: 'records or other files fill the file system.',
    why: 'a burst of records, or a replica that is moved here, can fill it.',
    fix: (on) => run(`${on} sudo du -axh --max-depth=2 /home/kafka | sort -h | tail`),
    alert: 'disk-space',
  },
  'inodes-nearly-used': {
    severity: 'warning',
    cause: 'very many segments or other small files.',
    why: 'without free inodes the broker cannot create segments, even if there is free space.',
    fix: (on) => run(`${on} df -i /home/kafka/logs`),
    foundBy: 'host',
    alert: 'host',
  },
  'disk-read-only': {
    severity: 'critical',
    cause:
      '/etc/fstab or somebody has mounted it so, or the kernel has after an error. If dmesg shows I/O errors, replace the disk (docs/runbooks/disks.md).',
    why: 'the broker cannot write records, so its partitions have one replica fewer.',
    fix: (on) => run(`${on} findmnt --options ro`),
    stopsService: true,
    effects: { replaces: ['disk-failing'] },
    foundBy: 'host',
    alert: 'host',
  },
  'disk-failing': {
    severity: 'critical',
    symptomOf: 'broker',
    cause: 'a file of the logs was deleted or belongs to another user, or the disk fails.',
    why: 'the log directory is offline, and its partitions have one replica fewer.',
    fix: (_on, { id }) =>
      fix`the broker's log names the file and the error: [[${LOGS} --node ${id}]]; remove the cause, then: [[${PROVISION} restart --node ${id}]]`,
    outageOf: 'broker',
    effects: {
      // A broker exits when its last log directory fails.
      same: ['node-gone', 'leaders-changed'],
      any: PARTITIONS,
    },
    alert: 'disk-offline',
  },
  'disk-stalled': {
    severity: 'warning',
    cause:
      'it completed no writes for several seconds. The volume has a fault or is overloaded, or a snapshot froze it.',
    why: 'clients wait for several seconds until other brokers take over. The broker comes back by itself when the disk works.',
    fix: (on) => fix`[[${on} sudo journalctl --dmesg --lines=50]]; docs/runbooks/disks.md has more`,
    effects: {
      // A broker leaves the cluster while its disk stalls.
      same: ['node-gone', 'leaders-changed'],
      any: ['partitions-under-replicated'],
    },
    alert: 'disk-stalled',
  },
  'records-damaged': {
    severity: 'critical',
    cause: 'the disk has damaged records, and no other replica has delivered them.',
    why: 'no other replica has delivered these records. Consumers and new replicas stop there with CORRUPT_MESSAGE.',
    fix: () => say('follow docs/runbooks/damaged-records.md'),
    alert: 'records-damaged',
    isLoss: true,
  },
  'records-lost': {
    severity: 'critical',
    cause: 'their files were removed from all replicas.',
    why: 'consumers continue after these offsets.',
    fix: () =>
      say(
        'restore the records from the bucket, or produce them again: docs/runbooks/removed-files.md#records-are-lost',
      ),
    alert: 'records-lost',
    isLoss: true,
  },
  'records-set-aside': {
    severity: 'warning',
    cause:
      'they were the last records of a broker that crashed, and another replica has led without them: alone after a power cut, or by an unclean election.',
    why: 'consumers do not get them. After a power cut they were acknowledged only if the other disk has lost synced records.',
    fix: () => say('follow docs/runbooks/restore-one-disk.md#the-leader-lacks-acknowledged-records'),
    alert: 'records-set-aside',
    isLoss: true,
  },
  'replica-incomplete': {
    severity: 'warning',
    cause: 'files were removed from a log directory.',
    why: 'these records have one copy fewer.',
    fix: () => say('follow docs/runbooks/removed-files.md'),
    alert: 'replica-incomplete',
  },
  'disk-damages': {
    severity: 'warning',
    cause: 'the disk or the memory damaged records after they were written.',
    why: 'the broker repairs damaged records from another replica. If the damage continues, no good copy may be left.',
    fix: (on) =>
      fix`[[${on} 'sudo grep damaged /home/kafka/kafka/kafka.log | tail -n 5; sudo dmesg --level=err,warn | tail']]; replace the disk if that shows errors or further damage. While this alert is open, further damage sends no message`,
    foundBy: 'host',
    alert: 'disk-damages',
  },
  'stray-logs': {
    severity: 'notice',
    cause:
      'a topic was deleted or a replica was moved while the broker was down, the metadata was restored from before the topic existed, or files were removed from the folder.',
    why: 'stray logs take disk space, and no client can read them. But one may hold the last copy of its records.',
    fix: (on) =>
      fix`keep the *-stray folders until you have checked them as docs/runbooks/removed-files.md#stray-folders says. To list them: [[${on} "sudo find /home/kafka -name '*-stray'"]]`,
  },
} as const satisfies Rows
