/** Asks the workers of Connect for `status` and `doctor`. */
import type { ConnectStatus, ConnectorStatus } from '../../diagnosis/connect-problems.ts'
import { firstWorker } from '../cluster/worker-calls.ts'
import { CONNECT_FILES } from '../commands/host-layout.ts'
import type { Node } from '../hosts/node.ts'
import { isThere } from '../steps/files.ts'
import type { ClusterFacts } from './facts.ts'

export interface WorkerFacts {
  /** Undefined unless the worker is ready. */
  readonly connectors: readonly ConnectorStatus[] | undefined
}

/** Undefined if the host has no worker. */
export async function lookAtWorker(node: Node): Promise<WorkerFacts | undefined> {
  if (!(await isThere(node.host, CONNECT_FILES.settings))) return undefined
  const asked = await firstWorker([node])
  return { connectors: asked && [...asked.present.values()].map(({ status }) => status) }
}

/** Null if no host shows a worker. */
export function connectStatusOf({ nodes }: Pick<ClusterFacts, 'nodes'>): ConnectStatus | null {
  const found = nodes.flatMap(({ host }) => host?.worker ?? [])
  if (found.length === 0) return null
  return {
    workers: nodes.map(({ id, host }) => ({
      node: id,
      ready: host?.worker === undefined ? null : host.worker.connectors !== undefined,
    })),
    connectors: found.find(({ connectors }) => connectors)?.connectors ?? null,
  }
}
