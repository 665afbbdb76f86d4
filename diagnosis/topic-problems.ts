/** Finds settings of topics that work today, and lose data later. */
import { counted } from '../common/runtime/words.ts'
import type { Problem } from './known-problems.ts'
import { fix } from './steps.ts'
import { toolOptions, type ToolTarget } from './tool-options.ts'

export interface TopicFacts {
  readonly name: string
  /** `cleanup.policy` in effect. Null if it is not known. */
  readonly cleanup: string | null
  readonly partitions: readonly { readonly replicas: readonly number[] }[]
}

const STATE_TOPICS: ReadonlySet<string> = new Set(['__consumer_offsets', '__transaction_state'])
const MAX_NAMED = 3

export function topicProblems(topics: readonly TopicFacts[], nodes: number, target: ToolTarget): Problem[] {
  const deleting = topics
    .filter(({ name, cleanup }) => STATE_TOPICS.has(name) && cleanup?.includes('delete'))
    .map(({ name, cleanup }): Problem => ({
      kind: 'state-topic-deletes',
      about: name,
      text: `${name} has cleanup.policy=${cleanup}`,
      ...fix`as an administrator: [[kafka-configs ${toolOptions(target)} --alter --topic ${name} --add-config cleanup.policy=compact]]`,
    }))
  const single =
    nodes < 2
      ? []
      : topics.filter(({ partitions }) => partitions.some(({ replicas }) => replicas.length === 1))
  if (single.length === 0) return deleting
  const named = single
    .map(({ name }) => name)
    .toSorted()
    .slice(0, MAX_NAMED)
  const text = `${counted(single.length, 'topic')} with only one replica: ${named.join(', ')}${single.length > MAX_NAMED ? ', …' : ''}`
  return [...deleting, { kind: 'single-replica', text, names: { topics: named } }]
}
