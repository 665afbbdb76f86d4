/** A folder and ports for one cluster on this machine, with the real command. The cluster is destroyed after the tests. */
import { mkdtempSync, rmSync } from 'node:fs'
import os from 'node:os'
import path from 'node:path'
import process from 'node:process'

import { execa } from 'execa'

import { freePorts } from './free-ports.ts'

const ROOT = path.resolve(import.meta.dirname, '../..')
/** The ports of a secure cluster lie within this range. */
const PORTS = 203

export interface LocalCommand {
  readonly folder: string
  readonly usersFile: string
  /** The whole command, beginning with its program. `line` has the words, with spaces between them. */
  wordsOf(this: void, line: string): Promise<string[]>
  attempt(
    this: void,
    line: string,
    input?: string,
  ): Promise<{ exitCode?: number | undefined; stdout: string; stderr: string }>
  /** Resolves to standard output. Rejects unless the exit code is 0. */
  run(this: void, line: string, input?: string): Promise<string>
}

export function useLocalCluster(kit = () => ROOT): LocalCommand {
  const root = mkdtempSync(path.join(os.tmpdir(), 'brokerkit-test-'))
  const folder = path.join(root, 'cluster')
  let port: number | undefined
  const wordsOf: LocalCommand['wordsOf'] = async (line) => {
    port ??= await freePorts(PORTS, 2)
    return [
      process.execPath,
      path.join(kit(), 'provision/main.ts'),
      '--local',
      '--folder',
      folder,
      '--port',
      String(port),
      ...line.split(' '),
    ]
  }
  const attempt: LocalCommand['attempt'] = async (line, input = '') => {
    const [program, ...words] = await wordsOf(line)
    return execa(program!, words, { input, reject: false, timeout: 240_000 })
  }
  const run: LocalCommand['run'] = async (line, input) => {
    const { exitCode, stdout, stderr } = await attempt(line, input)
    if (exitCode !== 0) throw new Error(`${line} exited with ${exitCode}:\n${stdout}\n${stderr}`)
    return stdout
  }
  afterAll(async () => {
    // The store may be gone by now.
    await run('destroy --yes --accept-loss')
    rmSync(root, { recursive: true })
  }, 120_000)
  return { folder, usersFile: path.join(folder, 'users.yaml'), wordsOf, attempt, run }
}
