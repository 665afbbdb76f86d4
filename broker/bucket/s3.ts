/** A real bucket, on AWS or in another S3 store. The login never comes from the instance's metadata. */
import { hash } from 'node:crypto'
import type { Agent } from 'node:http'
import { isDeepStrictEqual } from 'node:util'
import type { Environment } from '../../common/properties/config-providers.ts'
import { type Clock, systemClock } from '../../common/runtime/clock.ts'
import {
  EncodingError,
  pemBlocks,
  readText,
  type ValuesOf,
  withoutHashComments,
} from '../../common/runtime/text-file.ts'
import {
  type AwsLogin,
  hostAtAws,
  loginInEnvironment,
  loginInFile,
  signed,
  uriEncoded,
} from '../../common/security/aws.ts'
import type { Config } from '../config/config.ts'
import {
  BucketConflictError,
  BucketError,
  type CallOptions,
  type GetOptions,
  type LargeContent,
  type ListedObject,
  MAX_WHOLE_BYTES,
  type ObjectStore,
  type PutOptions,
  type StoredObject,
} from './object-store.ts'
import { agentFor, exchange, NoReplyError, type Reply } from './s3-http.ts'
import { codeOf, elementsOf, explainNoReply, explainRefusal, mayPass, textOf } from './s3-replies.ts'

const SILENCE_MS = 20_000
/** The pauses between the attempts of a call. */
const PAUSES_MS = [50, 250, 1_000]
/** A silent attempt counts as this many, so that a person hears of it in time. */
const SILENT_ATTEMPTS = 2
/** For a patient caller. A store's Retry-After counts up to this time, too. */
const LONGEST_PAUSE_MS = 30_000
const MAX_XML_BYTES = 4 * 1024 * 1024
/** For larger content the signature covers only the MD5, which saves a second hash. */
const MAX_SIGNED_BYTES = 256 * 1024

export interface BucketOptions {
  /** Has the login if bucket.login.file is not set. The default is that of the process. */
  readonly environment?: Environment
  readonly clock?: Pick<Clock, 'now' | 'sleep'>
  /** An attempt fails after this time without progress. A call has two such attempts. */
  readonly silenceMs?: number
  /** A call goes on for this long while the store is overloaded, or has gone away after its first answer. Default: 0. */
  readonly patienceMs?: number
  /** Hears of such a wait, now and then. */
  readonly onWait?: (text: string) => void
}

/** Undefined without bucket.url. It reads no file and calls nobody yet, and needs no closing. */
export function openBucket(
  config: Pick<Config, 'get'>,
  options: BucketOptions = {},
): ObjectStore | undefined {
  const url = config.get('bucket.url')
  return url === null ? undefined : new S3Bucket(url, config, options)
}

/** Splits a bucket.url into the address of the bucket, and the prefix with its last slash. */
export function placeOf(url: string, region: string): { address: string; prefix: string } {
  const [scheme = '', ...names] = url.split('/').filter((name) => name !== '')
  const isAws = scheme.toLowerCase() === 's3:'
  const host = isAws ? hostAtAws('s3', region) : names.shift()
  if (host === undefined)
    throw new BucketError(`bucket.region=${region}: must be a region of AWS, such as eu-west-1`)
  const bucket = names.shift()!
  // The certificate of AWS does not cover a host name with further dots.
  const path = isAws && /^[a-z\d-]+$/.test(bucket) ? `${bucket}.${host}` : `${host}/${bucket}`
  const address = `${isAws ? 'https:' : scheme}//${path}`
  if (!URL.canParse(address)) throw new BucketError(`bucket.url=${url}: ${host} must be a host, or HOST:PORT`)
  return { address, prefix: `${names.join('/')}/` }
}

interface Call extends CallOptions {
  readonly method: 'GET' | 'PUT' | 'DELETE'
  readonly url: URL
  readonly headers?: Readonly<Record<string, string>>
  readonly content?: Buffer | LargeContent
  /** The limit for the reply, unless that is a refusal. */
  readonly maxBytes?: number
}

