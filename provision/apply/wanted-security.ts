/**
 * Decides with which security a run plans the hosts. A new cluster gets the mode in cluster.yaml, by default `required`. An
 * existing cluster keeps its mode, and only `secure` changes it. So an old copy of cluster.yaml can neither open a cluster nor
 * lock its clients out.
 */
import { randomBytes } from 'node:crypto'
import path from 'node:path'

import type { ClusterFile } from '../cluster-file/cluster-file.ts'
import { propertiesOn } from '../cluster/security-mode.ts'
import {
  BROKER_UNIT,
  CERTIFICATE_FILES,
  CLIENT_CERTIFICATE_FILES,
  SECURE_MARK,
} from '../commands/host-layout.ts'
import type { Node } from '../hosts/node.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { securityModeOf, strictest, TOKEN_SECRET, type SecuritySettings } from '../plan/security.ts'
import { isThere } from '../steps/files.ts'
import { hasLogs } from '../steps/services.ts'
import { startedSettings, unitState } from '../steps/unit-states.ts'
import type { SecurityMode } from '../cluster-file/security.ts'

/** Undefined for a cluster without security. Throws ProvisionError if cluster.yaml has another mode than the hosts. */
export async function wantedSecurity(
  nodes: readonly Node[],
  file: ClusterFile,
  isSecuring = false,
): Promise<SecuritySettings | undefined> {
  const found = await propertiesOn(nodes)
  const mode = isSecuring ? 'optional' : await modeFor(nodes, found.map(securityModeOf), file)
  if (mode === 'none') {
    refuseLogins(file)
    return undefined
  }
  const { usersTrust, forClients } = CLIENT_CERTIFICATE_FILES
  const logins = Object.entries(file.listeners).map(
    ([name, { login = 'password' }]) => [name, login] as const,
  )
  return {
    mode,
    logins: Object.fromEntries(logins),
    oauth: file.oauth,
    proxy: file.proxy,
    // Only the hosts keep the secret, so every control machine plans the same one.
    tokenSecret: found.map((one) => one.get(TOKEN_SECRET)).find(Boolean) ?? randomBytes(32).toString('hex'),
    files: {
      trust: CERTIFICATE_FILES.trust,
      broker: CERTIFICATE_FILES[BROKER_UNIT],
      usersTrust,
      ...(file.tls !== undefined && { forClients }),
    },
  }
}

async function modeFor(
  nodes: readonly Node[],
  modes: readonly SecurityMode[],
  file: ClusterFile,
): Promise<SecurityMode> {
  const present = strictest(modes)
  if (present === undefined) return modeWithoutSettings(nodes, file)
  if (present === 'none' && (await isStoppedByMark(nodes))) return modeOfSecureRecords(file)
  const wanted = file.security ?? present
  const undoesUnfinished = wanted === 'none' && present === 'optional' && modes.includes('none')
  if (wanted === present || undoesUnfinished) return wanted
  const name = path.basename(file.path)
  throw new ProvisionError(
    [
      `${name} says security: ${wanted}, but the hosts have security: ${present}. Nothing was changed.`,
      wayFrom(present, wanted),
      `To leave the hosts as they are, write in ${name}: security: ${present}`,
    ].join('\n'),
  )
}

function wayFrom(present: SecurityMode, wanted: SecurityMode): string {
  if (present === 'none')
    return 'To add TLS and authentication while clients keep working: npm run provision -- secure'
  if (present === 'required')
    return 'To let clients in without TLS and authentication: npm run provision -- secure --allow-plain'
  return wanted === 'required'
    ? 'To refuse clients without TLS and authentication: npm run provision -- secure --require'
    : 'Security cannot be removed. Clients without TLS and authentication already have all permissions.'
}

function refuseLogins(file: ClusterFile): void {
  const name = Object.keys(file.listeners).find((one) => file.listeners[one]!.login !== undefined)
  if (name === undefined) return
  throw new ProvisionError(
    `the listener ${name} would let in every client, because the cluster has no TLS and no authentication. Nothing was changed. ` +
      `Leave it, or its login, out of ${path.basename(file.path)} until you have run: npm run provision -- secure`,
  )
}

/** Hosts without settings are new, or have kept their records through `destroy` or a reinstallation. */
async function modeWithoutSettings(nodes: readonly Node[], file: ClusterFile): Promise<SecurityMode> {
  const [records, marks] = await Promise.all([
    Promise.all(nodes.map(hasLogs)),
    Promise.all(nodes.map(({ host }) => isThere(host, SECURE_MARK))),
  ])
  if (!records.includes(true)) return file.security ?? 'required'
  if (!marks.includes(true)) return file.security ?? 'none'
  return modeOfSecureRecords(file)
}

/** Whether plain settings lie beside the records of a secure cluster, so that no broker runs with them (steps/drop-in.ts). */
async function isStoppedByMark(nodes: readonly Node[]): Promise<boolean> {
  const marks = await Promise.all(nodes.map(({ host }) => isThere(host, SECURE_MARK)))
  if (!marks.includes(true)) return false
  const states = await Promise.all(nodes.map((node) => unitState(node, BROKER_UNIT)))
  return !states.some((state) => {
    return state.active === 'active' && securityModeOf(startedSettings(state) ?? new Map()) === 'none'
  })
}

function modeOfSecureRecords(file: ClusterFile): SecurityMode {
  if (file.security !== 'none') return file.security ?? 'required'
  throw new ProvisionError(
    `${path.basename(file.path)} says security: none, but the hosts have the records of a secure cluster. Nothing was changed. Write ` +
      'security: required. To give clients without authentication all permissions, write security: optional',
  )
}
