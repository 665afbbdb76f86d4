/** Which stored series make up a line of a chart. A visitor who does not see everything gets totals of what is visible. */
import type { Series } from '../api/cluster.ts'
import { keyOf } from '../history/series.ts'
import type { Line } from '../history/store.ts'
import type { Sight } from '../http/handler.ts'
import type { GroupSnapshot, ClusterSnapshot } from '../snapshot/snapshot.ts'
import { lagsByTopic } from '../snapshot/totals.ts'

export function lineOf(series: Series, snapshot: ClusterSnapshot, sight: Sight): Line {
  return {
    keys: partsOf(series, snapshot, sight).map(keyOf),
    combine: series.what === 'lagSeconds' ? 'max' : 'sum',
  }
}

function partsOf(series: Series, { topics, groups }: ClusterSnapshot, sight: Sight): Series[] {
  const topicsOf = (group: GroupSnapshot | undefined): string[] =>
    group !== undefined && sight.group(group.id)
      ? [...lagsByTopic(group).keys()].filter((topic) => sight.topic(topic))
      : []
  if (series.of === 'node') return sight.cluster ? [series] : []
  if (series.of === 'topic')
    return sight.topic(series.name) && (sight.cluster || series.what !== 'bytes') ? [series] : []
  if (series.of === 'group')
    return topicsOf(groups.get(series.id))
      .filter((topic) => topic === (series.topic ?? topic))
      .map((topic) => ({ ...series, topic }))
  if (sight.isWhole) return [series]
  if (series.what === 'bytesRate') return []
  if (series.what === 'lag')
    return [...groups.values()].flatMap((group) =>
      topicsOf(group).map((topic) => ({ of: 'group', id: group.id, topic, what: 'lag' }) as const),
    )
  return [...topics.values()]
    .filter(({ name, isInternal }) => !isInternal && sight.topic(name))
    .map(({ name }) => ({ of: 'topic', name, what: 'recordsRate' }))
}