class S3Bucket implements ObjectStore {
  readonly #name: string
  readonly #config: Pick<Config, 'get'>
  readonly #options: Required<BucketOptions>
  readonly #address: string
  readonly #prefix: string
  readonly #agent: Agent
  /** How far the store's clock is ahead. A wrong clock must not stop the backup. */
  #skewMs = 0
  /** Ceph matches only a tag without quotes. Undefined until a conditional write has worked. */
  #wantsBareTags: boolean | undefined
  #hasAnswered = false
  #toldMs = -Infinity

  constructor(url: string, config: Pick<Config, 'get'>, options: BucketOptions) {
    const { address, prefix } = placeOf(url, config.get('bucket.region'))
    this.#name = url
    this.#config = config
    this.#options = {
      environment: process.env,
      clock: systemClock,
      silenceMs: SILENCE_MS,
      patienceMs: 0,
      onWait() {},
      ...options,
    }
    this.#address = address
    this.#prefix = prefix
    this.#agent = agentFor(new URL(address))
  }

  async get(key: string, { range, signal }: GetOptions = {}): Promise<StoredObject | undefined> {
    if (range?.sizeBytes === 0) return this.#getNothing(key, range.position, signal)
    const span = range && `${range.position}-${range.position + range.sizeBytes - 1}`
    const reply = await this.#call({
      method: 'GET',
      url: this.#urlOf(key),
      headers: span === undefined ? {} : { range: `bytes=${span}` },
      maxBytes: range?.sizeBytes ?? MAX_WHOLE_BYTES,
      signal,
    })
    if (codeOf(reply) === 'NoSuchKey') return undefined
    const tooShort = (): Error =>
      this.#error(`has fewer bytes of ${key} than expected. The object was changed`)
    if (reply.status === 416) throw tooShort()
    const tag = this.#tagOf(reply, 's3:GetObject')
    const { body, headers } = reply
    if (range !== undefined) {
      const first = Number(/^bytes (\d+)-/.exec(headers['content-range'] ?? '')?.[1] ?? 0)
      if (body === undefined || first !== range.position)
        throw this.#error('ignores the range of a read. Use a store, and a proxy, with range requests')
      if (body.length < range.sizeBytes) throw tooShort()
    }
    if (body === undefined)
      throw this.#error(`has more than ${MAX_WHOLE_BYTES} bytes in ${key}. The object was changed`)
    return { bytes: body, tag }
  }

  /** HTTP has no empty range. */
  async #getNothing(key: string, position: number, signal?: AbortSignal): Promise<StoredObject | undefined> {
    const found = await this.get(key, {
      signal,
      ...(position > 0 && { range: { position: position - 1, sizeBytes: 1 } }),
    })
    return found && { ...found, bytes: Buffer.alloc(0) }
  }

  async put(
    key: string,
    content: Buffer | LargeContent,
    { ifTag, signal }: PutOptions = {},
  ): Promise<string> {
    const { sizeBytes, md5 } = Buffer.isBuffer(content)
      ? { sizeBytes: content.length, md5: hash('md5', content, 'buffer') }
      : content
    const headers = {
      'content-length': String(sizeBytes),
      'content-md5': md5.toString('base64'),
      'content-type': 'application/octet-stream',
      ...(ifTag === null && { 'if-none-match': '*' }),
    }
    const call = { method: 'PUT', url: this.#urlOf(key), headers, content, signal } as const
    const reply = await (typeof ifTag === 'string' ? this.#callIfMatch(call, ifTag) : this.#call(call))
    const hasChanged =
      reply.status === 412 || ['NoSuchKey', 'ConditionalRequestConflict'].includes(codeOf(reply) ?? '')
    if (ifTag !== undefined && hasChanged)
      throw new BucketConflictError(`another writer has changed ${key} in the bucket`)
    return this.#tagOf(reply, 's3:PutObject')
  }

  async #callIfMatch(call: Call, tag: string): Promise<Reply> {
    const send = async (isBare: boolean): Promise<Reply> => {
      const reply = await this.#call({
        ...call,
        headers: { ...call.headers, 'if-match': isBare ? tag.replaceAll('"', '') : tag },
      })
      if (reply.status < 300) this.#wantsBareTags = isBare
      return reply
    }
    if (this.#wantsBareTags !== undefined) return send(this.#wantsBareTags)
    const reply = await send(false)
    // A store may ignore a tag in a form that it does not know. So the other form is tried only if the tag is right.
    if (reply.status !== 412) return reply
    const { url, signal } = call
    const present = await this.#call({ method: 'GET', url, signal, maxBytes: 0 })
    return present.headers.etag === tag ? send(true) : reply
  }

  async *list(prefix: string, { signal }: CallOptions = {}): AsyncIterable<ListedObject> {
    for await (const page of this.#pages(prefix, '', signal)) {
      for (const entry of elementsOf(page, 'Contents')) {
        const key = prefix + this.#below(prefix, textOf(entry, 'Key'))
        // Some stores and their web pages keep a folder as an empty object.
        if (/[^/]$/.test(key)) yield { key, sizeBytes: Number(textOf(entry, 'Size')) }
      }
    }
  }

  async *folders(prefix: string, { signal }: CallOptions = {}): AsyncIterable<string> {
    for await (const page of this.#pages(prefix, '/', signal)) {
      for (const entry of elementsOf(page, 'CommonPrefixes'))
        yield this.#below(prefix, textOf(entry, 'Prefix')).slice(0, -1)
    }
  }

  async delete(key: string, { signal }: CallOptions = {}): Promise<void> {
    const reply = await this.#call({ method: 'DELETE', url: this.#urlOf(key), signal })
    if (reply.status >= 300 && codeOf(reply) !== 'NoSuchKey') throw this.#refusal(reply, 's3:DeleteObject')
  }

  /** A list that seems shorter than it is would make a restore leave records out. So each page must be whole. */
  async *#pages(prefix: string, delimiter: string, signal?: AbortSignal): AsyncIterable<string> {
    const seen = new Set<string>()
    for (let token = ''; !seen.has(token);) {
      seen.add(token)
      const query = Object.entries({
        'continuation-token': token,
        delimiter,
        'list-type': '2',
        prefix: this.#prefix + prefix,
      })
        .filter(([, value]) => value !== '')
        .map(([name, value]) => `${name}=${uriEncoded(value)}`)
      const reply = await this.#call({
        method: 'GET',
        url: new URL(`${this.#address}?${query.join('&')}`),
        signal,
      })
      const page = String(reply.body)
      if (reply.status !== 200 || !/<\/ListBucket\w+>\s*$/.test(page))
        throw this.#refusal(reply, 's3:ListBucket')
      yield page
      if (textOf(page, 'IsTruncated') !== 'true') return
      token = textOf(page, 'NextContinuationToken')
    }
    throw this.#wrongList()
  }

  #below(prefix: string, listed: string): string {
    if (!listed.startsWith(this.#prefix + prefix)) throw this.#wrongList()
    return listed.slice(this.#prefix.length + prefix.length)
  }

  #urlOf(key: string): URL {
    const names = (this.#prefix + key).split('/')
    if (names.some((name) => /^\.{0,2}$/.test(name)))
      throw new BucketError(`"${key}" is not a key below ${this.#name}`)
    return new URL(`${this.#address}/${names.map(uriEncoded).join('/')}`)
  }

  /** Resolves to the last reply, which may be a refusal. */
  async #call(call: Call): Promise<Reply> {
    const { clock, patienceMs } = this.#options
    const endMs = clock.now() + patienceMs
    const isPatient = (): boolean => patienceMs > 0 && clock.now() < endMs
    for (let attempt = 0; ; attempt++) {
      const login = this.#login()
      let pauseMs = PAUSES_MS[attempt] ?? Math.min(2 ** attempt * 250, LONGEST_PAUSE_MS)
      try {
        const reply = await this.#attempt(call, login)
        this.#hasAnswered = true
        if (reply.status < 300 || (attempt >= PAUSES_MS.length && !isPatient())) return reply
        if (codeOf(reply) === 'RequestTimeTooSkewed')
          this.#skewMs = Date.parse(reply.headers.date ?? '') - clock.now() || 0
        if (!mayPass(reply) && isDeepStrictEqual(login, this.#login())) return reply
        const askedMs = isPatient() ? 1000 * Number(reply.headers['retry-after']) || 0 : 0
        pauseMs = Math.max(pauseMs, 2 * Math.min(askedMs, LONGEST_PAUSE_MS))
        if (attempt >= PAUSES_MS.length) this.#tellWait(codeOf(reply) ?? `status ${reply.status}`, endMs)
      } catch (error) {
        if (!(error instanceof NoReplyError)) throw error
        if (error.message === 'ETIMEDOUT') attempt += SILENT_ATTEMPTS - 1
        if (attempt >= PAUSES_MS.length) {
          if (!this.#hasAnswered || !isPatient()) throw this.#error(explainNoReply(error.message))
          this.#tellWait(error.message, endMs)
        }
      }
      await clock.sleep(pauseMs * (0.5 + Math.random()), call.signal)
    }
  }

  #tellWait(code: string, endMs: number): void {
    const { clock, onWait } = this.#options
    if (clock.now() - this.#toldMs < LONGEST_PAUSE_MS) return
    this.#toldMs = clock.now()
    onWait(`waiting for ${this.#name} (${code}), for at most ${Math.ceil((endMs - clock.now()) / 1000)} s`)
  }

  #attempt(
    { method, url, headers, content, maxBytes = MAX_XML_BYTES, signal }: Call,
    login: AwsLogin,
  ): Promise<Reply> {
    const { clock, silenceMs } = this.#options
    const isSmall = content === undefined || (Buffer.isBuffer(content) && content.length <= MAX_SIGNED_BYTES)
    const bodyHash = isSmall ? hash('sha256', content ?? '') : 'UNSIGNED-PAYLOAD'
    const scope = {
      region: this.#config.get('bucket.region'),
      service: 's3',
      nowMs: clock.now() + this.#skewMs,
    }
    return exchange(this.#agent, {
      ...signed({ method, url, headers: { ...headers, 'x-amz-content-sha256': bodyHash } }, login, scope),
      content,
      trust: this.#read('bucket.truststore.location', pemBlocks),
      maxBytesOf: (status) => (status < 300 ? maxBytes : MAX_XML_BYTES),
      silenceMs,
      signal,
    })
  }

  #login(): AwsLogin {
    const text = this.#read('bucket.login.file', withoutHashComments)
    const login = text === undefined ? loginInEnvironment(this.#options.environment) : loginInFile(text)
    if (login !== undefined) return login
    const advice =
      text === undefined
        ? 'Set bucket.login.file, or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY'
        : 'Its profile [default] must have aws_access_key_id and aws_secret_access_key'
    throw new BucketError(`${this.#source} has no credentials for the bucket. ${advice}`)
  }

  get #source(): string {
    return this.#config.get('bucket.login.file') ?? 'the environment'
  }

  /** Each attempt reads the files again, so that a renewal needs no restart. */
  #read(setting: 'bucket.login.file' | 'bucket.truststore.location', valuesOf: ValuesOf): string | undefined {
    const file = this.#config.get(setting)
    try {
      return file === null ? undefined : readText(file, valuesOf)
    } catch (error) {
      if (error instanceof EncodingError) throw new BucketError(error.message)
      const { code } = error as NodeJS.ErrnoException
      throw new BucketError(
        `${setting}=${file} cannot be read (${code}). Check the path and the file's owner`,
      )
    }
  }

  #tagOf(reply: Reply, right: string): string {
    if (reply.status >= 300 || !reply.headers.etag) throw this.#refusal(reply, right)
    return reply.headers.etag
  }

  #refusal(reply: Reply, right: string): BucketError {
    return this.#error(
      explainRefusal(reply, { region: this.#config.get('bucket.region'), source: this.#source, right }),
    )
  }

  #wrongList(): BucketError {
    return this.#error('lists objects wrongly. Use a store with ListObjectsV2')
  }

  #error(predicate: string): BucketError {
    return new BucketError(`${this.#name} ${predicate}`)
  }
}
