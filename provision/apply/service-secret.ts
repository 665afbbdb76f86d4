/** Sets the secret of a channel or a connector, or the password of an account, on the hosts and in the cluster's folder. */
import { systemClock } from '../../common/runtime/clock.ts'
import { hashPassword } from '../../console/http/passwords.ts'
import { clusterFolder } from '../cluster-file/inventory.ts'
import { securityModeOn } from '../cluster/security-mode.ts'
import { audited } from '../hosts/audit.ts'
import { settingsOf, whileLocked, type HostsTarget } from '../hosts/fleet.ts'
import type { Node } from '../hosts/node.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { keepInFolder, parseSecrets, secretName } from '../secrets/service-secrets.ts'
import { assertShareable } from '../secrets/guard.ts'
import { readIfThere } from '../steps/files.ts'
import { refreshCompanions } from './companions.ts'
import type { HostsOptions } from './planned-hosts.ts'
import { withHosts } from './with-hosts.ts'
import { keepSecretsInBucket } from '../steps/bucket-secrets.ts'
import { COMPANIONS } from '../cluster-file/companions/list.ts'

export interface SetSecret {
  /** The nodes that use it now. */
  readonly nodes: readonly number[]
  /** The other nodes. They get it with the next `apply`. */
  readonly later: readonly number[]
}

/** Throws ProvisionError. */
export function setChannelSecret(
  target: HostsTarget,
  options: HostsOptions,
  name: string,
  secret: string,
): Promise<SetSecret> {
  return setSecret(target, options, 'alert-secret', secretName('channels', name), secret)
}

/** The workers restart. Throws ProvisionError. */
export function setConnectorSecret(
  target: HostsTarget,
  options: HostsOptions,
  name: string,
  secret: string,
): Promise<SetSecret> {
  return setSecret(target, options, 'connector-secret', secretName('connectors', name), secret)
}

/** Throws ProvisionError. */
export async function setAccountPassword(
  target: HostsTarget,
  options: HostsOptions,
  account: string,
  password: string,
): Promise<SetSecret> {
  const refuseSecure = async (nodes: readonly Node[]): Promise<void> => {
    if (((await securityModeOn(nodes)) ?? settingsOf(target).security) === 'none') return
    throw new ProvisionError(
      `on a secure cluster, ${account} logs in to the web UI as a Kafka user. Nothing was changed. To add that user: npm run provision -- ` +
        `add-user ${account}. For a new password: npm run provision -- reset-password ${account}`,
    )
  }
  return setSecret(
    target,
    options,
    'ui-password',
    secretName('passwordHashes', account),
    await hashPassword(password),
    refuseSecure,
  )
}

/** `name` is the secret's name in the folder. It works while some hosts are down, and before they have the service. */
export async function setSecret(
  target: HostsTarget,
  options: HostsOptions,
  verb: string,
  name: string,
  text: string,
  check?: (nodes: readonly Node[]) => Promise<void>,
): Promise<SetSecret> {
  const {
    name: only,
    settings,
    secretsPath,
  } = COMPANIONS.find(({ secrets = {} }) => Object.values(secrets).includes(verb))!
  const folder = clusterFolder(settingsOf(target))
  await assertShareable(folder, 'the secret')
  const set = (nodes: readonly Node[]): Promise<SetSecret> =>
    whileLocked(nodes, verb, async (assertLocked) => {
      await check?.(nodes)
      await keepInFolder(folder, name, text)
      const having = await nodesWhere(
        nodes,
        async ({ host }) => (await readIfThere(host, settings)) !== undefined,
      )
      const deed = (): string[] => [`set ${name}`]
      if (having.length > 0) {
        await audited(having, verb, systemClock, deed, deed, async () => {
          await refreshCompanions(
            having,
            target,
            { ...options, assertLocked },
            { only, secrets: new Map([[name, text]]) },
          )
          await refuseUnchanged(having, secretsPath, name, text)
        })
      }
      await keepSecretsInBucket(nodes, settingsOf(target), options.progress)
      const ids = having.map(({ inventory }) => inventory.id)
      return {
        nodes: ids,
        later: target.inventory.nodes.map(({ id }) => id).filter((id) => !ids.includes(id)),
      }
    })
  return withHosts(target, options, set, () => true)
}

async function refuseUnchanged(
  nodes: readonly Node[],
  path: string,
  name: string,
  text: string,
): Promise<void> {
  const lacking = await nodesWhere(nodes, async ({ host }) => {
    const file = await readIfThere(host, path)
    return parseSecrets(file?.text ?? '').get(name)?.text !== text
  })
  if (lacking.length === 0) return
  throw new ProvisionError(
    `${lacking.map(({ host }) => host.name).join(', ')} did not accept the secret. Fix the cause above, and run this again`,
  )
}

async function nodesWhere(nodes: readonly Node[], is: (node: Node) => Promise<boolean>): Promise<Node[]> {
  const found = await Promise.all(nodes.map(is))
  return nodes.filter((_, index) => found[index])
}
