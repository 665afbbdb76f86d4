/** The share groups in `status`, on hosts and on this machine. */
import { spanText } from '../../diagnosis/group-problems.ts'
import type { QueueStatus } from '../../diagnosis/queue-problems.ts'
import { inLine } from '../../diagnosis/words.ts'
import { formatTable } from '../operator/table.ts'

const SHOWN = 10
const NAME_CHARS = 32

/** The lines begin with an empty one. There are none without share groups. */
export function queueTable(queues: readonly QueueStatus[] = []): string[] {
  if (queues.length === 0) return []
  const rows = queues
    .slice(0, SHOWN)
    .map(({ group, workers, backlog, ageSeconds, deadLetters }) => [
      inLine(group, NAME_CHARS),
      String(workers),
      String(backlog ?? '-'),
      backlog && ageSeconds !== null ? spanText(ageSeconds * 1_000) : '-',
      String(deadLetters),
    ])
  const more = queues.length > SHOWN ? [`and ${queues.length - SHOWN} more queues, which --json lists`] : []
  return ['', formatTable([['queue', 'workers', 'backlog', 'oldest', 'dead letters'], ...rows]), ...more]
}
