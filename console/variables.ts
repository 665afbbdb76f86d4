/** Makes the settings of a console for any Kafka from options and variables. The variables have the names that kafbat UI reads. */
import { mkdtempSync, rmSync } from 'node:fs'
import os from 'node:os'
import path from 'node:path'

import { given } from '../client/properties.ts'
import { ConfigError } from '../common/properties/config-error.ts'
import { nearestKey } from '../common/properties/nearest-key.ts'
import { parseProperties, parsePropertyLines } from '../common/properties/properties-file.ts'
import { readText } from '../common/runtime/text-file.ts'
import { ROLES } from './api/rights.ts'
import { hashPassword } from './http/passwords.ts'
import type { Setup } from './settings-file.ts'
import { DEFAULTS, HOST_NAME_RULE, isHostName, newKey, pathOf } from './settings-shapes.ts'
import type { WebSettings } from './settings.ts'
import { isLoopback } from '../common/runtime/loopback.ts'
import { isExposed } from './web-address.ts'

export type Variables = Readonly<Record<string, string | undefined>>

const TEXT = { type: 'string' } as const
export const FLAGS = {
  'bootstrap-server': TEXT,
  'command-config': TEXT,
  'schema-registry': TEXT,
  name: TEXT,
  'allow-changes': { type: 'boolean' },
  port: TEXT,
  address: TEXT,
  path: TEXT,
  anonymous: TEXT,
  names: TEXT,
  'state-folder': TEXT,
} as const

export type Flags = {
  readonly [Name in keyof typeof FLAGS]?: (typeof FLAGS)[Name] extends typeof TEXT ? string : boolean
}

const VARIABLE_OF = {
  'bootstrap-server': 'KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS',
  'schema-registry': 'KAFKA_CLUSTERS_0_SCHEMAREGISTRY',
  name: 'KAFKA_CLUSTERS_0_NAME',
  port: 'SERVER_PORT',
  address: 'SERVER_ADDRESS',
  path: 'SERVER_SERVLET_CONTEXT_PATH',
  anonymous: 'BROKERKIT_UI_ANONYMOUS',
  names: 'BROKERKIT_UI_NAMES',
  'state-folder': 'BROKERKIT_UI_STATE_FOLDER',
} as const
const READ_ONLY = 'KAFKA_CLUSTERS_0_READONLY'
const PROPERTIES = 'KAFKA_CLUSTERS_0_PROPERTIES_'
/** Variables that stand for one of Java's settings. */
const SHORTHANDS: Readonly<Record<string, string>> = {
  KAFKA_CLUSTERS_0_SSL_TRUSTSTORELOCATION: 'ssl.truststore.location',
  KAFKA_CLUSTERS_0_SSL_TRUSTSTOREPASSWORD: 'ssl.truststore.password',
}
const REGISTRY_LOGIN = [
  'KAFKA_CLUSTERS_0_SCHEMAREGISTRYAUTH_USERNAME',
  'KAFKA_CLUSTERS_0_SCHEMAREGISTRYAUTH_PASSWORD',
]
const ACCOUNT = ['SPRING_SECURITY_USER_NAME', 'SPRING_SECURITY_USER_PASSWORD']
const TLS_FILES = ['SERVER_SSL_CERTIFICATE', 'SERVER_SSL_CERTIFICATE_PRIVATE_KEY']
const KNOWN = [
  ...Object.values(VARIABLE_OF),
  READ_ONLY,
  ...Object.keys(SHORTHANDS),
  ...REGISTRY_LOGIN,
  'AUTH_TYPE',
  ...ACCOUNT,
  ...TLS_FILES,
]
/** In kafbat UI or here, such a variable can decide who sees what. */
const GUARDING =
  /^(KAFKA_CLUSTERS_|RBAC_|BROKERKIT_UI_|AUTH_(TYPE$|OAUTH2_)|SPRING_(SECURITY_|LDAP_|CONFIG_ADDITIONAL)|SERVER_SSL_(CERTIFICATE|CLIENT_?AUTH))/
/** Kubernetes sets these for each service, also for one with the name brokerkit-ui. */
const OF_KUBERNETES = /_SERVICE_(HOST|PORT)|_PORT_\d+_TCP|_PORT=tcp:/

/** A setting's text, from the option or else from the variable. */
interface Given {
  readonly text: string
  refuse(rule: string): never
}

