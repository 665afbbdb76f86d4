/** The schema registries of three machines in memory, on a secure cluster. */
import { X509Certificate } from 'node:crypto'

import { parseProperties } from '../../../../common/properties/properties-file.ts'
import { certificatesIn } from '../../../../common/runtime/pem.ts'
import { wantedSecurity } from '../../../../provision/apply/wanted-security.ts'
import { Authority } from '../../../../provision/certificates/authority.ts'
import { isVouchedFor } from '../../../../provision/certificates/host-certificates.ts'
import { SCHEMAS } from '../../../../provision/cluster-file/companions/schemas.ts'
import { CONSOLE } from '../../../../provision/cluster-file/console.ts'
import { CONNECT } from '../../../../provision/cluster-file/connectors.ts'
import { CLUSTER_FILE, consolesWith, ProvisioningTrial } from '../../../support/provisioning-trial.ts'
import { tempFolder } from '../../../support/temp-folder.ts'
import { serveWorkers, workersWith } from '../../../support/workers-in-memory.ts'

const newPath = tempFolder()

test('each node gets a registry, and its console and worker find it', async () => {
  const trial = new ProvisioningTrial()
  serveWorkers(trial)
  const keys = { schemas: true, connectors: {} }
  const wanted = {
    security: await wantedSecurity(trial.hosts(), CLUSTER_FILE),
    consoles: consolesWith(keys),
    workers: await workersWith(keys),
    schemas: { ...consolesWith(), desired: { port: 8081, memoryMiB: 384 } },
  }
  await trial.apply(wanted)
  expect((await trial.apply(wanted)).changes).toEqual([])
  const text = (file: string): string => trial.machine(2).entries.get(file)!.text
  expect(Object.fromEntries(parseProperties(text(SCHEMAS.settings)))).toMatchObject({
    listeners: 'http://127.0.0.1:8081,https://10.0.1.12:8081',
    'authentication.method': 'BASIC',
    'kafkastore.topic.replication.factor': '3',
  })
  const found = {
    'schema.registry.url': 'http://127.0.0.1:8081',
    'basic.auth.credentials.source': 'SASL_INHERIT',
  }
  expect(JSON.parse(text(CONSOLE.settings))).toMatchObject({ kafka: found })
  expect(Object.fromEntries(parseProperties(text(CONNECT.settings)))).toMatchObject(found)
  await trial.apply({ ...wanted, schemas: null })
  expect(trial.machines.filter(({ processes }) => processes.has(SCHEMAS.unit))).toEqual([])
})

test("the registry's authority is the same each time, and the cluster's does not vouch for it", async () => {
  const cluster = await Authority.make({ cluster: 'demo', folder: newPath('demo') }, Date.now())
  const [first, second] = [(await cluster.forService('schemas'))!, (await cluster.forService('schemas'))!]
  const certificate = new X509Certificate(certificatesIn(second.certificate)[0]!)
  expect([first.certificate, cluster.trust].map((trust) => isVouchedFor(certificate, trust))).toEqual([
    true,
    false,
  ])
})
