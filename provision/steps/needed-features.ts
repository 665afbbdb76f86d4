/** Refuses an earlier release that lacks a feature on which the cluster's records or logins depend. */
import type { MetadataImage } from '../../broker/metadata/image.ts'
import { SOURCE_KEY } from '../../common/mirror.ts'
import { tieredTopicsIn } from '../cluster/bucket-guards.ts'
import { ProvisionError } from '../operator/provision-error.ts'

export interface Usage {
  readonly image?: Pick<MetadataImage, 'topics'> | undefined
  /** The topics that have tiered records, whatever their settings say. */
  readonly tieredOnDisks?: readonly string[] | undefined
  /** True if `oauth` is a list. */
  readonly hasIssuers?: boolean
}

const END_THE_COPY = [
  '  if the clients move here: npm run provision -- mirror cut-over',
  '  if the source is gone, or the clients stay there: npm run provision -- mirror fail-over',
]

/** By the names of release/features.ts. `usedBy` completes `problem`, and is empty if nothing needs the feature. */
const REFUSALS: Record<string, { problem: string; usedBy: (usage: Usage) => string; advice: string[] }> = {
  'topic-keys': {
    problem: 'does not support topic keys, but these topics have encryption.key:',
    usedBy: ({ image }) => listed(topicsWith('encryption.key', image), 3),
    advice: [
      'That release cannot read encrypted records, and would store new records in plaintext.',
      'To roll back to it, first copy the records to topics without a key, and delete the encrypted topics.',
    ],
  },
  tiering: {
    problem: 'has no tiered storage, but these topics are tiered:',
    usedBy: ({ image, tieredOnDisks }) => tieredTopicsIn(image, tieredOnDisks),
    advice: [
      'That release would lose the records that are only in the bucket.',
      'To roll back to it, first turn tiering off: docs/tiered-storage.md#turn-it-off',
    ],
  },
  'sign-on': {
    problem: 'has no single sign-on, so its brokers would not start with',
    usedBy: ({ hasIssuers }) => (hasIssuers ? 'oauth as a list' : ''),
    advice: [
      'To use that release, first remove teams from cluster.yaml, remove oauth or write it as one mapping, and apply that with the present release. ' +
        'People then need Kafka passwords for the web UI.',
    ],
  },
  mirror: {
    problem: 'has no mirror, but these topics are mirrored:',
    usedBy: ({ image }) => mirroredIn(image),
    advice: [
      'That release would let clients write between the copied records. First end the copy:',
      ...END_THE_COPY,
    ],
  },
}

/** Throws ProvisionError if the cluster needs one of the features that the release `lacks`. */
export function refuseLackedFeatures(release: string, lacks: readonly string[], usage: Usage): void {
  for (const [feature, { problem, usedBy, advice }] of Object.entries(REFUSALS))
    if (lacks.includes(feature)) refuse(`release ${release} ${problem}`, usedBy(usage), advice)
}

/** Throws ProvisionError if a topic is mirrored. */
export function refuseMirrorRemoval(file: string, image: Usage['image']): void {
  refuse(`${file} lacks the key mirror, but these topics are mirrored:`, mirroredIn(image), [
    'They would get no more records, and clients could not write to them. Put the key back, or end the copy:',
    ...END_THE_COPY,
  ])
}

/** For example "a, b and 3 more". */
export function listed(names: readonly string[], shown: number): string {
  return names.slice(0, shown).join(', ') + (names.length > shown ? ` and ${names.length - shown} more` : '')
}

function refuse(problem: string, users: string, advice: readonly string[]): void {
  if (users) throw new ProvisionError([`${problem} ${users}. Nothing was changed.`, ...advice].join('\n'))
}

function mirroredIn(image: Usage['image']): string {
  return listed(topicsWith(SOURCE_KEY, image).toSorted(), 10)
}

function topicsWith(setting: string, image: Usage['image']): string[] {
  return [...(image?.topics.values() ?? [])].flatMap(({ name, configs }) =>
    configs.get(setting) ? name : [],
  )
}
