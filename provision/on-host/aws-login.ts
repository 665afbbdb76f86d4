/**
 * Writes the credentials of an EC2 instance's role into a file, in the form of ~/.aws/credentials. The broker reads that
 * file for AWS KMS, because its own unit may not ask the instance's metadata service.
 *
 * Usage: node aws-login.mjs ENDPOINT FILE
 *
 * A failure leaves the former file, whose credentials may still be valid. The program imports only parts of Node, so it
 * runs with every release.
 */
import { rename, writeFile } from 'node:fs/promises'
import process from 'node:process'
import { setTimeout as sleep } from 'node:timers/promises'

const ROLES = '/latest/meta-data/iam/security-credentials/'
const TRIES = 3
const TIMEOUT_MS = 5_000
const PAUSE_MS = 500
/** Each line of the file, with the field of the metadata service that fills it. */
const FIELDS = {
  aws_access_key_id: 'AccessKeyId',
  aws_secret_access_key: 'SecretAccessKey',
  aws_session_token: 'Token',
}

const [endpoint, file] = process.argv.slice(2)
try {
  if (endpoint === undefined || file === undefined) throw new Error('give the endpoint and the file')
  await writeFile(`${file}.new`, await withRetries(profile), { mode: 0o600 })
  await rename(`${file}.new`, file)
} catch (error) {
  console.error(`no credentials for AWS KMS: ${(error as Error).message}`)
  process.exitCode = 1
}

async function withRetries(work: () => Promise<string>): Promise<string> {
  for (let tried = 1; ; tried++) {
    try {
      return await work()
    } catch (error) {
      if (tried === TRIES) throw error
      await sleep(PAUSE_MS)
    }
  }
}

/** Speaks version 2 of the metadata service: each question has the token of a session. */
async function profile(): Promise<string> {
  const token = await ask('PUT', '/latest/api/token', { 'x-aws-ec2-metadata-token-ttl-seconds': '60' })
  const session = { 'x-aws-ec2-metadata-token': token }
  const role = await ask('GET', ROLES, session)
  const given = objectIn(await ask('GET', ROLES + role, session))
  const lines = Object.entries(FIELDS).map(([name, field]) => {
    const value = given[field]
    if (typeof value === 'string' && /^[!-~]+$/.test(value)) return `${name} = ${value}\n`
    throw new Error(`the answer for the role ${role} has no ${field}. The role must trust ec2.amazonaws.com`)
  })
  return `[default]\n${lines.join('')}`
}

async function ask(method: string, path: string, headers: Record<string, string>): Promise<string> {
  const signal = AbortSignal.timeout(TIMEOUT_MS)
  const response = await fetch(endpoint + path, { method, headers, signal, redirect: 'error' }).catch(
    (error: Error) => {
      const { message } = error.cause instanceof Error ? error.cause : error
      throw new Error(`the metadata service at ${endpoint} does not answer: ${message}`)
    },
  )
  if (response.ok) return (await response.text()).trim()
  if (response.status === 404 && path === ROLES) throw new Error('the instance has no role')
  throw new Error(`the metadata service answers ${path} with status ${response.status}`)
}

/** The error of JSON.parse would quote the text, with its secrets. */
function objectIn(text: string): Readonly<Record<string, unknown>> {
  try {
    return Object(JSON.parse(text)) as Record<string, unknown>
  } catch {
    return {}
  }
}
