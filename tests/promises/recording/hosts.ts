/** Records hosts in memory, and the files that provisioning keeps beside cluster.yaml. */
import { cpSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { Authority } from '../../../provision/certificates/authority.ts'
import { readClusterFile } from '../../../provision/cluster-file/cluster-file.ts'
import { clusterFolder, inventoryFromClusterFile } from '../../../provision/cluster-file/inventory.ts'
import { buildRelease } from '../../../provision/release/release.ts'
import { RecoveryKeys } from '../../../provision/steps/recovery-keys.ts'
import type { MachineInMemory } from '../../support/machine-in-memory.ts'
import { smallCheckout } from '../../support/small-checkout.ts'
import { machineText } from '../stored/machines.ts'
import { secureHosts, VOLUME } from '../stored/secure-hosts.ts'
import { keep, PLACE } from './output.ts'

// The module registers its cleanup with `afterAll` of jest, which does not exist here.
Object.assign(globalThis, { afterAll: () => {} })
const { NODES, provisioned, ProvisioningTrial } = await import('../../support/provisioning-trial.ts')

/**
 * What provisioning leaves on hosts after an upgrade, and what it leaves beside cluster.yaml: the certificate authority, the
 * releases and the inventory.
 */
export async function recordHosts(): Promise<void> {
  const { root, etcd } = smallCheckout(PLACE)
  const cache = path.join(PLACE, '.brokerkit')
  await buildRelease({ root, architecture: 'x64', etcd: { file: etcd }, cache, report: () => {} })
  rmSync(root, { recursive: true })
  const inventory = inventoryFromClusterFile(await readClusterFile('tests/promises/cluster-files/hosts.yaml'))
  writeFileSync(path.join(PLACE, 'inventory.json'), JSON.stringify(inventory))
  // Terraform's state has the inventory as an output.
  writeFileSync(
    path.join(PLACE, 'terraform.tfstate'),
    JSON.stringify({ outputs: { inventory: { value: inventory } } }),
  )
  const trial = await provisioned({ releaseId: 'release-1' })
  await trial.upgrade({ releaseId: 'release-2' })
  storeMachines(trial.machines)
  const { file } = trial.hosts()[0]!.authority
  const folder = path.dirname(path.dirname(file))
  cpSync(folder, path.join(PLACE, '.brokerkit/demo'), { recursive: true })
  rmSync(path.dirname(folder), { recursive: true })
  keep('hosts', {})
}

/** Secure hosts with two brokers each. Both authorities, a master key and a recovery key are beside their cluster.yaml. */
export async function recordSecureHosts(): Promise<void> {
  const topics = { orders: { settings: { 'encryption.key': 'main' } } }
  const described = { name: 'demo', nodes: NODES, broker: { processes: 2 }, topics }
  writeFileSync(path.join(PLACE, 'cluster.yaml'), JSON.stringify(described, undefined, 2))
  const file = await readClusterFile(path.join(PLACE, 'cluster.yaml'))
  const authority = await Authority.make({ cluster: 'demo', folder: clusterFolder(file) }, Date.now())
  const trial = new ProvisioningTrial(NODES, authority)
  await trial.apply({}, false, await secureHosts(trial, file, 'release-1'))
  storeMachines(trial.machines)
  writeFileSync(path.join(PLACE, 'key-of-volume'), await new RecoveryKeys(file).make(VOLUME))
  keep('secure-hosts', {})
}

/** The audit logs get a neutral name in the place of this user and this machine. */
function storeMachines(machines: readonly MachineInMemory[]): void {
  for (const machine of machines) {
    const text = machineText(machine).replaceAll(/"who\\":\\"[^"]*\\"/g, String.raw`"who\":\"user@host\"`)
    writeFileSync(path.join(PLACE, `node-${machine.id}.json`), text)
  }
}
