/** Java's text for a topology. Its order depends on Java's hash tables, so this file computes their order too. */
import type { GraphNode } from './graph.ts'

interface Group {
  readonly id: number
  readonly nodes: readonly GraphNode[]
  readonly isGlobal: boolean
}

interface Entry {
  readonly node: GraphNode
  readonly before: Neighbours
  readonly after: Neighbours
  /** The number of paths that start here. */
  weight: number
}

export function describe(groups: readonly Group[]): string {
  const parts = groups.map(({ id, nodes, isGlobal }) => {
    const lines = entriesOf(nodes)
      .map((entry) => `    ${textOf(entry)}\n`)
      .join('')
    return isGlobal
      ? `  Sub-topology: ${id} for global store (will not generate tasks)\n${lines}`
      : `  Sub-topology: ${id}\n${lines}\n`
  })
  return `Topologies:\n ${parts.join('')}`
}

function textOf({ node: { plan, stores }, before, after }: Entry): string {
  const list = (named: readonly { name: string }[]) =>
    inHashOrder(
      named.map(({ name }) => name),
      String,
    ).join(', ')
  const [to, from] = [`\n      --> ${after.names}`, `\n      <-- ${before.names}`]
  if (plan.kind === 'source') return `Source: ${plan.name} (topics: [${list(plan.topics)}])${to}`
  if (plan.kind !== 'sink') return `Processor: ${plan.name} (stores: [${list([...stores])}])${to}${from}`
  return `Sink: ${plan.name} (${typeof plan.topic === 'function' ? 'extractor class: function' : `topic: ${plan.topic.name}`})${from}`
}

function entriesOf(nodes: readonly GraphNode[]): Entry[] {
  const entries = inHashOrder(nodes, ({ plan }) => plan.name).map((node) => ({
    node,
    before: new Neighbours(),
    after: new Neighbours(),
    weight: 1,
  }))
  function grow(entry: Entry, weight: number): void {
    entry.weight += weight
    for (const parent of entry.before.entries) grow(parent, weight)
  }
  for (const entry of entries)
    for (const parentNode of entry.node.parents) {
      const parent = entries.find(({ node }) => node === parentNode)!
      entry.before.add(parent)
      parent.after.add(entry)
      grow(parent, entry.weight)
    }
  return entries.sort(heavierFirst)
}

function heavierFirst(a: Entry, b: Entry): number {
  return b.weight - a.weight || (a.node.plan.name < b.node.plan.name ? -1 : 1)
}

/** Java sorts neighbours while their weights still grow. For up to four of them, this search makes the same comparisons as its tree. */
class Neighbours {
  readonly entries: Entry[] = []
  #first: Entry | undefined

  add(entry: Entry): void {
    this.#first ??= entry
    let [low, high] = [0, this.entries.length]
    let middle = high === 2 ? this.entries.indexOf(this.#first) : high >> 1
    for (; low < high; middle = (low + high) >> 1)
      if (heavierFirst(entry, this.entries[middle]!) < 0) high = middle
      else low = middle + 1
    this.entries.splice(low, 0, entry)
  }

  get names(): string {
    return this.entries.map(({ node }) => node.plan.name).join(', ') || 'none'
  }
}

function inHashOrder<T>(items: readonly T[], nameOf: (item: T) => string): T[] {
  let buckets = 16
  while (items.length > buckets * 0.75) buckets *= 2
  function bucketOf(item: T): number {
    let hash = 0
    for (const character of nameOf(item)) hash = (hash * 31 + character.charCodeAt(0)) | 0
    return (hash ^ (hash >>> 16)) & (buckets - 1)
  }
  return items.toSorted((a, b) => bucketOf(a) - bucketOf(b))
}
