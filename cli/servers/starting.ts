/** What kafka-server-start and zookeeper-server-start share: the background process of `-daemon`, and the stand-in. */
import { spawn } from 'node:child_process'
import { accessSync, closeSync, constants, createReadStream, fstatSync, mkdirSync, openSync } from 'node:fs'
import path from 'node:path'
import { text } from 'node:stream/consumers'

import { NODE_ARGUMENTS } from '../../common/runtime/node-arguments.ts'
import { UsageError } from '../failures.ts'
import type { Given, OptionTable } from '../options.ts'
import type { Terminal } from '../tool.ts'
import { ServerList } from './server-list.ts'

const PACKAGE = path.resolve(import.meta.dirname, '../..')
const START_WAIT_MS = 60_000
const MAX_SHOWN_LINES = 8

export const DAEMON_OPTION = {
  daemon: {
    help: 'Run in the background. The command ends when the server has started. The output goes to the folder in LOG_DIR, or to logs/ beside bin/.',
  },
} as const satisfies OptionTable

export function settingsFileOf({ words }: Given, example: string): string {
  if (words.length !== 1) throw new UsageError(`Name one file with settings, such as ${example}.`)
  return words[0]!
}

/** Runs the tool again without `-daemon`, in a session of its own. Resolves with the exit code for this process. */
export async function startDaemon(tool: string, outputName: string, terminal: Terminal): Promise<number> {
  const file = path.join(outputFolder(terminal), outputName)
  const output = openSync(file, 'a')
  const start = fstatSync(output).size
  const args = terminal.args.filter((word) => !/^--?daemon$/.test(word))
  const child = spawn(
    process.execPath,
    [...NODE_ARGUMENTS, path.join(PACKAGE, 'cli/main.ts'), tool, ...args],
    {
      detached: true,
      env: terminal.streams.env,
      stdio: ['ignore', output, output, 'ipc'],
    },
  )
  closeSync(output)
  const outcome = await new Promise<'started' | 'ended' | 'slow'>((resolve, reject) => {
    child.once('message', () => resolve('started'))
    child.once('exit', () => resolve('ended'))
    child.once('error', reject)
    setTimeout(resolve, START_WAIT_MS, 'slow').unref()
  })
  if (child.connected) child.disconnect()
  child.unref()
  if (outcome === 'slow')
    terminal.err(`The server (process ${child.pid}) is still starting. Its output is in ${file}.`)
  // Kafka's scripts for servers print nothing, and each has a script that stops it. A worker has none.
  else if (outcome === 'started' && tool.startsWith('connect-'))
    terminal.err(`The worker runs. Its output is in ${file}. To stop it, type: kill ${child.pid}`)
  if (outcome !== 'ended') return 0
  const lines = (await text(createReadStream(file, { start }))).split('\n')
  for (const line of lines.filter((one) => /^[^{]/.test(one)).slice(-MAX_SHOWN_LINES)) terminal.err(line)
  terminal.err(`The server has ended during its start. Its output is in ${file}.`)
  return 1
}

/** Kafka's folder is logs/ beside bin/. An installed package is no place for it. */
function outputFolder({ streams: { env } }: Terminal): string {
  const isOurs = NODE_ARGUMENTS.length === 0 && isWritable(PACKAGE)
  const folder = env['LOG_DIR'] || path.join(isOurs ? PACKAGE : new ServerList(env).folder, 'logs')
  mkdirSync(folder, { recursive: true })
  return folder
}

function isWritable(folder: string): boolean {
  try {
    accessSync(folder, constants.W_OK)
    return true
  } catch {
    return false
  }
}

/** Ends the wait of `startDaemon`, if that has started this process. */
export function reportStarted(): void {
  // The callback takes the error if the parent has gone.
  if (process.connected) process.send?.('started', () => {})
}

/** Does nothing until SIGTERM or Ctrl+C, for scripts and systemd units that expect a process. */
export async function standIn(reason: string, terminal: Terminal, startLine?: string): Promise<void> {
  const keepAlive = setInterval(() => {}, 2 ** 30)
  const stopped = new Promise((resolve) => process.once('SIGTERM', resolve).once('SIGINT', resolve))
  terminal.out(`${reason} This process only waits until it is stopped.`)
  if (startLine !== undefined) terminal.out(startLine)
  reportStarted()
  await stopped
  clearInterval(keepAlive)
}
