/** What a restore does with the topics that a mirror was copying. All is pure. */
import { SOURCE_KEY, STATE_KEY } from '../../../common/mirror.ts'
import { listed } from '../../../common/runtime/words.ts'
import type { PlannedTopic } from './planned-topic.ts'

const NAMES_SHOWN = 5

export function isMirrored({ configs }: Pick<PlannedTopic, 'configs'>): boolean {
  return SOURCE_KEY in configs
}

export function withoutMirror(topic: PlannedTopic): PlannedTopic {
  const { [SOURCE_KEY]: _source, [STATE_KEY]: _state, ...configs } = topic.configs
  return { ...topic, configs }
}

/** The mirror would at once copy the records that a restore to an earlier moment has left out. */
export function withPausedMirror(topic: PlannedTopic): PlannedTopic {
  const { configs } = topic
  return configs[STATE_KEY] === 'copying'
    ? { ...topic, configs: { ...configs, [STATE_KEY]: 'paused' } }
    : topic
}

/** For topics that come back with their settings of the mirror. */
export function mirrorRemarks(topics: readonly PlannedTopic[]): string[] {
  const next: Readonly<Record<string, string>> = {
    copying: 'The mirror copies the rest from its source',
    paused: 'The copy is paused. To continue with it: npm run provision -- mirror resume',
    closing: 'A cut-over or fail-over had begun',
  }
  const byState = Map.groupBy(topics.filter(isMirrored), ({ configs }) => configs[STATE_KEY]!)
  return Array.from(byState, ([state, own]) => {
    const names = listed(
      own.map(({ name }) => name),
      NAMES_SHOWN,
    )
    return (
      `CLIENTS CANNOT WRITE TO MIRRORED TOPICS: ${names}. ${next[state]}. ` +
      'To let clients write without the rest: npm run provision -- mirror fail-over'
    )
  })
}

/** For a topic that comes back as `name`, and without them. */
export function endedMirrorRemarks(former: PlannedTopic, name: string): string[] {
  if (!isMirrored(former)) return []
  return [
    `${name} IS NOT MIRRORED, although ${former.name} was at that time. Clients can write to it. A transaction of the source may be in only some partitions`,
  ]
}
