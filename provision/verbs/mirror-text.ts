/** Puts the mirror's reports into words. A long list shows its most important entries. Names from the source stay on one line. */
import type { LateGroup, MirrorProblem, MirrorStatus } from '../../common/mirror.ts'
import { formatBytes } from '../../common/units.ts'
import { counted, nounFor, shellWord } from '../../common/runtime/words.ts'
import { ageText, inLine } from '../../diagnosis/words.ts'
import type { CheckReport, EndReport, SteerReport, VerifyReport } from '../../mirror/commands/reports.ts'
import { userProblem } from '../cluster-file/cluster-file.ts'
import { formatTable } from '../operator/table.ts'

const SHOWN = 20
const SHOWN_OF_A_KIND = 8
const DEEDS = { pause: 'Paused', resume: 'Resumed', recopy: 'The copy restarts for' }

export function checkText(report: CheckReport): string {
  const { topics, groups, acls, neededBytes, freeBytes, bytesPerSecond, hours } = report
  const isBlind = topics.length === 0 && report.problems.length > 0
  return paragraphs(
    table(
      ['TOPIC', 'PARTITIONS', 'SIZE'],
      topics
        .toSorted((a, b) => b.bytes - a.bytes)
        .map((one) => [one.name, number(one.partitions), formatBytes(one.bytes)]),
    ),
    !isBlind && [
      `To copy: ${counted(topics.length, 'topic')} with ${formatBytes(sum(topics, 'bytes'))}, the offsets of ${counted(groups, 'group')}, and ${counted(acls, 'ACL')}.`,
      `Disk: all replicas need ${formatBytes(neededBytes)}${freeBytes === null ? '' : `, and ${formatBytes(freeBytes)} are free`}.`,
      ...(hours === null || bytesPerSecond === null
        ? []
        : [
            `Time: about ${timeText(hours * 3_600_000)}. A short read at the source got ${formatBytes(bytesPerSecond)}/s.`,
          ]),
    ],
    list('This will not be copied:', report.staysBehind),
    usersText(report.users),
    notes(report),
  )
}

function usersText(users: readonly string[]): string {
  const { plain = [], other = [] } = Object.groupBy(users, (name) =>
    userProblem(name, {}) === undefined ? 'plain' : 'other',
  )
  return paragraphs(
    list(
      'Passwords cannot be copied, so add these users. Their copied ACLs apply. To keep a password, add --password-stdin:',
      plain.map((name) => `npm run provision -- add-user ${shellWord(name)}`),
      Infinity,
    ),
    list(
      'add-user gives no password or certificate to these names. Add users with other names, or let these log in by OAuth:',
      other,
    ),
  )
}

export function statusText(status: MirrorStatus, nowMs = Date.now()): string {
  const { source, sourceSeenAtMs, topics, groups, held, problems } = status
  const troubled = new Set(problems.map(({ topic }) => topic))
  const isEnded = (state: string): boolean => state.endsWith('-over')
  const rankOf = ({ name, state }: (typeof topics)[number]): number =>
    troubled.has(name) ? 0 : isEnded(state) ? 3 : state === 'copying' ? 2 : 1
  const rows = topics
    .toSorted((a, b) => rankOf(a) - rankOf(b) || b.lag - a.lag)
    .map(({ name, state, partitions, lag, lagMs, isFirstCopy }) => [
      name,
      `${state}${troubled.has(name) ? ', PROBLEM' : ''}`,
      number(partitions),
      ...(isEnded(state)
        ? ['', '']
        : [number(lag), isFirstCopy ? 'first copy' : lagMs === 0 ? '' : timeText(lagMs)]),
    ])
  const states = [...Map.groupBy(topics, ({ state }) => state)].map(
    ([state, all]) => `${all.length} ${state}`,
  )
  const open = topics.filter(({ state }) => !isEnded(state))
  return paragraphs(
    table(['TOPIC', 'STATE', 'PARTITIONS', 'LAG', 'BEHIND'], rows),
    [
      `Source: ${inLine(source)}. It ${seenText(sourceSeenAtMs, nowMs)}.`,
      `Topics: ${states.join(', ') || 'none'}.${open.length === 0 ? '' : ` Their lag is ${amount(sum(open, 'lag'), 'offset')}.`}`,
      groups.copiedAtMs === null
        ? 'Groups: no offsets were copied yet.'
        : `Groups: ${number(groups.count)}, with their offsets of ${timeText(nowMs - groups.copiedAtMs)} ago.`,
    ],
    list('Late groups:', groups.late.map(groupLine)),
    list(
      'These changes at the source follow later:',
      held
        .toSorted((a, b) => a.dueAtMs - b.dueAtMs)
        .map(({ what, dueAtMs }) => `in ${timeText(dueAtMs - nowMs)}: ${what}`),
    ),
    held.length > 0 && 'To refuse them: npm run provision -- mirror resume --keep --topics NAME',
    notes(status),
  )
}

