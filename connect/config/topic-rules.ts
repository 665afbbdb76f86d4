/** `topic.creation.*`: what the topics of a source are like (KIP-158). */
import type { NewTopic } from '../../client/admin/topic-changes.ts'
import { type Pattern, patternOf } from '../plugin/pattern.ts'
import { below, settingsOf } from '../plugin/read-settings.ts'
import { type Properties, setting } from '../plugin/settings.ts'

const patterns = setting.custom(
  (text) =>
    setting
      .list()
      .parse(text)
      .map((one) => patternOf(one)),
  { default: '' },
)
const count = setting.integer({ optional: true, min: -1, max: 32_767 })

export const TOPIC_RULE = {
  settings: { include: patterns, exclude: patterns, partitions: count, 'replication.factor': count },
  ignored: ['*'],
}

export function newTopicOf(name: string, groups: readonly string[], properties: Properties): NewTopic {
  const fits = (pattern: Pattern): boolean => pattern.matches(name)
  const group = groups.find((one) => {
    const { include, exclude } = settingsOf(TOPIC_RULE, properties, `topic.creation.${one}.`)
    return include.some(fits) && !exclude.some(fits)
  })
  const prefix = `topic.creation.${group ?? 'default'}.`
  const own = settingsOf(TOPIC_RULE, properties, prefix)
  const usual = settingsOf(TOPIC_RULE, properties, 'topic.creation.default.')
  return {
    name,
    partitions: own.partitions ?? usual.partitions,
    replicationFactor: own['replication.factor'] ?? usual['replication.factor'],
    configs: Object.fromEntries(
      Object.entries(below(prefix, properties)).filter(([key]) => !(key in TOPIC_RULE.settings)),
    ),
  }
}
