/** What `--describe` and `--alter` of kafka-configs both work with. */
import { type ConfigEntry, type ConfigResource, describeConfigs } from '../../../client/admin/configs.ts'
import type { Cluster } from '../../../client/cluster.ts'
import type { Terminal } from '../../tool.ts'
import type { Entities } from './entities.ts'

export interface Call {
  readonly cluster: Cluster
  readonly terminal: Terminal
  readonly entities: Entities
  /** With `--zookeeper`, the output and the rules are those of Kafka 2.8. */
  readonly isOld: boolean
}

export interface Settings extends ConfigResource {
  /** Sorted by name. */
  readonly entries: readonly ConfigEntry[]
}

/** Without `all`, a resource has only the settings that were made for it. Throws the first error. */
export async function settingsOf(
  cluster: Cluster,
  resources: readonly ConfigResource[],
  all: boolean,
): Promise<Settings[]> {
  const results = await describeConfigs(cluster, resources, { includeSynonyms: true })
  return results.map(({ type, name, error, entries }) => {
    if (error !== undefined) throw error
    const own = `DYNAMIC_${name === '' ? 'DEFAULT_' : ''}${type.toUpperCase().replace('-', '_')}_CONFIG`
    const shown = entries.filter(({ source }) => all || source === own || type === 'broker-logger')
    return { type, name, entries: shown.sort((a, b) => (a.name < b.name ? -1 : 1)) }
  })
}
