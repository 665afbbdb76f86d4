/**
 * Resolves values of server.properties that are kept elsewhere (KIP-297). `${PROVIDER:KEY}` and
 * `${PROVIDER:PATH:KEY}` stand for an environment variable, a property of a file, or a file in a directory.
 * `config.providers` names the providers, and a provider's class says which of these it reads.
 */
import path from 'node:path'
import { readText, type ValuesOf } from '../runtime/text-file.ts'
import { parseProperties, parsePropertyLines } from './properties-file.ts'

export type Environment = Readonly<Record<string, string | undefined>>

export interface Resolvable {
  readonly value: string
  readonly problem?: string
}

/** What a reference asks for. `param` returns a parameter of the provider. */
interface Wanted {
  readonly path: string
  readonly key: string
  readonly param: (name: string) => string | undefined
  readonly environment: Environment
}

const KINDS: Readonly<Record<string, (wanted: Wanted) => string | undefined>> = {
  EnvVarConfigProvider({ key, param, environment }) {
    const allowed = new RegExp(`^(?:${param('allowlist.pattern') ?? '.*'})$`)
    return allowed.test(key) ? environment[key] : undefined
  },
  FileConfigProvider: (wanted) =>
    parseProperties(textOf(wanted.path, wanted, parsePropertyLines)).get(wanted.key),
  DirectoryConfigProvider: (wanted) => textOf(path.join(wanted.path, wanted.key), wanted),
}

const REFERENCE = /\$\{([^}:]*):(?:([^}]*?):)?([^}]*?)\}/g
const PROVIDERS = 'config.providers'
/** Kafka takes such a value as it is. Then a forgotten provider would turn a reference into a password. */
const IF_NO_REFERENCE =
  'If this text is not a reference, put the value into an environment variable, write ${env:VARIABLE}, and set ' +
  'config.providers=env and config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider'
/** A password may look like a reference by chance, so messages quote no part of the values of these keys. */
const SECRET_KEY = /\.(password|secret|token|key|jaas\.config|certificates|certificate\.chain)$/

/** Replaces references with their values, and removes the providers' own keys. A failure becomes the entry's `problem`. */
export function resolveReferences<Entry extends Resolvable>(
  given: Map<string, Entry>,
  environment: Environment,
): void {
  const own = new Map([...given].filter(([key]) => key === PROVIDERS || key.startsWith(`${PROVIDERS}.`)))
  for (const key of own.keys()) given.delete(key)
  const names = (own.get(PROVIDERS)?.value ?? '').split(',').map((name) => name.trim())
  const resolve = (name: string, wanted: Pick<Wanted, 'path' | 'key'>, isSecret: boolean): string => {
    if (!names.includes(name))
      throw new Error(
        `${PROVIDERS} does not name ${isSecret ? 'the provider in its ${…}' : name}. ${IF_NO_REFERENCE}`,
      )
    const providerClass = own.get(`${PROVIDERS}.${name}.class`)?.value.trim() ?? ''
    const read = KINDS[providerClass.replace('org.apache.kafka.common.config.provider.', '')]
    if (read === undefined)
      throw new Error(
        `${PROVIDERS}.${name}.class=${providerClass} is not one of ${Object.keys(KINDS).join(', ')}`,
      )
    const param = (key: string): string | undefined => own.get(`${PROVIDERS}.${name}.param.${key}`)?.value
    const value = read({ ...wanted, param, environment })
    if (value !== undefined) return value
    const pattern = param('allowlist.pattern')
    throw new Error(
      `${name} has no ${wanted.key}${pattern === undefined ? '' : ` among the names that its allowlist.pattern=${pattern} allows`}`,
    )
  }
  for (const [key, one] of given) {
    try {
      const value = one.value.replaceAll(
        REFERENCE,
        (_, name: string, from: string | undefined, wanted: string) =>
          resolve(name, { path: from ?? '', key: wanted }, SECRET_KEY.test(key)),
      )
      given.set(key, { ...one, value })
    } catch (error) {
      given.set(key, { ...one, problem: (error as Error).message })
    }
  }
}

function textOf(file: string, { param }: Wanted, valuesOf?: ValuesOf): string {
  const allowed = param('allowed.paths')?.split(',') ?? ['/']
  const isAllowed = allowed.some((folder) => !path.relative(folder.trim(), file).startsWith('..'))
  if (!isAllowed) throw new Error(`${file} is not in allowed.paths`)
  return readText(file, valuesOf)
}
