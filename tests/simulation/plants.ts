/**
 * Bugs for tests to plant into a simulation. Each bug breaks something that the broker relies on, and so breaks a
 * promise. A plant that changes the broker's own code changes it for the whole process.
 */
import { ClassicGroup } from '../../broker/coordinator/groups/classic-group.ts'
import { Transaction } from '../../broker/coordinator/transactions/transaction.ts'
import { ShareGroups } from '../../broker/coordinator/groups/share/share-groups.ts'
import { DeadLetters } from '../../broker/coordinator/shares/dead-letters.ts'
import { SharePartition } from '../../broker/coordinator/shares/share-partition.ts'
import { topicKey } from '../../broker/metadata/keys.ts'
import { BatchView } from '../../common/protocol/record-batch.ts'
import { Leadership } from '../../broker/replication/leadership.ts'
import { OutdatedReplicas } from '../../broker/replication/outdated-replicas.ts'
import { LogManager } from '../../broker/storage/directories/log-manager.ts'
import { Partition } from '../../broker/replication/partition.ts'
import { appendInfo } from '../../broker/storage/log/log-appends.ts'
import { PartitionLog } from '../../broker/storage/log/partition-log.ts'
import { Journal } from '../../broker/storage/log/journal.ts'
import { NewestOffsets } from '../../broker/storage/cleaner/newest-offsets.ts'
import { RecentBatches } from '../../broker/storage/log/recent-batches.ts'
import { LogCopies } from '../../broker/storage/log/log-copies.ts'
import { Segment } from '../../broker/storage/segment/segment.ts'
import { MemoryBucket } from '../support/memory-bucket.ts'
import { replace } from './replace.ts'
import type { Plant } from './simulation.ts'
import { TransactionCoordinator } from '../../broker/coordinator/transaction-coordinator.ts'
import { AcknowledgementPause } from '../../broker/replication/acknowledgement-pause.ts'
import { TieredStart } from '../../broker/storage/log/tiered-start.ts'
import type { GroupsNote } from '../../mirror/notes.ts'
import { MirrorStore } from '../../mirror/store.ts'

