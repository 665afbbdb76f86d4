/** The actions of the verb `mirror`. They are the same on hosts and on this machine. */
import { existsSync } from 'node:fs'
import path from 'node:path'

import type { Command, Reports } from '../../mirror/commands/reports.ts'
import type { Mirror, MirrorSite } from '../apply/mirror-site.ts'
import { mayBeCommitted } from '../cluster-file/git.ts'
import { EXIT_CODES, type ExitCode, type Outcome } from '../operator/outcome.ts'
import type { Progress } from '../operator/progress.ts'
import { ProvisionError, UsageError } from '../operator/provision-error.ts'
import { askFor } from '../recovery/ask.ts'
import { readSource, sourceFileOf } from '../secrets/mirror-source.ts'
import { sharedKeys } from '../steps/companions/mirror.ts'
import { checkText, endText, paragraphs, statusText, steerText, verifyText } from './mirror-text.ts'
import { quote } from '../commands/shell.ts'

export type Action = keyof Reports | 'start'

export interface Options extends Omit<Command, 'name'> {
  readonly from?: string
  readonly yes?: boolean
}

const NOT_CONFIRMED: Outcome = {
  exitCode: EXIT_CODES.failed,
  text: '0 changed: you did not confirm.',
  json: { ok: false, error: 'not confirmed' },
}

/** Throws ProvisionError and UsageError. */
export async function act(
  site: MirrorSite,
  name: Action,
  options: Options,
  progress: Progress,
): Promise<Outcome> {
  if (name === 'check') return check(site, options)
  if (name === 'start') return start(site, options)
  // A restored cluster may have mirrored topics, and no mirror.
  if (site.installed === undefined && name !== 'fail-over')
    throw new ProvisionError(
      `this cluster runs no mirror. To start one: npm run provision -- mirror start${site.written ? '' : ' --from FILE'}`,
    )
  const { topics, acceptLoss, keep, recopy, dryRun } = options
  if (name === 'status') return outcome(await run(site, { name, topics }), statusText, EXIT_CODES.unwell)
  if (name === 'verify') return outcome(await run(site, { name, topics }), verifyText, EXIT_CODES.unwell)
  if (!(await isConfirmed(site, name, options, progress))) return NOT_CONFIRMED
  if (name === 'pause' || name === 'resume')
    return outcome(
      await run(site, { name, topics, acceptLoss, keep, recopy }),
      (report) => steerText(recopy ? 'recopy' : name, report),
      EXIT_CODES.failed,
    )
  const { acceptTopics, acceptGroups, trimTopics } = options
  const ended = await run(site, { name, topics, dryRun, acceptTopics, acceptGroups, trimTopics })
  return outcome(
    ended,
    (report) => endText(name, report, site.bootstrap),
    dryRun ? EXIT_CODES.unwell : EXIT_CODES.failed,
    { bootstrap: site.bootstrap },
  )
}

async function check(site: MirrorSite, { from, topics }: Options): Promise<Outcome> {
  const report = await run(site, { name: 'check' }, await meant(site, from, topics))
  const words = [...(from ? ['--from', from] : []), ...(topics ? ['--topics', topics.join()] : [])]
  const next = [
    'No problem was found. To begin the copy: npm run provision -- mirror start',
    ...words.map(quote),
  ].join(' ')
  return outcome(
    report,
    () => paragraphs(checkText(report), report.problems.length === 0 && next),
    EXIT_CODES.unwell,
  )
}

async function start(site: MirrorSite, { from, topics }: Options): Promise<Outcome> {
  const { written, installed } = site
  if (topics && installed && written && written.topics === undefined)
    throw new ProvisionError(
      `--topics adds topics, but the mirror copies all of them already. To copy fewer, set mirror.topics in ${site.file}`,
    )
  const mirror = await meant(site, from, topics && [...new Set([...(written?.topics ?? []), ...topics])])
  const report = await run(site, { name: 'check' }, mirror)
  // A problem of one topic or of this cluster must not keep a running mirror from getting a new password.
  const isRenewal =
    installed !== undefined && mirror.settings.topics?.join() === installed.settings.topics?.join()
  if (
    report.problems.some(
      ({ topic, kind }) =>
        !isRenewal || (topic === undefined && kind !== 'refused') || kind === 'wrong-source',
    )
  )
    return outcome(
      report,
      () => paragraphs(checkText(report), 'Nothing was changed. Fix the problems, and run this again.'),
      EXIT_CODES.failed,
    )
  const remarks = [...(await site.install(mirror))]
  const file = sourceFileOf(mirror.settings.from, site.file)
  if (/^(sasl\.jaas\.config|ssl\.keystore\.key)=/m.test(mirror.source) && (await mayBeCommitted(file)))
    remarks.push(
      `git does not ignore ${file}. If it has a password or a key, add it to .gitignore, or delete it. The mirror has a copy.`,
    )
  return {
    exitCode: EXIT_CODES.done,
    text: paragraphs(
      checkText(report),
      remarks,
      'The mirror runs. To see its progress: npm run provision -- mirror status',
    ),
    json: { ok: true, ...report, remarks: [...report.remarks, ...remarks] },
  }
}

