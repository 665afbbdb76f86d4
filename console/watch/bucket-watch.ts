/** Watches the backup in the bucket. On hosts each console reports its own node. On this machine one console asks all brokers. */
import { readAllMetrics } from '../../common/http/read-metrics.ts'
import {
  bucketProblems,
  bucketSignsIn,
  bucketStatusOf,
  type BucketSigns,
  type BucketStatus,
} from '../../diagnosis/bucket-problems.ts'
import type { Finding } from '../../diagnosis/finding.ts'
import type { Problem } from '../../diagnosis/known-problems.ts'
import type { ExpectedNode } from '../settings.ts'
import type { HostSources } from './host-sources.ts'
import type { Look } from './looking.ts'
import { isCurrent, type Scene } from './node-problems.ts'

const EVERY_MS = 3_000

export class BucketWatch {
  readonly name = 'the bucket'
  readonly looks: Look[] = []
  current: BucketStatus | undefined
  /** Null while a node's brokers do not answer. */
  readonly #asked = new Map<number, BucketSigns | null>()

  constructor(nodes: readonly ExpectedNode[], sources: HostSources) {
    for (const { id, bucketMetricsUrls: urls } of nodes) {
      if (urls === undefined) continue
      this.#asked.set(id, null)
      const look = async (): Promise<void> => {
        const texts = await readAllMetrics(urls, (url) => sources.brokerMetrics(url))
        this.#asked.set(id, bucketSignsIn(texts) ?? null)
      }
      this.looks.push({ what: "the brokers' metrics", everyMs: () => EVERY_MS, look })
    }
  }

  problems({ nodes }: Scene): Problem[] {
    this.current = bucketStatusOf(
      nodes.map(({ id, report }) => ({ id, signs: report?.brokers?.bucket ?? this.#asked.get(id) })),
    )
    return bucketProblems(this.current)
  }

  /** Undefined for a finding that is not about the bucket. A node that is gone does not count, because others lead its partitions. */
  canSee({ kind }: Finding, { nodes, snapshot, self }: Scene): boolean | undefined {
    if (!kind.startsWith('bucket-')) return undefined
    const listed = nodes.filter(({ brokers }) => brokers.some(({ isListed }) => isListed))
    return (
      isCurrent(snapshot) &&
      listed.every(({ id, report }) =>
        self === undefined ? this.#asked.get(id) !== null : report?.brokers !== undefined,
      )
    )
  }
}
