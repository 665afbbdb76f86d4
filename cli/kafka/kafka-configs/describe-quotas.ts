/** `kafka-configs --describe` for users, clients and addresses: their quotas, and the mechanisms of users' passwords. */
import { describeQuotas, type Quota } from '../../../client/admin/quotas.ts'
import type { User } from '../../../client/admin/users.ts'
import { capacityFor, inHashOrder, stringHash } from '../../text/hash-order.ts'
import { javaDouble } from '../../text/java-double.ts'
import type { Call } from './call.ts'
import { quotaEntityOf, quotaEntityText, quotaFilterOf } from './entities.ts'

export async function describeQuotasAndUsers(call: Call, asJson: boolean): Promise<void> {
  const { cluster, terminal, entities, isOld } = call
  const [quotas, users] = await Promise.all([describeQuotas(cluster, quotaFilterOf(entities)), usersOf(call)])
  if (asJson) return terminal.json({ quotas, users })
  if (isOld) return printOld(call, quotas, users)
  for (const { entity, values } of inOrderOfSizedMap(quotas, hashOf)) {
    const keys = inOrderOfSizedMap(Object.keys(values), stringHash)
    const pairs = keys.map((key) => `${key}=${javaDouble(values[key]!)}`)
    terminal.out(`Quota configs for ${quotaEntityText(entity, false)} are ${pairs.join(', ')}`)
  }
  for (const { name, credentials } of users) {
    const pairs = credentials.map(({ mechanism, iterations }) => `${mechanism}=iterations=${iterations}`)
    terminal.out(`SCRAM credential configs for user-principal '${name}' are ${pairs.join(', ')}`)
  }
}

async function usersOf({ cluster, entities }: Call): Promise<User[]> {
  const [{ type, name }] = entities
  if (type !== 'users' || entities.length > 1 || name === '') return []
  const { describeUsers } = await import('../../../client/admin/users.ts')
  return describeUsers(cluster, name === undefined ? null : [name])
}

/** One line has the quotas and the passwords of an entity. ZooKeeper also showed salts and keys, which brokers keep secret. */
function printOld({ terminal, entities }: Call, quotas: readonly Quota[], users: readonly User[]): void {
  const settings = [
    ...quotas.flatMap(({ entity, values }) =>
      Object.entries(values).map(([key, value]) => ({ entity, key, value })),
    ),
    ...users.flatMap(({ name, credentials }) =>
      credentials.map(({ mechanism, iterations }) => ({
        entity: { user: name },
        key: mechanism,
        value: `iterations=${iterations}`,
      })),
    ),
  ]
  const byEntity = Map.groupBy(settings, ({ entity }) => quotaEntityText(entity, true))
  if (byEntity.size === 0 && entities.every(({ name }) => name !== undefined))
    byEntity.set(quotaEntityText(quotaEntityOf(entities), true), [])
  for (const [entity, own] of byEntity) {
    const pairs = inHashOrder(own, ({ key }) => stringHash(key)).map(({ key, value }) => `${key}=${value}`)
    terminal.out(`Configs for ${entity} are ${pairs.join()}`)
  }
}

/** Java's client makes these maps just large enough for their entries. */
function inOrderOfSizedMap<T>(entries: readonly T[], hash: (entry: T) => number): T[] {
  return inHashOrder(entries, hash, capacityFor(entries.length))
}

/** `ClientQuotaEntity.hashCode` */
function hashOf({ entity }: Quota): number {
  return Object.entries(entity).reduce(
    (sum, [type, name]) => (sum + (stringHash(type) ^ stringHash(name ?? ''))) | 0,
    31,
  )
}
