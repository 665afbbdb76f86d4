/** The common part of `restore` and `recover-quorum`. */
import { Option } from 'commander'

import { EXIT_CODES, type Outcome } from '../operator/outcome.ts'
import type { Source } from '../recovery/gather.ts'
import { clusterNameOption, type HostsPlace } from './verb.ts'

export interface RecoveryOptions {
  readonly yes?: true
  readonly acceptLoss?: true
  readonly acceptSettings?: true
  readonly keepUsers?: true
}

export function recoveryOptions(): Option[] {
  return [
    new Option('--yes', 'do not ask'),
    new Option('--accept-loss', 'continue even if records are lost, or may be lost'),
    new Option('--accept-settings', 'accept less safe settings, such as a shorter retention'),
    new Option('--keep-users', 'keep the current users, passwords, ACLs and delegation tokens'),
    clusterNameOption(),
  ]
}

export async function runRecovery(
  { target, ...place }: HostsPlace,
  verb: 'restore' | 'recover-quorum',
  source: Source,
  {
    yes = false,
    acceptLoss = false,
    acceptSettings = false,
    keepUsers = false,
  }: Partial<Record<keyof RecoveryOptions, boolean>>,
): Promise<Outcome> {
  const [{ recoverQuorum }, { ask }] = [
    await import('../recovery/recover-quorum.ts'),
    await import('../recovery/ask.ts'),
  ]
  const made = await recoverQuorum(target, {
    ...place,
    verb,
    source,
    acceptLoss,
    acceptSettings,
    keepUsers,
    confirm: (finding) => ask(finding, place.progress, { yes }),
  })
  const aside = made.setAside.map(
    ({ node, path }) => `node ${node}: the data of the old quorum is in ${path}`,
  )
  return {
    exitCode: made.written ? EXIT_CODES.done : EXIT_CODES.failed,
    text: made.written
      ? [`The quorum is rebuilt, with ${made.topics.length} topics. All brokers serve.`, ...aside].join('\n')
      : '0 changed: you did not confirm.',
    json: { ok: made.written, ...made },
  }
}
