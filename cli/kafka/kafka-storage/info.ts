/** `kafka-storage info`. */
import { statSync } from 'node:fs'

import {
  type MetaProperties,
  readMetaProperties,
} from '../../../broker/storage/directories/meta-properties.ts'
import { wantsJson } from '../../connect.ts'
import { messageOf } from '../../failures.ts'
import type { Given } from '../../options.ts'
import type { NodeSettings } from '../../servers/node-settings.ts'
import type { Terminal } from '../../tool.ts'

interface Findings {
  readonly directories: string[]
  /** The value in the first formatted directory. */
  metadata: MetaProperties | undefined
  readonly problems: string[]
}

/** Returns the exit code. */
export function info(node: NodeSettings, given: Given, terminal: Terminal): number {
  const findings = inspect(node.directories.toSorted())
  const { directories, metadata, problems } = findings
  const list = (one: string, several: string, lines: readonly string[]): void => {
    if (lines.length > 0)
      terminal.out(`Found ${lines.length === 1 ? one : several}:\n  ${lines.join('\n  ')}\n`)
  }
  if (wantsJson(given)) terminal.json({ ...findings, metadata: metadata ?? null })
  else {
    list('log directory', 'log directories', directories)
    if (metadata !== undefined) terminal.out(`Found metadata: {${fieldsOf(metadata).join(', ')}}\n`)
    list('problem', 'problems', problems)
  }
  return problems.length === 0 ? 0 : 1
}

function inspect(directories: readonly string[]): Findings {
  const findings: Findings = { directories: [], metadata: undefined, problems: [] }
  const problemOf = (directory: string): string | undefined => {
    const status = statSync(directory, { throwIfNoEntry: false })
    if (status === undefined) return `${directory} does not exist`
    if (!status.isDirectory()) return `${directory} is not a directory`
    findings.directories.push(directory)
    const found = readMetaProperties(directory)
    if (found === undefined) return `${directory} is not formatted.`
    findings.metadata ??= found
    if (found.clusterId !== findings.metadata.clusterId)
      return 'Mismatched cluster IDs between storage directories.'
    if (found.nodeId !== findings.metadata.nodeId) return 'Mismatched node IDs between storage directories.'
    return undefined
  }
  for (const directory of directories) {
    try {
      const problem = problemOf(directory)
      if (problem !== undefined) findings.problems.push(problem)
    } catch (error) {
      findings.problems.push(messageOf(error))
    }
  }
  return findings
}

function fieldsOf({ version, clusterId, nodeId, directoryId }: MetaProperties): string[] {
  const fields = {
    version,
    'cluster.id': clusterId,
    'directory.id': directoryId,
    [version === 0 ? 'broker.id' : 'node.id']: nodeId,
  }
  return Object.entries(fields)
    .flatMap(([key, value]) => (value === undefined ? [] : `${key}=${value}`))
    .toSorted()
}
