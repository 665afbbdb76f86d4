/** docs/configuration.md, made from the tables of keys: `npm run docs` writes it, a test holds the page to the tables. */
import { BROKER_KEY_AREAS } from '../broker/config/broker-keys.ts'
import { GROUP_KEYS, type GroupKeyRow } from '../broker/config/group-keys.ts'
import { formatValue, type KeyRow } from '../broker/config/key-row.ts'
import { KEYS_WITHOUT_EFFECT } from '../broker/config/other-keys.ts'
import { TOPIC_KEYS, type TopicKeyRow } from '../broker/config/topic-keys.ts'

type Rows = Readonly<Record<string, KeyRow>>

const INTRODUCTION = `# Configuration

This page lists the keys of \`server.properties\`, of topics and of groups. The keys are those of Apache
Kafka, with the same types and defaults unless a description says otherwise. The keys \`quorum.*\`,
\`disk.reserve.*\` and \`metrics.listener\` are specific to this broker.

\`npm run docs\` generates this page from the tables in \`broker/config/\`.

## The file server.properties

The file can be in UTF-8, or in UTF-16 with a byte order mark, with any line endings. Latin-1 does no harm in a comment, and is refused in a value.

If a value is invalid, the broker does not start. The error message names the file and the line, and says
which values are allowed. If a key is unknown, the broker writes a warning to its log, and suggests a known
key if one has a similar name.

As in Apache Kafka, a value can be stored outside the file. This example reads \`log.dirs\` from the
environment variable \`KAFKA_DATA\`:

\`\`\`properties
config.providers=env
config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider
log.dirs=\${env:KAFKA_DATA}
\`\`\`

The broker also supports \`FileConfigProvider\` and \`DirectoryConfigProvider\`.

## Changes without a restart

You can change keys that are marked **live** while brokers run. This command changes a key for all brokers:

\`\`\`sh
kafka-configs --alter --entity-type brokers --entity-default --add-config key=value
\`\`\`

To change the key for one broker, replace \`--entity-default\` with \`--entity-name <id>\`. The value for one
broker overrides the value for all brokers. Both override \`server.properties\`.

Changes to the settings of a topic always take effect immediately:

\`\`\`sh
kafka-configs --alter --entity-type topics --entity-name <topic> --add-config key=value
\`\`\`
`

/** The whole page, as Markdown that still has to be formatted. */
export function configurationPage(): string {
  const areas = Object.entries(BROKER_KEY_AREAS).map(([area, rows]) => `## ${area}\n\n${brokerTable(rows)}`)
  return [
    INTRODUCTION,
    ...areas,
    `## Settings of topics\n\nIf a topic does not set a key, the value of the broker's key applies. If the broker's key is not set either, the default applies.\n\n${topicTable()}`,
    `## Settings of groups\n\nYou can set these keys for a group that uses the consumer protocol, even before the group exists:\n\n\`\`\`sh\nkafka-configs --alter --entity-type groups --entity-name <group> --add-config key=value\n\`\`\`\n\nIf a group does not set a key, the value of the broker's key applies. The broker also has a \`min\` and a \`max\` key for each of these keys, which limit the values that a group can have.\n\n${groupTable()}`,
    `## Keys without effect\n\nThe broker accepts these keys, but they have no effect. The broker names them in its log when it starts, or when they are set. A key that ends in \`*\` stands for all keys that begin with the same text.\n\n${reasonTable()}`,
  ].join('\n')
}

function brokerTable(rows: Rows): string {
  const lines = Object.entries(rows).map(([key, row]) => [
    `\`${key}\``,
    row.type,
    defaultOf(row),
    range(row),
    row.dynamic === undefined ? '' : 'live',
    explained(row),
  ])
  return table(['key', 'type', 'default', 'values', '', 'description'], lines)
}

function topicTable(): string {
  const rows: readonly [string, TopicKeyRow][] = Object.entries(TOPIC_KEYS)
  const lines = rows.map(([key, row]) => [
    `\`${key}\``,
    row.type,
    defaultOf(row),
    range(row),
    row.broker.map((synonym) => `\`${synonym.key}\``).join(', '),
    explained(row),
  ])
  return table(['key', 'type', 'default', 'values', "the broker's key", 'description'], lines)
}

function groupTable(): string {
  const lines = Object.entries<GroupKeyRow>(GROUP_KEYS).map(([key, row]) => [
    `\`${key}\``,
    row.type,
    defaultOf(row),
    range(row),
    row.broker === undefined ? '' : `\`${row.broker}\``,
    explained(row),
  ])
  return table(['key', 'type', 'default', 'values', "the broker's key", 'description'], lines)
}

function reasonTable(): string {
  const lines = KEYS_WITHOUT_EFFECT.map(({ keys, why }) => [
    keys.map((key) => `\`${key.endsWith('.') ? `${key}*` : key}\``).join(', '),
    cell(why),
  ])
  return table(['keys', 'why'], lines)
}

function defaultOf(row: KeyRow): string {
  if (row.required === true) return 'must be given'
  const text = formatValue(row.default, row.type)
  return text === null || text === '' ? '' : `\`${text}\``
}

function range({ min, max, orElse, values, pattern, type }: KeyRow): string {
  if (pattern !== undefined) return cell(pattern.form)
  if (values !== undefined) return values.map((value) => `\`${value}\``).join(', ')
  const bound = (value: number): string => formatValue(value, type)
  const other = orElse === undefined ? '' : `, or ${bound(orElse)}`
  if (min !== undefined && max !== undefined) return `${bound(min)} to ${bound(max)}${other}`
  if (min !== undefined) return `${bound(min)} or more${other}`
  return max === undefined ? '' : `${bound(max)} or less${other}`
}

const explained = ({ doc, withoutEffect }: KeyRow): string =>
  cell(withoutEffect === undefined ? doc : `${doc} Without effect: ${withoutEffect}.`)

/** Text that fits into one cell. */
const cell = (text: string): string => text.replaceAll('|', '\\|')

function table(header: readonly string[], lines: readonly (readonly string[])[]): string {
  const row = (cells: readonly string[]): string => `| ${cells.join(' | ')} |\n`
  return row(header) + row(header.map(() => '---')) + lines.map(row).join('')
}
