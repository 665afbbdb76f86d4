/** What the queues lose in a rollback to the release before. */
import type { MetadataImage } from '../../broker/metadata/image.ts'
import { shellWord } from '../../common/runtime/words.ts'
import { DELAY_KEY, PAUSED_KEY } from '../../common/share-groups.ts'
import { inLine } from '../../diagnosis/words.ts'

export function queueRemarks(groups: MetadataImage['groupConfigs'], release: string): string[] {
  return [...groups].flatMap(([group, settings]) => {
    const keys = [DELAY_KEY, PAUSED_KEY].filter((key) => settings.has(key))
    if (keys.length === 0) return []
    return inLine(
      `release ${release} ignores ${keys.join(' and ')}, so the workers of ${group} get its jobs at once. To prevent that, stop them first. ` +
        `That release also changes no setting of this group until you remove those, also from cluster.yaml: kafka-configs --bootstrap-server BROKER --alter --group ${shellWord(group)} --delete-config ${keys.join(',')}`,
    )
  })
}
