/**
 * Writes the audit log of each host that a command changes (/var/log/brokerkit/audit.log). The first line has the
 * changes that the command is about to make on the host, and the last line the changes that it made. If "begun" has no
 * second line, the run was killed.
 *
 *   {"when":"2026-11-21T20:15:03.120Z","who":"ann@desk","pid":812,"verb":"apply","outcome":"done","changes":["changed …"]}
 */
import os from 'node:os'
import process from 'node:process'

import type { Clock } from '../../common/runtime/clock.ts'
import { appendAudit } from '../commands/audit.ts'
import { endingBetweenSteps, withWhatIsDone } from '../operator/interruption.ts'
import { InterruptedError } from '../operator/outcome.ts'
import { inLine } from '../../diagnosis/words.ts'
import type { Node } from './node.ts'

const MOST_NAME_CHARS = 200

export interface AuditLine {
  readonly when: string
  readonly who: string
  readonly pid: number
  readonly verb: string
  readonly outcome: 'begun' | 'done' | 'failed'
  /** Descriptions of the changes, without any content of files. */
  readonly changes: readonly string[]
  readonly error?: string
}

/** The user who runs this command: "ann@desk". A CI job can say for whom it runs. */
export function operator(): string {
  return inLine(process.env['BROKERKIT_OPERATOR'] || `${userName()}@${os.hostname()}`, MOST_NAME_CHARS)
}

/** The user of a container may have only a number. */
function userName(): string {
  try {
    return os.userInfo().username
  } catch {
    return String(process.getuid?.())
  }
}

/**
 * Runs `work`, and writes an audit line before and after it on each host. `meant` returns a node's planned changes for
 * the first line, `made` its finished changes for the second. A host without planned changes gets no lines. If the
 * operator interrupts the run, the error lists the finished changes.
 */
export function audited<T>(
  nodes: readonly Node[],
  verb: string,
  clock: Clock,
  meant: (node: number) => readonly string[],
  made: (node: number) => readonly string[],
  work: () => Promise<T>,
): Promise<T> {
  const concerned = nodes.filter(({ inventory }) => meant(inventory.id).length > 0)
  const write = (
    changes: (node: number) => readonly string[],
    end: Pick<AuditLine, 'outcome' | 'error'>,
  ): Promise<PromiseSettledResult<void>[]> =>
    Promise.allSettled(
      concerned.map(async ({ inventory, host }) => {
        const who = { when: new Date(clock.now()).toISOString(), who: operator(), pid: process.pid, verb }
        const line: AuditLine = { ...who, ...end, changes: changes(inventory.id) }
        await host.run(appendAudit(), { stdin: `${JSON.stringify(line)}\n` })
      }),
    )
  return endingBetweenSteps(async () => {
    throwFirst(await write(meant, { outcome: 'begun' }))
    try {
      const result = await work()
      throwFirst(await write(made, { outcome: 'done' }))
      return result
    } catch (error) {
      // Ignore hosts that cannot write this line: the operator must see the original error.
      const [reason] = (error instanceof Error ? error.message : String(error)).split('\n')
      await write(made, { outcome: 'failed', error: reason! })
      if (!(error instanceof InterruptedError)) throw error
      const ids = concerned.map(({ inventory }) => inventory.id)
      throw withWhatIsDone(error, verb, ids, made)
    }
  })
}

function throwFirst(results: readonly PromiseSettledResult<void>[]): void {
  const failed = results.find((result) => result.status === 'rejected')
  if (failed !== undefined) throw failed.reason
}
