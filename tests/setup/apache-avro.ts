/** Apache Avro's Java library, with the program that asks it (tests/schemas/formats/avro/Judge.java). */
import { existsSync } from 'node:fs'
import path from 'node:path'

import { JavaSource } from './java.ts'
import { kafkaTools } from './kafka-tools.ts'
import { resolveJars } from './maven.ts'
import { type Availability, type Prerequisite, TOOLS_FOLDER } from './prerequisite.ts'
import type { JavaProgram } from './word-count.ts'

const VERSION = '1.12.1'
const folder = path.join(TOOLS_FOLDER, `avro-${VERSION}`)
const jars = path.join(folder, 'jars', '*')
const source = new JavaSource(path.resolve(import.meta.dirname, '../schemas/formats/avro/Judge.java'))

async function find(): Promise<Availability<JavaProgram>> {
  const tools = await kafkaTools.find()
  if (!tools.available) return tools
  if (!existsSync(folder) || !source.isCompiled)
    return { available: false, missing: `${folder} and ${source.folder}` }
  // Kafka's tools have the jar for logging.
  const classPath = [source.folder, jars, tools.value.classPath].join(':')
  return { available: true, value: { java: tools.value.java, classPath, mainClass: source.mainClass } }
}

export const apacheAvro: Prerequisite<JavaProgram> = {
  name: 'Apache Avro',
  find,
  async ensure(report) {
    const tools = await kafkaTools.ensure(report)
    if (!tools.available) return tools
    const failure =
      (existsSync(folder)
        ? undefined
        : await resolveJars([`org.apache.avro:avro:${VERSION}`], folder, ['slf4j-api'])) ??
      (await source.ensure(jars))
    return failure === undefined ? find() : { available: false, missing: failure }
  },
}
