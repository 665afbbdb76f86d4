/** What the clients of Vault and AWS KMS share: their options, and one call with JSON over HTTP. */
import { call } from '../../common/http/call.ts'
import type { Config } from '../config/config.ts'
import type { Environment } from '../../common/properties/config-providers.ts'
import { problemOf } from '../config/key-row.ts'
import { ENCRYPTION_KEYS } from '../config/keys/broker-encryption.ts'
import { parseObject } from '../metadata/json-values.ts'
import type { Clock } from '../../common/runtime/clock.ts'
import { decodeText, type ValuesOf } from '../../common/runtime/text-file.ts'
import type { Files } from '../storage/files.ts'

const TIMEOUT_MS = 5_000
const MAX_REPLY_BYTES = 64 * 1024

export interface ServiceOptions {
  readonly config: Config
  readonly environment: Environment
  readonly files: Files
  readonly clock: Clock
  /** Aborted when the broker stops. */
  readonly signal: AbortSignal
}

export interface Call {
  readonly url: URL
  readonly headers: Readonly<Record<string, string>>
  readonly body: string
  /** PEM certificates to trust instead of the public authorities. */
  readonly trust?: string | undefined
}

export interface Reply {
  readonly status: number
  /** Empty if the reply is not a JSON object. */
  readonly body: Readonly<Record<string, unknown>>
}

/** Follows no redirect, because the call has credentials. Rejects if there is no reply within TIMEOUT_MS. */
export async function post(
  { url, headers, body, trust }: Call,
  { clock, signal }: ServiceOptions,
): Promise<Reply> {
  try {
    const bounds = { timeoutMs: TIMEOUT_MS, maxBytes: MAX_REPLY_BYTES, clock, signal }
    const reply = await call(url, { headers, body, ca: trust, ...bounds })
    return { status: reply.status, body: objectIn(reply.body.toString()) }
  } catch (cause) {
    const { message, code } = cause as NodeJS.ErrnoException
    throw new Error(`${url.origin} does not answer: ${message || code}`, { cause })
  }
}

function objectIn(text: string): Reply['body'] {
  try {
    return parseObject(text)
  } catch {
    return {}
  }
}

/** Throws unless the address has TLS or is on this machine. Data keys travel in the calls. */
export function urlOf(address: string, path: string): URL {
  const problem = problemOf(ENCRYPTION_KEYS['encryption.vault.url'], address)
  if (problem !== undefined) throw new Error(`the address of the key service ${problem}`)
  return new URL(`${address.replace(/\/+$/, '')}${path}`)
}

type FileSetting =
  | 'encryption.vault.token.file'
  | 'encryption.vault.truststore.location'
  | 'encryption.aws.login.file'

/** Returns the text of the file that a setting names, or undefined without the setting. */
export function textOf(
  setting: FileSetting,
  { config, files }: ServiceOptions,
  valuesOf?: ValuesOf,
): string | undefined {
  const file = config.get(setting)
  if (file === null) return undefined
  const bytes = files.readFile(file)
  if (bytes === undefined) throw new Error(`${setting}=${file}: the file does not exist`)
  return decodeText(bytes, file, valuesOf)
}