/** Throws a ConfigError. Without a state folder, it makes a temporary one that is removed when the process ends. */
export async function setupOf(flags: Flags, all: Variables): Promise<Setup> {
  // Compose files often pass on variables that are empty.
  const variables = Object.fromEntries(Object.entries(all).filter(([, value]) => value?.trim()))
  refuseUnknown(variables)
  const read = (flag: keyof typeof VARIABLE_OF): Given | undefined =>
    flags[flag] === undefined ? variable(variables, VARIABLE_OF[flag]) : givenAs(`--${flag} `, flags[flag])
  const [registryUser, registryPassword = ''] = REGISTRY_LOGIN.map((name) => variables[name])
  const kafka = {
    ...given({ 'basic.auth.user.info': registryUser && `${registryUser}:${registryPassword}` }),
    ...propertiesOf(variables),
    ...propertiesIn(flags['command-config']),
    ...given({
      'bootstrap.servers': read('bootstrap-server')?.text,
      'schema.registry.url': read('schema-registry')?.text,
    }),
  }
  const bootstrap = kafka['bootstrap.servers']
  if (!bootstrap)
    throw new ConfigError(
      `It needs the address of a broker. Run: npm run ui -- --bootstrap-server HOST:PORT, or set ${VARIABLE_OF['bootstrap-server']}.`,
    )
  const account = accountOf(variables)
  // Every user of this machine can reach loopback, and must not get the permissions of the console's Kafka login.
  const isOpen = account === undefined && ('AUTH_TYPE' in variables || !hasCredentials(kafka))
  const web = webOf(read, variables, account?.name, isOpen, flags['allow-changes'] ?? !isReadOnly(variables))
  return {
    settings: {
      ...DEFAULTS,
      name: read('name')?.text ?? bootstrap.split(',')[0]!,
      kafka: { 'bootstrap.servers': bootstrap },
      web,
      stateFolder: path.resolve(read('state-folder')?.text ?? temporaryFolder()),
    },
    secrets: {
      key: newKey(),
      kafka,
      passwordHashes: account ? { [account.name]: await hashPassword(account.password) } : {},
    },
  }
}

function hasCredentials(kafka: Readonly<Record<string, string | undefined>>): boolean {
  const isSecret = (key: string): boolean => /(ssl\.keystore|basic\.auth|bearer\.auth)\./.test(key)
  return /sasl/i.test(kafka['security.protocol'] ?? '') || Object.keys(kafka).some(isSecret)
}

function webOf(
  read: (flag: keyof typeof VARIABLE_OF) => Given | undefined,
  variables: Variables,
  account: string | undefined,
  isOpen: boolean,
  allowChanges: boolean,
): WebSettings {
  const [port, place, role] = [read('port'), read('path'), read('anonymous')]
  const host = read('address')?.text.replace(/^\[(.*)\]$/, '$1') ?? DEFAULTS.web.host
  if (port && !(/^\d+$/.test(port.text) && Number(port.text) < 2 ** 16))
    port.refuse('It must be a number from 0 to 65535.')
  const names = read('names')
    ?.text.split(/[\s,]+/)
    .filter(Boolean)
  if (names?.every(isHostName) === false) read('names')!.refuse(`Each must be ${HOST_NAME_RULE}.`)
  const asked =
    role &&
    (ROLES.find((one) => one === role.text.toLowerCase()) ??
      role.refuse(`It must be one of ${ROLES.join(', ')}.`))
  const web: WebSettings = {
    ...DEFAULTS.web,
    host,
    allowChanges,
    accounts: account === undefined ? [] : [{ name: account, role: 'administrator' }],
    ...given({
      port: port && Number(port.text),
      orAnyPort: port === undefined && isLoopback(host),
      path: place && (pathOf(place.text) ?? place.refuse('It must be a path such as /kafka.')),
      names,
      anonymous: asked ?? (isOpen && isLoopback(host) ? 'administrator' : undefined),
      tls: tlsOf(variables),
    }),
  }
  if (!isExposed(web)) return web
  return read('address')!.refuse(
    account === undefined
      ? `Others can reach this address. Say what they may do without a login, for example ${VARIABLE_OF.anonymous}=viewer ` +
          `(the roles are ${ROLES.join(', ')}). Or set up an account and TLS: docs/console.md`
      : 'Passwords would cross the network as plaintext. Set SERVER_SSL_CERTIFICATE and SERVER_SSL_CERTIFICATE_PRIVATE_KEY.',
  )
}

function variable(variables: Variables, name: string): Given | undefined {
  const text = variables[name]
  return text === undefined ? undefined : givenAs(`${name}=`, text)
}

function givenAs(source: string, text: string): Given {
  return {
    text: text.trim(),
    refuse(rule) {
      throw new ConfigError(`${source}${text}: ${rule}`)
    },
  }
}

function guarding(variables: Variables): string[] {
  return Object.entries(variables).flatMap(([name, value]) =>
    value?.trim() && GUARDING.test(name) && !OF_KUBERNETES.test(`${name}=${value}`) ? [name] : [],
  )
}

