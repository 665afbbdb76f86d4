/** `restore` brings a topic or the whole cluster back from the bucket, or rebuilds the quorum from a backup. */
import path from 'node:path'

import { Option } from 'commander'

import type { Outcome } from '../operator/outcome.ts'
import { ProvisionError, UsageError } from '../operator/provision-error.ts'
import type { Source } from '../recovery/gather.ts'
import { runRecovery, recoveryOptions, type RecoveryOptions } from './recovery-outcome.ts'
import { hostsOnly, verb, type Place } from './verb.ts'

export interface RestoreOptions extends RecoveryOptions {
  readonly from?: string
  readonly topic?: string
  readonly as?: string
  readonly id?: string
  readonly purge?: true
  readonly list?: true
  readonly fromBucket?: true
  readonly takeOver?: true
  readonly keepRecords?: true
  readonly check?: true
  readonly readAll?: true
}

const WAYS = ['topic', 'list', 'fromBucket', 'check'] as const
/** Without its way, such an option would start a restore of the metadata. */
const NEEDS = {
  as: ['topic'],
  id: ['topic'],
  purge: ['topic'],
  keepRecords: ['topic', 'fromBucket'],
  takeOver: ['fromBucket'],
  readAll: ['check', 'topic'],
} as const

function way(flags: string, description: string): Option {
  const option = new Option(flags, description)
  return option.conflicts([...WAYS, 'from', 'keepUsers'].filter((name) => name !== option.attributeName()))
}

export const restore = verb<RestoreOptions>({
  name: 'restore',
  summary: 'bring back a topic, the cluster, or its metadata',
  description:
    'With a bucket, --topic undoes the deletion of a topic, and --from-bucket brings the cluster back on empty machines. ' +
    '--check is the drill: it writes nothing, and exits with 3 if the backup is not usable.\n\n' +
    'Without these options, it rebuilds the quorum of hosts from a backup of the metadata. ' +
    'Topics, assignments, settings, quotas, users and ACLs become those of the backup. ' +
    'Topics that are newer than the backup stay. No record is lost: the logs decide who leads.\n\n' +
    'Shows what it found, and asks before it changes anything. After an interruption, run it again.',
  options: [
    way('--list', 'list the deleted topics that the bucket has'),
    way('--topic <name>', 'bring a deleted topic back, with its settings and group offsets'),
    new Option('--as <name>', 'with --topic: give it another name').conflicts('purge'),
    new Option('--id <id>', 'with --topic: choose among deleted topics of one name'),
    new Option('--purge', 'with --topic: remove it from the bucket for good instead'),
    way('--from-bucket', 'bring the whole cluster back, on machines without records'),
    new Option('--take-over', 'with --from-bucket: shut out a cluster or restore that still uses the backup'),
    new Option(
      '--keep-records',
      'with --topic or --from-bucket: turn retention off, so that expired records stay',
    ).conflicts('purge'),
    way('--check', 'say whether the backup in the bucket is usable, and what it lacks'),
    new Option(
      '--read-all',
      'with --check or --topic: read all records, also tiered ones, and compare their checksums',
    ).conflicts('purge'),
    hostsOnly(
      new Option(
        '--from <file>',
        'backup file on this machine (default: the newest backup, on the hosts or here)',
      ),
    ),
    ...recoveryOptions(),
  ],
  hosts: perform,
  local: perform,
})

async function perform(place: Place, options: RestoreOptions): Promise<Outcome> {
  const flagOf = (name: string): string => `--${name.replace(/[A-Z]/, '-$&').toLowerCase()}`
  for (const [name, needed] of Object.entries(NEEDS)) {
    if (name in options && needed.every((each) => options[each] === undefined))
      throw new UsageError(`${flagOf(name)} needs ${needed.map(flagOf).join(' or ')}`)
  }
  if (WAYS.some((name) => options[name] !== undefined))
    return (await import('./restore-from-bucket.ts')).restoreFromBucket(place, options)
  if (place.kind === 'local') {
    throw new ProvisionError(
      'without --topic, --from-bucket, --list or --check, restore works only for hosts. Run it in the folder of their cluster.yaml, ' +
        'or pass --cluster FILE. For a cluster on this machine: stop it, then put back the copy of its folder',
    )
  }
  const { from } = options
  const source: Source =
    from === undefined ? { kind: 'newest backup' } : { kind: 'file', path: path.resolve(from) }
  return runRecovery(place, 'restore', source, options)
}
