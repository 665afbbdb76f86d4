/** The workers of machines in memory. They keep connectors and run none. tests/hosts/connectors.test.ts has real ones. */
import type { ReportedState } from '../../diagnosis/connect-problems.ts'
import { wantedWorkers } from '../../provision/steps/companions/wanted-workers.ts'
import { parseClusterFile } from '../../provision/cluster-file/cluster-file.ts'
import { ASK_WORKER } from '../../provision/cluster/worker-calls.ts'
import { CONNECT_UNIT } from '../../provision/commands/host-layout.ts'
import type { WorkerAnswer, WorkerCall } from '../../provision/on-host/ask-worker.ts'
import type { WantedWorkers } from '../../provision/steps/workers.ts'
import { CLUSTER_FILE, consolesWith, NODES, type ProvisioningTrial } from './provisioning-trial.ts'

/** The workers that the cluster.yaml of a secure cluster wants with these further keys. */
export async function workersWith(keys: object): Promise<WantedWorkers | null> {
  const clusterFile = parseClusterFile(
    JSON.stringify({ name: 'demo', nodes: NODES, ...keys }),
    CLUSTER_FILE.path,
  )
  return wantedWorkers({ clusterFile, inventory: consolesWith() }, true)
}

/** Returns the keys of each connector. The workers refuse the name `refused`. `taskOf` tells the state of a connector's task. */
export function serveWorkers(
  trial: ProvisioningTrial,
  taskOf?: (name: string) => ReportedState,
): Map<string, object> {
  const connectors = new Map<string, object>()
  const answer = ({ method, path, body }: WorkerCall): WorkerAnswer => {
    const name = path.split('/')[2]!
    if (name === 'refused') return { status: 400, body: { message: 'invalid' } }
    if (method === 'PUT') connectors.set(name, body!)
    if (method === 'DELETE') connectors.delete(name)
    const statusOf = (one: string): object | undefined =>
      taskOf && { connector: { state: 'RUNNING' }, tasks: [{ id: 0, ...taskOf(one) }] }
    return {
      status: 200,
      body: Object.fromEntries(
        [...connectors].map(([one, config]) => [one, { info: { config }, status: statusOf(one) }]),
      ),
    }
  }
  for (const machine of trial.machines) {
    const run = machine.run.bind(machine)
    machine.run = async (command, options) => {
      if (command !== ASK_WORKER) return run(command, options)
      const said = machine.processes.has(CONNECT_UNIT)
        ? answer(JSON.parse(options!.stdin as string) as WorkerCall)
        : { status: 0, body: null }
      return { stdout: JSON.stringify(said), stderr: '', exitCode: 0 }
    }
  }
  return connectors
}