export function verifyText(report: VerifyReport): string {
  const { topics, problems } = report
  const lag = sum(topics, 'lag')
  return paragraphs(
    table(
      ['TOPIC', 'COMPARED', 'LAG'],
      topics
        .toSorted((a, b) => b.lag - a.lag || b.records - a.records)
        .map((one) => [one.name, number(one.records), number(one.lag)]),
    ),
    `Compared ${amount(sum(topics, 'records'), 'record')} of ${counted(topics.length, 'topic')}.` +
      (problems.length === 0 && topics.length > 0
        ? ` They are the same in both clusters${report.otherStarts?.length ? ', but one cluster also has older records' : ''}.`
        : '') +
      (lag === 0 ? '' : ` This cluster still lacks ${amount(lag, 'offset')}.`),
    notes(report),
  )
}

export function steerText(name: keyof typeof DEEDS, report: SteerReport): string {
  const { topics } = report
  if (topics.length === 0) return paragraphs('No topic was changed.', notes(report))
  return paragraphs(list(`${DEEDS[name]} ${counted(topics.length, 'topic')}:`, topics), notes(report))
}

export function endText(
  name: 'cut-over' | 'fail-over',
  report: EndReport,
  bootstrap: readonly string[],
  nowMs = Date.now(),
): string {
  const { isDone, topics, groups, doubtfulGroups, aborted, problems } = report
  const refusal =
    !isDone && problems.length > 0 && `The ${name} is NOT done. Fix the problems, and run this again.`
  if (refusal && (name === 'cut-over' || topics.length === 0)) return paragraphs(notes(report), refusal)
  const scope = `${counted(topics.length, 'topic')} and ${counted(groups.length, 'group')}`
  return paragraphs(
    table(
      ['TOPIC', 'OFFSETS NOT HERE'],
      topics.toSorted((a, b) => b.lag - a.lag).map((one) => [one.name, number(one.lag)]),
    ),
    name === 'fail-over' &&
      `The source ${seenText(report.sourceSeenAtMs, nowMs)}. This cluster lacks ${amount(sum(topics, 'lag'), 'known offset')}, and all that the source got later.`,
    // The operator must act on each entry of these two lists.
    list(
      'LOOK AT THESE GROUPS before their consumers start:',
      doubtfulGroups.map(groupLine),
      isDone ? Infinity : SHOWN,
    ),
    list(
      `These open transactions ${isDone ? 'were' : 'would be'} aborted:`,
      aborted.map(
        (one) => `${one.topic}-${one.partition}: producer ${one.producerId}, from offset ${one.firstOffset}`,
      ),
      isDone ? Infinity : SHOWN,
    ),
    notes(report),
    isDone
      ? `The ${name} of ${scope} is done. Restart their clients with\n\n  bootstrap.servers=${bootstrap.join()}\n\n` +
          'All settings for a client: npm run provision -- connect\nTo find clients that still write to the source: npm run provision -- mirror status'
      : refusal || `A ${name} would take ${scope}.`,
  )
}

/** Leaves out the empty ones. A list has the lines of one paragraph. */
export function paragraphs(...all: readonly (string | readonly string[] | false)[]): string {
  return all
    .map((one) => (typeof one === 'object' ? one.join('\n') : one))
    .filter(Boolean)
    .join('\n\n')
}

/** Many problems of one kind must not hide another kind. */
function notes({ remarks, problems }: Pick<MirrorStatus, 'remarks' | 'problems'>): string {
  return paragraphs(
    list('Note:', remarks),
    ...[...Map.groupBy(problems, ({ kind }) => kind).values()].map(problemLines),
  )
}

function problemLines(problems: readonly MirrorProblem[]): string[] {
  const byRemedy = Map.groupBy(problems.slice(0, SHOWN_OF_A_KIND), ({ remedy }) => remedy)
  return [
    ...[...byRemedy].flatMap(([remedy, alike]) => [
      ...alike.map(({ what }) => `PROBLEM: ${inLine(what)}`),
      `  ${inLine(remedy)}`,
    ]),
    ...more(problems.length - SHOWN_OF_A_KIND),
  ]
}

function table(titles: readonly string[], rows: readonly (readonly string[])[]): string[] {
  if (rows.length === 0) return []
  return [
    formatTable([titles, ...rows.slice(0, SHOWN).map((row) => row.map((cell) => inLine(cell)))]),
    ...more(rows.length - SHOWN),
  ]
}

function list(title: string, lines: readonly string[], most = SHOWN): string[] {
  if (lines.length === 0) return []
  return [
    title,
    ...[...lines.slice(0, most), ...more(lines.length - most)].map((line) => `  ${inLine(line)}`),
  ]
}

function more(count: number): string[] {
  return count > 0 ? [`… and ${number(count)} more. --json lists all.`] : []
}

function groupLine({ group, why }: LateGroup): string {
  return `The group ${group} ${why}`
}

function seenText(atMs: number | null, nowMs: number): string {
  return atMs === null ? 'has never answered' : `last answered ${timeText(nowMs - atMs)} ago`
}

function timeText(ms: number): string {
  return ms < 120_000 ? `${Math.max(0, Math.ceil(ms / 1000))} s` : ageText(ms)
}

function amount(count: number, thing: string): string {
  return `${number(count)} ${nounFor(count, thing)}`
}

function number(value: number): string {
  return value.toLocaleString('en-US')
}

function sum<Key extends string>(all: readonly Readonly<Record<Key, number>>[], key: Key): number {
  return all.reduce((total, one) => total + one[key], 0)
}
