/** `doctor` shows what is wrong, why, and the command that fixes it. */
import { EXIT_CODES } from '../operator/outcome.ts'
import { folderOf } from './target.ts'
import { verb } from './verb.ts'

export const doctor = verb({
  name: 'doctor',
  summary: 'explain each problem and name the command that fixes it',
  description:
    'Explains each problem and names the command that fixes it. Also tries the ports for clients, looks for problems in the logs of the services, and explains why clients were turned away. Changes nothing.',
  async hosts({ target, progress }) {
    const [{ gatherFacts }, { reportOf, formatReport }] = await Promise.all([
      import('../watch/gather.ts'),
      import('../watch/doctor.ts'),
    ])
    const facts = await progress.step('examine', () => gatherFacts(target))
    const report = await reportOf(facts, folderOf(target))
    return {
      exitCode: report.healthy ? EXIT_CODES.done : EXIT_CODES.unwell,
      text: formatReport(report),
      json: { ok: true, ...report },
    }
  },
  local: { instead: 'run status, and read .brokerkit/local/broker*/broker.log' },
})