/** The mirror of the cluster's file, with what the command line changes. */
async function meant(
  { file, written, installed }: MirrorSite,
  given: string | undefined,
  topics: Options['topics'],
): Promise<Mirror> {
  const isWritten =
    given === undefined || (written && sourceFileOf(written.from, file) === path.resolve(given))
  const from = isWritten ? written?.from : pathFrom(path.dirname(file), given)
  if (from === undefined)
    throw new UsageError(
      '--from FILE is missing. That file has the settings of a Java client for the source, at least bootstrap.servers=HOST:PORT',
    )
  const sourceFile = sourceFileOf(from, file)
  const isKept = given === undefined && installed?.settings.from === from && !existsSync(sourceFile)
  return {
    settings: { ...written, from, ...(topics && { topics }) },
    source: isKept ? installed.source : await readSource(sourceFile),
  }
}

function pathFrom(folder: string, file: string): string {
  const relative = path.relative(folder, file)
  return relative.startsWith('..') ? path.resolve(file) : relative
}

/** Shows what is at stake before a command that loses records. */
async function isConfirmed(
  site: MirrorSite,
  name: Action,
  { topics, acceptLoss, recopy, dryRun, yes }: Options,
  progress: Progress,
): Promise<boolean> {
  if (yes || dryRun) return true
  const ask = (found: string, action: string): Promise<boolean> =>
    askFor({ found, action, word: site.cluster }, progress, { yes: false })
  if (name === 'fail-over') {
    const report = await run(site, { name, topics, dryRun: true })
    const found = endText(name, report, site.bootstrap)
    if (report.topics.length === 0) throw new ProvisionError(found)
    return ask(found, 'end the copy of these topics for good, without the records that have not arrived')
  }
  if (!acceptLoss && !recopy) return true
  return ask(
    statusText(await run(site, { name: 'status', topics })),
    recopy
      ? 'DELETE these topics here with the offsets of their groups, and copy what the source still has'
      : 'continue without the records that the source has removed, and abort the transactions that they belong to',
  )
}

async function run<Name extends keyof Reports>(
  site: MirrorSite,
  command: Command<Name>,
  mirror = site.installed,
): Promise<Reports[Name]> {
  const answer = await site.call(
    { keys: mirror ? sharedKeys(mirror.settings, mirror.source) : [], command },
    deedOf(command),
  )
  if ('report' in answer) return answer.report
  throw new ProvisionError(answer.failure)
}

function deedOf({
  name,
  topics,
  acceptLoss,
  keep,
  recopy,
  dryRun,
  acceptTopics,
  acceptGroups,
  trimTopics,
}: Command): string | undefined {
  if (dryRun || ['check', 'status', 'verify'].includes(name)) return undefined
  return [
    name,
    acceptLoss && '--accept-loss',
    keep && '--keep',
    recopy && '--recopy',
    acceptTopics && `--accept-topics ${acceptTopics.join()}`,
    acceptGroups && `--accept-groups ${acceptGroups.join()}`,
    trimTopics && `--trim-topics ${trimTopics.join()}`,
    'of',
    topics?.join() ?? 'all topics',
  ]
    .filter(Boolean)
    .join(' ')
}

function outcome<Report extends Reports[keyof Reports]>(
  report: Report,
  textOf: (report: Report) => string,
  withProblems: ExitCode,
  more: object = {},
): Outcome {
  const ok = report.problems.length === 0
  return {
    exitCode: ok ? EXIT_CODES.done : withProblems,
    text: textOf(report),
    json: { ok, ...report, ...more },
  }
}
