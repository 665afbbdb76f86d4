/** `recover-quorum` rebuilds a quorum that has lost its data on all nodes, or on most of them. */
import { Option } from 'commander'

import { runRecovery, recoveryOptions, type RecoveryOptions } from './recovery-outcome.ts'
import { verb } from './verb.ts'

export const recoverQuorum = verb<RecoveryOptions & { readonly snapshot?: false }>({
  name: 'recover-quorum',
  summary: 'rebuild a quorum that has lost its data',
  description:
    'Rebuilds a quorum that has lost its data. Uses the logs of the brokers and the newest copy of the metadata, ' +
    'from a broker or from a backup. Loses no record. Shows what it found, and asks before it changes anything.',
  options: [
    new Option('--no-snapshot', 'use the logs only, and no copy of the metadata'),
    ...recoveryOptions(),
  ],
  hosts: (place, { snapshot, ...options }) =>
    runRecovery(place, 'recover-quorum', { kind: snapshot === false ? 'none' : 'newest' }, options),
  local: { instead: 'its metadata is one file, metadata.db in its folder' },
})
