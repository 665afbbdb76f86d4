/** Reads and changes the settings of topics, brokers, groups and other resources. */
import { DescribeConfigs } from '../../common/protocol/apis/describe-configs.ts'
import { IncrementalAlterConfigs } from '../../common/protocol/apis/incremental-alter-configs.ts'
import type { KafkaError } from '../../common/protocol/errors.ts'
import type { AnyApi, DecodedResponse, RequestToSend } from '../../common/protocol/schema.ts'
import { errorOf, type Outcome } from '../errors.ts'
import type { Brokers } from './any-broker.ts'

export const RESOURCE_TYPES = {
  topic: 2,
  broker: 4,
  'broker-logger': 8,
  'client-metrics': 16,
  group: 32,
} as const

/** Where a value comes from, in the order of the protocol's numbers. */
const SOURCES = [
  'UNKNOWN',
  'DYNAMIC_TOPIC_CONFIG',
  'DYNAMIC_BROKER_CONFIG',
  'DYNAMIC_DEFAULT_BROKER_CONFIG',
  'STATIC_BROKER_CONFIG',
  'DEFAULT_CONFIG',
  'DYNAMIC_BROKER_LOGGER_CONFIG',
  'DYNAMIC_CLIENT_METRICS_CONFIG',
  'DYNAMIC_GROUP_CONFIG',
] as const

const OPERATIONS = { set: 0, delete: 1, append: 2, subtract: 3 } as const

export interface ConfigResource {
  readonly type: keyof typeof RESOURCE_TYPES
  /** For a broker: its id, or '' for the defaults of all brokers. */
  readonly name: string
}

export interface ConfigValue {
  readonly name: string
  /** null if the setting has no value, or if it is sensitive. */
  readonly value: string | null
  readonly source: (typeof SOURCES)[number]
}

export interface ConfigEntry extends ConfigValue {
  readonly isSensitive: boolean
  readonly isReadOnly: boolean
  /** All values that could apply, the strongest first. */
  readonly synonyms: readonly ConfigValue[]
}

export interface ConfigChange {
  readonly name: string
  /** `append` and `subtract` are for lists. */
  readonly operation: keyof typeof OPERATIONS
  readonly value?: string
}

/** A value of null deletes the setting. */
export function changesOf(settings: Iterable<readonly [string, string | null]>): ConfigChange[] {
  return Array.from(settings, ([name, value]) =>
    value === null ? { name, operation: 'delete' } : { name, operation: 'set', value },
  )
}

export interface ConfigResult extends ConfigResource {
  readonly error: KafkaError | undefined
}

/** Returns a result for each resource, in the same order. */
export async function describeConfigs(
  cluster: Brokers,
  resources: readonly ConfigResource[],
  { includeSynonyms = false } = {},
): Promise<(ConfigResult & { readonly entries: ConfigEntry[] })[]> {
  const results = await askOwners(cluster, DescribeConfigs, resources, {
    request: (own) => ({
      resources: own.map((one) => ({ ...keyOf(one), configurationKeys: null })),
      includeSynonyms,
    }),
    answers: ({ results }) => results,
  })
  return results.map((result, index) => ({
    type: resources[index]!.type,
    name: result.resourceName,
    error: errorOf(result),
    entries: result.configs.map(({ name, value, configSource, isSensitive, readOnly, synonyms }) => ({
      name,
      value,
      source: SOURCES[configSource] ?? 'UNKNOWN',
      isSensitive,
      isReadOnly: readOnly,
      synonyms: synonyms.map((synonym) => ({ ...synonym, source: SOURCES[synonym.source] ?? 'UNKNOWN' })),
    })),
  }))
}

/** Changes single settings, and leaves the others. Returns a result for each resource, in the same order. */
export async function alterConfigs(
  cluster: Brokers,
  resources: readonly (ConfigResource & { readonly changes: readonly ConfigChange[] })[],
  { validateOnly = false } = {},
): Promise<ConfigResult[]> {
  const results = await askOwners(cluster, IncrementalAlterConfigs, resources, {
    request: (own) => ({
      resources: own.map((one) => ({
        ...keyOf(one),
        configs: one.changes.map(({ name, operation, value }) => ({
          name,
          configOperation: OPERATIONS[operation],
          value: value ?? null,
        })),
      })),
      validateOnly,
    }),
    answers: ({ responses }) => responses,
  })
  return resources.map(({ type, name }, index) => ({ type, name, error: errorOf(results[index]!) }))
}

interface ResourceKey {
  readonly resourceType: number
  readonly resourceName: string
}

function keyOf({ type, name }: ConfigResource): ResourceKey {
  return { resourceType: RESOURCE_TYPES[type], resourceName: name }
}

/** The settings of one broker go to that broker, and all others to any broker. Returns the answers in the order of `resources`. */
async function askOwners<
  A extends AnyApi,
  Resource extends ConfigResource,
  Answer extends Outcome & ResourceKey,
>(
  cluster: Brokers,
  api: A,
  resources: readonly Resource[],
  call: { request(own: Resource[]): RequestToSend<A>; answers(response: DecodedResponse<A>): Answer[] },
): Promise<Answer[]> {
  const textOf = ({ resourceType, resourceName }: ResourceKey): string => `${resourceType} ${resourceName}`
  const byOwner = Map.groupBy(resources, ({ type, name }) =>
    type.startsWith('broker') && /^\d+$/.test(name) ? Number(name) : undefined,
  )
  const asked = [...byOwner].map(([owner, own]) =>
    cluster.retry(api.name, async () => {
      const request = call.request(own)
      const answers = call.answers(
        await (owner === undefined
          ? cluster.requestAny(api, request)
          : (await cluster.broker(owner)).request(api, request)),
      )
      const moved = answers.map(errorOf).find((error) => error?.error === 'NOT_CONTROLLER')
      if (moved !== undefined) throw moved
      return answers
    }),
  )
  const answers = new Map((await Promise.all(asked)).flat().map((answer) => [textOf(answer), answer]))
  return resources.map((resource) => answers.get(textOf(keyOf(resource)))!)
}
