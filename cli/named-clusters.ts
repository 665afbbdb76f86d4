/** Finds the client's settings for `--cluster NAME`. */
import { existsSync } from 'node:fs'
import os from 'node:os'
import path from 'node:path'

import { parse } from 'yaml'

import { ToolError } from './failures.ts'
import { readText } from './files.ts'
import type { Streams } from './tool.ts'

export async function settingsOf(name: string, env: Streams['env']): Promise<[string, string][]> {
  const file = path.join(
    env['XDG_CONFIG_HOME'] || path.join(os.homedir(), '.config'),
    'brokerkit/clusters.yaml',
  )
  const clusters = (existsSync(file) ? parse(await readText(file)) : {}) as Record<string, object>
  if (!Object.hasOwn(clusters, name)) throw new ToolError(`${file} has no cluster "${name}".`)
  return Object.entries(clusters[name]!).map(([key, value]) => [key, String(value)])
}
