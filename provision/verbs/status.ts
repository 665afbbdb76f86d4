/** `status` shows the state of the cluster on one screen. */
import { Option } from 'commander'

import { nothingIn } from '../local/local-cluster.ts'
import { EXIT_CODES } from '../operator/outcome.ts'
import { hostsOnly, verb, type HostsPlace } from './verb.ts'

export const status = verb<{ readonly drift?: true }>({
  name: 'status',
  summary: 'show what runs, who leads and what is wrong',
  description:
    'Shows what runs, who leads and which replicas are behind. For hosts, also the quorum, releases, disks and when they ' +
    'will be full, certificates, clocks, the security mode, the age of the last backup, and whether the ports for clients are open. Changes nothing.',
  options: [hostsOnly(new Option('--drift', 'also count what apply would change; takes as long as plan'))],
  async hosts(place, { drift }) {
    const [{ hostsStatus }, { formatStatus }] = await Promise.all([
      import('../watch/status.ts'),
      import('../watch/status-text.ts'),
    ])
    const found = await hostsStatus(
      place.target,
      drift === true ? { countDrift: () => countDrift(place) } : {},
    )
    return {
      exitCode: found.healthy ? EXIT_CODES.done : EXIT_CODES.unwell,
      text: formatStatus(found),
      json: { ok: true, ...found },
    }
  },
  async local({ folder }) {
    const { formatLocalStatus, localStatus } = await import('../local/status-local.ts')
    const found = await localStatus(folder)
    if (found === undefined) {
      return {
        exitCode: EXIT_CODES.unwell,
        text: nothingIn(folder),
        json: { ok: true, cluster: null, healthy: false },
      }
    }
    return {
      exitCode: found.healthy ? EXIT_CODES.done : EXIT_CODES.unwell,
      text: formatLocalStatus(found),
      json: { ok: true, ...found },
    }
  },
})

async function countDrift({ target, ...options }: HostsPlace): Promise<number> {
  const { planHosts } = await import('../apply/apply-hosts.ts')
  const { differences, services } = await planHosts(target, options)
  return differences.length + services.length
}
