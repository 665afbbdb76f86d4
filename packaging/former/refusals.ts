/** Names that earlier releases exported from kept-mirror.ts, kept-tiering.ts and kept-topic-keys.ts in provision/steps/. */
import type { Node } from '../../provision/hosts/node.ts'
import { lackedBy, SIGNS } from '../../provision/release/features.ts'
import { filesOfRelease } from '../../provision/steps/files.ts'
import { refuseLackedFeatures, type Usage } from '../../provision/steps/needed-features.ts'

export { refuseMirrorRemoval } from '../../provision/steps/needed-features.ts'

type Cluster = [image: Usage['image'], onDisks?: readonly string[]]

const refusal =
  (feature: string) =>
  (release: string, ...[image, tieredOnDisks]: Cluster): void =>
    refuseLackedFeatures(release, [feature], { image, tieredOnDisks })

const refusalOnHost =
  (feature: string) =>
  async ({ host }: Node, release: string, ...[image, tieredOnDisks]: Cluster): Promise<void> =>
    refuseLackedFeatures(release, await lackedBy(filesOfRelease(host, release), [feature]), {
      image,
      tieredOnDisks,
    })

export const { tiering: SIGN_OF_TIERING, 'topic-keys': SIGN_OF_TOPIC_KEYS } = SIGNS
export const refuseEncryptedTopics = refusal('topic-keys')
export const refuseMirroredTopics = refusal('mirror')
export const refuseTieredTopics = refusal('tiering')
export const refuseUnknownTiering = refusalOnHost('tiering')
export const refuseUnknownTopicKeys = refusalOnHost('topic-keys')
