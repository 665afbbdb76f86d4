/** Jars from Maven Central. */
import { mkdtemp, rename, rm, writeFile } from 'node:fs/promises'
import path from 'node:path'

import { execa } from 'execa'

import { COPY_JARS } from './kafka-tools.ts'

const MAVEN_TIMEOUT_MS = 600_000

/** `artifacts` are GROUP:NAME:VERSION. The folder is complete or absent. Returns what went wrong. */
export async function resolveJars(
  artifacts: readonly string[],
  folder: string,
  leftOut: readonly string[],
): Promise<string | undefined> {
  const dependencies = artifacts.map((artifact) => {
    const [group, name, version] = artifact.split(':')
    return `<dependency><groupId>${group}</groupId><artifactId>${name}</artifactId><version>${version}</version></dependency>`
  })
  const partial = await mkdtemp(`${folder}.`)
  await writeFile(
    path.join(partial, 'pom.xml'),
    `<project>
      <modelVersion>4.0.0</modelVersion>
      <groupId>brokerkit</groupId><artifactId>plugin</artifactId><version>1</version>
      <dependencies>${dependencies.join('')}</dependencies>
    </project>`,
  )
  const wanted = ['-DincludeScope=runtime', `-DexcludeArtifactIds=${leftOut.join()}`]
  const args = ['--batch-mode', '--quiet', COPY_JARS, ...wanted, '-DoutputDirectory=plugins/jars']
  const resolved = await execa('mvn', args, { cwd: partial, reject: false, timeout: MAVEN_TIMEOUT_MS })
  if (!resolved.failed) await rename(path.join(partial, 'plugins'), folder)
  await rm(partial, { recursive: true, force: true })
  return resolved.failed ? (/.*ERROR.*/.exec(resolved.stdout)?.[0] ?? resolved.shortMessage) : undefined
}
