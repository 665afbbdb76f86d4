/** What the clients of AWS KMS and of S3 share: logins, the names of hosts, and signatures. */
import { createHmac, hash } from 'node:crypto'
import type { Environment } from '../properties/config-providers.ts'

/** The domains of AWS that are not amazonaws.com, by the beginning of their regions' names. */
const DOMAINS = {
  'cn-': 'amazonaws.com.cn',
  'eusc-': 'amazonaws.eu',
  'us-iso-': 'c2s.ic.gov',
  'us-isob-': 'sc2s.sgov.gov',
  'us-isof-': 'csp.hci.ic.gov',
  'eu-isoe-': 'cloud.adc-e.uk',
}
const PROFILE = /^\[\s*(.*?)\s*\]/
const ASSIGNMENT = /^(?:export\s+)?(\w+)\s*[=:\s]\s*(["']?)(.*?)\2(?:\s+[#;].*)?$/

export interface AwsLogin {
  readonly keyId: string
  readonly secret: string
  readonly sessionToken?: string | undefined
}

/** Reads the profile [default] of a file like ~/.aws/credentials, or a file of environment variables. */
export function loginInFile(text: string): AwsLogin | undefined {
  const values: Record<string, string> = {}
  let profile = 'default'
  for (const line of text.split('\n').map((each) => each.trim())) {
    profile = PROFILE.exec(line)?.[1] ?? profile
    const [, name, , value = ''] = ASSIGNMENT.exec(line) ?? []
    if (name !== undefined && profile === 'default') values[name.toUpperCase()] = value
  }
  return loginInEnvironment(values)
}

export function loginInEnvironment(environment: Environment): AwsLogin | undefined {
  const {
    AWS_ACCESS_KEY_ID: keyId,
    AWS_SECRET_ACCESS_KEY: secret,
    AWS_SESSION_TOKEN: sessionToken,
  } = environment
  const fitsInHeader = /^[ -~]*$/.test(`${keyId}${sessionToken}`)
  return keyId && secret && fitsInHeader ? { keyId, secret, sessionToken } : undefined
}

/** The public host of a service. Undefined if `region` is not the name of a region. */
export function hostAtAws(service: string, region: string): string | undefined {
  if (!/^[a-z]{2,4}(-[a-z]+)+-\d+$/.test(region)) return undefined
  const domain = Object.entries(DOMAINS).find(([prefix]) => region.startsWith(prefix))?.[1]
  return `${service}.${region}.${domain ?? 'amazonaws.com'}`
}

/** Escapes a part of a path or of a query in the one way that signatures allow. */
export function uriEncoded(text: string): string {
  return encodeURIComponent(text).replaceAll(
    /[!'()*]/g,
    (mark) => `%${mark.charCodeAt(0).toString(16).toUpperCase()}`,
  )
}

export interface AwsCall {
  /** The default is POST. */
  readonly method?: string
  /** Its parts are `uriEncoded`, and its query is sorted by name. */
  readonly url: URL
  /** With names in lower case. */
  readonly headers: Readonly<Record<string, string>>
  /** The header x-amz-content-sha256 stands in for it. */
  readonly body?: string
}

/** Adds the headers of AWS Signature Version 4. */
export function signed<T extends AwsCall>(
  call: T,
  { keyId, secret, sessionToken }: AwsLogin,
  { region, service, nowMs }: { region: string; service: string; nowMs: number },
): Omit<T, 'headers'> & Pick<AwsCall, 'headers'> {
  const { method = 'POST', url, body = '' } = call
  const time = new Date(nowMs).toISOString().replaceAll(/[-:]|\.\d+/g, '')
  const headers: Record<string, string> = { ...call.headers, host: url.host, 'x-amz-date': time }
  if (sessionToken) headers['x-amz-security-token'] = sessionToken
  const names = Object.keys(headers).toSorted()
  const lines = names.map((name) => `${name}:${headers[name]}`)
  const bodyHash = headers['x-amz-content-sha256'] ?? hash('sha256', body)
  const request = [method, url.pathname, url.search.slice(1), ...lines, '', names.join(';'), bodyHash]
  const scope = [time.slice(0, 8), region, service, 'aws4_request']
  const text = ['AWS4-HMAC-SHA256', time, scope.join('/'), hash('sha256', request.join('\n'))].join('\n')
  const signature = [...scope, text]
    .reduce((key, part) => createHmac('sha256', key).update(part).digest(), Buffer.from(`AWS4${secret}`))
    .toString('hex')
  const authorization = `AWS4-HMAC-SHA256 Credential=${keyId}/${scope.join('/')}, SignedHeaders=${names.join(';')}, Signature=${signature}`
  return { ...call, headers: { ...headers, authorization } }
}
