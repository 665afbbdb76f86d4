/** Reads `--settings FILE`, and the file of secrets that it names. Provisioning writes all fields. A person may leave most out. */
import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import path from 'node:path'

import { ConfigError } from '../common/properties/config-error.ts'
import { decodeText } from '../common/runtime/text-file.ts'
import { ROLES } from './api/rights.ts'
import type { ConsoleSecrets, ConsoleSettings, WebSettings } from './settings.ts'

export interface Setup {
  readonly settings: ConsoleSettings
  readonly secrets: ConsoleSecrets
}

export const DEFAULTS = {
  place: 'other',
  visitorsLogIn: false,
  web: {
    host: '127.0.0.1',
    port: 8080,
    path: '/',
    names: [],
    accounts: [],
    allowChanges: false,
    allowExport: true,
  },
  nodes: [],
  managedUsers: [],
  alerts: { channels: {}, rules: {} },
} as const satisfies Partial<ConsoleSettings>

const LEAST_KEY_CHARS = 16

/** For a console without a file of secrets. Its sessions end with its process. */
export function newKey(): string {
  return randomBytes(32).toString('base64url')
}

/** `kafka`, `/kafka` and `/kafka/` all mean `/kafka/`. Undefined if the text is no plain path. */
export function pathOf(text: string): string | undefined {
  const parts = text.split('/').filter(Boolean)
  return parts.every((part) => /^[\w~-][\w.~-]*$/.test(part)) ? ['', ...parts, ''].join('/') : undefined
}

/** Throws a ConfigError. */
export function readSettingsFile(
  file: string,
  variables: Readonly<Record<string, string | undefined>>,
): Setup {
  const given = jsonIn(file) as Partial<ConsoleSettings>
  const beside = (name: string): string =>
    path.resolve(variables['CREDENTIALS_DIRECTORY'] ?? path.dirname(file), name)
  const web: WebSettings = { ...DEFAULTS.web, ...given.web }
  const settings = {
    ...DEFAULTS,
    ...given,
    alerts: { ...DEFAULTS.alerts, ...given.alerts },
    web,
  } as ConsoleSettings
  check(file, settings)
  const { tls } = web
  const files = tls && { tls: { certificateFile: beside(tls.certificateFile), keyFile: beside(tls.keyFile) } }
  return {
    settings: withManaged({
      ...settings,
      stateFolder: path.resolve(path.dirname(file), settings.stateFolder),
      web: { ...web, ...files, path: pathOf(web.path)! },
    }),
    secrets: settings.secretsFile === undefined ? { key: newKey() } : secretsIn(beside(settings.secretsFile)),
  }
}

function withManaged(settings: ConsoleSettings): ConsoleSettings {
  const { managedFile } = settings
  if (managedFile === undefined) return settings
  const listOf = (key: string): PropertyDescriptor => ({
    enumerable: true,
    get(): unknown {
      try {
        const list = (jsonIn(managedFile) as Record<string, unknown>)[key]
        return Array.isArray(list) ? list : []
      } catch {
        // The first run of provisioning writes the file at its end.
        return []
      }
    },
  })
  return Object.defineProperties(settings, {
    managedUsers: listOf('managedUsers'),
    managedTopics: listOf('managedTopics'),
  })
}

function check(file: string, { name, kafka, stateFolder, visitorsLogIn, web }: ConsoleSettings): void {
  const isText = (value: unknown): boolean => typeof value === 'string' && value !== ''
  const isListOf = <T>(list: readonly T[], isRight: (one: T) => boolean): boolean =>
    Array.isArray(list) && list.every((one: T) => one !== null && isRight(one))
  const roles = ROLES.join(', ')
  const rules: [field: string, isRight: boolean, rule: string][] = [
    ['name', isText(name), 'the name of the cluster'],
    ['kafka', isText(kafka?.['bootstrap.servers']), 'an object with "bootstrap.servers"'],
    ['stateFolder', isText(stateFolder), "the path of the console's own folder"],
    ['visitorsLogIn', typeof visitorsLogIn === 'boolean', 'true or false'],
    ['web.host', isText(web.host), 'an address, such as 127.0.0.1'],
    [
      'web.port',
      Number.isInteger(web.port) && web.port >= 0 && web.port < 2 ** 16,
      'a number from 0 to 65535',
    ],
    ['web.path', isText(web.path) && pathOf(web.path) !== undefined, 'a path such as /kafka/'],
    ['web.names', isListOf(web.names, isText), 'a list of names'],
    [
      'web.accounts',
      isListOf(web.accounts, (account) => isText(account.name) && ROLES.includes(account.role)),
      `a list of { "name", "role" }, with one of the roles ${roles}`,
    ],
    ['web.anonymous', web.anonymous === undefined || ROLES.includes(web.anonymous), `one of ${roles}`],
    ['web.allowChanges', typeof web.allowChanges === 'boolean', 'true or false'],
    ['web.allowExport', typeof web.allowExport === 'boolean', 'true or false'],
    ['web.publicUrl', web.publicUrl === undefined || URL.canParse(web.publicUrl), 'a URL'],
    [
      'web.tls',
      web.tls === undefined || (isText(web.tls?.certificateFile) && isText(web.tls.keyFile)),
      'an object with "certificateFile" and "keyFile"',
    ],
  ]
  const wrong = rules.filter(([, isRight]) => !isRight).map(([field, , rule]) => `${field} must be ${rule}.`)
  if (wrong.length > 0) throw new ConfigError(`${file}: ${wrong.join(' ')}`)
}

function secretsIn(file: string): ConsoleSecrets {
  const secrets = { key: newKey(), ...jsonIn(file) }
  if (typeof secrets.key === 'string' && secrets.key.length >= LEAST_KEY_CHARS) return secrets
  throw new ConfigError(`${file}: key must be a random text of at least ${LEAST_KEY_CHARS} characters.`)
}

function jsonIn(file: string): object {
  let value: unknown
  try {
    value = JSON.parse(decodeText(readFileSync(file)))
  } catch (error) {
    if (!(error instanceof SyntaxError))
      throw new ConfigError(`${file} cannot be read: ${(error as Error).message}`)
    // The parser's message quotes the text, which may be a secret.
    throw new ConfigError(`${file} is not JSON${/ \(line \d+ column \d+\)$/.exec(error.message)?.[0] ?? ''}.`)
  }
  if (typeof value === 'object' && value !== null) return value
  throw new ConfigError(`${file} must have a JSON object.`)
}
