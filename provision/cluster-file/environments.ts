/**
 * Makes several clusters from one cluster.yaml. `environments` has, for each of them, what differs from the rest of the file.
 * Mappings are merged. Everything else is replaced, including whole lists. An environment without its own name is called
 * <name>-<environment>, so that each has its own machines, state and folder. Error messages still show where a value was
 * written: in the environment or in the rest of the file.
 */
import { nearestKey } from '../../common/properties/nearest-key.ts'
import { pathText, type Mistake, type ValuePath, type YamlSource } from './yaml-source.ts'

const SECTION = 'environments'
const NAME = /^[a-z][a-z0-9-]{0,30}$/

type Mapping = Readonly<Record<string, unknown>>

/** Returns the environments of a file, in the order of the file. */
export function environmentsOf({ value }: YamlSource): string[] {
  const section = isMapping(value) ? value[SECTION] : undefined
  return isMapping(section) ? Object.keys(section) : []
}

/**
 * Returns the document of one environment. `environment` must be undefined for a file without environments, whose document is
 * returned unchanged.
 */
export function inEnvironment(source: YamlSource, environment: string | undefined): YamlSource {
  const whole = source.value
  if (!isMapping(whole) || !(SECTION in whole)) {
    return environment === undefined ? source : withMistake(source, [], noneHere(environment))
  }
  const mistakes = sectionMistakes(whole, source)
  if (mistakes.length > 0) return { ...source, value: undefined, mistakes }
  const environments = environmentsOf(source)
  if (environment === undefined) {
    return withMistake(source, [SECTION], `choose one with --environment: ${environments.join(', ')}`)
  }
  if (!environments.includes(environment)) {
    const nearest = nearestKey(environment, environments)
    const hint = nearest === undefined ? environments.join(', ') : `did you mean ${nearest}?`
    return withMistake(source, [SECTION], `there is no ${environment}; ${hint}`)
  }
  return {
    ...source,
    value: merged(whole, environment),
    placeOf: (path) => source.placeOf(written(whole, environment, path)),
    placeOfKey: (path) => source.placeOfKey(written(whole, environment, path)),
  }
}

/** Returns where the text has the value at `path` of an environment's document. `whole` is the document of the whole file. */
export function placeInText(whole: unknown, environment: string | undefined, path: ValuePath): ValuePath {
  return environment !== undefined && isMapping(whole) && isMapping(whole[SECTION])
    ? written(whole, environment, path)
    : path
}

/** Returns the other environments that take their value at `path` from the same place in the text. */
export function othersAt(whole: unknown, environment: string | undefined, path: ValuePath): string[] {
  if (environment === undefined || !isMapping(whole) || !isMapping(whole[SECTION])) return []
  const place = pathText(written(whole, environment, path))
  return Object.keys(whole[SECTION]).filter(
    (other) => other !== environment && pathText(written(whole, other, path)) === place,
  )
}

/** Returns where an environment overrides the value at `path`, or where it would. */
export function placeOfOverride(environment: string, path: readonly string[]): readonly string[] {
  return [SECTION, environment, ...path]
}

/**
 * Returns the mistakes in the `environments` section itself: wrong names, wrong shapes, and two environments with the same
 * cluster name.
 */
function sectionMistakes(whole: Mapping, source: YamlSource): Mistake[] {
  const mistakes: Mistake[] = []
  const report = (path: ValuePath, message: string): void => {
    mistakes.push({ place: source.placeOfKey(path), message: `${pathText(path)}: ${message}` })
  }
  const section = whole[SECTION]
  if (!isMapping(section) || Object.keys(section).length === 0) {
    report(
      [SECTION],
      'is not a mapping of environments, such as staging: { … }; leave it out if there is only one',
    )
    return mistakes
  }
  const names = new Map<unknown, string>()
  for (const [environment, override] of Object.entries(section)) {
    const path = [SECTION, environment]
    if (!NAME.test(environment)) {
      report(
        path,
        'is not a valid name: use at most 31 lower-case letters, digits and hyphens, starting with a letter',
      )
    }
    if (override !== null && !isMapping(override))
      report(path, 'is not a mapping of the keys that differ in this environment')
    else if (override !== null && SECTION in override)
      report([...path, SECTION], 'an environment cannot have this key')
    else {
      const { name } = merged(whole, environment)
      const twin = names.get(name)
      if (twin !== undefined)
        report(path, `has the name ${String(name)}, and so does ${twin}; each needs its own`)
      names.set(name, environment)
    }
  }
  return mistakes
}

function merged(whole: Mapping, environment: string): Mapping {
  const { [SECTION]: section, ...rest } = whole
  const override = (section as Mapping)[environment] ?? {}
  const result = merge(rest, override) as Mapping
  const named = typeof rest['name'] === 'string' && !('name' in (override as Mapping))
  return named ? { ...result, name: `${String(rest['name'])}-${environment}` } : result
}

/** Copies all values, because defaults are later filled into the result. */
function merge(base: unknown, override: unknown): unknown {
  if (!isMapping(base) || !isMapping(override)) return structuredClone(override)
  const result: Record<string, unknown> = structuredClone(base)
  for (const [key, value] of Object.entries(override)) {
    result[key] = key in base ? merge(base[key], value) : structuredClone(value)
  }
  return result
}

/** Returns where the text has the value at `path` of the merged document. */
function written(whole: Mapping, environment: string, path: ValuePath): ValuePath {
  const start = [SECTION, environment]
  let override: unknown = (whole[SECTION] as Mapping)[environment]
  for (const step of path) {
    // A value that is not a mapping has replaced everything below it.
    if (!isMapping(override)) return override === null ? path : [...start, ...path]
    if (!(step in override)) return path
    override = override[step]
  }
  return [...start, ...path]
}

function noneHere(environment: string): string {
  return `has no environments, and ${environment} was asked for; leave --environment out`
}

function withMistake(source: YamlSource, path: ValuePath, message: string): YamlSource {
  const where = path.length === 0 ? 'the file' : pathText(path)
  const place = path.length === 0 ? source.placeOf(path) : source.placeOfKey(path)
  return { ...source, value: undefined, mistakes: [{ place, message: `${where}: ${message}` }] }
}

function isMapping(value: unknown): value is Mapping {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
