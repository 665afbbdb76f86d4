/** Reports each topic in which retention has deleted records that were already expired when they were written. */
import type { Symptoms } from '../common/runtime/symptoms.ts'
import { spanText } from './group-problems.ts'
import type { Problem } from './known-problems.ts'
import { fix } from './steps.ts'
import { clientOf } from './symptom-words.ts'
import { toolOptions, type ToolTarget } from './tool-options.ts'
import { shellWord } from './words.ts'

const MAX_PROBLEMS = 20

export function expiryProblems(brokers: readonly Pick<Symptoms, 'expired'>[], target: ToolTarget): Problem[] {
  const byTopic = new Map(brokers.flatMap(({ expired = [] }) => expired.map((one) => [one.topic, one])))
  return [...byTopic.keys()]
    .toSorted()
    .slice(0, MAX_PROBLEMS)
    .map((topic) => {
      const { timestamp, retentionMs, ...client } = byTopic.get(topic)!
      const date = new Date(timestamp).toISOString()
      const hint = date.startsWith('1970-') ? ' Timestamps must be in milliseconds, not in seconds.' : ''
      const change = `kafka-configs ${toolOptions(target)} --alter --topic ${shellWord(topic)} --add-config message.timestamp.type=LogAppendTime`
      return {
        kind: 'records-expired',
        about: topic,
        names: { topics: [topic] },
        text: `retention has deleted records of ${topic} that were already expired when they were written`,
        cause: `${clientOf(client)} sent the timestamp ${timestamp} (${date}), and the topic keeps records for ${spanText(retentionMs)}.${hint}`,
        ...fix`correct the producer's timestamps, raise retention.ms, or let the brokers set the timestamps: [[${change}]]. Then write the records again`,
      }
    })
}
