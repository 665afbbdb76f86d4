/** Describes the mirror. */
import { checkTopicConfigs } from '../../../broker/config/topic-config.ts'
import { MIRROR_PORT, SOURCE_KEY, STATE_KEY } from '../../../common/mirror.ts'
import { bytesOf, durationOf } from '../../../common/units.ts'
import { companion } from './companion.ts'

/** mirror/settings.ts has the defaults. */
export interface MirrorSettings {
  /** The file with Java's client settings for the source. The path stays as it was written, so it is the same in each checkout. */
  readonly from: string
  readonly topics?: readonly string[]
  readonly excludeTopics?: readonly string[]
  readonly groups?: readonly string[]
  readonly excludeGroups?: readonly string[]
  readonly acls?: boolean
  readonly topicSettings?: Readonly<Record<string, string | number | boolean>>
  /** As "24h". */
  readonly delay?: string
  /** As "50MiB/s". */
  readonly maxRate?: string
  readonly port?: number
  readonly memoryMiB?: number
}

export interface DesiredMirror extends MirrorSettings {
  readonly port: number
  readonly memoryMiB: number
}

export const MIRROR = companion({
  name: 'mirror',
  title: 'the mirror',
  atStake: 'the mirror',
  program: 'mirror/main.ts',
  settingsFile: 'mirror.properties',
  keys: { mirror: { from: 'old.properties' } },
  restart: 'at once',
  state: 'disposable',
  inBundle: ['log'],
  secrets: { sources: 'mirror-source' },
  desired: ({ mirror }): DesiredMirror | undefined =>
    mirror && { port: MIRROR_PORT, memoryMiB: 512, ...mirror },
  memoryMiB: ({ memoryMiB }) => memoryMiB,
  ports: ({ port }) => [
    { name: 'mirror', port, use: "the mirror's status", key: ['mirror', 'port'], openTo: 'nobody' },
  ],
  healthPort: ({ port }) => port,
  check({ mirror, topics = {} }, report) {
    for (const key of [SOURCE_KEY, STATE_KEY]) {
      const message = 'only the mirror sets this; leave it out'
      if (key in (mirror?.topicSettings ?? {})) report(['mirror', 'topicSettings', key], message)
      for (const [name, { settings = {} }] of Object.entries(topics))
        if (key in settings) report(['topics', name, 'settings', key], message)
    }
    if (mirror === undefined) return
    const { from, delay, maxRate, topicSettings = {} } = mirror
    if (/\n|bootstrap\.servers|:\d+$/.test(from))
      report(['mirror', 'from'], 'must be the path of a file that has the line bootstrap.servers=HOST:PORT')
    for (const list of ['topics', 'excludeTopics', 'groups', 'excludeGroups'] as const)
      for (const [index, problem] of (mirror[list] ?? []).map(patternProblem).entries())
        if (problem !== undefined) report(['mirror', list, index], problem)
    if (delay !== undefined && durationOf(delay) === undefined)
      report(['mirror', 'delay'], `"${delay}" is not a time such as 0s, 30m or 24h`)
    if (maxRate !== undefined && !rateOf(maxRate))
      report(['mirror', 'maxRate'], `"${maxRate}" is not a rate such as 50MiB/s`)
    for (const [key, value] of Object.entries(topicSettings)) {
      try {
        checkTopicConfigs([[key, String(value)]])
      } catch (error) {
        report(['mirror', 'topicSettings', key], (error as Error).message)
      }
    }
  },
})

export function patternProblem(pattern: string): string | undefined {
  const problem = `${JSON.stringify(pattern)} is not a regular expression for whole names, such as orders, 'shop-.*' or '.*'`
  try {
    RegExp(pattern)
    return /^\P{Cc}+$/u.test(pattern) ? undefined : problem
  } catch {
    return problem
  }
}

/** The keys of mirror.properties that follow from cluster.yaml. */
export function mirrorKeys(settings: Omit<MirrorSettings, 'from'>): [string, string][] {
  const { delay, maxRate, topicSettings = {} } = settings
  return Object.entries({
    topics: settings.topics?.join('\n'),
    'topics.exclude': settings.excludeTopics?.join('\n'),
    groups: settings.groups?.join('\n'),
    'groups.exclude': settings.excludeGroups?.join('\n'),
    acls: settings.acls,
    'delay.ms': delay && durationOf(delay),
    'max.bytes.per.second': maxRate && rateOf(maxRate),
    ...Object.fromEntries(Object.entries(topicSettings).map(([key, value]) => [`topic.${key}`, value])),
  }).flatMap(([key, value]) => (value === undefined ? [] : [[key, String(value)]]))
}

function rateOf(text: string): number | undefined {
  return text.endsWith('/s') ? bytesOf(text.slice(0, -2)) : undefined
}
