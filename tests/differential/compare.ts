/** Finds the differences between two outcomes, and checks which of them are allowed. */

export interface Difference {
  /** "area: case" */
  readonly case: string
  /** "step.field.field". Elements of arrays are named by their identity. */
  readonly path: string
  readonly ours: unknown
  readonly kafka: unknown
}

export interface Allowed {
  /** "area: case". In this field and in the path, * stands for any text. */
  readonly case: string
  readonly path: string | RegExp
  /** The values that our broker may have there. Default: any. */
  readonly ours?: readonly unknown[]
  /** The same for Apache Kafka's server. */
  readonly kafka?: readonly unknown[]
  readonly reason: string
}

export interface Verdict {
  readonly unexplained: readonly Difference[]
  /** Entries of the list without a matching difference. */
  readonly stale: readonly Allowed[]
}

/** Every place where the two outcomes differ. A missing value is undefined. */
export function differences(name: string, ours: unknown, kafka: unknown, path = ''): Difference[] {
  if (isObject(ours) && isObject(kafka)) {
    return [...new Set([...Object.keys(ours), ...Object.keys(kafka)])].flatMap((key) =>
      differences(name, ours[key], kafka[key], path === '' ? key : `${path}.${key}`),
    )
  }
  return JSON.stringify(ours) === JSON.stringify(kafka) ? [] : [{ case: name, path, ours, kafka }]
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** Checks the differences against the list. */
export function judge(found: readonly Difference[], allowed: readonly Allowed[]): Verdict {
  const matchers = allowed.map((entry) => ({ entry, matches: matcherOf(entry), used: false }))
  const unexplained = found.filter((difference) => {
    const matching = matchers.filter(({ matches }) => matches(difference))
    for (const matcher of matching) matcher.used = true
    return matching.length === 0
  })
  return { unexplained, stale: matchers.filter(({ used }) => !used).map(({ entry }) => entry) }
}

function matcherOf(entry: Allowed): (difference: Difference) => boolean {
  const caseName = pattern(entry.case)
  const path = pattern(entry.path)
  return (difference) =>
    caseName.test(difference.case) &&
    path.test(difference.path) &&
    (entry.ours?.includes(difference.ours) ?? true) &&
    (entry.kafka?.includes(difference.kafka) ?? true)
}

function pattern(wildcards: string | RegExp): RegExp {
  if (wildcards instanceof RegExp) return wildcards
  const parts = wildcards.split('*').map((part) => part.replaceAll(/[.+?^${}()|[\]\\]/g, String.raw`\$&`))
  return new RegExp(`^${parts.join('.*')}$`)
}

export function showDifference({ case: name, path, ours, kafka }: Difference): string {
  return `${name}\n    ${path}\n      ours:         ${JSON.stringify(ours)}\n      Apache Kafka: ${JSON.stringify(kafka)}`
}
