/** A kit that keeps hosts on an earlier release must not restart their services. The sums are of the files that the release writes. */
import { wantedSecurity } from '../../../provision/apply/wanted-security.ts'
import { parseClusterFile } from '../../../provision/cluster-file/cluster-file.ts'
import { MIRROR } from '../../../provision/cluster-file/companions/mirror.ts'
import { sourceSecretName } from '../../../provision/secrets/mirror-source.ts'
import { sha256Of } from '../../../provision/steps/files.ts'
import { CLUSTER_FILE, consolesWith, ProvisioningTrial } from '../../support/provisioning-trial.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { serveWorkers, workersWith } from '../../support/workers-in-memory.ts'

const newPath = tempFolder()
const secrets = new Map([['key', { text: 'fixed', setMs: 1 }]])

function filesOf(trial: ProvisioningTrial, paths: RegExp): string[] {
  return [...trial.machine(2).entries]
    .filter(([path]) => paths.test(path) && !/(page|registry)\.pem$/.test(path))
    .map(([path, { text, owner, mode }]) => `${path} ${owner} ${mode} ${sha256Of(text).slice(0, 8)}`)
    .toSorted()
}

test('console and worker get the same files and units as from 632c876d', async () => {
  const trial = new ProvisioningTrial()
  serveWorkers(trial)
  const keys = { ui: { listen: 'node:8443', anonymous: 'viewer' }, connectors: {} }
  const [consoles, workers] = [consolesWith(keys), (await workersWith(keys))!]
  await trial.apply({
    security: await wantedSecurity(trial.hosts(), CLUSTER_FILE),
    consoles: { ...consoles, secrets, desired: { ...consoles.desired, trust: 'PEM' } },
    workers: { ...workers, secrets, desired: { ...workers.desired, trust: 'PEM', plugins: { 'a.ts': '' } } },
  })
  expect(filesOf(trial, /console|connect|logrotate/)).toEqual([
    '/etc/brokerkit-connect root:root 0755 e3b0c442',
    '/etc/brokerkit-connect/ca.pem root:root 0644 384fb9a4',
    '/etc/brokerkit-connect/from-cluster-file.json root:root 0644 5e843dc3',
    '/etc/brokerkit-connect/plugins root:root 0755 e3b0c442',
    '/etc/brokerkit-connect/plugins/a.ts root:root 0644 e3b0c442',
    '/etc/brokerkit-connect/rest-users.properties root:root 0600 84be90a8',
    '/etc/brokerkit-connect/secrets.json root:root 0600 145c1e85',
    '/etc/brokerkit-connect/secrets.properties root:root 0600 c47054c0',
    '/etc/brokerkit-connect/worker.properties root:root 0600 6de8fad5',
    '/etc/brokerkit-console root:root 0755 e3b0c442',
    '/etc/brokerkit-console/console.json root:root 0644 f5f96459',
    '/etc/brokerkit-console/from-cluster-file.json root:root 0644 ddb8e235',
    '/etc/brokerkit-console/secrets.json root:root 0600 3430d253',
    '/etc/logrotate.d/brokerkit root:root 0644 7b3431ed',
    '/etc/systemd/system/connect.service root:root 0644 a03f9ec7',
    '/etc/systemd/system/console.service root:root 0644 cbcc01ef',
  ])
})

test('registry and mirror get the same files and units as from e3b0b3a9', async () => {
  const trial = new ProvisioningTrial()
  const clusterFile = parseClusterFile(
    'name: demo\nnodes: [{ id: 1, address: 10.0.1.11 }]\nmirror: { from: old }',
    newPath('cluster.yaml'),
  )
  const desired = MIRROR.desired(clusterFile)!
  const source = [sourceSecretName('old'), { text: 'bootstrap.servers=old:9092', setMs: 1 }] as const
  await trial.apply({
    security: await wantedSecurity(trial.hosts(), CLUSTER_FILE),
    schemas: { ...consolesWith(), secrets, desired: { port: 8081, memoryMiB: 384, trust: 'PEM' } },
    mirror: {
      ...consolesWith(),
      secrets: new Map([...secrets, source]),
      desired: { ...desired, trust: 'PEM' },
    },
  })
  expect(filesOf(trial, /schemas|mirror/)).toEqual([
    '/etc/brokerkit-mirror root:root 0755 e3b0c442',
    '/etc/brokerkit-mirror/from-cluster-file.json root:root 0644 5344301f',
    '/etc/brokerkit-mirror/mirror.properties root:root 0600 56348a75',
    '/etc/brokerkit-mirror/secrets.json root:root 0600 209c3e5b',
    '/etc/brokerkit-schemas root:root 0755 e3b0c442',
    '/etc/brokerkit-schemas/from-cluster-file.json root:root 0644 87a23737',
    '/etc/brokerkit-schemas/registry.properties root:root 0600 dafd7859',
    '/etc/brokerkit-schemas/secrets.json root:root 0600 0bb76dcc',
    '/etc/systemd/system/mirror.service root:root 0644 b381efb3',
    '/etc/systemd/system/schemas.service root:root 0644 2c8c1170',
  ])
})
