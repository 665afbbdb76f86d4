/** Finds the topics and the steps that fill each store. */
import { createHash } from 'node:crypto'

import type { GraphNode } from './graph.ts'
import { feedingOf, reached, topicsOf } from './order.ts'
import type { Lineage, StorePlan } from './plan.ts'

/** `nodes` are in the order in which they were added. */
export function lineagesOf(nodes: readonly GraphNode[]): (store: StorePlan) => Lineage {
  const feeding = feedingOf(nodes)
  // A node that only passes records on leaves no trace. So a new peek, merge or repartition changes nothing.
  const paths = new Map<GraphNode, string[]>()
  const pathsOf = (some: readonly GraphNode[]) =>
    [...new Set(some.flatMap((node) => paths.get(node)!))].sort()
  for (const node of nodes) {
    const { operation, table } = node.traits
    const before = feeding(node).length === 0 ? [''] : pathsOf(feeding(node))
    paths.set(
      node,
      operation === undefined ? before : [hashOf([operation, before, table && paths.get(table)])],
    )
  }

  return (store) => {
    const writers = nodes
      .filter(({ stores }) => stores.has(store))
      .filter(({ traits }, index) => index === 0 || traits.isProcessor || traits.operation === 'AGGREGATE')
    const subtracts = writers.some(({ traits }) => traits.subtracts)
    const giveRows = reached(writers, (node) =>
      node.traits.refreshes || (node.traits.givesUpdates && !subtracts) ? [] : feeding(node),
    )
    return {
      topics: [...reached(writers, feeding)].flatMap(topicsOf),
      wholeTopics: [...giveRows]
        .filter(({ plan }) => subtracts || (plan.kind === 'source' && plan.table === 'captured'))
        .flatMap(topicsOf),
      fingerprint: hashOf(pathsOf(writers)),
    }
  }
}

export function hashOf(parts: readonly unknown[]): string {
  return createHash('sha256').update(JSON.stringify(parts)).digest('base64url')
}

/** A short hash for an operator to put into a setting. */
export function tokenOf(parts: readonly unknown[]): string {
  return hashOf(parts)
    .replaceAll(/[^a-z]/g, '')
    .slice(0, 8)
}
