/**
 * Lists the members of the quorum and how far each of them is. It asks each member directly. The gateway would count
 * the answer of an isolated member as a sign that the quorum is alive.
 */
import { StoreUnavailableError, type QuorumMember } from '../store.ts'
import type { EtcdHistory, ReplyHeader } from './etcd-history.ts'
import type { EtcdTransport } from './etcd-transport.ts'

const ANSWER_WITHIN_MS = 2_000

/** The answer of /v3/maintenance/status. `leader` is absent if the member knows no leader. */
interface Status {
  readonly header: ReplyHeader & { readonly member_id: string }
  readonly leader?: string
}

/** A member in the answer of /v3/cluster/member/list. Before its first start it has neither a name nor URLs. */
interface Listed {
  readonly ID: string
  readonly name?: string
  readonly clientURLs?: readonly string[]
  readonly isLearner?: boolean
}

interface Answer {
  readonly status: Status
  readonly members: readonly Listed[]
}

export class EtcdMembers {
  readonly #addresses: readonly string[]
  readonly #transport: EtcdTransport
  readonly #history: EtcdHistory
  #looking: Promise<readonly QuorumMember[]> | undefined

  /** `addresses` has "host:port" of each member. */
  constructor(addresses: readonly string[], transport: EtcdTransport, history: EtcdHistory) {
    this.#addresses = addresses
    this.#transport = transport
    this.#history = history
  }

  /** Callers that ask at the same time share one result. */
  look(): Promise<readonly QuorumMember[]> {
    this.#looking ??= this.#look().finally(() => {
      this.#looking = undefined
    })
    return this.#looking
  }

  async #look(): Promise<readonly QuorumMember[]> {
    const known = this.#history.seen.revision
    const answers = await Promise.all(this.#addresses.map((address) => this.#ask(address)))
    const following = answers.filter((answer) => answer !== undefined)
    const [first] = following
    if (first === undefined)
      throw new StoreUnavailableError(
        `no member of the quorum ${this.#addresses.join(', ')} follows a leader`,
      )
    const revisions = new Map(
      following.map(({ status: { header } }) => [header.member_id, Number(header.revision)]),
    )
    const ids = idsOf(first.members)
    return first.members.map((member, at) => {
      const revision = revisions.get(member.ID)
      return {
        id: ids[at]!,
        address: addressOf(member),
        hasVote: member.isLearner !== true,
        revision,
        isCaughtUp: revision !== undefined && revision >= known,
      }
    })
  }

  /** Returns undefined if the member does not answer or follows no leader. */
  async #ask(address: string): Promise<Answer | undefined> {
    const call = (path: string): Promise<unknown> => this.#transport.poll(address, path, ANSWER_WITHIN_MS)
    try {
      const [status, { members }] = (await Promise.all([
        call('/v3/maintenance/status'),
        call('/v3/cluster/member/list'),
      ])) as [Status, Pick<Answer, 'members'>]
      return status.leader === undefined ? undefined : { status, members }
    } catch {
      return undefined
    }
  }
}

/**
 * Returns an id for each member: the number at the end of its name, since provisioning names the member of node 2
 * "node-2". If there is no number, or another member has it, the next free number is used.
 */
function idsOf(members: readonly Listed[]): number[] {
  const taken = new Set<number>()
  return members.map(({ name = '' }) => {
    let id = Number(/\d{1,9}$/.exec(name)?.[0] ?? 0)
    while (taken.has(id)) id += 1
    taken.add(id)
    return id
  })
}

function addressOf({ clientURLs = [] }: Listed): QuorumMember['address'] {
  const [, host, port] = /^\w+:\/\/\[?([^/]+?)\]?:(\d+)\/?$/.exec(clientURLs[0] ?? '') ?? []
  return host === undefined ? undefined : { host, port: Number(port) }
}
