/** What the brokers remove from topics by themselves. */

export interface Cleanup {
  /** Its cleanup.policy has `compact`. */
  readonly isCompacted: boolean
  /** Its cleanup.policy has `delete`. */
  readonly deletes: boolean
  /** Old records expire by time or size. Otherwise only DeleteRecords raises its first offset. */
  readonly hasRetention: boolean
  /** How long it keeps a tombstone. Infinity without compaction. */
  readonly deleteRetentionMs: number
}

export function cleanupIn(entries: readonly { name: string; value: string | null }[]): Cleanup {
  const valueOf = (key: string): string => entries.find(({ name }) => name === key)?.value ?? ''
  const policy = valueOf('cleanup.policy')
  const [isCompacted, deletes] = [policy.includes('compact'), policy.includes('delete')]
  return {
    isCompacted,
    deletes,
    hasRetention: deletes && ['retention.ms', 'retention.bytes'].some((key) => Number(valueOf(key)) >= 0),
    deleteRetentionMs: isCompacted ? Number(valueOf('delete.retention.ms')) : Infinity,
  }
}
