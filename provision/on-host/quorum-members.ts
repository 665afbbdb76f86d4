/**
 * Runs on a node. Lists or changes the members of the quorum, with the connection settings of the node's broker.
 *
 *   node quorum-members.ts SERVER.PROPERTIES list | remove ID | add-learner PEER-URL | promote ID | move ID PEER-URL
 *
 * Prints one line of JSON: {"members": […]} with the members after the change, or {"refused": "…"} if the quorum refuses it. If
 * no member answers, prints the reason and exits with 1. A learner follows without a vote until it is promoted
 * (https://etcd.io/docs/v3.6/learning/design-learner/).
 */
import { text as textOf } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'

import { EtcdTransport } from '../../broker/metadata/drivers/etcd-transport.ts'
import { parseQuorumConnect } from '../../broker/metadata/open-store.ts'
import { quorumCertificates } from '../../broker/metadata/quorum-certificates.ts'
import { silentLogger } from '../../common/runtime/logger.ts'
import { printOutcome, readConfig } from './open-quorum.ts'

export interface QuorumMember {
  readonly id: string
  /** Empty until the member has started for the first time. */
  readonly name: string
  readonly peerUrls: readonly string[]
  readonly isLearner: boolean
}

export type MembersOutcome = { readonly members: readonly QuorumMember[] } | { readonly refused: string }

interface Reply {
  readonly members?: readonly {
    readonly ID: string
    readonly name?: string
    readonly peerURLs?: readonly string[]
    readonly isLearner?: boolean
  }[]
  /** The reason if etcd refuses. */
  readonly message?: string
}

const TIMEOUT_MS = 5_000
/** etcd refuses all changes until all connections between members have lasted 5 s, for example after a member has restarted. */
const TOO_EARLY = /unhealthy cluster/
const SETTLED_WITHIN_MS = 15_000
const ASK_AGAIN_MS = 500
/** A member without a vote refuses nearly every request with this. Other members accept it. */
const ONLY_THIS_MEMBER = /not supported for learner/

async function changeMembers([
  properties = '',
  verb = '',
  value = '',
  url = '',
]: readonly string[]): Promise<MembersOutcome> {
  const config = readConfig(properties)
  const { members } = parseQuorumConnect(config.get('quorum.connect') ?? '')
  const transport = new EtcdTransport(quorumCertificates(config, silentLogger))
  try {
    const { path, body } = requestOf(verb, value, url)
    const deadline = performance.now() + SETTLED_WITHIN_MS
    let reply = await askAny(transport, members, path, body)
    while (TOO_EARLY.test(reply.message ?? '') && performance.now() < deadline) {
      await sleep(ASK_AGAIN_MS)
      reply = await askAny(transport, members, path, body)
    }
    if (reply.members === undefined) return { refused: reply.message ?? 'it gave no reason' }
    return { members: reply.members.map(memberOf) }
  } finally {
    transport.close()
  }
}

/** etcd's names for these actions. */
const ACTIONS: Readonly<Record<string, string>> = { 'add-learner': 'add', move: 'update' }

function requestOf(verb: string, value: string, url: string): { path: string; body: object } {
  const path = `/v3/cluster/member/${ACTIONS[verb] ?? verb}`
  switch (verb) {
    case 'list':
      return { path, body: { linearizable: true } }
    case 'remove':
    case 'promote':
      return { path, body: { ID: value } }
    case 'add-learner':
      return { path, body: { peerURLs: [value], isLearner: true } }
    case 'move':
      return { path, body: { ID: value, peerURLs: [url] } }
    default:
      throw new Error(`unknown verb "${verb}": list, remove, add-learner, promote or move`)
  }
}

function memberOf({
  ID,
  name = '',
  peerURLs = [],
  isLearner = false,
}: NonNullable<Reply['members']>[number]): QuorumMember {
  return { id: ID, name, peerUrls: peerURLs, isLearner }
}

/**
 * Asks one member after another until one with a vote answers. It forwards the request to the leader. Each member that is down
 * costs its timeout.
 */
async function askAny(
  transport: EtcdTransport,
  members: readonly string[],
  path: string,
  body: object,
): Promise<Reply> {
  const failures: string[] = []
  for (const member of members) {
    try {
      const reply = await ask(transport, member, path, body)
      if (!ONLY_THIS_MEMBER.test(reply.message ?? '')) return reply
      failures.push(`${member}: ${reply.message}`)
    } catch (error) {
      failures.push(`${member}: ${(error as Error).message}`)
    }
  }
  throw new Error(`no member of the quorum answers: ${failures.join('; ')}`)
}

function ask(transport: EtcdTransport, member: string, path: string, body: object): Promise<Reply> {
  return new Promise((resolve, reject) => {
    const signal = AbortSignal.timeout(TIMEOUT_MS)
    const request = transport.post(member, path, { signal })
    request.once('error', (error) =>
      reject(signal.aborted ? new Error(`no answer within ${TIMEOUT_MS} ms`) : error),
    )
    request.once('response', (response) => {
      textOf(response)
        .then((text) => JSON.parse(text) as Reply)
        .then(resolve, reject)
    })
    request.end(JSON.stringify(body))
  })
}

await printOutcome(() => changeMembers(process.argv.slice(2)))
