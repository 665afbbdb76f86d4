/** `rebalance` evens out the replicas by bytes, and the preferred leaders, while clients keep working. */
import { InvalidArgumentError, Option } from 'commander'

import { formatBytes } from '../../common/units.ts'
import { counted } from '../../common/runtime/words.ts'
import type { Preview } from '../membership/rebalance/preview.ts'
import type { RebalanceRequest } from '../membership/rebalance/rebalance.ts'
import { EXIT_CODES } from '../operator/outcome.ts'
import type { Progress } from '../operator/progress.ts'
import { requireYes } from '../operator/prompt.ts'
import { UsageError } from '../operator/provision-error.ts'
import {
  DEFAULT_THROTTLE_MIB,
  clusterNameOption,
  nodeOption,
  throttleOption,
  verb,
  type Throttle,
} from './verb.ts'

interface Options extends Throttle {
  readonly preview?: true
  readonly yes?: true
  readonly tolerance?: number
  readonly emptyDisk?: string
  readonly node?: number
}

/** Retention deletes whole segments, so sizes go up and down by a few percent all the time. */
const DEFAULT_TOLERANCE_PERCENT = 10

export const rebalance = verb<Options>({
  name: 'rebalance',
  summary: 'balance data and leaders across nodes, brokers and disks',
  description:
    'Moves replicas until the nodes, the brokers of each node and the data disks of each node hold even shares of the bytes. ' +
    'A larger disk gets a larger share. Then it balances the preferred leaders. Nothing restarts, and clients keep working.\n\n' +
    'The command shows the bytes before and after, and asks before it changes anything. If a run ends early, repeat it. ' +
    'Refused while a broker is down, or while another tool moves replicas.',
  options: [
    new Option('--preview', 'only show what would move, and change nothing').conflicts('yes'),
    new Option('--yes', 'do not ask'),
    throttleOption(),
    new Option(
      '--tolerance <percent>',
      `how much the fullest and the emptiest may differ, in percent of the mean (default: ${DEFAULT_TOLERANCE_PERCENT})`,
    ).argParser(parsePercent),
    new Option('--empty-disk <folder>', 'also move all replicas off this data disk').argParser(parseFolder),
    nodeOption('with --empty-disk: empty the disk only on this node'),
    clusterNameOption(),
  ],
  async hosts({ target, ...place }, options) {
    const request = requestOf(options)
    const { previewOnHosts, rebalanceHosts } = await import('../membership/rebalance/on-hosts.ts')
    const { hasWork, previewText } = await import('../membership/rebalance/preview.ts')
    if (options.preview) {
      const preview = await previewOnHosts(target, place, request)
      const next = hasWork(preview)
        ? '\nNothing was changed. To do it, run this command without --preview.'
        : ''
      return {
        exitCode: EXIT_CODES.done,
        text: `\n${previewText(preview)}${next}`,
        json: { ok: true, preview, changed: 0 },
      }
    }
    const confirm = (preview: Preview) => ask(previewText(preview), options.yes === true, place.progress)
    const { preview, done, removedThrottle } = await rebalanceHosts(target, { ...place, confirm }, request)
    const { replicas, bytes, leaders, skipped } = done
    const changed = replicas + leaders + Number(removedThrottle)
    const lines = [
      !hasWork(preview) && `\n${previewText(preview)}`,
      removedThrottle && 'The throttle of an earlier run is removed.',
      changed === 0
        ? '0 changed'
        : `Moved ${counted(replicas, 'replica')} (${formatBytes(bytes)}) and ${counted(leaders, 'leader')}.`,
      skipped > 0 &&
        `Left out ${counted(skipped, 'move')}, because somebody deleted or reassigned the partition meanwhile. Run this command again.`,
    ]
    return {
      exitCode: EXIT_CODES.done,
      text: lines.filter((line) => line !== false).join('\n'),
      json: { ok: true, preview, moved: { replicas, bytes, leaders }, skipped, removedThrottle, changed },
    }
  },
  local: { instead: 'all its brokers share one disk, so there is nothing to balance' },
})

function requestOf({
  throttle: throttleMiB = DEFAULT_THROTTLE_MIB,
  tolerance: tolerancePercent = DEFAULT_TOLERANCE_PERCENT,
  emptyDisk: folder,
  node,
}: Options): RebalanceRequest {
  if (folder !== undefined) return { throttleMiB, tolerancePercent, emptied: { folder, node } }
  if (node === undefined) return { throttleMiB, tolerancePercent }
  throw new UsageError('--node goes with --empty-disk. Without both, rebalance balances all nodes.')
}

function parsePercent(text: string): number {
  const digits = /^([1-9]\d?|100) ?%?$/.exec(text)?.[1]
  if (digits !== undefined) return Number(digits)
  throw new InvalidArgumentError('A tolerance is a whole number of percent, from 1 to 100.')
}

function parseFolder(text: string): string {
  if (text.startsWith('/') && !text.startsWith('/dev/')) return text
  throw new InvalidArgumentError(
    'A data disk is named by its folder in log.dirs. To list them: rebalance --preview',
  )
}

async function ask(preview: string, yes: boolean, progress: Progress): Promise<void> {
  if (yes) return progress.line(`\n${preview}\n`)
  await requireYes({
    question: `\n${preview}\n\nType yes to continue: `,
    withoutTerminal: `${preview}\nNothing was changed, because there is no terminal to ask on. To do it without being asked, add --yes`,
  })
}
