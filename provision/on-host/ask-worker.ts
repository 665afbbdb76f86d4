/**
 * Makes one call of the REST API of this host's worker, once the worker is ready. It reads a `WorkerCall` from stdin, and prints a
 * `WorkerAnswer`. The arguments are the files with the worker's settings and with its users, which only root can read.
 */
import { readFileSync } from 'node:fs'
import process from 'node:process'
import { json } from 'node:stream/consumers'
import { setTimeout } from 'node:timers/promises'

import { parseProperties } from '../../common/properties/properties-file.ts'

export interface WorkerCall {
  readonly method: string
  readonly path: string
  readonly body?: object
  /** How long to try again while the worker starts, or while the workers share out their tasks. */
  readonly patienceMs: number
}

/** `status` is 0 if the worker is not ready. The body of a failure has a `message`. */
export interface WorkerAnswer {
  readonly status: number
  readonly body: unknown
}

const HEALTH_TIMEOUT_MS = 5_000
const CALL_TIMEOUT_MS = 40_000
const PAUSE_MS = 250

const [settings, users] = process.argv.slice(2).map((file) => parseProperties(readFileSync(file, 'utf8')))
const call = (await json(process.stdin)) as WorkerCall

async function ask({ method, path, body }: WorkerCall): Promise<WorkerAnswer> {
  const origin = settings!.get('listeners')!
  try {
    const health = await fetch(`${origin}/health`, { signal: AbortSignal.timeout(HEALTH_TIMEOUT_MS) })
    const said: unknown = await health.json()
    if (!health.ok) return { status: 0, body: said }
    const response = await fetch(`${origin}${path}`, {
      method,
      headers: {
        'content-type': 'application/json',
        authorization: `Basic ${btoa([...users!][0]!.join(':'))}`,
      },
      ...(body && { body: JSON.stringify(body) }),
      signal: AbortSignal.timeout(CALL_TIMEOUT_MS),
    })
    return { status: response.status, body: JSON.parse((await response.text()) || 'null') }
  } catch (error) {
    return { status: 0, body: { message: (((error as Error).cause ?? error) as Error).message } }
  }
}

let answer = await ask(call)
while ([0, 409, 503].includes(answer.status) && performance.now() < call.patienceMs) {
  await setTimeout(PAUSE_MS)
  answer = await ask(call)
}
process.stdout.write(JSON.stringify(answer))
