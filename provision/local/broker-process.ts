/**
 * Starts, finds and stops one broker of the local cluster as a background process. The process outlives the command that
 * started it. `broker.pid` identifies it, and its output goes to `broker.log`. The console runs in the same way.
 */
import { spawn } from 'node:child_process'
import { copyFileSync, openSync, closeSync, statSync, truncateSync } from 'node:fs'
import { mkdir, open, readFile, rm } from 'node:fs/promises'
import path from 'node:path'
import process from 'node:process'
import { setTimeout as sleep } from 'node:timers/promises'

import { typedProgram } from '../../common/runtime/as-typed.ts'
import { NODE_ARGUMENTS } from '../../common/runtime/node-arguments.ts'
import { replaceFile } from '../../common/runtime/replace-file.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import type { BrokerFiles, ProcessFiles } from './local-cluster.ts'
import { identify, isRunning } from '../../common/runtime/process-identity.ts'
import type { ProcessIdentity } from '../../common/runtime/process-identity.ts'

const BROKER_PROGRAM = path.resolve(import.meta.dirname, '../../broker/main.ts')
const MAX_OUTPUT_BYTES = 16 * 1024 * 1024
const ERROR_TAIL_BYTES = 64 * 1024
const POLL_MS = 20

export interface StartedBroker {
  readonly process: ProcessIdentity
  /** Where the output of this process begins in broker.log, in bytes. */
  readonly outputStart: number
}

/** Starts the broker and records its process in broker.pid. Does not wait: the broker may end at once. */
export async function startBroker(files: BrokerFiles): Promise<StartedBroker> {
  // For `status` and the console. The path is relative, because that of a socket must be short.
  const variables = { BROKERKIT_METRICS_FOLDER: '.' }
  return startProcess(files, [BROKER_PROGRAM, files.properties], variables)
}

/** `words` are the program and its arguments. */
export async function startProcess(
  files: ProcessFiles,
  words: readonly string[],
  variables: NodeJS.ProcessEnv = {},
): Promise<StartedBroker> {
  await mkdir(files.folder, { recursive: true })
  boundOutput(files)
  const output = openSync(files.output, 'a')
  const outputStart = statSync(files.output).size
  try {
    const child = spawn(process.execPath, [...NODE_ARGUMENTS, ...words], {
      cwd: files.folder,
      detached: true,
      env: { ...process.env, ...variables, BROKERKIT_STARTED_BY: typedProgram() },
      stdio: ['ignore', output, output],
    })
    const spawned = await new Promise<ProcessIdentity | undefined>((resolve, reject) => {
      child.once('error', reject)
      child.once('spawn', () => resolve(identify(child.pid!)))
    })
    child.unref()
    // The process may have ended already. Then record an identity that no process has.
    const identity = spawned ?? { pid: child.pid!, startTime: 'ended at once' }
    await record(files, identity)
    return { process: identity, outputStart }
  } finally {
    closeSync(output)
  }
}

/** Kills the broker if it cannot be recorded, because no later command could find it. */
async function record(files: ProcessFiles, identity: ProcessIdentity): Promise<void> {
  try {
    await replaceFile(files.pid, `${JSON.stringify(identity)}\n`)
  } catch (error) {
    signal(identity, 'SIGKILL')
    throw error
  }
}

/**
 * Keeps broker.log small: moves it to broker.log.1 once it is above the limit. A running broker appends, so it goes on at
 * offset 0.
 */
export function boundOutput(files: ProcessFiles): void {
  const size = statSync(files.output, { throwIfNoEntry: false })?.size ?? 0
  if (size <= MAX_OUTPUT_BYTES) return
  copyFileSync(files.output, files.olderOutput)
  truncateSync(files.output)
}

/** Returns the broker's process if it runs. Throws ProvisionError if broker.pid is damaged. */
export async function runningBroker(files: ProcessFiles): Promise<ProcessIdentity | undefined> {
  const recorded = await readPidFile(files.pid)
  return recorded !== undefined && isRunning(recorded) ? recorded : undefined
}

async function readPidFile(file: string): Promise<ProcessIdentity | undefined> {
  const text = await readFile(file, 'utf8').catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return undefined
    throw new ProvisionError(`cannot read ${file}: ${error.message}`)
  })
  if (text === undefined) return undefined
  try {
    const { pid, startTime } = JSON.parse(text) as Partial<ProcessIdentity>
    if (Number.isSafeInteger(pid) && pid! > 1 && typeof startTime === 'string')
      return { pid: pid!, startTime }
  } catch {
    // The error below covers this case, too.
  }
  throw new ProvisionError(
    `${file} is damaged: it should have the pid and start time of the broker. If no broker of ` +
      `${path.dirname(file)} is running (ps -ef | grep server.properties), delete this file and run the command again.`,
  )
}

/** Sends SIGTERM, and SIGKILL if the process has not ended after `timeoutMs`. Returns how it ended. */
export async function stopBroker(
  files: ProcessFiles,
  running: ProcessIdentity,
  timeoutMs: number,
): Promise<'stopped' | 'killed'> {
  signal(running, 'SIGTERM')
  let ended: 'stopped' | 'killed' = 'stopped'
  if (!(await hasEnded(running, timeoutMs))) {
    ended = 'killed'
    signal(running, 'SIGKILL')
    if (!(await hasEnded(running, 5000))) {
      throw new ProvisionError(
        `process ${running.pid} does not end, even after SIGKILL. Its disk may be hanging`,
      )
    }
  }
  await rm(files.pid, { force: true })
  return ended
}

function signal(target: ProcessIdentity, name: 'SIGTERM' | 'SIGKILL'): void {
  if (!isRunning(target)) return
  try {
    process.kill(target.pid, name)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ESRCH') return
    throw new ProvisionError(`cannot stop process ${target.pid}: ${(error as Error).message}`)
  }
}

async function hasEnded(target: ProcessIdentity, timeoutMs: number): Promise<boolean> {
  const deadline = performance.now() + timeoutMs
  while (isRunning(target)) {
    if (performance.now() > deadline) return false
    await sleep(POLL_MS)
  }
  return true
}

/** Returns why the broker failed: its lines on stderr, else its last logged error, else its last line. */
export async function lastWords(files: ProcessFiles, outputStart: number): Promise<string> {
  const lines = (await readTail(files.output, outputStart)).split('\n').filter((line) => line.trim() !== '')
  const plain = lines.filter((line) => !line.startsWith('{') && !/^\s+at /.test(line))
  if (plain.length > 0) return plain.slice(-8).join('\n')
  const errors = lines.filter((line) => /"level":"(error|fatal)"/.test(line))
  return errors.at(-1) ?? lines.at(-1) ?? 'it printed nothing'
}

export async function readTail(file: string, start: number): Promise<string> {
  const handle = await open(file, 'r')
  try {
    const { size } = await handle.stat()
    const from = Math.max(start, size - ERROR_TAIL_BYTES)
    const buffer = Buffer.alloc(Math.max(0, size - from))
    const { bytesRead } = await handle.read(buffer, 0, buffer.length, from)
    return buffer.toString('utf8', 0, bytesRead)
  } finally {
    await handle.close()
  }
}
