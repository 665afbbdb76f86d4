/** Apache Kafka's Connect worker with the file connectors. Kafka's tools already have the worker's jars. */
import { existsSync } from 'node:fs'
import path from 'node:path'

import { kafkaTools } from './kafka-tools.ts'
import { resolveJars } from './maven.ts'
import { type Availability, type Prerequisite, TOOLS_FOLDER } from './prerequisite.ts'

export interface WorkerJars {
  readonly java: string
  readonly classPath: string
  /** The value of `plugin.path`. */
  readonly pluginPath: string
}

/** Kafka's worker with one plugin from Maven Central. */
export function workerWith(
  name: string,
  group: string,
  artifact: string,
  version: string,
  leftOut = ['kafka-clients', 'connect-api'],
): Prerequisite<WorkerJars> {
  const pluginPath = path.join(TOOLS_FOLDER, `${artifact}-${version}`)
  async function find(): Promise<Availability<WorkerJars>> {
    const tools = await kafkaTools.find()
    if (!tools.available) return tools
    if (!existsSync(pluginPath)) return { available: false, missing: `the jars in ${pluginPath}` }
    return { available: true, value: { ...tools.value, pluginPath } }
  }
  return {
    name,
    find,
    async ensure(report) {
      const tools = await kafkaTools.ensure(report)
      if (!tools.available) return tools
      const failure = existsSync(pluginPath)
        ? undefined
        : await resolveJars([`${group}:${artifact}:${version}`], pluginPath, [...leftOut, 'slf4j-api'])
      return failure === undefined ? find() : { available: false, missing: `Maven: ${failure}` }
    },
  }
}

export const kafkaConnect = workerWith("Kafka's Connect worker", 'org.apache.kafka', 'connect-file', '4.3.1')
