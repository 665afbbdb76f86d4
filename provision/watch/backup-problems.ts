/** Finds backups that fail or are old, timers that do not run, and a missing logrotate. Ages are by each host's own clock. */
import { newestBackupText, oldBackupProblems } from '../../diagnosis/backup-problems.ts'
import { ageText, inLine } from '../../diagnosis/words.ts'
import { BACKUP_FOLDER, BROKER_UNIT, USER } from '../commands/host-layout.ts'
import { BACKUP_ACCESS } from '../commands/backups.ts'
import { BACKUP_SERVICE, BACKUP_TIMER } from '../steps/backups.ts'
import { isSeen, type ClusterFacts, type SeenNode } from './facts.ts'
import type { Problem } from '../../diagnosis/known-problems.ts'
import { run } from '../../diagnosis/steps.ts'

export interface BackupStatus {
  /** The age of the newest backup on any host. Null if no host has one. */
  readonly ageSeconds: number | null
  /** The hosts that can be reached. `failed` is about the last hourly backup. */
  readonly nodes: readonly {
    readonly node: number
    readonly ageSeconds: number | null
    readonly failed: boolean
  }[]
}

const MAX_REASON_CHARS = 200
/** The quorum has its own findings. Once it is back, the next backup works. */
const OF_QUORUM = /\bthe (?:metadata )?quorum\b/

/** Undefined if no host can be asked. */
export function backupStatus(facts: ClusterFacts): BackupStatus | undefined {
  const nodes = facts.nodes
    .filter(isSeen)
    .filter(({ host }) => host.backups !== undefined)
    .map((node) => {
      const ageMs = ageOf(node)
      const ageSeconds = ageMs === undefined ? null : Math.round(ageMs / 1_000)
      return { node: node.id, ageSeconds, failed: hasFailed(node) }
    })
  if (nodes.length === 0) return undefined
  const ages = nodes.flatMap(({ ageSeconds }) => ageSeconds ?? [])
  return { ageSeconds: ages.length === 0 ? null : Math.min(...ages), nodes }
}

export function backupText({ ageSeconds }: BackupStatus): string {
  return ageSeconds === null
    ? 'none yet; each node backs up the metadata every hour'
    : `the newest backup of the metadata is ${ageText(ageSeconds * 1_000)} old`
}

export function backupProblems(node: SeenNode): Problem[] {
  const { backups, timers } = node.host
  if (backups === undefined) return []
  const ageMs = ageOf(node)
  const reason = backups.lastLine === '' ? backups.service.result : inLine(backups.lastLine, MAX_REASON_CHARS)
  const failure = `the last backup on node ${node.id} failed: ${reason}; ${newestBackupText(ageMs)}`
  if (hasFailed(node) && !hasPassed(node))
    return [{ kind: 'backup-failed', node, text: failure, ...fixOf(node, reason) }]
  const { active, activeSinceMs = 0, seenMs = 0 } = timers?.[BACKUP_TIMER] ?? {}
  if (active !== 'active') return []
  const problems = oldBackupProblems(node, { ageMs, dueForMs: seenMs - activeSinceMs })
  return hasFailed(node) ? problems.map((problem) => ({ ...problem, text: failure })) : problems
}

/** `plan` shows a timer that is not installed. */
export function timerProblems(node: SeenNode): Problem[] {
  const off = Object.entries(node.host.timers ?? {})
    .filter(([, { active, enabled, isAbsent }]) => isAbsent !== true && (active !== 'active' || !enabled))
    .map(([timer]) => timer)
  if (off.length === 0) return []
  const text = `${off.join(', ')} on node ${node.id} ${off.length === 1 ? 'is' : 'are'} stopped or disabled`
  const advice = run(`${node.ssh} -- sudo systemctl enable --now ${off.join(' ')}`)
  return [{ kind: 'timer-stopped', node, text, ...advice }]
}

export function hasRecentBackup(node: SeenNode): boolean {
  return oldBackupProblems(node, { ageMs: ageOf(node), dueForMs: Infinity }).length === 0
}

function ageOf({ host: { backups } }: SeenNode): number | undefined {
  if (backups?.newestMs === undefined) return undefined
  return Math.max(0, (backups.service.seenMs ?? 0) - backups.newestMs)
}

/** A later backup, such as one of the verb `backup`, ends a failure. */
function hasFailed({ host: { backups } }: SeenNode): boolean {
  return backups?.service.active === 'failed' && (backups.newestMs ?? 0) <= (backups.service.endedMs ?? 0)
}

/** Whether the backup failed only because the quorum was away, or because the host was still being provisioned. */
function hasPassed({ host: { backups, units } }: SeenNode): boolean {
  const { newestMs, service, lastLine } = backups!
  const isEarly = newestMs === undefined && (service.endedMs ?? 0) < (units[BROKER_UNIT].startedMs ?? 0)
  return isEarly || OF_QUORUM.test(lastLine)
}

export function rotationProblems(node: SeenNode): Problem[] {
  if (node.host.system?.hasLogrotate !== false) return []
  return [{ kind: 'logrotate-missing', node, text: `logrotate is not installed on node ${node.id}` }]
}

function fixOf({ ssh, host }: SeenNode, reason: string): Partial<Problem> {
  if (host.backups?.isWritable !== false || reason.includes('ENOSPC')) return {}
  const { owner, mode } = BACKUP_ACCESS
  const repair = `sudo mkdir -p ${BACKUP_FOLDER}; sudo chown -hR ${owner} ${BACKUP_FOLDER}; sudo -u ${USER} chmod ${mode} ${BACKUP_FOLDER}`
  return {
    cause: `the user ${USER} cannot write to ${BACKUP_FOLDER}.`,
    ...run(`${ssh} -- '${repair}; sudo systemctl start ${BACKUP_SERVICE}'`),
  }
}
