/** Finds nodes that cannot use the master key of a topic of which they have a replica. */
import { cureOf, keyLacks, lackText } from '../cluster/topic-keys.ts'
import type { ClusterFacts } from './facts.ts'
import type { Problem } from '../../diagnosis/known-problems.ts'

export function keyProblems({ nodes, view }: ClusterFacts): Problem[] {
  if (view?.image === undefined) return []
  const holders = nodes.map(({ id, host }) => ({ id, keyFiles: host?.keyFiles }))
  return keyLacks(view.image, view.tree?.entries ?? [], holders).map((lack) => ({
    kind: 'topic-key-missing',
    node: nodes.find(({ id }) => id === lack.node)!,
    about: lack.master,
    text: lackText(lack),
    command: cureOf(lack),
  }))
}
