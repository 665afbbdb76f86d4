/** `mirror` copies another Kafka into this cluster, and ends that copy. */
import { Argument, InvalidArgumentError, Option } from 'commander'

import { patternProblem } from '../cluster-file/companions/mirror.ts'
import { UsageError } from '../operator/provision-error.ts'
import type { Action, Options } from './mirror-actions.ts'
import { clusterNameOption, verb } from './verb.ts'

const ACTIONS: Readonly<Record<Action, string>> = {
  check: 'show what would be copied, and what it needs; changes nothing',
  start: 'check, and begin the copy; repeat it for a new password',
  status: 'show the lag and the problems',
  verify: 'compare all records of both clusters',
  pause: 'stop copying',
  resume: 'continue after a pause or a problem',
  'cut-over': 'copy the rest, and let clients write here',
  'fail-over': 'let clients write here, although the source is gone',
}

const ONLY_FOR: readonly (readonly [keyof Options, string, readonly Action[]])[] = [
  ['from', '--from', ['check', 'start']],
  ['acceptLoss', '--accept-loss', ['resume']],
  ['keep', '--keep', ['resume']],
  ['recopy', '--recopy', ['resume']],
  ['acceptTopics', '--accept-topics', ['cut-over']],
  ['acceptGroups', '--accept-groups', ['cut-over']],
  ['trimTopics', '--trim-topics', ['cut-over']],
  ['dryRun', '--dry-run', ['cut-over', 'fail-over']],
]

export const mirror = verb<Options>({
  name: 'mirror',
  summary: 'migrate from another Kafka, keeping the offsets',
  description: [
    'Copies the topics of another Kafka with the same offsets. Their settings,\ngroup offsets and ACLs are copied too. The source is only read.\n',
    ...Object.entries(ACTIONS).map(([name, text]) => `  ${name.padEnd(11)}${text}`),
    "\nFor example: mirror start --from old.properties --topics 'orders.*'",
    '\nExit code: 3 if check, status, verify or a dry run finds a problem.',
  ].join('\n'),
  arguments: [new Argument('<action>', 'what to do').choices(Object.keys(ACTIONS))],
  options: [
    new Option('--from <file>', 'check, start: the settings of a Java client for the source'),
    new Option(
      '--topics <patterns>',
      'regular expressions for whole names, with commas between them; start adds them (default: all)',
    ).argParser(parsePatterns),
    new Option('--accept-loss', 'resume: continue without the records that the source has removed'),
    new Option(
      '--keep',
      "resume: refuse the source's deletions and settings that status lists as following later",
    ),
    new Option('--recopy', 'resume: delete the --topics here, and copy them again'),
    new Option(
      '--accept-topics <patterns>',
      'cut-over: accept the reported differences of these topics',
    ).argParser(parsePatterns),
    new Option(
      '--accept-groups <patterns>',
      'cut-over: accept the reported differences of these groups',
    ).argParser(parsePatterns),
    new Option(
      '--trim-topics <patterns>',
      'cut-over: delete the records of these topics that the source has deleted',
    ).argParser(parsePatterns),
    new Option('--dry-run', 'cut-over, fail-over: only show what would happen'),
    new Option('--yes', 'do not ask'),
    clusterNameOption(),
  ],
  async hosts({ target, ...place }, options, words) {
    const action = actionOf(options, words)
    const { act } = await import('./mirror-actions.ts')
    const { withMirrorOnHosts } = await import('../apply/mirror-on-hosts.ts')
    const { wayOutWarnings } = await import('../cluster-file/way-out.ts')
    if (options.from !== undefined && target.clusterFile !== undefined)
      for (const line of wayOutWarnings({ ...target.clusterFile, mirror: { from: options.from } }))
        place.progress.line(`  ${line}`)
    return withMirrorOnHosts(target, place, (site) => act(site, action, options, place.progress))
  },
  async local({ folder, progress }, options, words) {
    const action = actionOf(options, words)
    const { act } = await import('./mirror-actions.ts')
    const { mirrorHere } = await import('../local/mirror-local.ts')
    return act(await mirrorHere(folder, progress), action, options, progress)
  },
})

function actionOf(options: Options, words: readonly string[]): Action {
  const action = words[0] as Action
  for (const [key, flag, actions] of ONLY_FOR)
    if (key in options && !actions.includes(action))
      throw new UsageError(`${flag} is only for mirror ${actions.join(' and ')}. Nothing was changed.`)
  if (options.recopy && (options.acceptLoss || options.keep))
    throw new UsageError(`choose either --recopy or ${options.keep ? '--keep' : '--accept-loss'}`)
  if (options.recopy && options.topics === undefined)
    throw new UsageError('--recopy deletes topics here, so it needs their names: --topics NAME')
  return action
}

/** No topic has a comma in its name. So only a comma in braces belongs to a pattern. */
function parsePatterns(text: string, earlier: readonly string[] = []): string[] {
  const patterns = text.split(/,(?!\d*\})/).map((pattern) => pattern.trim())
  const problem = patterns.map(patternProblem).find(Boolean)
  if (problem !== undefined) throw new InvalidArgumentError(problem)
  return [...earlier, ...patterns]
}
