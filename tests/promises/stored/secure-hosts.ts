/** Plans secure hosts in memory from a cluster.yaml, with the keys beside that file and the secret that the hosts keep. */
import { wantedSecurity } from '../../../provision/apply/wanted-security.ts'
import { Authority } from '../../../provision/certificates/authority.ts'
import type { ClusterFile } from '../../../provision/cluster-file/cluster-file.ts'
import { clusterFolder } from '../../../provision/cluster-file/inventory.ts'
import type { QuorumView } from '../../../provision/on-host/quorum-view.ts'
import type { Host, Output } from '../../../provision/ssh/host.ts'
import { wantedMasterKeys } from '../../../provision/steps/master-keys.ts'
import type { ReleasedHost } from '../../../provision/steps/services.ts'
import { encodedBroker } from '../../support/fake-brokers.ts'
import type { ProvisioningTrial } from '../../support/provisioning-trial.ts'

/** The UUID of the volume whose recovery key the sample has. */
export const VOLUME = '00000000-0000-4000-8000-000000000001'

export async function secureHosts(
  trial: ProvisioningTrial,
  file: ClusterFile,
  releaseId: string,
): Promise<ReleasedHost[]> {
  trial.wrap = withExtraBroker
  const security = await wantedSecurity(trial.hosts(), file)
  const masterKeys = await wantedMasterKeys(trial.hosts(), file)
  const place = { cluster: file.name, folder: clusterFolder(file), ofUsers: true } as const
  const usersAuthority = (await Authority.load(place)) ?? (await Authority.make(place, Date.now()))
  const hosts = trial.hosts({ releaseId, security, processes: Number(file.broker.processes) })
  return hosts.map((host) => ({ ...host, masterKeys, usersAuthority }))
}

/** A machine in memory registers only the first broker of each node. This host reports the second one too. */
function withExtraBroker(machine: Host): Host {
  const completed = (output: Output): Output => {
    if (!output.stdout.includes('"/brokers/ids/')) return output
    const { tree, ...view } = JSON.parse(output.stdout) as QuorumView
    const entries = tree!.entries.flatMap((entry) => {
      const node = Number(/^\/brokers\/ids\/(\d+)$/.exec(entry.key)?.[1])
      if (Number.isNaN(node)) return [entry]
      return [entry, { ...entry, key: `/brokers/ids/${node + 1000}`, value: encodedBroker(false, node) }]
    })
    return { ...output, stdout: JSON.stringify({ ...view, tree: { ...tree, entries } }) }
  }
  return {
    name: machine.name,
    run: (...given) => machine.run(...given).then(completed),
    attempt: (...given) => machine.attempt(...given).then(completed),
    hold: (...given) => machine.hold(...given),
    close: () => machine.close(),
  }
}
