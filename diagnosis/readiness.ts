/** The problem of a node's service that has no findings of its own. */
import { shellWord } from '../common/runtime/words.ts'
import type { NamedNode } from './kinds/row.ts'
import type { Problem } from './known-problems.ts'
import { cutOffRegistry, type RegistryFacts } from './schema-problems.ts'
import { fix } from './steps.ts'

export interface Readiness extends RegistryFacts {
  readonly name: string
  readonly isReady: boolean
}

export function readinessProblems(node: NamedNode, services: readonly Readiness[] = []): Problem[] {
  return services
    .filter(({ isReady }) => !isReady)
    .map(({ name, failure }) => {
      const which = `--unit ${shellWord(name)} --node ${node.id}`
      return {
        kind: 'service-down',
        node,
        about: name,
        text: `${name}.service on node ${node.id} is not ready`,
        ...fix`[[npm run provision -- restart ${which}]]; if that does not help: [[npm run provision -- logs --no-follow ${which}]]`,
        ...(failure !== undefined && cutOffRegistry(`${name}.service on node ${node.id}`, failure)),
      }
    })
}
