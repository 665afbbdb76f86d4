/** The jars of Apache Kafka 2.8.2 and its ZooKeeper: the oldest source of a mirror. */
import { existsSync, globSync } from 'node:fs'
import path from 'node:path'

import { kafkaTools } from './kafka-tools.ts'
import { resolveJars } from './maven.ts'
import { type Availability, type Prerequisite, TOOLS_FOLDER } from './prerequisite.ts'

const VERSION = '2.8.2'
const folder = path.join(TOOLS_FOLDER, `kafka-${VERSION}`)

/** The value is the class path. */
async function find(): Promise<Availability<string>> {
  const tools = await kafkaTools.find()
  if (!tools.available) return tools
  if (!existsSync(folder)) return { available: false, missing: `the jars in ${folder}` }
  const logging = globSync(`${path.dirname(tools.value.classPath.split(':')[0]!)}/slf4j-*.jar`)
  return { available: true, value: [`${folder}/jars/*`, ...logging].join(':') }
}

export const kafkaWithZooKeeper: Prerequisite<string> = {
  name: `Apache Kafka ${VERSION}`,
  find,
  async ensure(report) {
    const tools = await kafkaTools.ensure(report)
    if (!tools.available) return tools
    const failure = existsSync(folder)
      ? undefined
      : await resolveJars([`org.apache.kafka:kafka_2.13:${VERSION}`], folder, ['slf4j-api'])
    return failure === undefined ? find() : { available: false, missing: `Maven: ${failure}` }
  },
}
