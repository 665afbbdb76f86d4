/** `kafka-configs --describe` for topics, brokers, groups and the other resources that have settings. */
import { errorCode, KafkaError } from '../../../common/protocol/errors.ts'
import { listConfigResources } from '../../../client/admin/config-resources.ts'
import type { ConfigEntry, ConfigResource } from '../../../client/admin/configs.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { ToolError } from '../../failures.ts'
import { inHashOrder, stringHash } from '../../text/hash-order.ts'
import { type Call, settingsOf } from './call.ts'
import { oldResourceText } from './entities.ts'

type Type = ConfigResource['type']

const UNKNOWN_TOPIC = errorCode('UNKNOWN_TOPIC_OR_PARTITION')

export async function describeSettings(
  { cluster, terminal, entities: [entity], isOld }: Call,
  type: Type,
  { all, asJson }: { readonly all: boolean; readonly asJson: boolean },
): Promise<void> {
  const [asked, label] = [entity.name, entity.type.slice(0, -1)]
  if (asked && type === 'topic' && /[^\w.-]/.test(asked))
    throw new ToolError(
      `Topic name is invalid: '${asked}' contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'`,
    )
  if (asked && !all && !(await exists(cluster, type, asked))) {
    if (asJson) terminal.json([])
    else if (isOld) terminal.out(`Configs for ${oldResourceText({ type, name: asked })} are `)
    else terminal.out(`The ${label} '${asked}' doesn't exist and doesn't have dynamic config.`)
    return
  }
  const names = asked === undefined ? await namesOf(cluster, type) : [asked]
  const described = await settingsOf(
    cluster,
    names.map((name) => ({ type, name })),
    all,
  )
  if (asJson) return terminal.json(described)
  for (const { name, entries } of described) {
    if (isOld) {
      const pairs = inHashOrder(entries, (entry) => stringHash(entry.name)).map(
        (entry) => `${entry.name}=${entry.value}`,
      )
      terminal.out(`Configs for ${oldResourceText({ type, name })} are ${pairs.join()}`)
    } else {
      const title =
        name === ''
          ? `Default configs for ${entity.type} in the cluster`
          : `${all ? 'All' : 'Dynamic'} configs for ${label} ${name}`
      terminal.out([`${title} are:`, ...entries.map(lineOf)].join('\n'))
    }
  }
}

function lineOf({ name, value, isSensitive, synonyms }: ConfigEntry): string {
  const sources = synonyms.map((synonym) => `${synonym.source}:${synonym.name}=${synonym.value}`)
  return `  ${name}=${value} sensitive=${isSensitive} synonyms={${sources.join(', ')}}`
}

async function exists(cluster: Cluster, type: Type, name: string): Promise<boolean> {
  if (type === 'topic') return (await cluster.metadata([name])).topics[0]?.errorCode !== UNKNOWN_TOPIC
  if (type !== 'group') return (await namesOf(cluster, type)).includes(name)
  const withSettings = await groupsWithSettings(cluster)
  return withSettings === undefined || withSettings.includes(name) || (await groupIds(cluster)).includes(name)
}

async function namesOf(cluster: Cluster, type: Type): Promise<string[]> {
  if (type === 'client-metrics') return listConfigResources(cluster, type)
  if (type === 'group')
    return [...new Set([...(await groupIds(cluster)), ...((await groupsWithSettings(cluster)) ?? [])])].sort()
  const { topics, brokers } = await cluster.metadata(type === 'topic' ? null : [])
  if (type === 'topic')
    return inHashOrder(
      topics.map(({ name }) => name!),
      stringHash,
    )
  return [
    ...brokers
      .map(({ nodeId }) => nodeId)
      .sort((a, b) => a - b)
      .map(String),
    '',
  ]
}

async function groupIds(cluster: Cluster): Promise<string[]> {
  const { listGroups } = await import('../../../client/admin/groups.ts')
  return (await listGroups(cluster)).map(({ groupId }) => groupId)
}

/** Undefined if the broker is too old to tell, or if the user may not ask. */
async function groupsWithSettings(cluster: Cluster): Promise<string[] | undefined> {
  try {
    return await listConfigResources(cluster, 'group')
  } catch (error) {
    if (
      error instanceof KafkaError &&
      ['UNSUPPORTED_VERSION', 'CLUSTER_AUTHORIZATION_FAILED'].includes(error.error)
    )
      return undefined
    throw error
  }
}
