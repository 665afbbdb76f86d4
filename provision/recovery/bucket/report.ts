/** What the bucket has, and what a restore has done, for `--json` and in words. */
import type { OpenTransaction } from '../../../broker/bucket/restore/download.ts'
import type { LoweredOffset } from '../../../broker/bucket/restore/group-offsets.ts'
import type { StoredTopic } from '../../../broker/bucket/restore/survey.ts'
import { formatBytes } from '../../../common/units.ts'
import { counted, firstLines } from '../../../common/runtime/words.ts'
import { ageText } from '../../../diagnosis/words.ts'
import { isChangelog } from '../../../mirror/application-topics.ts'
import { ProvisionError } from '../../operator/provision-error.ts'
import { formatTable } from '../../operator/table.ts'
import { type PlannedTopic, sumOf } from './planned-topic.ts'
import type { Consent } from './site.ts'
import { riskLine } from '../../apply/risks.ts'
import { KEPT_TITLE, type SettingsReport } from '../restored-settings.ts'
import type { MomentFindings } from './moment.ts'

const LISTED = 30

export interface TopicSummary {
  readonly name: string
  readonly id: string
  readonly partitions: number
  /** The span of the offsets. A compacted topic has fewer records. */
  readonly offsets: number
  readonly sizeBytes: number
  readonly deletedAt?: string
}

export interface Findings extends Partial<SettingsReport>, Partial<MomentFindings> {
  readonly topics: readonly TopicSummary[]
  readonly losses: readonly string[]
  readonly remarks: readonly string[]
}

export interface Corrections {
  readonly aborted: readonly (OpenTransaction & { readonly topic: string; readonly partition: number })[]
  readonly lowered: readonly LoweredOffset[]
}

export function summaryOf({ name, id, partitions, stored }: PlannedTopic): TopicSummary {
  return {
    name,
    id,
    partitions,
    offsets: offsetsIn(stored),
    sizeBytes: sumOf(stored.partitions, ({ sizeBytes }) => sizeBytes),
    ...(stored.deletedMs !== undefined && { deletedAt: new Date(stored.deletedMs).toISOString() }),
  }
}

export function offsetsIn({ partitions }: StoredTopic): number {
  return sumOf(partitions, ({ startOffset, endOffset }) => endOffset - startOffset)
}

export function topicsTable(topics: readonly TopicSummary[]): string {
  const deleted = topics.some(({ deletedAt }) => deletedAt !== undefined)
  return formatTable([
    ['topic', 'id', 'partitions', 'offsets', 'size', ...(deleted ? ['deleted'] : [])],
    ...topics.map(({ name, id, partitions, offsets, sizeBytes, deletedAt = '-' }) =>
      [name, id, partitions, offsets, formatBytes(sizeBytes), ...(deleted ? [deletedAt] : [])].map(String),
    ),
  ])
}

/** Empty without lines. */
export function section(title: string, lines: readonly string[]): string {
  return lines.length === 0 ? '' : [`${title}:`, ...firstLines(lines, LISTED)].join('\n  ')
}

export function paragraphs(...texts: readonly string[]): string {
  return texts.filter((text) => text !== '').join('\n\n')
}

export function timeText(time: string, nowMs: number): string {
  return `${time}, ${ageText(Math.max(0, nowMs - Date.parse(time)))} ago`
}

export function findingsText(found: Findings): string {
  const { topics, losses, remarks, keptSettings = [], risks = [], pointAt, afterPoint = [] } = found
  return paragraphs(
    topics.length === 0 ? '' : topicsTable(topics),
    pointAt ? `All partitions end at the restore point from ${pointAt}.` : '',
    section(
      `Later records, which are not restored (${pointAt ? 'see --with-later' : 'an election or a restore happened in between; they need a later --at'})`,
      afterPoint.map(({ topic, offsets }) => `${topic}: ${counted(offsets, 'offset')}`),
    ),
    section('LOST', losses),
    section(KEPT_TITLE, keptSettings),
    section('Review these changes carefully', risks.map(riskLine)),
    section('Note', remarks),
  )
}

/** For the end of a restore. The operator has seen the table before it began. */
export function resultText(found: Findings): string {
  const { topics } = found
  const [offsets, bytes] = [sumOf(topics, (one) => one.offsets), sumOf(topics, (one) => one.sizeBytes)]
  return paragraphs(
    `Restored ${topics.length === 1 ? 'one topic' : `${topics.length} topics`}, with ${offsets} offsets and ${formatBytes(bytes)}.`,
    findingsText({ ...found, topics: [] }),
  )
}

export function changelogsIn({ topics }: Pick<Findings, 'topics'>): string[] {
  return topics.map(({ name }) => name).filter(isChangelog)
}

/** An application's local state may be newer than its restored changelog. */
export function localStateText(changelogs: readonly string[]): string {
  if (changelogs.length === 0) return ''
  return [
    section(
      'DELETE THE LOCAL STATE of the applications with these changelogs, on each instance, before you start them',
      changelogs,
    ),
    'It may include records that were not restored. Kafka Streams (state.dir) would compute wrong results, and Quix Streams (state_dir) may not start.',
    'brokerkit/streams rebuilds its state by itself. Without exactly-once, an application may count its last records twice, as after a crash.',
  ].join('\n')
}

export function correctionsText({ aborted, lowered }: Corrections): string {
  return paragraphs(
    section(
      'Aborted transactions that were open',
      aborted.map(
        (each) =>
          `${each.topic}-${each.partition}: producer ${each.producerId}, from offset ${each.firstOffset} on`,
      ),
    ),
    section(
      'Group offsets that were beyond the end',
      lowered.map(
        ({ group, topic, partition, from, to }) => `${group}, ${topic}-${partition}: ${from} is now ${to}`,
      ),
    ),
  )
}

export function retentionText({ keepRecords }: Consent): string {
  return keepRecords
    ? 'The records stay until you set retention.ms and retention.bytes again.'
    : 'retention.ms counts from now, except for tiered records. To turn retention off: --keep-records'
}

export function refuseLosses(losses: readonly string[], { acceptLoss }: Pick<Consent, 'acceptLoss'>): void {
  if (acceptLoss || losses.length === 0) return
  throw new ProvisionError(
    paragraphs(
      section('the backup is damaged', losses),
      'Nothing was restored. If the bucket keeps earlier versions of these objects, put them back and run this again. ' +
        'To continue without them: --accept-loss',
    ),
  )
}
