/** `plan` shows what `apply` would do. */
import path from 'node:path'
import process from 'node:process'

import { Option } from 'commander'

import { EXIT_CODES } from '../operator/outcome.ts'
import { clusterNameOption, hostsOnly, refuseNodesHere, verb, withoutOption } from './verb.ts'

export const plan = verb<{ readonly verify?: true; readonly without?: readonly number[] }>({
  name: 'plan',
  summary: 'show what apply would change',
  description:
    'Shows what apply would change: on hosts, as a diff of files, units, settings and releases. Changes nothing. ' +
    'Marks each change that deletes records, weakens security or downgrades to an older release.\n\n' +
    'Exit code: 0 if there is nothing to change, 2 if there is something, 1 if it could not find out, or if this checkout is behind the cluster.',
  options: [
    hostsOnly(
      new Option('--verify', 'read every file of the installed releases, even files that look unchanged'),
    ),
    withoutOption(),
    clusterNameOption(),
  ],
  async hosts({ target, ...options }, { verify = false }) {
    const [{ planHosts }, { formatPlan }] = [
      await import('../apply/apply-hosts.ts'),
      await import('../apply/plan-text.ts'),
    ]
    const found = await planHosts(target, { ...options, verify })
    const differs = found.differences.length + found.services.length > 0
    const isOutdated = found.undone !== undefined && found.undone.length > 0
    return {
      exitCode: isOutdated ? EXIT_CODES.failed : differs ? EXIT_CODES.changes : EXIT_CODES.done,
      text: formatPlan(found, process.stdout, path.basename(target.clusterFile?.path ?? 'cluster.yaml')),
      json: {
        ok: !isOutdated,
        ...(isOutdated && { error: 'this checkout would undo changes that it has never seen' }),
        ...found,
      },
    }
  },
  async local(place, options) {
    refuseNodesHere(options)
    const { planLocal } = await import('../local/provision-local.ts')
    const found = await planLocal(place)
    const differs = found.changes.length > 0
    return {
      exitCode: differs ? EXIT_CODES.changes : EXIT_CODES.done,
      text: [...(differs ? found.changes : ['nothing to do']), ...found.remarks].join('\n'),
      json: { ok: true, ...found },
    }
  },
})
