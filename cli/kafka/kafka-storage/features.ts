/** The releases and feature levels of Apache Kafka. The broker serves the same whatever they are, but scripts name them. */
import { wantsJson } from '../../connect.ts'
import { ToolError, UsageError } from '../../failures.ts'
import type { Given } from '../../options.ts'
import type { Terminal } from '../../tool.ts'
import { Refusal } from './refusal.ts'

export const METADATA = 'metadata.version'
/** The names of the levels of `metadata.version`, from FIRST_LEVEL on. The last one is not released yet. */
const RELEASES = (
  '3.3-IV3 3.4-IV0 3.5-IV0 3.5-IV1 3.5-IV2 3.6-IV0 3.6-IV1 3.6-IV2 3.7-IV0 3.7-IV1 3.7-IV2 3.7-IV3 3.7-IV4 3.8-IV0 ' +
  '3.9-IV0 4.0-IV0 4.0-IV1 4.0-IV2 4.0-IV3 4.1-IV0 4.1-IV1 4.2-IV0 4.2-IV1 4.3-IV0 4.4-IV0'
).split(' ')
const STABLE_RELEASES = RELEASES.slice(0, -1)
const FIRST_LEVEL = 7

interface Feature {
  readonly highest: number
  /** From this release on, the highest level is the default. */
  readonly since: string
  /** Levels above 0 need this release. */
  readonly needs?: string
}

const FEATURES = new Map<string, Feature>([
  ['kraft.version', { highest: 1, since: '3.9-IV0' }],
  ['transaction.version', { highest: 2, since: '4.0-IV2' }],
  ['group.version', { highest: 1, since: '4.0-IV0' }],
  ['eligible.leader.replicas.version', { highest: 1, since: '4.1-IV0', needs: '4.0-IV1' }],
  ['share.version', { highest: 1, since: '4.2-IV0' }],
  ['streams.version', { highest: 1, since: '4.2-IV1' }],
])

export const levelOf = (release: string): number => FIRST_LEVEL + RELEASES.indexOf(release)

/** `3.7` and `3.7.1` stand for the last version of 3.7. */
function releaseCalled(name: string, known: readonly string[]): string {
  const short = name.split('.').slice(0, 2).join('.')
  const release = known.findLast((one) => one === short || one.startsWith(`${short}-`))
  if (release !== undefined) return release
  throw new Refusal(`Unknown ${METADATA} '${name}'. Supported ${METADATA} are: ${known.join(', ')}`)
}

function releaseAt(level: number): string {
  const release = releaseOf(level)
  if (release === undefined) throw new Refusal(`Unknown ${METADATA} ${level}`)
  return release
}

function defaultsOf(release: string): Map<string, number> {
  const level = levelOf(release)
  return new Map(
    Array.from(FEATURES, ([name, { highest, since }]) => [name, level < levelOf(since) ? 0 : highest]),
  )
}

/** Undefined for a level of `metadata.version` that Kafka 4.3 does not know. */
export function releaseOf(level: number): string | undefined {
  return RELEASES[level - FIRST_LEVEL]
}

/** The levels that a new cluster of this release has, with that of `metadata.version`. */
export function levelsOf(name: string): Map<string, number> {
  const release = releaseCalled(name, RELEASES)
  return new Map([[METADATA, levelOf(release)], ...defaultsOf(release)])
}

function askedLevels(given: Given): [string, number][] {
  return given.all('feature').map((text) => {
    const [name = '', level] = text.split('=').map((part) => part.trim())
    if (level === undefined)
      throw new Refusal(
        `Invalid feature format: ${text}. Expected format: 'feature=version' (e.g. 'group.version=1')`,
      )
    if (!/^\d+$/.test(level)) throw new Refusal(`Invalid version format: ${level} for feature ${name}`)
    return [name, Number(level)]
  })
}

/** Checks `--release-version` and `--feature`. It returns the levels as Kafka's `format` lists them. */
export function featuresToFormat(given: Given): { release: string; levels: [string, number][] } {
  const asked = new Map(askedLevels(given))
  const [named, level] = [given.text('release-version'), asked.get(METADATA)]
  if (named !== undefined && level !== undefined)
    throw new Refusal(`Use --release-version instead of --feature ${METADATA}=X to avoid ambiguity.`)
  const wanted = named ?? (level === undefined ? STABLE_RELEASES.at(-1)! : releaseAt(level))
  const release = releaseCalled(wanted, STABLE_RELEASES)
  asked.delete(METADATA)
  const names = [...FEATURES.keys()].toSorted()
  for (const [name, askedLevel] of asked) {
    const feature = FEATURES.get(name)
    if (feature === undefined)
      throw new Refusal(`Unsupported feature: ${name}. Supported features are: ${names.join(', ')}`)
    if (askedLevel > feature.highest)
      throw new ToolError(`No feature:${name} with feature level ${askedLevel}`)
  }
  const all = new Map([...defaultsOf(release), ...asked])
  const listed = names.filter((name) => name !== 'kraft.version' && all.get(name)! > 0)
  return {
    release,
    levels: [[METADATA, levelOf(release)], ...listed.map((name): [string, number] => [name, all.get(name)!])],
  }
}

export function printVersionMapping(given: Given, terminal: Terminal): void {
  const name = given.text('release-version') ?? STABLE_RELEASES.at(-1)!
  const release = releaseCalled(name, RELEASES)
  const defaults = defaultsOf(release)
  if (wantsJson(given))
    return terminal.json({
      release,
      features: { [METADATA]: levelOf(release), ...Object.fromEntries(defaults) },
    })
  terminal.out(`${METADATA}=${levelOf(release)} (${name})`)
  for (const [feature, level] of defaults) terminal.out(`${feature}=${level}`)
}

export function printDependencies(given: Given, terminal: Terminal): void {
  if (!given.has('feature')) throw new UsageError('argument --feature/-f is required')
  const asked = askedLevels(given)
  if (wantsJson(given)) {
    const described = asked.map(([feature, level]) => {
      const needs = neededRelease(feature, level)
      return { feature, level, requires: needs === undefined ? {} : { [METADATA]: levelOf(needs) } }
    })
    return terminal.json(described)
  }
  for (const [name, level] of asked) {
    const needs = neededRelease(name, level)
    const feature = name === METADATA ? `${name}=${level} (${releaseAt(level)})` : `${name}=${level}`
    if (needs === undefined) terminal.out(`${feature} has no dependencies.`)
    else terminal.out(`${feature} requires:\n    ${METADATA}=${levelOf(needs)} (${needs})`)
  }
}

/** Throws a Refusal if there is no such level. */
function neededRelease(name: string, level: number): string | undefined {
  if (name === METADATA) return void releaseAt(level)
  const feature = FEATURES.get(name)
  if (feature === undefined) throw new Refusal(`Unknown feature: ${name}`)
  if (level > feature.highest)
    throw new Refusal(`Feature level ${level} is not supported for feature ${name}`)
  return level === 0 ? undefined : feature.needs
}
