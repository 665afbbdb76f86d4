/** The backups of the metadata, and the bucket. */
import { fix, run, say } from '../steps.ts'
import type { Rows } from './row.ts'

const BUCKET_RUNBOOK = 'docs/runbooks/bucket.md'
const NOT_IN_BUCKET =
  'a restore would lack the newest records. Tiered topics keep them on the disks, which fill.'

export const BACKUPS_KINDS = {
  'backup-failed': {
    severity: 'warning',
    cause: 'the message above is the last one of quorum-backup.service.',
    why: 'after a mistake or the loss of the quorum, restore has only older metadata from this node.',
    fix: (on) => fix`remove the cause, then: [[${on} sudo systemctl start quorum-backup]]`,
    effects: { same: ['backup-old'] },
    foundBy: 'host',
    alert: 'host',
  },
  'backup-old': {
    severity: 'warning',
    cause: 'the hourly backups fail or hang, or somebody deletes them.',
    why: 'after a mistake or the loss of the quorum, restore has only older metadata from this node.',
    fix: (on) => run(`${on} 'sudo systemctl restart quorum-backup; sudo journalctl -u quorum-backup -n 5'`),
    foundBy: 'host',
    alert: 'backup-old',
  },
  'bucket-lost': {
    severity: 'critical',
    cause: 'an object of the bucket is missing, or has changed.',
    why: 'these consumers get errors. No disk has the records.',
    fix: () => say(`delete no object, and follow "Tiered records are lost" in ${BUCKET_RUNBOOK}`),
    alert: 'bucket',
    isLoss: true,
  },
  'bucket-set-aside': {
    severity: 'warning',
    cause: 'an unclean election, or a start from an old copy of the disks.',
    why: 'the cluster has lost these records. The bucket keeps them only for some days, by default seven.',
    fix: () => run('npm run provision -- restore --list'),
    alert: 'bucket',
    isLoss: true,
  },
  'bucket-failing': {
    severity: 'warning',
    cause: 'the store cannot be reached, or refuses the brokers.',
    why: NOT_IN_BUCKET,
    fix: () => say(`remove the cause as ${BUCKET_RUNBOOK} says; the backup then catches up by itself`),
    alert: 'bucket',
  },
  'bucket-behind': {
    severity: 'warning',
    cause: 'it catches up after its start or an outage, or records arrive faster than the store takes them.',
    why: NOT_IN_BUCKET,
    fix: () => say(`wait while it catches up; if it does not, see ${BUCKET_RUNBOOK}`),
    alert: 'bucket',
  },
  'bucket-missed': {
    severity: 'notice',
    cause:
      'retention or a client deleted them while the backup was behind, or they are damaged on all disks.',
    why: 'no restore brings them back.',
    fix: () => say(`to find the topics, see ${BUCKET_RUNBOOK}`),
  },
} as const satisfies Rows
