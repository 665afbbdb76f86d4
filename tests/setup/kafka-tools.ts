/**
 * Apache Kafka's command-line tools (kafka-topics, the console producer and consumer) and its server. They
 * need Java, the jars that Maven resolves from `tests/compat/pom.xml`, and the program that runs many tools
 * in one JVM. The tools folder keeps the jars and the program.
 */
import { createHash } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { copyFile, mkdir, rename, rm } from 'node:fs/promises'
import path from 'node:path'

import { execa } from 'execa'

import { aptInstall } from './apt.ts'
import { ensureJava, JAVA_NEEDED, javaIsThere, JavaSource } from './java.ts'
import { TOOLS_FOLDER } from './prerequisite.ts'
import type { Availability, Prerequisite } from './prerequisite.ts'

export interface KafkaTools {
  /** The `java` that runs the tools. */
  readonly java: string
  /** The class path: every jar of the tools, and the program that runs them. */
  readonly classPath: string
  /** The main class of that program (tests/support/kafka-tools-runner.ts). */
  readonly runner: string
}

const POM = path.resolve(import.meta.dirname, '../compat/pom.xml')
export const DEPENDENCY_PLUGIN = 'org.apache.maven.plugins:maven-dependency-plugin:3.6.1'
export const COPY_JARS = `${DEPENDENCY_PLUGIN}:copy-dependencies`
const MAVEN_TIMEOUT_MS = 600_000

/** Named after the pom, so that a changed pom is resolved again. */
const folder = path.join(
  TOOLS_FOLDER,
  `kafka-tools-${createHash('sha256').update(readFileSync(POM)).digest('hex').slice(0, 12)}`,
)
const JARS = `${folder}/*`
const runner = new JavaSource(path.resolve(import.meta.dirname, '../support/KafkaToolRunner.java'))

async function find(): Promise<Availability<KafkaTools>> {
  if (!(await javaIsThere())) return { available: false, missing: JAVA_NEEDED }
  if (!existsSync(folder)) return { available: false, missing: `the jars of Kafka's tools in ${folder}` }
  if (!runner.isCompiled) return { available: false, missing: `what runs Kafka's tools in ${runner.folder}` }
  const value = { java: 'java', classPath: `${JARS}:${runner.folder}`, runner: runner.mainClass }
  return { available: true, value }
}

export const kafkaTools: Prerequisite<KafkaTools> = {
  name: "Kafka's own tools",
  find,
  ensure: (report) => (ensuring ??= ensureAll(report)),
}

/** Ensured only once, because several prerequisites ask for the tools at one time. */
let ensuring: Promise<Availability<KafkaTools>> | undefined

async function ensureAll(report: (line: string) => void): Promise<Availability<KafkaTools>> {
  const failure =
    (await ensureJava(report)) ??
    (await ensureMaven(report)) ??
    (await ensureJars(report)) ??
    (await runner.ensure(JARS))
  return failure === undefined ? find() : { available: false, missing: failure }
}

async function ensureMaven(report: (line: string) => void): Promise<string | undefined> {
  if (existsSync(folder)) return undefined
  const shown = await execa('mvn', ['--version'], { reject: false })
  if (!shown.failed) return undefined
  const failure = await aptInstall(['maven'], report)
  return failure === undefined ? undefined : `Maven: ${failure}`
}

/** Resolves beside the final path and renames the folder, so that it is complete or absent. */
async function ensureJars(report: (line: string) => void): Promise<string | undefined> {
  if (existsSync(folder)) return undefined
  report('resolving the jars with Maven')
  const partial = `${folder}.${process.pid}`
  await mkdir(partial, { recursive: true })
  await copyFile(POM, path.join(partial, 'pom.xml'))
  const jars = path.join(partial, 'jars')
  const resolved = await execa(
    'mvn',
    ['--batch-mode', '--quiet', COPY_JARS, '-DincludeScope=runtime', `-DoutputDirectory=${jars}`],
    { cwd: partial, reject: false, timeout: MAVEN_TIMEOUT_MS },
  )
  if (!resolved.failed) await rename(jars, folder)
  await rm(partial, { recursive: true, force: true })
  if (!resolved.failed) return undefined
  const reason = resolved.stdout.split('\n').find((line) => line.includes('ERROR')) ?? resolved.shortMessage
  return `Maven could not resolve ${POM}: ${reason}`
}
