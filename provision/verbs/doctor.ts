/** `doctor` shows what is wrong, why, and the command that fixes it. */
import { EXIT_CODES } from '../operator/outcome.ts'
import { verb } from './verb.ts'

export const doctor = verb({
  name: 'doctor',
  summary: 'explain each problem and name the command that fixes it',
  description:
    'Explains each problem and names the command that fixes it. Also tries the ports for clients, looks for problems in the logs of the services, and explains why clients were turned away. Changes nothing.',
  async hosts({ target, progress }) {
    const [
      { gatherFacts },
      { diagnose },
      { isHealthy },
      { formatFindings },
      { checkedIn },
      { checkedLines },
    ] = await Promise.all([
      import('../watch/gather.ts'),
      import('../watch/diagnosis.ts'),
      import('../watch/finding.ts'),
      import('../watch/doctor-text.ts'),
      import('../watch/status.ts'),
      import('../watch/status-text.ts'),
    ])
    const facts = await progress.step('examine', () => gatherFacts(target))
    const findings = diagnose(facts)
    const healthy = isHealthy(findings)
    const checked = checkedIn(facts)
    return {
      exitCode: healthy ? EXIT_CODES.done : EXIT_CODES.unwell,
      text: [formatFindings(facts.cluster, findings), '', ...checkedLines(checked)].join('\n').trimEnd(),
      json: { ok: true, cluster: facts.cluster, healthy, findings, ...checked },
    }
  },
  local: { instead: 'run status, and read .brokerkit/local/broker*/broker.log' },
})
