/** Asks the operator before a quorum is rebuilt. */
import process from 'node:process'

import type { Progress } from '../operator/progress.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { describeReport, type RecoveryReport } from './describe.ts'

export interface Answering {
  /** Go on without asking. */
  readonly yes: boolean
  /** Whether a person can answer. By default, whether stdin is a terminal. */
  readonly interactive?: boolean
}

/** Shows what was found. Returns true if the quorum is to be rebuilt. Throws ProvisionError if no person can answer. */
export async function ask(
  report: RecoveryReport,
  progress: Progress,
  { yes, interactive = process.stdin.isTTY }: Answering,
): Promise<boolean> {
  const found = describeReport(report)
  if (yes) {
    progress.line(`\n${found}\n`)
    return true
  }
  if (!interactive) {
    throw new ProvisionError(
      `${found}\n\nNothing was changed. This would stop all brokers and rebuild the quorum, and there is no terminal to ask on. ` +
        'To do it without being asked: --yes',
    )
  }
  const { question } = await import('zx')
  const asked = `This stops all brokers and rebuilds the quorum. Type the cluster's name, ${report.cluster}, to go on: `
  const answer = await question(`\n${found}\n\n${asked}`, { output: process.stderr })
  return answer.trim() === report.cluster
}
