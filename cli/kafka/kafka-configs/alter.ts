/** `kafka-configs --alter`: changes settings, quotas or passwords. It checks all changes before it makes the first. */
import { alterConfigs, type ConfigResource } from '../../../client/admin/configs.ts'
import { alterQuotas, describeQuotas } from '../../../client/admin/quotas.ts'
import { ToolError } from '../../failures.ts'
import { type Call, settingsOf } from './call.ts'
import type { Changes } from './changes.ts'
import { oldResourceText, quotaEntityOf, quotaEntityText, resourceTypeOf } from './entities.ts'

const CLIENT_QUOTAS = [
  'producer_byte_rate',
  'consumer_byte_rate',
  'request_percentage',
  'controller_mutation_rate',
]
const ADDRESS_QUOTAS = ['connection_creation_rate']
const MECHANISMS = ['SCRAM-SHA-256', 'SCRAM-SHA-512']
const NUMBER = /^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i

export async function alter(call: Call, changes: Changes): Promise<void> {
  const { terminal, entities, isOld } = call
  const { type, name = '' } = entities[0]
  const resourceType = resourceTypeOf(entities[0])
  const resource = resourceType && { type: resourceType, name }
  await (resource ? alterSettings(call, resource, changes) : alterQuotasAndPasswords(call, changes))
  if (isOld) {
    const entity = resource ? oldResourceText(resource) : quotaEntityText(quotaEntityOf(entities), true)
    terminal.out(`Completed updating config for entity: ${entity}.`)
  } else if (name === '') terminal.out(`Completed updating default config for ${type} in the cluster.`)
  else terminal.out(`Completed updating config for ${type.slice(0, -1)} ${name}.`)
}

async function alterSettings(
  { cluster, isOld }: Call,
  resource: ConfigResource,
  { added, deleted }: Changes,
): Promise<void> {
  const areLoggers = resource.type === 'broker-logger'
  if (areLoggers || isOld) {
    const [present] = await settingsOf(cluster, [resource], false)
    const names = present!.entries.map(({ name }) => name)
    if (areLoggers) checkPresent([...deleted, ...added.keys()], names, 'broker logger')
    else checkPresent(deleted, names)
  }
  const changes = [
    ...deleted.map((name) => ({ name, operation: 'delete', value: '' }) as const),
    ...[...added].map(([name, value]) => ({ name, operation: 'set', value }) as const),
  ]
  const [result] = await alterConfigs(cluster, [{ ...resource, changes }])
  if (result!.error !== undefined) throw result!.error
}

async function alterQuotasAndPasswords(call: Call, changes: Changes): Promise<void> {
  const { cluster, entities, isOld } = call
  checkKeys(call, changes)
  const passwords = partOf(changes, (key) => MECHANISMS.includes(key))
  const quotas = partOf(changes, (key) => !MECHANISMS.includes(key))
  if (!isEmpty(passwords) && entities[0].name === '')
    throw new ToolError(
      'The use of --entity-default or --user-defaults is not allowed with User SCRAM Credentials using --bootstrap-server.',
    )
  if (!isEmpty(passwords) && !isEmpty(quotas) && !isOld)
    throw new ToolError(
      "Cannot alter both quota and SCRAM credential configs simultaneously for 'users' using --bootstrap-server.",
    )
  const changePasswords = isEmpty(passwords)
    ? undefined
    : await (await import('./passwords.ts')).preparePasswords(call, passwords)
  if (!isEmpty(quotas)) {
    const entity = quotaEntityOf(entities)
    const [present] = await describeQuotas(cluster, entity)
    checkPresent(quotas.deleted, Object.keys(present?.values ?? {}))
    const values = [...quotas.added].map(([key, text]) => [key, quotaOf(key, text)] as const)
    await alterQuotas(
      cluster,
      entity,
      Object.fromEntries([...values, ...quotas.deleted.map((key) => [key, null] as const)]),
    )
  }
  await changePasswords?.()
}

function partOf({ added, deleted }: Changes, isWanted: (key: string) => boolean): Changes {
  return { added: new Map([...added].filter(([key]) => isWanted(key))), deleted: deleted.filter(isWanted) }
}

function isEmpty({ added, deleted }: Changes): boolean {
  return added.size + deleted.length === 0
}

function checkKeys({ entities }: Call, { added, deleted }: Changes): void {
  const type = entities.length > 1 ? 'clients' : entities[0].type
  const refuse = (kind: string, verb: string, names: string): never => {
    throw new ToolError(
      `Only ${kind} configs can be ${verb} for '${type}' using --bootstrap-server. Unexpected config names: ${names}`,
    )
  }
  const known = type === 'ips' ? ADDRESS_QUOTAS : [...CLIENT_QUOTAS, ...(type === 'users' ? MECHANISMS : [])]
  const unknown = (keys: Iterable<string>): string[] => [...keys].filter((key) => !known.includes(key))
  const [toAdd, toDelete] = [unknown(added.keys()), unknown(deleted)]
  if (toAdd.length + toDelete.length === 0) return
  if (type === 'ips') refuse('connection quota', 'added', [...toAdd, ...toDelete].join())
  const kind = type === 'users' ? 'quota and SCRAM credential' : 'quota'
  if (toAdd.length > 0) refuse(kind, 'added', `Set(${toAdd.join(', ')})`)
  refuse(kind, 'deleted', `ArrayBuffer(${toDelete.join(', ')})`)
}

function checkPresent(keys: readonly string[], present: readonly string[], what = 'config'): void {
  const absent = keys.filter((key) => !present.includes(key))
  if (absent.length > 0) throw new ToolError(`Invalid ${what}(s): ${absent.join()}`)
}

function quotaOf(key: string, text: string): number {
  if (!NUMBER.test(text.trim()))
    throw new ToolError(`Cannot parse quota configuration value for ${key}: ${text}`)
  return Number(text)
}
