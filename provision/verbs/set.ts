/** `set` changes settings of the brokers, in cluster.yaml and on all nodes. */
import { Argument, Option } from 'commander'

import { EXIT_CODES } from '../operator/outcome.ts'
import { UsageError } from '../operator/provision-error.ts'
import {
  acceptUnavailableOption,
  acceptUnreachableOption,
  clusterNameOption,
  withoutOption,
  verb,
  type AcceptUnavailable,
} from './verb.ts'

interface SetOptions extends AcceptUnavailable {
  readonly unset?: readonly string[]
}

export const set = verb<SetOptions>({
  name: 'set',
  summary: 'change broker settings on all nodes: set KEY=VALUE',
  description:
    'Changes settings of the brokers, in cluster.yaml and on all nodes. KEY= restores the default.\n\n' +
    'Restarts the brokers, one at a time, only if a setting cannot change while they run.',
  arguments: [new Argument('[KEY=VALUE...]', 'settings, as in server.properties')],
  options: [
    new Option('--unset <key...>', 'settings to restore to their defaults'),
    acceptUnavailableOption(),
    acceptUnreachableOption(),
    withoutOption(),
    clusterNameOption(),
  ],
  async hosts({ target, ...options }, { unset = [], acceptUnavailable = false }, words) {
    const changes = [...words.map(parseWord), ...unset.map((key) => ({ key, value: undefined }))]
    if (changes.length === 0)
      throw new UsageError('set needs a setting, for example: set log.retention.ms=259200000')
    const { setHosts, settingLine } = await import('../apply/set.ts')
    const result = await setHosts(target, { ...options, acceptUnavailable }, changes)
    const changed = result.changes.length + result.deeds.length
    return {
      exitCode: EXIT_CODES.done,
      text:
        changed === 0
          ? '0 changed: all nodes have these settings already'
          : result.settings.map(settingLine).join('\n'),
      json: { ok: true, ...result, changed },
    }
  },
  local: { instead: 'each broker has a server.properties, beside its data' },
})

function parseWord(word: string): { key: string; value: string | undefined } {
  const at = word.indexOf('=')
  if (at < 1) throw new UsageError(`${word} is not KEY=VALUE. To restore the default: ${word}=`)
  const value = word.slice(at + 1).trim()
  return { key: word.slice(0, at).trim(), value: value === '' ? undefined : value }
}
