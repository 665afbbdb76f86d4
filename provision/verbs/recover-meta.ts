/** `recover-meta` repairs a broker that refuses its meta.properties. */
import { Option } from 'commander'

import type { RecoverMetaResult } from '../recovery/recover-meta.ts'
import { EXIT_CODES } from '../operator/outcome.ts'
import { interruptible } from './interruptible.ts'
import { clusterNameOption, nodeOption, verb } from './verb.ts'

export const recoverMeta = verb<{ readonly node: number; readonly setAside?: true }>({
  name: 'recover-meta',
  summary: 'repair a broker that refuses its meta.properties',
  description:
    'For a broker that does not start because of its meta.properties. Compares that file with the rest of the cluster ' +
    'and says which side is wrong. Repairs the file if it is the wrong one, and keeps a backup of it. ' +
    'Sets the records of a cloned disk aside. It deletes nothing.',
  options: [
    nodeOption('node whose broker does not start').makeOptionMandatory(),
    new Option('--set-aside', 'move records of another node or cluster into a folder on their disk'),
    clusterNameOption(),
  ],
  async hosts({ target, ...options }, { node, setAside = false }) {
    const { recoverMeta: recover } = await import('../recovery/recover-meta.ts')
    const result = await recover(target, node, { ...options, setAside })
    const untouched = result.verdict.action === 'none' && !result.restarted
    return {
      exitCode: EXIT_CODES.done,
      text: untouched
        ? '0 changed: the broker runs, and its meta.properties is correct.'
        : keptLines(result).join('\n'),
      json: { ok: true, ...result },
    }
  },
  async local(place, { node, setAside }) {
    const { recoverMetaLocal } = await import('../local/recover-meta-local.ts')
    const result = await interruptible((cancel) => recoverMetaLocal({ ...place, cancel }, node, setAside))
    return {
      exitCode: EXIT_CODES.done,
      text: [`Broker ${node} serves again.`, ...keptLines(result)].join('\n'),
      json: { ok: true, ...result },
    }
  },
})

function keptLines({ verdict, backups }: Pick<RecoverMetaResult, 'verdict' | 'backups'>): string[] {
  if (verdict.action !== 'set aside') return []
  return [`The former records are in ${backups.join(', ')}. No broker reads them, but they take disk space.`]
}
