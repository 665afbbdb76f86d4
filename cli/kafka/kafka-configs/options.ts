/** The options of kafka-configs. */
import { CONNECTION_OPTIONS, OUTPUT_OPTION, ZOOKEEPER_OPTION } from '../../connect.ts'
import { CONTROLLER_OPTION } from '../../controllers.ts'
import type { Given, OptionTable } from '../../options.ts'

export const ENTITY_TYPES = [
  'topics',
  'clients',
  'users',
  'brokers',
  'ips',
  'client-metrics',
  'groups',
  'broker-loggers',
] as const

export const OPTIONS = {
  ...CONNECTION_OPTIONS,
  ...CONTROLLER_OPTION,
  describe: { help: 'List the settings that were set for an entity, or for all entities of a type.' },
  all: { help: 'With --describe: also the defaults and the settings from server.properties.' },
  alter: { help: 'Change the settings of an entity.' },
  'add-config': {
    value: 'KEY=VALUE,…',
    help: "The settings to add. A value with commas needs brackets: 'cleanup.policy=[compact,delete]'. Users and clients have producer_byte_rate, consumer_byte_rate, request_percentage and controller_mutation_rate. Users also have SCRAM-SHA-256 and SCRAM-SHA-512. Addresses have connection_creation_rate.",
  },
  'add-config-file': {
    value: 'FILE',
    help: "The settings to add, in Java's format. This keeps a password out of the command line: SCRAM-SHA-512=password=…",
  },
  'delete-config': { value: 'KEY,…', help: 'The settings that return to their defaults.' },
  'entity-type': {
    value: 'TYPE',
    choices: ENTITY_TYPES,
    help: `One of ${ENTITY_TYPES.join(', ')}. Only users and clients may come together.`,
  },
  'entity-name': { value: 'NAME', help: 'The name or id of the entity, once for each type.' },
  'entity-default': { help: 'The defaults of all clients, users, brokers or addresses.' },
  topic: { value: 'NAME', help: 'Short for --entity-type topics --entity-name NAME.' },
  client: { value: 'ID', help: 'The same for a client.' },
  user: { value: 'NAME', help: 'The same for a user.' },
  broker: { value: 'ID', help: 'The same for a broker.' },
  'broker-logger': { value: 'ID', help: 'The same for the loggers of a broker, as in root=DEBUG.' },
  ip: { value: 'ADDRESS', help: 'The same for an address.' },
  'client-metrics': { value: 'NAME', help: 'The same for a subscription to metrics of clients.' },
  group: { value: 'ID', help: 'The same for a group.' },
  'client-defaults': { help: 'Short for --entity-type clients --entity-default.' },
  'user-defaults': { help: 'The same for users.' },
  'broker-defaults': { help: 'The same for brokers.' },
  'ip-defaults': { help: 'The same for addresses.' },
  ...ZOOKEEPER_OPTION,
  'zk-tls-config-file': { value: 'FILE', help: 'For old scripts. It has no effect; use --command-config.' },
  force: { help: 'For old scripts. It has no effect.' },
  ...OUTPUT_OPTION,
} as const satisfies OptionTable

export type ConfigOptions = Given<keyof typeof OPTIONS>
