/** Checks the connectors of cluster.yaml with the worker's own code, and computes what the workers need for them. It asks no host. */
import { readdir } from 'node:fs/promises'
import path from 'node:path'

import { readText, withoutSlashComments } from '../../../common/runtime/text-file.ts'
import type { Validation } from '../../../connect/config/validation.ts'
import type { Problem, Properties } from '../../../connect/plugin/settings.ts'
import type { ClusterFile } from '../../cluster-file/cluster-file.ts'
import {
  CONNECT_USER,
  asProperties,
  connectOf,
  readConnectors,
  secretProblem,
  secretsIn,
} from '../../cluster-file/connectors.ts'
import { clusterFolder } from '../../cluster-file/inventory.ts'
import { CONNECT_STATE_FOLDER } from '../../commands/host-layout.ts'
import { settingsOf, type HostsTarget } from '../../hosts/fleet.ts'
import { ProvisionError } from '../../operator/provision-error.ts'
import {
  needsOf,
  toConsumeAs,
  toDescribe,
  toRead,
  toWrite,
  workerGrants,
  type Grant,
} from '../../plan/connect-rights.ts'
import { groupSettingsOf } from '../../plan/workers.ts'
import { secretName, secretsInFolder } from '../../secrets/service-secrets.ts'
import { jsonText, desiredTrust } from '../companion.ts'
import type { Connectors } from '../connectors.ts'
import type { WantedWorkers } from '../workers.ts'
import { registryKeys, SCHEMAS } from '../../cluster-file/companions/schemas.ts'

/** The hosts keep the plugins in the desired state, which each run reads. */
const MOST_DESIRED_KIB = 256

/** Null if the cluster has no Connect. Throws ProvisionError with all mistakes. */
export async function wantedWorkers(target: HostsTarget, isSecure: boolean): Promise<WantedWorkers | null> {
  const file = settingsOf(target)
  const connect = connectOf(file)
  if (connect === undefined) return null
  const connectors = readConnectors(file)
  const { memoryMiB, port, read = [], write = [] } = connect
  const plugins = connect.plugins === undefined ? {} : await pluginsIn(connect.plugins)
  const { grants, warnings } = await judged(file, connectors, isSecure)
  const registry = SCHEMAS.desired(file)
  const desired = {
    memoryMiB,
    port,
    ...(registry && { registryPort: registry.port }),
    settings: asProperties(connect.settings),
    plugins,
    grants: [
      ...workerGrants(CONNECT_USER),
      ...grants,
      ...write.flatMap(toWrite),
      ...read.flatMap(toRead),
      ...[...read, ...write].flatMap(toDescribe),
      // For sinks that are made by hand.
      ...(read.length > 0 ? toConsumeAs('connect-*') : []),
    ],
    ...(await desiredTrust(file, isSecure)),
  }
  if (Buffer.byteLength(jsonText(desired)) > MOST_DESIRED_KIB * 1024)
    throw new ProvisionError(
      `connect: the plugins and the permissions take more than ${MOST_DESIRED_KIB} KiB. Run large plugins in a worker of your own`,
    )
  const names = secretsIn(...Object.values(connectors)).map((name) => secretName('connectors', name))
  return {
    ...target.inventory,
    desired,
    connectors,
    warnings,
    secrets: await secretsInFolder(clusterFolder(file), names),
  }
}

