/** Which brokers the cluster has, and which of them answer. Each broker has its own idea of that, so the console asks all of them. */
import { type Address, addressText, parseAddress } from '../../client/address.ts'
import type { Broker, Cluster, ClusterMetadata } from '../../client/cluster.ts'
import type { Clock } from '../../common/runtime/clock.ts'
import type { ExpectedNode } from '../settings.ts'
import { Link } from './link.ts'

export class Brokers {
  /** What most brokers say. It stays while no broker answers. */
  agreed: ClusterMetadata | undefined
  /** A broker that answers, and says what most say. */
  source: Link | undefined
  seenMs: number | null = null
  /** The expected and the listed brokers, and former brokers until `forget`, by their ids. */
  readonly known = new Map<number, Broker>()
  readonly #expected: ReadonlySet<number>
  readonly #links = new Map<string, Link>()
  readonly #cluster: Cluster
  readonly #clock: Clock
  readonly #onChange: () => void
  #summary = ''
  #isStopped = false

  /** `onChange` is called when a broker comes, goes, falls silent or answers again. */
  constructor(cluster: Cluster, clock: Clock, nodes: readonly ExpectedNode[], onChange: () => void) {
    this.#cluster = cluster
    this.#clock = clock
    this.#onChange = onChange
    for (const { address: host, brokers } of nodes)
      for (const { id, port } of brokers) this.known.set(id, { nodeId: id, host, port, rack: null })
    this.#expected = new Set(this.known.keys())
  }

  get listed(): number[] {
    return this.agreed?.brokers.map(({ nodeId }) => nodeId) ?? []
  }

  /** Null while a broker answers, or may still give its first answer. */
  get unreachable(): string | null {
    const links = [...this.#links.values()]
    if (this.source !== undefined || links.some(isUndecided)) return null
    const reasons = links.map(
      ({ silence, address }) => silence ?? `The broker at ${addressText(address)} lists no brokers.`,
    )
    return reasons.slice(0, 3).join(' ') || null
  }

  /** The usual fault of a Kafka in a container: the bootstrap address works, but the addresses that it names do not. */
  get limits(): string[] {
    const links = this.listed.map((id) => this.linkOf(id))
    if (this.source === undefined || !links.every((link) => link?.silence)) return []
    const named = addressText(links[0]!.address)
    return [
      `Offsets, groups and disks are not shown, because the console cannot reach the brokers at the addresses that they name, such as ${named}. Check their advertised.listeners.`,
    ]
  }

  linkOf(id: number): Link | undefined {
    const broker = this.known.get(id)
    return broker && this.#links.get(addressText(broker))
  }

  /** Resolves when each broker has answered or counts as silent. */
  async pulse(): Promise<void> {
    this.#link()
    await Promise.all(Array.from(this.#links.values(), (link) => link.pulse()))
  }

  /** Forgets the brokers that are neither expected nor listed, and have no replica. */
  forget(withReplicas: ReadonlySet<number>): void {
    const listed = this.listed
    for (const id of this.known.keys())
      if (!this.#expected.has(id) && !listed.includes(id) && !withReplicas.has(id)) this.known.delete(id)
  }

  stop(): void {
    this.#isStopped = true
  }

  /** The bootstrap addresses are needed only while no known broker answers. */
  #link(): void {
    const needsBootstrap = !this.known.keys().some((id) => listsBrokers(this.linkOf(id)))
    const bootstrap = needsBootstrap ? this.#cluster.settings.bootstrap.map(parseAddress) : []
    const wanted = new Map<string, Address>(
      [...this.known.values(), ...bootstrap].map((address) => [addressText(address), address]),
    )
    for (const [name, link] of this.#links) {
      if (wanted.has(name)) continue
      this.#links.delete(name)
      link.close()
    }
    for (const [name, address] of wanted) {
      if (this.#links.has(name)) continue
      const link = new Link(this.#cluster, this.#clock, address, () => this.#heard(link))
      this.#links.set(name, link)
      void link.pulse()
    }
  }

  #heard(link: Link): void {
    if (this.#isStopped) return
    if (listsBrokers(link)) this.seenMs = link.heardMs
    this.#agree()
    this.#link()
    if (this.source !== undefined && this.#links.get(addressText(this.source.address)) !== this.source)
      this.#agree()
    const silent = [...this.known.keys()].filter((id) => this.linkOf(id)?.silence !== null)
    const summary = JSON.stringify([
      this.listed.sort((a, b) => a - b),
      silent,
      this.source === undefined,
      this.unreachable,
    ])
    if (summary === this.#summary) return
    this.#summary = summary
    this.#onChange()
  }

  /** The majority decides, because a broker without the quorum gives old answers. In a tie the source stays, so nothing flaps. */
  #agree(): void {
    const opinions = Map.groupBy(this.#links.values().filter(listsBrokers), ({ answer }) =>
      String(answer!.brokers.map(({ nodeId }) => nodeId).sort((a, b) => a - b)),
    )
    const weightOf = (links: Link[]): number => links.length + (links.includes(this.source!) ? 0.5 : 0)
    const [most = []] = [...opinions.values()].sort((a, b) => weightOf(b) - weightOf(a))
    this.source = most.find((link) => link === this.source) ?? most[0]
    this.agreed = this.source?.answer ?? this.agreed
    for (const broker of this.source?.answer?.brokers ?? []) this.known.set(broker.nodeId, broker)
  }
}

/** A broker that has just started may list none. */
function listsBrokers(link: Link | undefined): boolean {
  return (link?.answer?.brokers.length ?? 0) > 0
}

function isUndecided({ answer, silence }: Link): boolean {
  return answer === undefined && silence === null
}
