/** Sorts findings into the subjects of alerts. A subject is a rule with a node, a group, a broker, a connector or a channel. */
import { createHash } from 'node:crypto'

import type { Finding } from '../../diagnosis/finding.ts'
import { matchesAny, ruleOfKind, type Rule } from './rules.ts'
import type { AlertSettings } from './settings.ts'

/** If one rule finds more groups than this, they share an alert. */
const MAX_GROUPS = 10
const MAX_ABOUT_CHARS = 100

/** The findings of each subject by its key, with the severity that the settings give them. The most severe comes first. */
export function subjectsOf(
  findings: readonly Finding[],
  settings: AlertSettings,
  isOpen: (key: string) => boolean,
): Map<string, Finding[]> {
  const watched = findings
    .filter((finding) => finding.severity !== 'notice' && isWatched(finding, settings))
    .map((finding) => {
      const severity = settings.rules[ruleOfKind(finding.kind).name]?.severity
      return severity === undefined ? finding : { ...finding, severity }
    })
  const gathered = [...Map.groupBy(watched, ({ kind }) => ruleOfKind(kind))].flatMap(([rule, all]) => {
    if (rule.each !== 'group' || all.length <= MAX_GROUPS) return all
    const { told = [], rest = [] } = Object.groupBy(all, (finding) =>
      isOpen(keyOf(finding)) ? 'told' : 'rest',
    )
    return rest.length <= 1 ? all : [...told, manyGroups(rule, rest)]
  })
  return Map.groupBy(gathered.toSorted(bySeverity), keyOf)
}

export function isWatched({ kind, about }: Finding, { rules }: AlertSettings): boolean {
  const { enabled = true, except } = rules[ruleOfKind(kind).name] ?? {}
  return enabled && !(about !== undefined && matchesAny(except, about))
}

export function bySeverity(a: Finding, b: Finding): number {
  return Number(isCritical(b)) - Number(isCritical(a))
}

export function isCritical({ severity }: Finding): boolean {
  return severity === 'critical'
}

function keyOf({ kind, node, about }: Finding): string {
  const rule = ruleOfKind(kind)
  const parts = [rule.name, node ?? 'cluster']
  if (rule.each === 'kind') parts.push(kind)
  else if (rule.each !== undefined && about !== undefined) parts.push(shortened(about))
  return parts.join('/')
}

/** A client may give its group any name. */
function shortened(about: string): string {
  if (about.length <= MAX_ABOUT_CHARS && /^[\w.:-]+$/.test(about)) return about
  return `#${createHash('sha256').update(about).digest('hex').slice(0, 16)}`
}

function manyGroups(rule: Rule, findings: readonly Finding[]): Finding {
  const { kind, severity, why } = findings[0]!
  const all = findings.flatMap(({ about }) => about ?? [])
  const groups = all.slice(0, 5)
  // A finding without a group stands for the groups that the diagnosis has left out.
  const count = `${all.length < findings.length ? 'more than ' : ''}${all.length}`
  const what = rule.name === 'group-late' ? 'are late' : 'stand still'
  const named = groups.map((group) => JSON.stringify(group.slice(0, 60))).join(', ')
  return {
    kind,
    severity,
    node: null,
    problem: `${count} groups ${what}, among them ${named}`,
    cause: 'so many groups seldom fail one by one. Look at what their consumers share.',
    why,
    command: 'see the groups on the page, sorted by lag',
    names: { groups },
  }
}
