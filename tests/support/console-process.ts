/** Runs console/main.ts, as `npm run ui` does. */
import path from 'node:path'

import { execa } from 'execa'

import { ConsoleClient } from './test-console.ts'
import { waitUntil } from './wait-until.ts'

const MAIN = path.resolve(import.meta.dirname, '../../console/main.ts')

/** `client` waits until the console has printed its address. The test must end `child`. */
export function consoleProcess(args: readonly string[], variables: Readonly<Record<string, string>> = {}) {
  const child = execa(process.execPath, [MAIN, ...args], { env: variables, reject: false })
  let said = ''
  child.stderr.on('data', (text: Buffer) => (said += text.toString()))
  const client = async (): Promise<ConsoleClient> => {
    await waitUntil(() => / is at \S+\n|cannot start/.test(said), 'the console says where its page is')
    const url = / is at (\S+)/.exec(said)?.[1]
    if (url === undefined) throw new Error(said)
    return new ConsoleClient(url)
  }
  return { child, client }
}