async function judged(
  clusterFile: ClusterFile,
  connectors: Connectors,
  isSecure: boolean,
): Promise<{ grants: Grant[]; warnings: string[] }> {
  const [{ workerConfigOf }, { validate }, { conflictsOf }, { registryProblems }] = await Promise.all([
    import('../../../connect/config/worker-config.ts'),
    import('../../../connect/config/validation.ts'),
    import('../../../connect/config/conflicts.ts'),
    import('../../../connect/config/admission.ts'),
  ])
  const { path: file, connect = {} } = clusterFile
  const given = {
    ...registryKeys(SCHEMAS.desired(clusterFile)?.port, false),
    'bootstrap.servers': 'any:9092',
    'plugin.path': connect.plugins ?? '',
    ...groupSettingsOf(asProperties(connect.settings)),
  }
  const worker = await workerConfigOf('distributed', given).catch((cause: Error) => {
    throw new ProvisionError(`connect.settings: ${cause.message}`, { cause })
  })
  const { catalog } = worker
  const grants: Grant[] = []
  const warnings = worker.warnings.map((text) => `connect.settings: ${text}`)
  const mistakes = catalog.failures.map((text) => `connect.plugins: ${text}`)
  const folders = worker.settings['file.folders'] ?? []
  const all = Object.entries(connectors)
  for (const [index, [name, keys]] of all.entries()) {
    const where = `${path.basename(file)}: connectors.${name}`
    const lineOf = ({ key, message }: Problem): string =>
      `${where}: ${message.includes(key) ? '' : `${key}: `}${message}`
    const unresolved = new Set(Object.keys(keys).filter((key) => secretsIn({ key: keys[key]! }).length > 0))
    const verdict = validate(catalog, { ...keys, name }, { unresolved })
    mistakes.push(
      ...[
        ...verdict.errors,
        ...registryProblems(worker, keys),
        ...problemsOnHosts(keys, verdict, folders),
        ...conflictsOf(catalog, keys, all.slice(0, index)),
      ].map(lineOf),
    )
    warnings.push(...verdict.warnings.map(lineOf))
    if (verdict.kind === undefined || verdict.errors.length > 0) continue
    const { grants: own, unknown } = needsOf(name, verdict.kind, keys)
    grants.push(...own)
    if (isSecure && unknown !== undefined && connect[unknown] === undefined)
      mistakes.push(
        `${where}: its keys do not show all topics that it must ${unknown}. Name them at the top: connect: { ${unknown}: [orders, 'shop-*'] }`,
      )
  }
  if (mistakes.length > 0)
    throw new ProvisionError([...new Set(mistakes), ...warnings, 'Nothing was changed.'].join('\n'))
  return { grants, warnings }
}

/** Only the plugin knows which of its keys are secrets or files. */
function problemsOnHosts(
  keys: Properties,
  { declared, paths }: Validation,
  folders: readonly string[],
): Problem[] {
  const isAllowed = (file: string): boolean =>
    folders.some(
      (folder) =>
        !path.posix.relative(folder, path.posix.resolve(CONNECT_STATE_FOLDER, file)).startsWith('..'),
    )
  return Object.entries(keys).flatMap(([key, value]) => {
    const message =
      paths.has(key) && !isAllowed(value)
        ? `${value} is not in ${folders.join(' or ')}. To let connectors read in other folders, list them as file.folders in connect.settings`
        : secretProblem(key, value, declared.get(key))
    return message === undefined ? [] : { key, message: `${key}: ${message}` }
  })
}

async function pluginsIn(folder: string): Promise<Record<string, string>> {
  const entries = (await readdir(folder, { withFileTypes: true }).catch(refusePlugins)).filter(
    ({ name }) => !name.startsWith('.'),
  )
  const inner = entries.find((entry) => entry.isDirectory())
  if (inner !== undefined)
    throw new ProvisionError(
      `connect.plugins: ${folder} has the folder ${inner.name}, but hosts get only files. Move it away`,
    )
  const names = entries
    .map(({ name }) => name)
    .filter((name) => /\.([cm]?[jt]s|json)$/.test(name))
    .toSorted()
  try {
    return Object.fromEntries(
      names.map((name) => [name, readText(path.join(folder, name), withoutSlashComments)]),
    )
  } catch (error) {
    return refusePlugins(error as Error)
  }
}

function refusePlugins(cause: Error): never {
  throw new ProvisionError(`connect.plugins: ${cause.message}`, { cause })
}
