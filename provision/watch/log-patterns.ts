/**
 * Patterns that recognize known problems in the output of the services and of systemd. The first pattern that matches a line
 * counts.
 */
import { BROKER_UNIT, QUORUM_UNIT, type Unit } from '../commands/host-layout.ts'
import type { ProblemKind } from '../../diagnosis/known-problems.ts'

export interface LogPattern {
  readonly kind: ProblemKind
  readonly pattern: RegExp
  /** The only unit whose output has this meaning. By default, both. */
  readonly unit?: Unit
}

export const LOG_PATTERNS: readonly LogPattern[] = [
  { kind: 'out-of-memory', pattern: /killed by the OOM killer|Failed with result 'oom-kill'/ },
  { kind: 'heap-exhausted', pattern: /JavaScript heap out of memory|Reached heap limit/, unit: BROKER_UNIT },
  { kind: 'broker-hung', pattern: /Watchdog timeout/, unit: BROKER_UNIT },
  { kind: 'files-exhausted', pattern: /EMFILE|too many open files/i },
  { kind: 'disk-full', pattern: /ENOSPC|no space left on device/i },
  { kind: 'disk-below-reserve', pattern: /free space is below the reserve/, unit: BROKER_UNIT },
  { kind: 'disk-failing', pattern: /EIO: |input\/output error|EROFS|read-only file system/i },
  // A broker that names the runbook reports that damage as `records-damaged`.
  {
    kind: 'disk-damages',
    pattern: /(?:damaged batch(?! that is whole)|batch is damaged)(?!.*damaged-records\.md)/,
    unit: BROKER_UNIT,
  },
  { kind: 'certificate-missing', pattern: /\/kafka\/config\/certificates\/.*(?:no such file|ENOENT)/i },
  {
    kind: 'keystore-unreadable',
    pattern:
      /ssl\.(?:key|trust)store\.\S+ cannot be used|keystore and truststore would refuse|refuses the keystore/,
    unit: BROKER_UNIT,
  },
  {
    kind: 'oauth-keys-unreachable',
    pattern: /cannot fetch the keys at sasl\.oauthbearer/,
    unit: BROKER_UNIT,
  },
  {
    kind: 'file-unreadable',
    pattern: /\/kafka\/config\/\S+: permission denied|permission denied, open '\S+\/kafka\/config\//i,
  },
  { kind: 'settings-damaged', pattern: /^sha256sum: .*No such file|^failed to verify flags: / },
  { kind: 'port-taken', pattern: /EADDRINUSE|address already in use/i },
  // A broker starts with a setting that it only ignores.
  {
    kind: 'wrong-setting',
    pattern: /^(?!.*"msg":"setting ignored").*server\.properties(?::\d+)?: |^metrics\.listener: /,
    unit: BROKER_UNIT,
  },
  { kind: 'address-missing', pattern: /EADDRNOTAVAIL|cannot assign requested address/i },
  {
    kind: 'certificate-expired',
    pattern: /certificate has expired|CERT_HAS_EXPIRED|certificate is not yet valid/i,
  },
  { kind: 'clock-jumped', pattern: /the clock has jumped ahead/, unit: BROKER_UNIT },
  { kind: 'kafka-directory', pattern: /is a log directory of Apache Kafka/, unit: BROKER_UNIT },
  { kind: 'wrong-meta-properties', pattern: /recover-meta --node/, unit: BROKER_UNIT },
  // etcd gives no error code. In the broker's log, these words may be the answer of a key service.
  { kind: 'permission-denied', pattern: /permission denied/i, unit: QUORUM_UNIT },
  // SQLite prints the last text if it cannot open the lock of a log directory.
  {
    kind: 'permission-denied',
    pattern: /EACCES|\/home\/kafka\S*: permission denied|unable to open database file/i,
  },
  {
    kind: 'quorum-reset',
    pattern: /has lost the metadata of this cluster|holds the metadata of another cluster|knows no cluster/,
  },
  { kind: 'quorum-went-back', pattern: /went back to an earlier state/, unit: BROKER_UNIT },
  { kind: 'quorum-mixed', pattern: /cluster ID mismatch|members of different etcd clusters/i },
  { kind: 'quorum-full', pattern: /database space exceeded|metadata quorum is full/ },
  {
    kind: 'quorum-corrupt',
    pattern: /crc mismatch|found data inconsistency|compaction hash mismatch|alarm:CORRUPT/i,
    unit: QUORUM_UNIT,
  },
  // Brokers log this, too, because members send it to them.
  { kind: 'quorum-corrupt', pattern: /etcdserver: corrupt cluster/ },
  {
    kind: 'quorum-slow',
    pattern:
      /slow fdatasync|apply request took too long|failed to send out heartbeat on time|disk is likely too slow/,
    unit: QUORUM_UNIT,
  },
  { kind: 'quorum-slow', pattern: /metadata quorum took long to answer/, unit: BROKER_UNIT },
  { kind: 'unclean-election', pattern: /elected leaders that were not in sync/, unit: BROKER_UNIT },
]

export function kindOf(unit: Unit, text: string): ProblemKind | undefined {
  return LOG_PATTERNS.find((row) => (row.unit ?? unit) === unit && row.pattern.test(text))?.kind
}
