/** Keys for listeners, connections and the size of requests. */
import { INT_MAX, type KeyRow, MiB } from '../key-row.ts'

export const NETWORK_KEYS = {
  listeners: {
    type: 'list',
    default: ['PLAINTEXT://:9092'],
    doc: 'Addresses on which the broker accepts connections, as NAME://host:port, separated by commas. An empty host means every address of the machine. Port 0 means any free port.',
  },
  'advertised.listeners': {
    type: 'list',
    default: null,
    doc: 'Addresses that clients and other brokers use to connect to this broker, as NAME://host:port. This setting is needed only if the addresses differ from listeners.',
  },
  'listener.security.protocol.map': {
    type: 'list',
    default: ['PLAINTEXT:PLAINTEXT'],
    doc: 'Security protocol of each listener, as NAME:PROTOCOL. The protocols are PLAINTEXT, SSL, SASL_PLAINTEXT and SASL_SSL. A listener that is named like its protocol needs no entry.',
  },
  'inter.broker.listener.name': {
    type: 'string',
    default: null,
    doc: 'Name of the listener that brokers use to connect to each other. The default is the listener that security.inter.broker.protocol names, or the first listener if none has that name.',
  },
  'controller.listener.names': {
    type: 'list',
    default: null,
    withoutEffect: 'brokers reach the metadata quorum by quorum.connect, without a listener of their own',
    doc: 'Names of the listeners that belong to the controllers of Apache Kafka. The broker ignores the entries for these names in listeners and advertised.listeners.',
  },
  'socket.request.max.bytes': {
    type: 'int',
    default: 100 * MiB,
    min: 1,
    doc: 'Maximum size of a request, in bytes. The broker closes the connection if a request is larger.',
  },
  // Apache Kafka's default of 50 is too low for one thread: clients that reconnect together would each lose a second.
  // Linux allows 4,096 by default (net.core.somaxconn).
  'socket.listen.backlog.size': {
    type: 'int',
    default: 4096,
    min: 1,
    doc: 'Maximum number of new connections that the operating system holds until the broker accepts them.',
  },
  'queued.max.request.bytes': {
    type: 'long',
    default: -1,
    doc: 'Maximum size of all requests in memory together, in bytes. A request counts from its first received byte until the broker has responded. Above the maximum, connections with an incomplete request wait in line. -1 means 256 MiB. The maximum is never less than socket.request.max.bytes.',
  },
  'connections.max.idle.ms': {
    type: 'long',
    default: 600_000,
    doc: 'Time without a request after which the broker closes a connection, in milliseconds. -1 means that idle connections stay open.',
  },
  'max.connections': {
    type: 'int',
    default: INT_MAX,
    min: 0,
    dynamic: 'cluster',
    doc: 'Maximum number of open connections to this broker. The broker closes further connections at once.',
  },
  'max.connections.per.ip': {
    type: 'int',
    default: INT_MAX,
    min: 0,
    dynamic: 'cluster',
    doc: 'Maximum number of open connections from one IP address. The broker closes further connections at once.',
  },
  'max.connections.per.ip.overrides': {
    type: 'string',
    default: '',
    dynamic: 'cluster',
    doc: 'Limits for single IP addresses, as address:number, separated by commas. Each limit replaces max.connections.per.ip for its address.',
  },
  'max.connection.creation.rate': {
    type: 'int',
    default: INT_MAX,
    min: 0,
    dynamic: 'cluster',
    doc: 'Maximum number of new connections that this broker accepts per second. Further connections wait. The broker closes a connection that would have to wait for more than 10 seconds.',
  },
  'max.request.partition.size.limit': {
    type: 'int',
    default: 2_000,
    min: 1,
    doc: 'Maximum number of partitions in a response to a DescribeTopicPartitions request.',
  },
  'logger.level': {
    type: 'string',
    default: null,
    values: ['info', 'debug', 'trace'],
    dynamic: 'cluster',
    doc: "Level of the broker's own log. debug adds details and each refused request, and trace adds every request. Without this setting, the variable LOG_LEVEL applies, or else info. There is no lower level, because doctor reads the log.",
  },
  'metrics.listener': {
    type: 'string',
    default: null,
    doc: 'Address at which the broker serves metrics to Prometheus, as http://host:port. The metrics are served over HTTP at the path /metrics. Without this setting, the broker serves no metrics. Only clients that can reach the address can read the metrics.',
  },
} as const satisfies Readonly<Record<string, KeyRow>>
