/** `restore` rebuilds the quorum from a backup. */
import path from 'node:path'

import { Option } from 'commander'

import type { Source } from '../recovery/gather.ts'
import { runRecovery, recoveryOptions, type RecoveryOptions } from './recovery-outcome.ts'
import { verb } from './verb.ts'

export const restore = verb<RecoveryOptions & { readonly from?: string }>({
  name: 'restore',
  summary: 'rebuild the quorum from a backup; no record is lost',
  description:
    'Rebuilds the quorum from a backup. Topics, assignments, settings, quotas, users and ACLs become those of the backup. ' +
    'Topics that are newer than the backup stay. No record is lost: the logs decide who leads. ' +
    'Shows what it found, also removed users and revoked rights that would come back, and asks before it changes anything.',
  options: [
    new Option(
      '--from <file>',
      'backup file on this machine (default: the newest backup, on the hosts or here)',
    ),
    ...recoveryOptions(),
  ],
  async hosts(place, { from, ...options }) {
    const source: Source =
      from === undefined ? { kind: 'newest backup' } : { kind: 'file', path: path.resolve(from) }
    return runRecovery(place, 'restore', source, options)
  },
  local: { instead: 'stop it, then put back the copy of its folder' },
})
