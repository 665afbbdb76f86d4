/** `recover-meta` repairs a broker that refuses its meta.properties. */
import { EXIT_CODES } from '../operator/outcome.ts'
import { interruptible } from './interruptible.ts'
import { clusterNameOption, nodeOption, verb } from './verb.ts'

export const recoverMeta = verb<{ readonly node: number }>({
  name: 'recover-meta',
  summary: 'repair a broker that refuses its meta.properties',
  description:
    'For a broker that does not start because of its meta.properties. Compares that file with the rest of the cluster ' +
    'and says which side is wrong. Repairs the file if it is the wrong one, and keeps a backup of it.',
  options: [nodeOption('node whose broker does not start').makeOptionMandatory(), clusterNameOption()],
  async hosts({ target, ...options }, { node }) {
    const { recoverMeta: recover } = await import('../recovery/recover-meta.ts')
    const result = await recover(target, node, options)
    const untouched = result.verdict.action === 'none' && !result.restarted
    return {
      exitCode: EXIT_CODES.done,
      text: untouched ? '0 changed: the broker runs, and its meta.properties is correct.' : '',
      json: { ok: true, ...result },
    }
  },
  async local(place, { node }) {
    const { recoverMetaLocal } = await import('../local/recover-meta-local.ts')
    const result = await interruptible((cancel) => recoverMetaLocal({ ...place, cancel }, node))
    return { exitCode: EXIT_CODES.done, text: `Broker ${node} serves again.`, json: { ok: true, ...result } }
  },
})
