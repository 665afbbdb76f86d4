/** Sorts findings into the subjects of alerts. A subject is a rule with a node, a group, a broker, a connector or a channel. */
import { createHash } from 'node:crypto'

import type { Finding } from '../../diagnosis/finding.ts'
import { MANY_GROUPS } from '../../diagnosis/group-problems.ts'
import { isExcepted, ruleOfKind } from './rules.ts'
import type { AlertSettings } from './settings.ts'

/** If one rule finds more groups than this, they share an alert. */
const MAX_GROUPS = 10
const MAX_ABOUT_CHARS = 100

/**
 * The findings of each subject by its key, with the severity that the settings give them. The most severe comes first. `sharing` gives
 * the groups that share an open alert. They stay in it until each has recovered.
 */
export function subjectsOf(
  findings: readonly Finding[],
  settings: AlertSettings,
  isOpen: (key: string) => boolean,
  sharing: (key: string) => ReadonlySet<string> | undefined,
): Map<string, Finding[]> {
  const watched = findings
    .filter((finding) => finding.severity !== 'notice' && isWatched(finding, settings))
    .map((finding) => {
      const severity = settings.rules[ruleOfKind(finding.kind).name]?.severity
      return severity === undefined ? finding : { ...finding, severity }
    })
  const gathered = [...Map.groupBy(watched, ({ kind }) => ruleOfKind(kind))].flatMap(([rule, all]) => {
    if (rule.each !== 'group') return all
    const shared = sharing(`${rule.name}/cluster`)
    const {
      told = [],
      old = [],
      fresh = [],
    } = Object.groupBy(all, (finding) =>
      finding.about === undefined || shared?.has(finding.about)
        ? 'old'
        : isOpen(keyOf(finding))
          ? 'told'
          : 'fresh',
    )
    const areMany = fresh.length > 1 && told.length + fresh.length > MAX_GROUPS
    const [single, many] = areMany ? [told, [...fresh, ...old]] : [[...told, ...fresh], old]
    return many.length === 0 ? single : [...single, manyGroups(many)]
  })
  return Map.groupBy(gathered.toSorted(bySeverity), keyOf)
}

export function isWatched({ kind, about, names }: Finding, settings: AlertSettings): boolean {
  const { enabled = true } = settings.rules[ruleOfKind(kind).name] ?? {}
  const topic = kind in MANY_GROUPS ? names?.topics?.[0] : undefined
  return enabled && !(about !== undefined && isExcepted(settings, kind, about, topic))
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

function manyGroups(findings: readonly Finding[]): Finding {
  const { kind, severity, why } = findings.toSorted(bySeverity)[0]!
  const groups = findings.flatMap(({ about, names }) => about ?? names?.groups ?? [])
  // A finding without a group stands for the groups that the diagnosis has left out.
  const count = `${findings.some(({ about }) => about === undefined) ? 'at least ' : ''}${groups.length}`
  const what = [...new Set(findings.map((one) => MANY_GROUPS[one.kind]))].join(' or ')
  const named = groups
    .slice(0, 5)
    .map((group) => JSON.stringify(group.slice(0, 60)))
    .join(', ')
  return {
    kind,
    severity,
    node: null,
    problem: findings.length === 1 ? findings[0]!.problem : `${count} groups ${what}, among them ${named}`,
    cause: 'so many groups seldom fail one by one. Look at what their consumers share.',
    why,
    command: 'see the groups in the web UI, sorted by lag',
    names: { groups },
  }
}
