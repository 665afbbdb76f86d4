/** The keys and types of settings.ts and alerts/settings.ts, for a file that a person has written. */
import { isIP } from 'node:net'

import type { AlertSettings, ChannelSettings, RuleSettings } from './alerts/settings.ts'
import { ROLES } from './api/rights.ts'
import type {
  ConsoleSecrets,
  ConsoleSettings,
  ExpectedNode,
  OwnNode,
  WatchedService,
  WebSettings,
} from './settings.ts'
import { listOf, mapOf, objectOf, oneOf, shape, text } from './shapes.ts'

const LEAST_KEY_CHARS = 16
export const HOST_NAME_RULE = 'a name such as kafka.example.com, without http:// and without a port'

export function isHostName(name: string): boolean {
  return /^[\w.-]+$/.test(name) || isIP(name.replace(/^\[(.*)\]$/, '$1')) !== 0
}

/** `kafka`, `/kafka` and `/kafka/` all mean `/kafka/`. Undefined if the text is no plain path. */
export function pathOf(given: string): string | undefined {
  const parts = given.split('/').filter(Boolean)
  return parts.every((part) => /^[\w~-][\w.~-]*$/.test(part)) ? ['', ...parts, ''].join('/') : undefined
}

const TEXT = text()
const TEXTS = listOf(shape('a text', (value) => typeof value === 'string'))
const FLAG = shape('true or false', (value) => typeof value === 'boolean')
const ID = shape('a whole number', Number.isInteger)
const PORT = shape(
  'a number from 0 to 65535',
  (value) => Number.isInteger(value) && Number(value) >= 0 && Number(value) < 2 ** 16,
)
const DURATION = text('a duration such as "5m"')
const PROPERTIES = mapOf(shape('a text', (value) => typeof value !== 'object'))

const WEB = objectOf<WebSettings>(
  {
    host: text('an address, such as 127.0.0.1'),
    port: PORT,
    orAnyPort: FLAG,
    path: text('a path such as /kafka/', (path) => pathOf(path) !== undefined),
    tls: objectOf<WebSettings['tls']>({ certificateFile: TEXT, keyFile: TEXT }, [
      'certificateFile',
      'keyFile',
    ]),
    names: listOf(text(HOST_NAME_RULE, isHostName)),
    accounts: listOf(
      objectOf<WebSettings['accounts'][0]>({ name: TEXT, role: oneOf(ROLES) }, ['name', 'role']),
    ),
    anonymous: oneOf(ROLES),
    allowChanges: FLAG,
    allowExport: FLAG,
    publicUrl: text('a URL such as https://kafka.example.com/', (url) =>
      /^https?:$/.test(URL.parse(url)?.protocol ?? ''),
    ),
  },
  [],
  { export: 'allowExport', changes: 'allowChanges', url: 'publicUrl', listen: 'host and port' },
)

/** alerts/check.ts checks the values. */
const ALERTS = objectOf<AlertSettings>({
  channels: mapOf(
    objectOf<ChannelSettings>({ kind: TEXT, secret: TEXT, severity: TEXT, url: TEXT, from: TEXT, to: TEXTS }),
  ),
  rules: mapOf(
    objectOf<RuleSettings>({
      enabled: FLAG,
      after: DURATION,
      severity: TEXT,
      behind: DURATION,
      except: TEXTS,
    }),
  ),
})

const NODE = objectOf<ExpectedNode>(
  {
    id: ID,
    address: TEXT,
    ssh: TEXT,
    brokers: listOf(objectOf<ExpectedNode['brokers'][0]>({ id: ID, port: PORT }, ['id', 'port'])),
    bucketMetricsUrls: TEXTS,
    brokerMetricsUrls: TEXTS,
  },
  ['id', 'address', 'brokers'],
)

const SELF = objectOf<OwnNode>(
  {
    id: ID,
    neighbourPort: PORT,
    quorumMetricsUrl: TEXT,
    brokerMetricsUrls: TEXTS,
    metricsListener: objectOf<OwnNode['metricsListener']>({ host: TEXT, port: PORT }, ['host', 'port']),
    plannedFile: TEXT,
    services: listOf(objectOf<WatchedService>({ name: TEXT, healthUrl: TEXT }, ['name', 'healthUrl'])),
  },
  ['id', 'neighbourPort', 'brokerMetricsUrls', 'plannedFile'],
)

export const SETTINGS = objectOf<ConsoleSettings>(
  {
    name: text('the name of the cluster'),
    place: oneOf(['hosts', 'local', 'other']),
    kafka: (value, path) =>
      Reflect.get(Object(value), 'bootstrap.servers')
        ? PROPERTIES(value, path)
        : [{ text: `${path} must be an object with "bootstrap.servers".` }],
    visitorsLogIn: FLAG,
    canary: FLAG,
    web: WEB,
    nodes: listOf(NODE),
    self: SELF,
    mirror: objectOf<ConsoleSettings['mirror']>({ statusUrl: TEXT }, ['statusUrl']),
    connect: objectOf<ConsoleSettings['connect']>({ statusTopic: TEXT, healthUrl: TEXT }, [
      'statusTopic',
      'healthUrl',
    ]),
    managedUsers: TEXTS,
    managedTopics: listOf(
      objectOf<NonNullable<ConsoleSettings['managedTopics']>[0]>({ name: TEXT, settings: TEXTS }, [
        'name',
        'settings',
      ]),
    ),
    managedFile: TEXT,
    alerts: ALERTS,
    stateFolder: text("the path of the console's own folder"),
    secretsFile: TEXT,
  },
  ['name', 'kafka', 'stateFolder'],
  { ui: 'web' },
)

/** Only provisioning reads `setAt`. */
export const SECRETS = objectOf<ConsoleSecrets & { setAt: unknown }>({
  key: text(
    `a random text of at least ${LEAST_KEY_CHARS} characters`,
    (key) => key.length >= LEAST_KEY_CHARS,
  ),
  kafka: PROPERTIES,
  passwordHashes: mapOf(TEXT),
  channels: mapOf(TEXT),
  setAt: () => [],
})
