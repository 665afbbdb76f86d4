/** Who may call the REST API. A worker on loopback must also keep out the web pages that its user visits. */
import { hash, timingSafeEqual } from 'node:crypto'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { hostname } from 'node:os'

import { askedName, isOwnName } from '../../common/http/host.ts'
import { ConfigError } from '../../common/properties/config-error.ts'
import { parseProperties, parsePropertyLines } from '../../common/properties/properties-file.ts'
import { isLoopback } from '../../common/runtime/loopback.ts'
import { readText } from '../../common/runtime/text-file.ts'
import type { Listener } from '../config/worker-config.ts'
import type { WorkerSettings } from '../config/worker-keys.ts'
import { Refusal } from '../worker/worker-parts.ts'
import { mayBeOwnUser } from './local-caller.ts'

export function checkHost(settings: WorkerSettings, { host }: Listener, { headers }: IncomingMessage): void {
  if (!isLoopback(host) || headers.host === undefined) return
  const name = askedName(headers)
  if (!isOwnName(name, [hostname(), settings['rest.advertised.host.name']]))
    throw new Refusal(
      403,
      `This worker does not know the name ${name}. Use localhost, or set rest.advertised.host.name.`,
    )
}

export function checkOrigin(
  settings: WorkerSettings,
  { headers: { origin } }: IncomingMessage,
  response: ServerResponse,
): void {
  if (origin === undefined) return
  if (!settings['access.control.allow.origin'].some((allowed) => allowed === '*' || allowed === origin))
    throw new Refusal(
      403,
      `The web page ${origin} may not call this worker. To allow it, set access.control.allow.origin.`,
    )
  response.setHeader('Access-Control-Allow-Origin', origin)
  response.setHeader('Access-Control-Allow-Methods', 'GET, POST, PUT, PATCH, DELETE')
  response.setHeader('Access-Control-Allow-Headers', 'Content-Type, Authorization')
}

/** Whoever changes a connector can use the worker's files and secrets. So without a login, other users of the machine may only look. */
export async function checkLocalUser({ host }: Listener, { method, socket }: IncomingMessage): Promise<void> {
  if (method === 'GET' || !isLoopback(host) || (await mayBeOwnUser(socket))) return
  throw new Refusal(
    403,
    "Without a login, only the worker's Unix user and root may make this call. To let others in, set rest.users.file to a file with lines NAME=PASSWORD, and use curl --user NAME.",
  )
}

/** Reads the file at each call, so a changed password counts at once. */
export function checkLogin(file: string, { headers }: IncomingMessage, response: ServerResponse): void {
  const given = hash(
    'sha256',
    Buffer.from(/^Basic (.*)/i.exec(headers.authorization ?? '')?.[1] ?? '', 'base64'),
    'buffer',
  )
  if (loginsIn(file).some((login) => timingSafeEqual(hash('sha256', login, 'buffer'), given))) return
  response.setHeader('WWW-Authenticate', 'Basic realm="Connect", charset="UTF-8"')
  throw new Refusal(
    401,
    "The call needs a name and a password from the worker's rest.users.file: curl --user NAME …",
  )
}

/** Returns `name:password` for each user. */
export function loginsIn(file: string): string[] {
  try {
    const users = [...parseProperties(readText(file, parsePropertyLines))].filter(
      ([, password]) => password.trim() !== '',
    )
    if (users.length === 0) throw new Error('it has no line NAME=PASSWORD')
    return users.map(([name, password]) => `${name}:${password.trim()}`)
  } catch (cause) {
    throw new ConfigError(`rest.users.file=${file} cannot be used: ${(cause as Error).message}`, { cause })
  }
}
