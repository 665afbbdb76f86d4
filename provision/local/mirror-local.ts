/** Gives the verb `mirror` the cluster on this machine. */
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { createServer, type AddressInfo } from 'node:net'

import { replaceFile } from '../apply/file-edit.ts'
import type { MirrorSite } from '../apply/mirror-site.ts'
import { MIRROR, type DesiredMirror } from '../cluster-file/companions/mirror.ts'
import { withMirror } from '../cluster-file/edit.ts'
import { readYamlText } from '../cluster-file/yaml-source.ts'
import { callMirror } from '../on-host/mirror-call.ts'
import { inLine } from '../../diagnosis/words.ts'
import type { Progress } from '../operator/progress.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { sourceSecretName } from '../secrets/mirror-source.ts'
import { parseSecrets } from '../secrets/service-secrets.ts'
import { readJson, runningProcess, textOf } from './companion-process.ts'
import { ensureCompanions, desiredHere } from './companions-local.ts'
import { ensureConsole } from './console-local.ts'
import { withFolderLock } from './folder-lock.ts'
import { CLUSTER_NAME, DEFAULT_PORT, presentCluster } from './local-cluster.ts'

/** Throws ProvisionError. */
export async function mirrorHere(folder: string, progress: Progress): Promise<MirrorSite> {
  const cluster = await presentCluster(folder)
  if (
    !(await Promise.all(cluster.brokers.map((broker) => runningProcess(cluster.files(broker))))).some(Boolean)
  )
    throw new ProvisionError(
      `the cluster in ${cluster.folder} does not run. To start it: npm run provision -- start`,
    )
  const [file, files] = [cluster.servicesFile, cluster.companionFiles(MIRROR)]
  const written = (await desiredHere(cluster)).get(MIRROR)?.desired as DesiredMirror | undefined
  const desired = await readJson<DesiredMirror>(files.desired)
  const source =
    desired && parseSecrets((await textOf(files.secrets)) ?? '').get(sourceSecretName(desired.from))?.text
  return {
    cluster: CLUSTER_NAME,
    bootstrap: cluster.bootstrap,
    file,
    written,
    installed: desired && source ? { settings: desired, source } : undefined,
    call: async (call) =>
      callMirror(await cluster.route(), call, (line) => progress.line(`  ${inLine(line)}`)),
    install: ({ settings }) =>
      withFolderLock(folder, async () => {
        // The usual port is for the cluster with the usual ports.
        const port = written === undefined &&
          cluster.brokers[0]!.port !== DEFAULT_PORT && { port: await freePort() }
        if (!existsSync(file)) await writeFile(file, '')
        await replaceFile(file, withMirror(readYamlText(file), { ...settings, ...port }, written, file))
        await ensureCompanions(cluster, progress)
        return [...(await ensureConsole(cluster, progress)).remarks, `The mirror's settings are in ${file}.`]
      }),
  }
}

async function freePort(): Promise<number> {
  await using server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  return (server.address() as AddressInfo).port
}
