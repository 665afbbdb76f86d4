/** Turns problems into findings: each gets its cause and the command for its place. */
import { SEVERITIES, type Finding } from './finding.ts'
import { KNOWN_PROBLEMS, PROBLEM_KINDS, type Problem, type ProblemKind } from './known-problems.ts'
import { adviceFor, withFolder, type Place } from './places.ts'
import { reworded } from './steps.ts'

/** Returns the most severe finding first. Of problems with the same kind, node and `about`, the first one counts. */
export function findingsOf(problems: readonly Problem[], place: Place): Finding[] {
  const alike = Map.groupBy(problems, ({ kind, node, about }) => JSON.stringify([kind, node?.id, about]))
  return [...alike.values()].map(([first]) => explained(first!, place)).toSorted((a, b) => rank(a) - rank(b))
}

function explained(problem: Problem, place: Place): Finding {
  const { kind, node, text, about, names, command, causeKind } = problem
  const { isSymptom = problem.cause === undefined && KNOWN_PROBLEMS[kind].symptomOf !== undefined } = problem
  const usual = adviceFor(problem, place)
  const here = (words: string): string => (place.kind === 'local' ? withFolder(words, place.folder) : words)
  return {
    kind,
    severity: problem.severity ?? usual.severity,
    node: node?.id ?? null,
    problem: text,
    cause: `${isSymptom ? 'not known. Possibly ' : ''}${problem.cause ?? usual.cause}`,
    ...(causeKind !== undefined && { causeKind }),
    why: problem.why ?? usual.why,
    ...reworded(command === undefined ? usual : { ...problem, command }, here),
    ...(isSymptom && { evidence: [] }),
    ...(about !== undefined && { about }),
    ...(names !== undefined && { names }),
    ...(problem.count !== undefined && { count: problem.count }),
  }
}

function rank({ severity, kind }: Finding): number {
  return SEVERITIES.indexOf(severity) * PROBLEM_KINDS.length + PROBLEM_KINDS.indexOf(kind as ProblemKind)
}