/** With `--settings`, the console reads no variable. Throws a ConfigError if that would drop a login or a limit. */
export function refuseBesideFile(variables: Variables): void {
  const harmless: readonly string[] = Object.values(VARIABLE_OF).filter(
    (name) => name !== VARIABLE_OF.anonymous,
  )
  const ignored = guarding(variables).filter(
    (name) => !harmless.includes(name) && !name.startsWith(PROPERTIES),
  )
  if (ignored.length > 0)
    throw new ConfigError(
      `--settings has all settings, so these variables would have no effect: ${ignored.sort().join(', ')}. Write their settings into the file, and unset them.`,
    )
}

/** A variable that is ignored could be the one that masks data or hides a cluster. */
function refuseUnknown(variables: Variables): void {
  const unknown = guarding(variables).filter((name) => !KNOWN.includes(name) && !name.startsWith(PROPERTIES))
  if (unknown.length === 0) return
  const adviceFor = (name: string): string => {
    if (/^KAFKA_CLUSTERS_[1-9]/.test(name))
      return 'A console shows one cluster. Start another console for this one.'
    const near = nearestKey(name, KNOWN)
    return near === undefined ? 'Remove it.' : `Did you mean ${near}?`
  }
  const lines = unknown.toSorted().map((name) => `\n  ${name}: ${adviceFor(name)}`)
  throw new ConfigError(
    `It does not know these variables:${lines.join('')}\nnpm run ui -- --help lists what it knows.`,
  )
}

function propertiesOf(variables: Variables): Record<string, string> {
  const keyOf = (name: string): string | undefined =>
    name.startsWith(PROPERTIES)
      ? name.slice(PROPERTIES.length).toLowerCase().replaceAll('_', '.')
      : SHORTHANDS[name]
  return Object.fromEntries(
    Object.entries(variables).flatMap(([name, value]) => (keyOf(name) ? [[keyOf(name), value]] : [])),
  )
}

function propertiesIn(file: string | undefined): Record<string, string> {
  try {
    return file === undefined ? {} : Object.fromEntries(parseProperties(readText(file, parsePropertyLines)))
  } catch (error) {
    throw new ConfigError(`--command-config ${file} cannot be read: ${(error as Error).message}`)
  }
}

function isReadOnly(variables: Variables): boolean {
  const value = variable(variables, READ_ONLY)
  if (value && !/^(true|false)$/i.test(value.text)) value.refuse('It must be true or false.')
  return value?.text.toLowerCase() !== 'false'
}

function accountOf(variables: Variables): { name: string; password: string } | undefined {
  const type = variable(variables, 'AUTH_TYPE')
  const idle = type === undefined && ACCOUNT.find((name) => name in variables)
  if (idle)
    throw new ConfigError(
      `${idle} is set, but the web UI would ask for no login. Set AUTH_TYPE=LOGIN_FORM, or AUTH_TYPE=DISABLED for a web UI without authentication.`,
    )
  if (type === undefined || type.text.toUpperCase() === 'DISABLED') return undefined
  if (type.text.toUpperCase() !== 'LOGIN_FORM') type.refuse('It must be LOGIN_FORM or DISABLED.')
  const { SPRING_SECURITY_USER_NAME: name, SPRING_SECURITY_USER_PASSWORD: password } = variables
  if (name !== undefined && password !== undefined) return { name, password }
  return type.refuse('It needs SPRING_SECURITY_USER_NAME and SPRING_SECURITY_USER_PASSWORD.')
}

function tlsOf(variables: Variables): WebSettings['tls'] {
  const [certificateFile, keyFile] = TLS_FILES.map((name) => variables[name]?.replace(/^file:/, ''))
  if (certificateFile !== undefined && keyFile !== undefined) return { certificateFile, keyFile }
  const isWanted =
    /true/i.test(variables['SERVER_SSL_ENABLED'] ?? '') ||
    Object.keys(variables).some((name) => /^SERVER_SSL_(CERTIFICATE|KEY_?STORE$|BUNDLE)/.test(name))
  if (!isWanted) return undefined
  throw new ConfigError(`TLS needs two PEM files. Set both ${TLS_FILES.join(' and ')}.`)
}

function temporaryFolder(): string {
  try {
    const folder = mkdtempSync(path.join(os.tmpdir(), 'brokerkit-console-'))
    process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
    return folder
  } catch (error) {
    throw new ConfigError(
      `It needs a folder that it can write: ${(error as Error).message}. Set ${VARIABLE_OF['state-folder']}.`,
    )
  }
}
