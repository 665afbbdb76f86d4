/** Says whether the console has the facts behind a finding. If it has not, the absence of the finding does not end its alert. */
import type { Finding } from '../../diagnosis/finding.ts'
import { LEARNING_MS } from './disk-watch.ts'
import type { GroupWatch } from './group-watch.ts'
import { isCurrent, type Scene } from './node-problems.ts'
import type { NodeReports } from './node-reports.ts'

export function canSee(
  { kind, node: id, about, names }: Finding,
  { picture, nodes, self }: Scene,
  reports: NodeReports,
  groups: GroupWatch,
): boolean {
  const node = nodes.find((one) => one.id === id)
  const hasPicture = isCurrent(picture) && picture.isComplete
  if (id !== null && node === undefined) return hasPicture
  const report = node?.report
  const serves = hasPicture && node?.brokers[0]?.isListed === true && node.brokers[0].silence === null
  switch (kind) {
    case 'no-broker-answers':
      return picture.seenMs !== null || picture.unreachable !== null
    case 'node-cut-off':
      return !reports.isStarting
    case 'console-down':
      return report !== undefined
    case 'unit-restarted':
      return report?.units !== undefined
    case 'extra-broker-restarted':
      return report?.brokers !== undefined
    case 'disk-fills':
      return hasPicture && (node === undefined || serves) && reports.watchedMs >= LEARNING_MS
    case 'quorum-down':
    case 'quorum-member-unwell':
      return hasPicture && picture.quorum !== null
    case 'quorum-without-majority':
      return hasPicture && !reports.isStarting
    case 'quorum-full':
      return !reports.isStarting && nodes.some((one) => one.report?.brokers !== undefined)
    case 'backup-old':
      return report?.backup !== undefined
    case 'topic-key-missing':
      return report?.brokers !== undefined
    case 'certificate-expired':
    case 'certificate-expires':
    case 'authority-expires':
      return self === undefined ? serves && !reports.isStarting : report?.certificates !== undefined
    case 'clock-apart':
      return (
        reports.clocks().size >= nodes.filter(({ quietMs }) => quietMs !== undefined).length &&
        !reports.isStarting
      )
    case 'group-still':
    case 'group-late': {
      // An alert for many groups names only some of them.
      const ids = about === undefined ? (names?.groups ?? []) : [about]
      return hasPicture && ids.every((group) => groups.canSee(kind, picture.groups.get(group)))
    }
    case 'extra-broker-missing':
    case 'broker-silent':
      return node?.brokers[0]?.isListed === true && hasPicture
    default:
      return kind.startsWith('disk-') && node !== undefined ? serves && node.disks.length > 0 : hasPicture
  }
}