export const PLANTS: Readonly<Record<string, Plant>> = {
  /** The new leader may lack acknowledged records, which are then lost. */
  'whoever is alive leads': ({ settings }) => {
    settings['unclean.leader.election.enable'] = 'true'
  },
  /** A deposed controller, or a leader that lags behind, overwrites newer states. */
  'the quorum compares no states': ({ quorum }) => {
    const commit = quorum.commit.bind(quorum)
    quorum.commit = ({ conditions, changes }) => {
      const isState = changes.some(({ key }) => key.endsWith('/state'))
      return commit({ conditions: isState ? [] : conditions, changes })
    }
  },
  /** With --bucket: a deposed leader, or a late call, writes over a newer manifest. */
  'the bucket ignores If-Match': () => {
    replace(MemoryBucket.prototype, 'put', (put) => {
      return function putAlways(key, content, options) {
        return put.call(this, key, content, { signal: options?.signal })
      }
    })
  },
  /** With --queues, like the next two. */
  'acknowledgements are not stored first': () =>
    replace(SharePartition.prototype, 'stored', () => () => Promise.resolve(undefined)),
  'claims are forgotten': () =>
    replace(ShareGroups.prototype, 'replace', (store) => {
      return function withoutClaim(groupId, { value, ...where }, user) {
        return store.call(this, groupId, { ...where, value: { ...value, token: '' } }, user)
      }
    }),
  'dead letters are written once': () => {
    replace(DeadLetters.prototype, 'write', (write) => {
      return function writeOnce(source, failed) {
        return write.call(this, source, failed).catch(() => failed.length)
      }
    })
  },
  /** With --rot, like the next one. */
  'fetches believe the disk': () => replace(Segment.prototype, 'isFresh', () => () => true),
  'nobody scrubs': ({ settings }) => {
    settings['log.scrub.interval.ms'] = '0'
  },
  /** With --mirror. */
  'the mirror forgets early offsets': () =>
    replace(MirrorStore.prototype, 'get', (get) => {
      return function getWithoutEarly(kind, name) {
        const note = get.call(this, kind, name)
        return kind === 'groups' && note ? { ...(note as GroupsNote), early: [] } : note
      }
    }),
  /** With --mistakes, like the next three: each broker notes its positions at another moment. */
  'brokers do not pause': () =>
    void Object.defineProperty(AcknowledgementPause.prototype, 'isOn', { value: false }),
  'points forget begun commits': () =>
    replace(TransactionCoordinator.prototype, 'committing', () => () => []),
  'a lost file deletes tiered records': () => {
    replace(TieredStart.prototype, 'assume', () => () => {})
    // The checkpoints of the log directory would prevent the loss too.
    replace(PartitionLog, 'open', (open) => (options) => {
      const { topicConfig, files, directory } = options
      const isLost =
        topicConfig.get('remote.storage.enable') && new TieredStart(files, directory).offset === undefined
      return open.call(PartitionLog, isLost ? { ...options, evidence: undefined } : options)
    })
  },
  'the bucket has no grace': ({ settings }) => {
    settings['bucket.grace.ms'] = '0'
  },
  /** With --bucket: deleted keys stay in the backup. */
  'the backup misses tombstones': ({ settings }) => {
    settings['bucket.backup.interval.ms'] = '8000'
    replace(LogCopies.prototype, 'goOn', (goOn) => {
      return function bucketGoesOn(id, offset, isSound) {
        return id < 0 || goOn.call(this, id, offset, isSound)
      }
    })
  },
  /** A dead broker stays leader, and no other broker takes over. */
  'leases do not end': ({ quorum }) => {
    quorum.revoke = () => {}
  },
  /** A follower lacks records that its leader counts as replicated. */
  'a disk loses writes': ({ brokers, world }) => {
    for (const { disk } of brokers) disk.losesWrite = () => world.random() < 0.02
  },
  /** Records are acknowledged that only the leader has. */
  'the high watermark waits for no follower': () => {
    replace(Leadership.prototype, 'replicatedOffset', (replicated) => {
      return function replicatedByAny(highWatermark) {
        const lags = [...this.followerLags()].map(([, records]) => records)
        return replicated.call(this, highWatermark) + Math.max(0, ...lags)
      }
    })
  },
  /** A power cut of all machines loses acknowledged records of a durable run. */
  'the journal keeps nothing': () => {
    replace(Journal.prototype, 'offer', () => async (log) => {
      if (log.unsyncedBytes() > 0) log.copy()?.synced()
    })
  },
  /** An older copy leads, and the other replicas truncate. */
  'a disk vouches for itself': () => {
    replace(OutdatedReplicas.prototype, 'find', () => () => Promise.resolve())
    replace(LogManager.prototype, 'distrust', () => () => Promise.resolve())
  },
  /** The same, but only where the older copy alone was in sync. */
  'an older copy is only distrusted': () =>
    replace(OutdatedReplicas.prototype, 'find', () => () => Promise.resolve()),
  /** Partitions wait for a machine that stays off. */
  'no log counts as synced': () => replace(LogManager.prototype, 'syncedSince', () => () => undefined),
  /** A member that has lost its partitions goes on committing their offsets. */
  'members of any generation commit': () => {
    replace(ClassicGroup.prototype, 'step', (step) => {
      return function stepWithoutFence(message, nowMs) {
        const actions = step.call(this, message, nowMs)
        if (message.kind !== 'commit') return actions
        return [{ kind: 'reply', ticket: message.ticket, reply: { error: 'NONE' } }]
      }
    })
  },
  /** A committed offset is lost together with the leader of the offsets partition. */
  'coordinators wait for no replica': () => {
    replace(Partition.prototype, 'append', (append) => {
      return function appendAlone(records, options) {
        const isOwn = options.origin === 'coordinator'
        return append.call(this, records, isOwn ? { ...options, acks: 1 } : options)
      }
    })
  },
  /** Consumers read the records of aborted transactions. */
  'nobody is told of aborted transactions': () => {
    replace(PartitionLog.prototype, 'abortedTransactions', () => () => [])
  },
  /** A fenced producer ends the transactions of its successor. */
  'producers are not fenced': () => {
    replace(Transaction.prototype, 'step', (step) => {
      return function stepWithoutFence(message, nowMs) {
        const present = this.metadata
        if (message.kind !== 'end' || present === undefined) return step.call(this, message, nowMs)
        const { producerId, producerEpoch } = present
        return step.call(this, { ...message, producerId, producerEpoch }, nowMs)
      }
    })
  },
  /** An ended transaction stays open in one of its partitions. */
  'some markers are not written': ({ world }) => {
    replace(Partition.prototype, 'append', (append) => {
      return function appendMost(records, options) {
        const batch = new BatchView(records)
        if (!batch.isControl || world.random() >= 0.05) return append.call(this, records, options)
        const { logEndOffset: baseOffset, logStartOffset } = this.log
        return Promise.resolve(appendInfo(batch, { baseOffset, lastOffset: baseOffset, logStartOffset }))
      }
    })
  },
  /** Some replicas delete the latest record of a key. */
  'compaction takes too much': ({ world }) => {
    replace(NewestOffsets.prototype, 'isNewest', (isNewest) => {
      return function isNewestMostly(key, offset) {
        return isNewest.call(this, key, offset) && world.random() >= 0.05
      }
    })
  },
  /** After a change of leader, consumers read the records of aborted transactions. */
  'followers do not note what was aborted': () => {
    const followers = new WeakSet<PartitionLog>()
    replace(PartitionLog.prototype, 'appendAsFollower', (append) => {
      return function appendAndNote(records) {
        followers.add(this)
        return append.call(this, records)
      }
    })
    replace(PartitionLog.prototype, 'abortedTransactions', (aborted) => {
      return function abortedUnlessFollowed(from, upTo) {
        return followers.has(this) ? [] : aborted.call(this, from, upTo)
      }
    })
  },
  /** The second follower gets other bytes than the first. */
  'memory is used again while it is needed': ({ world }) => {
    replace(RecentBatches.prototype, 'find', (find) => {
      return function findAndSpoil(log, offset, end) {
        const batch = find.call(this, log, offset, end)
        if (batch !== undefined && world.random() < 0.05)
          batch.buffer[batch.position + batch.sizeBytes - 1]! ^= 1
        return batch
      }
    })
  },
  /** A follower that has records which its leader lacks cannot replicate any further. */
  'logs are not cut back': () => {
    replace(PartitionLog.prototype, 'truncateTo', () => () => Promise.resolve())
  },
  /** Brokers treat the topic as deleted, although no client has deleted it. */
  'the quorum loses a topic': ({ quorum, world }) => {
    world.after(3_000, () => {
      quorum.commit({ conditions: [], changes: [{ key: topicKey('steady'), value: null }] })
    })
  },
}
