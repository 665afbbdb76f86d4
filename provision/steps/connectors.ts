/** Compares the connectors of cluster.yaml with those that the workers have. It leaves alone whether a connector is paused. */
import { isDeepStrictEqual } from 'node:util'

import { MANAGED_KEY } from '../../connect/config/literal-secrets.ts'
import type { Properties } from '../../connect/plugin/settings.ts'
import { secretProblem, secretsIn } from '../cluster-file/connectors.ts'
import { askWorker, connectorsOn, pathOf, type PresentConnectors } from '../cluster/worker-calls.ts'
import { quote } from '../commands/shell.ts'
import type { Node } from '../hosts/node.ts'
import { inLine } from '../../diagnosis/words.ts'
import { MASK } from '../operator/secrets.ts'
import type { Pending } from '../plan/difference.ts'
import { asWritten, keysForWorkers } from '../plan/workers.ts'
import { secretName, type KeptSecrets } from '../secrets/service-secrets.ts'

export type Connectors = Readonly<Record<string, Properties>>

/** `node` has the worker that takes the calls. A connector waits until its secrets are set. */
export function connectorUpdates(
  node: Node,
  wanted: Connectors,
  present: PresentConnectors,
  secrets: KeptSecrets,
): Pending[] {
  return Object.entries(wanted).flatMap(([name, keys]): Pending[] => {
    const [before, after] = [present.get(name)?.keys, keysForWorkers(name, keys)]
    if (isDeepStrictEqual(before, after) || missingSecrets(keys, secrets).length > 0) return []
    return [
      {
        kind: 'connector',
        name,
        before: before === undefined ? null : 'other keys',
        after: 'the keys of cluster.yaml',
        diff: diffOf(before ?? {}, after),
        done: `${before === undefined ? 'created' : 'changed'} the connector ${name}`,
        carryOut: async () => void (await askWorker(node, 'PUT', pathOf(name, '/config'), { body: after })),
      },
    ]
  })
}

export function connectorRemovals(node: Node, wanted: Connectors, present: PresentConnectors): Pending[] {
  const left = [...present].filter(([name, { keys }]) => MANAGED_KEY in keys && !Object.hasOwn(wanted, name))
  return left.map(([name, { keys, status }]) => ({
    kind: 'connector',
    name: inLine(name),
    before: status.state.toLowerCase(),
    after: null,
    done: `removed the connector ${inLine(name)}. Its offsets stay${
      'database.hostname' in keys ? ". Drop its replication slot, or the database's disk fills" : ''
    }`,
    carryOut: async () => void (await askWorker(node, 'DELETE', pathOf(name))),
  }))
}

/** For workers that do not answer now. The connectors are compared once they do. */
export function laterComparison(node: Node, wanted: Connectors, secrets: KeptSecrets): Pending {
  return {
    kind: 'connector',
    name: '*',
    before: 'not known, because no worker answers',
    after: Object.keys(wanted).join(', ') || 'none',
    done: 'made the connectors match cluster.yaml',
    async carryOut() {
      const present = await connectorsOn(node)
      for (const { carryOut } of [
        ...connectorRemovals(node, wanted, present),
        ...connectorUpdates(node, wanted, present, secrets),
      ])
        await carryOut()
    },
  }
}

export function secretRemarks(wanted: Connectors, secrets: KeptSecrets): string[] {
  return Object.entries(wanted).flatMap(([name, keys]) =>
    missingSecrets(keys, secrets).map(
      (secret) =>
        `the connector ${name} waits for a secret. Set it, and apply again: npm run provision -- connector-secret ${secret}`,
    ),
  )
}

/** `wanted` is undefined if the workers are removed. */
export function handMadeRemarks(wanted: Connectors | undefined, present: PresentConnectors): string[] {
  const others = [...present].filter(
    ([name, { keys }]) => !(MANAGED_KEY in keys) && !Object.hasOwn(wanted ?? {}, name),
  )
  return others
    .map(([name]) => inLine(name))
    .map((name) =>
      wanted === undefined
        ? `the connector ${name} was made by hand. It is kept, but does not run without workers. To have workers, write connectors: {} in cluster.yaml`
        : `the connector ${name} was made by hand, and is not in cluster.yaml. To remove it: npm run provision -- connector delete ${quote(name)}`,
    )
}

function missingSecrets(keys: Properties, secrets: KeptSecrets): string[] {
  return secretsIn(keys).filter((name) => !secrets.has(secretName('connectors', name)))
}

/** A connector that was made by hand may have a password among its keys. */
function diffOf(before: Properties, after: Properties): string[] {
  const line = (sign: string, key: string, value: string | undefined): string[] => {
    if (value === undefined) return []
    const written = asWritten(value)
    return [inLine(`${sign}${key}=${secretProblem(key, written) === undefined ? written : MASK}`, 1_000)]
  }
  return Object.keys({ ...after, ...before })
    .filter((key) => key !== 'name' && before[key] !== after[key])
    .flatMap((key) => [...line('-', key, before[key]), ...line('+', key, after[key])])
}
