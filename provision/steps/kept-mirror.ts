/** Keeps a cluster with mirrored topics from losing its mirror, and from going to a release that would let clients write into them. */
import type { MetadataImage } from '../../broker/metadata/image.ts'
import { SOURCE_KEY } from '../../common/mirror.ts'
import { ProvisionError } from '../operator/provision-error.ts'

type Topics = Pick<MetadataImage, 'topics'> | undefined

const SHOWN_TOPICS = 10

/** Throws ProvisionError if a topic is mirrored. `release` is one without the mirror. */
export function refuseMirroredTopics(release: string, image: Topics): void {
  refuse(
    image,
    `release ${release} has no mirror`,
    'That release would let clients write between the copied records. First end the copy:',
  )
}

/** Throws ProvisionError if a topic is mirrored. */
export function refuseMirrorRemoval(file: string, image: Topics): void {
  refuse(
    image,
    `${file} lacks the key mirror`,
    'They would get no more records, and clients could not write to them. Put the key back, or end the copy:',
  )
}

function refuse(image: Topics, cause: string, harm: string): void {
  const names = [...(image?.topics.values() ?? [])].flatMap(({ name, configs }) =>
    configs.get(SOURCE_KEY) ? name : [],
  )
  if (names.length === 0) return
  const more = names.length > SHOWN_TOPICS ? ` and ${names.length - SHOWN_TOPICS} more` : ''
  throw new ProvisionError(
    [
      `${cause}, but these topics are mirrored: ${names.toSorted().slice(0, SHOWN_TOPICS).join(', ')}${more}. Nothing was changed.`,
      harm,
      '  if the clients move here: npm run provision -- mirror cut-over',
      '  if the source is gone, or the clients stay there: npm run provision -- mirror fail-over',
    ].join('\n'),
  )
}
