/** Reads the dates of the certificates that the brokers show to clients. This is for a console that cannot read their metrics. */
import { isIP } from 'node:net'
import { connect, type ConnectionOptions } from 'node:tls'

import { certificateProblems } from '../../diagnosis/certificate-problems.ts'
import type { Finding } from '../../diagnosis/finding.ts'
import type { Problem } from '../../diagnosis/known-problems.ts'
import type { Changing } from '../parts.ts'
import type { ClusterSnapshot } from '../snapshot/snapshot.ts'
import type { Look } from './looking.ts'
import type { Scene } from './node-problems.ts'

const EVERY_MS = 10 * 60_000
const TIMEOUT_MS = 5_000

export class ListenerCertificates implements Look {
  readonly what = "the brokers' certificates"
  readonly name = this.what
  readonly looks = [this]
  readonly #snapshot: Changing<ClusterSnapshot>
  readonly #tls: ConnectionOptions
  readonly #stopping: AbortSignal
  /** By node. */
  readonly #endsMs = new Map<number, number>()
  #hasLooked = false

  constructor(snapshot: Changing<ClusterSnapshot>, tls: ConnectionOptions, stopping: AbortSignal) {
    this.#snapshot = snapshot
    this.#tls = tls
    this.#stopping = stopping
  }

  /** The first look waits until the snapshot has the brokers' addresses. */
  everyMs(): number {
    return this.#hasLooked ? EVERY_MS : 1_000
  }

  async look(): Promise<void> {
    const nodes = this.#snapshot.current.nodes.filter(({ brokers }) => (brokers[0]?.port ?? 0) > 0)
    this.#hasLooked ||= nodes.length > 0
    for (const { id, address, brokers } of nodes) {
      if (this.#stopping.aborted) return
      const endMs = await this.#endAt(address, brokers[0]!.port)
      if (endMs !== undefined) this.#endsMs.set(id, endMs)
    }
  }

  canSee({ kind, node }: Finding): boolean | undefined {
    return kind.startsWith('certificate-') && node !== null ? this.#endsMs.has(node) : undefined
  }

  problems({ nodes, nowMs }: Scene): Problem[] {
    return nodes.flatMap((node) => {
      const expiresMs = this.#endsMs.get(node.id) ?? Infinity
      return certificateProblems(node, { name: `the certificate of broker ${node.id}`, expiresMs }, nowMs)
    })
  }

  /** Undefined if there is no handshake. Nothing is sent, so the certificate need not be trusted: it may have expired. */
  #endAt(host: string, port: number): Promise<number | undefined> {
    return new Promise((resolve) => {
      const named = isIP(host) === 0 && { servername: host }
      const socket = connect({ ...named, ...this.#tls, host, port, rejectUnauthorized: false })
      const giveUp = (): void => void socket.destroy()
      this.#stopping.addEventListener('abort', giveUp)
      socket.setTimeout(TIMEOUT_MS, giveUp).on('error', giveUp)
      socket.once('secureConnect', () => {
        resolve(socket.getPeerX509Certificate()?.validToDate.getTime())
        socket.end().resume()
      })
      socket.once('close', () => {
        this.#stopping.removeEventListener('abort', giveUp)
        resolve(undefined)
      })
    })
  }
}
