/**
 * Runs on a node with that node's Node.js, sent through stdin. Reads the quorum's health and all its keys through etcd's JSON
 * gateway, and prints them as one line of JSON. It runs there because the quorum listens on the nodes' own addresses, which the
 * control machine may not reach. Arguments: the file with the trusted certificates, the file with the private key and
 * certificate to show (both PEM), and the members' URLs. Imports only Node's own modules, because no other file is sent with
 * it.
 */
import { readFileSync } from 'node:fs'
import https from 'node:https'
import { text as textOf } from 'node:stream/consumers'
import { createSecureContext, type SecureContext } from 'node:tls'

/** The line of JSON that is printed. */
export interface QuorumView {
  readonly members: readonly {
    readonly url: string
    readonly healthy: boolean
    readonly detail: string
    /** What the member reports about itself. Missing if it does not answer. */
    readonly status?: MemberStatus
  }[]
  /** The members, as the quorum knows them. Undefined if none answers. */
  readonly known?: readonly KnownMember[]
  /** Undefined if no member answers. */
  readonly tree?: {
    readonly revision: number
    readonly entries: readonly {
      readonly key: string
      readonly value: string
      readonly createRevision: number
      readonly modRevision: number
    }[]
  }
}

/** From /v3/cluster/member/list. */
export interface KnownMember {
  readonly id: string
  /** Empty until the member has started for the first time. */
  readonly name: string
  /** The URLs at which the other members reach it. */
  readonly peerUrls: readonly string[]
}

/** From /v3/maintenance/status. */
export interface MemberStatus {
  readonly memberId: string
  /** "0" while the member knows no leader. */
  readonly leaderId: string
  readonly version: string
  readonly dbBytes: number
  /** The size that would remain after a defragmentation. */
  readonly dbInUseBytes: number
  /** The member refuses to grow above this size. 0 if the member does not report it (before etcd 3.6). */
  readonly quotaBytes: number
  /** Also has the alarms of all members, with decimal ids: "memberID:9372538179322589801 alarm:NOSPACE". */
  readonly errors: readonly string[]
}

interface Range {
  readonly header: { readonly revision: string }
  readonly kvs?: readonly Record<'key' | 'value' | 'create_revision' | 'mod_revision', string>[]
}

const TIMEOUT_MS = 2_000

let secureContext: SecureContext | undefined
const [trustFile, ownFile, ...urls] = process.argv.slice(2)
const members = await Promise.all(
  urls.map(async (url) => {
    const [own, said] = await Promise.all([health(url), status(url).catch(() => undefined)])
    return { url, ...own, ...(said === undefined ? {} : { status: said }) }
  }),
)
let answer: Pick<QuorumView, 'known' | 'tree'> | undefined
// A member without a leader may have outdated keys.
for (const { url } of members.filter(({ healthy, status }) => healthy || (status?.leaderId ?? '0') !== '0')) {
  answer ??= await Promise.all([knownBy(url), range(url)]).then(
    ([known, tree]) => ({ known, tree }),
    () => undefined,
  )
}
process.stdout.write(`${JSON.stringify({ members, ...answer } satisfies QuorumView)}\n`)

/**
 * A member is healthy if it can read what a majority has agreed on. Alarms are left out, because they belong to the whole
 * quorum: all members would look unhealthy, although they answer. `status` has the alarms.
 */
async function health(url: string): Promise<{ healthy: boolean; detail: string }> {
  try {
    const { health, reason } = (await ask(url, '/health?exclude=NOSPACE&exclude=CORRUPT')) as {
      health?: string
      reason?: string
    }
    return { healthy: health === 'true', detail: reason ?? '' }
  } catch (error) {
    return { healthy: false, detail: (error as Error).message }
  }
}

async function status(url: string): Promise<MemberStatus> {
  const said = (await post(url, '/v3/maintenance/status', {})) as {
    readonly header: { readonly member_id: string }
    readonly version: string
    readonly leader?: string
    readonly dbSize?: string
    readonly dbSizeInUse?: string
    readonly dbSizeQuota?: string
    readonly errors?: readonly string[]
  }
  return {
    memberId: said.header.member_id,
    leaderId: said.leader ?? '0',
    version: said.version,
    dbBytes: Number(said.dbSize ?? 0),
    dbInUseBytes: Number(said.dbSizeInUse ?? 0),
    quotaBytes: Number(said.dbSizeQuota ?? 0),
    errors: said.errors ?? [],
  }
}

async function knownBy(url: string): Promise<KnownMember[]> {
  const { members: all = [] } = (await post(url, '/v3/cluster/member/list', {})) as {
    readonly members?: readonly {
      readonly ID: string
      readonly name?: string
      readonly peerURLs?: string[]
    }[]
  }
  return all.map(({ ID, name = '', peerURLs = [] }) => ({ id: ID, name, peerUrls: peerURLs }))
}

/** Reads all keys, from "\0" to the end. */
async function range(url: string): Promise<NonNullable<QuorumView['tree']>> {
  const all = Buffer.from('\0').toString('base64')
  const { header, kvs = [] } = (await post(url, '/v3/kv/range', { key: all, range_end: all })) as Range
  const text = (base64: string | undefined): string => Buffer.from(base64 ?? '', 'base64').toString()
  return {
    revision: Number(header.revision),
    entries: kvs.map((kv) => ({
      key: text(kv.key),
      value: text(kv.value),
      createRevision: Number(kv.create_revision),
      modRevision: Number(kv.mod_revision),
    })),
  }
}

function post(url: string, path: string, body: object): Promise<unknown> {
  return ask(url, path, JSON.stringify(body))
}

/** Returns the JSON of the response. Sends a GET if there is no body. */
function ask(url: string, path: string, body?: string): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const signal = AbortSignal.timeout(TIMEOUT_MS)
    const method = body === undefined ? 'GET' : 'POST'
    const request = https.request(`${url}${path}`, { method, signal, ...trust() })
    request.on('error', (error) =>
      reject(signal.aborted ? new Error(`no answer within ${TIMEOUT_MS} ms`) : error),
    )
    request.once('response', (response) => {
      textOf(response)
        .then((text) => resolve(JSON.parse(text) as unknown))
        .catch(reject)
    })
    request.end(body)
  })
}

/** All requests share one context, because making one costs as much as a handshake. */
function trust(): { secureContext: SecureContext } {
  const own = readFileSync(ownFile!)
  secureContext ??= createSecureContext({ ca: readFileSync(trustFile!), key: own, cert: own })
  return { secureContext }
}
