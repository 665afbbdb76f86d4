/** A share group and its topic, for tests of the broker. */
import { randomUUID } from 'node:crypto'
import { alterConfigs, type ConfigResource } from '../../client/admin/configs.ts'
import { listShareGroupOffsets, type ShareGroupOffset } from '../../client/admin/share-groups.ts'
import type { Cluster } from '../../client/cluster.ts'
import { ShareConsumer } from '../../client/share/share-consumer.ts'
import type { ShareRecord } from '../../client/share/acquired.ts'
import { waitUntil } from './wait-until.ts'

export async function configure(
  admin: Cluster,
  type: ConfigResource['type'],
  name: string,
  settings: Record<string, unknown>,
): Promise<void> {
  const changes = Object.entries(settings).map(([key, value]) => ({
    name: key,
    operation: 'set' as const,
    value: String(value),
  }))
  const [result] = await alterConfigs(admin, [{ type, name, changes }])
  if (result!.error) throw result!.error
}

/** The group and the topic have the same name. */
export class Queue {
  readonly name: string
  readonly #admin: Cluster

  constructor(admin: Cluster, name = `jobs-${randomUUID()}`) {
    this.#admin = admin
    this.name = name
  }

  configure(settings: Record<string, unknown>): Promise<void> {
    return configure(this.#admin, 'group', this.name, settings)
  }

  member(): ShareConsumer {
    const options = { acknowledgement: 'explicit', acquireMode: 'record_limit', onWarning() {} } as const
    const consumer = new ShareConsumer(this.#admin, { groupId: this.name, fetchMaxWaitMs: 50, ...options })
    consumer.subscribe(this.name)
    return consumer
  }

  /** A new member takes exactly `count` deliveries and leaves. */
  async take(
    count: number,
    typeOf: (value: string) => 'accept' | 'release' | 'reject' = () => 'accept',
  ): Promise<ShareRecord[]> {
    const [member, taken] = [this.member(), [] as ShareRecord[]]
    try {
      while (taken.length < count) {
        const records = await member.poll({ timeoutMs: 30_000, maxRecords: count - taken.length })
        if (records.length === 0) throw new Error(`only ${taken.length} of ${count} records came`)
        for (const record of records) member.acknowledge(record, typeOf(String(record.value)))
        taken.push(...records)
        await member.commit()
      }
      return taken
    } finally {
      await member.close()
    }
  }

  /** Waits until the first partition has these values. */
  async shows(expected: Partial<ShareGroupOffset>): Promise<void> {
    let found: unknown
    const matches = async (): Promise<boolean> => {
      ;[found] = await listShareGroupOffsets(this.#admin, this.name)
      return Object.entries(expected).every(
        ([key, value]) => (found as Record<string, unknown> | undefined)?.[key] === value,
      )
    }
    await waitUntil(matches, 'the offsets of the share group').catch(() =>
      expect(found).toMatchObject(expected),
    )
  }
}

export const valuesOf = (records: readonly { readonly value: Buffer | null }[]): string[] =>
  records.map(({ value }) => String(value))
