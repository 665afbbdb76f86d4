/** The commands that start the two word counts. */
import { existsSync } from 'node:fs'
import os from 'node:os'
import path from 'node:path'

import { execa } from 'execa'

import { JavaSource } from '../../tests/setup/java.ts'
import { DEPENDENCY_PLUGIN, type KafkaTools } from '../../tests/setup/kafka-tools.ts'
import { TOOLS_FOLDER } from '../../tests/setup/prerequisite.ts'

/** Kafka Streams 4.3.1 depends on this version. The tests' jars leave it out, because it is large. */
const ROCKSDB = '10.1.3'
/** As in Kafka's kafka-run-class.sh. Without a limit, the JVM's memory would depend on the machine's. */
export const JAVA_HEAP = '-Xmx256M'
/** The flags that docs/streams.md gives for a small process. */
export const NODE_HEAP = ['--max-old-space-size=256', '--max-semi-space-size=8']
const MAVEN_TIMEOUT_MS = 300_000

/** Flags of Node for our word count alone, such as `--cpu-prof`. */
const FLAGS = process.env['STREAMS_NODE_FLAGS']?.match(/\S+/g) ?? []
export const OUR_COMMAND = [process.execPath, ...FLAGS, path.join(import.meta.dirname, 'count-words.mjs')]

export async function javaCommand({ java, classPath }: KafkaTools): Promise<string[]> {
  const jar = path.join(TOOLS_FOLDER, `rocksdbjni-${ROCKSDB}.jar`)
  const copy = [
    `${DEPENDENCY_PLUGIN}:copy`,
    `-Dartifact=org.rocksdb:rocksdbjni:${ROCKSDB}`,
    `-DoutputDirectory=${TOOLS_FOLDER}`,
  ]
  if (!existsSync(jar))
    await execa('mvn', ['--batch-mode', ...copy], { cwd: os.tmpdir(), timeout: MAVEN_TIMEOUT_MS })
  const source = new JavaSource(path.join(import.meta.dirname, 'CountWords.java'))
  const failure = await source.ensure(classPath)
  if (failure !== undefined) throw new Error(failure)
  const quiet = '-Dorg.slf4j.simpleLogger.defaultLogLevel=error'
  return [java, JAVA_HEAP, quiet, '-cp', `${classPath}:${jar}:${source.folder}`, source.mainClass]
}

/** The words that keep a command on one core. The list is empty on a machine without taskset. */
export async function onOneCore(): Promise<string[]> {
  const { failed, stdout } = await execa('taskset', ['-cp', String(process.pid)], { reject: false })
  return failed ? [] : ['taskset', '-c', /\d+$/.exec(stdout)![0]]
}
