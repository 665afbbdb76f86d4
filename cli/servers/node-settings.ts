/** Reads a server.properties as far as the server tools need it. Unlike the broker, it also takes a controller's file. */
import path from 'node:path'

import { defaultLogDirectory } from '../../broker/config/default-log-directory.ts'
import { ConfigError } from '../../common/properties/config-error.ts'
import { resolveReferences } from '../../common/properties/config-providers.ts'
import { listOf, nodeIdOf, type Settings } from '../../broker/config/kafka-node.ts'
import type { Streams } from '../tool.ts'

export interface NodeSettings {
  readonly file: string
  readonly settings: Settings
  readonly nodeId: number
  /** Absolute paths, with `metadataDirectory` among them. */
  readonly directories: readonly string[]
  readonly logDirs: readonly string[]
  /** Where Apache Kafka would keep its metadata: `metadata.log.dir`, or the first log directory. */
  readonly metadataDirectory: string
}

/** Throws a ConfigError if the node has no id. */
export function nodeSettingsOf(file: string, entries: Settings, env: Streams['env']): NodeSettings {
  const given = new Map(Array.from(entries, ([key, value]) => [key, { key, value, place: file }]))
  resolveReferences(given, env)
  const settings = new Map(Array.from(given, ([key, { value }]) => [key, value.trim()]))
  const nodeId = nodeIdOf(settings)
  if (nodeId === undefined)
    throw new ConfigError(
      `${file}: node.id must be a whole number of 0 or more. Add a line such as node.id=1.`,
    )
  const lists = [
    listOf(settings.get('log.dirs')),
    listOf(settings.get('log.dir')),
    [defaultLogDirectory(env)],
  ]
  const logDirs = lists.find((list) => list.length > 0)!.map((directory) => path.resolve(directory))
  const metadataDirectory = path.resolve(settings.get('metadata.log.dir') || logDirs[0]!)
  const directories = [...new Set([...logDirs, metadataDirectory])]
  return { file, settings, nodeId, directories, logDirs, metadataDirectory }
}
