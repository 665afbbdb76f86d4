/**
 * The keys of present and older releases of Apache Kafka that have no effect here. The broker accepts them and says
 * why they have no effect, so that it starts with a server.properties that was written for Kafka. An entry that ends
 * in a dot stands for every key that begins with it.
 */
import { SHARE_GROUP_KEYS } from './keys/broker-share-groups.ts'
import { splitKey } from './listener-keys.ts'

interface KeysWithoutEffect {
  readonly why: string
  readonly keys: readonly string[]
}

const TABLE: readonly KeysWithoutEffect[] = [
  {
    why: 'there is no ZooKeeper: quorum.connect names the metadata quorum, in the same syntax',
    keys: ['zookeeper.connect'],
  },
  {
    why: 'there is no ZooKeeper: quorum.connect.timeout.ms and quorum.session.timeout.ms are the timeouts for the metadata quorum',
    keys: ['zookeeper.'],
  },
  {
    why: 'every node is a broker, and any of them may be the controller',
    keys: ['process.roles', 'broker.id.generation.enable', 'reserved.broker.max.id'],
  },
  {
    why: 'the metadata quorum is etcd, which quorum.connect names; there is no KRaft',
    keys: [
      'controller.quorum.',
      'controller.performance.',
      'controller.socket.timeout.ms',
      'metadata.',
      'internal.metadata.',
      'initial.broker.registration.timeout.ms',
      'server.max.startup.time.ms',
    ],
  },
  {
    why: 'brokers reach the metadata quorum by quorum.connect, without a listener of their own',
    keys: ['early.start.listeners', 'control.plane.listener.name', 'sasl.mechanism.controller.protocol'],
  },
  {
    why: 'use listeners and advertised.listeners; these keys apply only if listeners is not set',
    keys: ['host.name', 'port', 'advertised.host.name', 'advertised.port'],
  },
  {
    why: 'a broker stays registered as long as its session with the metadata quorum lasts: see quorum.session.timeout.ms',
    keys: ['broker.heartbeat.interval.ms', 'broker.session.timeout.ms'],
  },
  {
    why: 'requests are served by one thread, which also compacts, recovers and expires',
    keys: [
      'num.network.threads',
      'num.io.threads',
      'background.threads',
      'log.cleaner.threads',
      'group.coordinator.threads',
      'group.coordinator.background.threads',
    ],
  },
  {
    why: 'log directories are recovered concurrently, without a thread pool',
    keys: ['num.recovery.threads.per.data.dir'],
  },
  {
    why: 'one stream of fetches to each leader carries all of its partitions, and one thread appends the fetched records',
    keys: ['num.replica.fetchers'],
  },
  {
    why: 'copying between log directories needs no thread pool',
    keys: ['num.replica.alter.log.dirs.threads'],
  },
  {
    why: 'the controller elects leaders when brokers join or leave, not at an interval',
    keys: ['unclean.leader.election.interval.ms'],
  },
  {
    why: "the operating system's own socket buffers are used",
    keys: ['socket.send.buffer.bytes', 'socket.receive.buffer.bytes', 'replica.socket.receive.buffer.bytes'],
  },
  {
    why: 'each connection has one request in progress; queued.max.request.bytes bounds them all',
    keys: ['queued.max.requests'],
  },
  {
    why: 'connections between brokers have fixed time limits',
    keys: [
      'replica.socket.timeout.ms',
      'request.timeout.ms',
      'socket.connection.setup.timeout.ms',
      'socket.connection.setup.timeout.max.ms',
    ],
  },
  {
    why: 'a delayed request is purged as soon as it is answered',
    keys: [
      'fetch.purgatory.purge.interval.requests',
      'producer.purgatory.purge.interval.requests',
      'delete.records.purgatory.purge.interval.requests',
    ],
  },
  {
    why: 'this broker cannot load Java classes',
    keys: [
      'alter.config.policy.class.name',
      'create.topic.policy.class.name',
      'client.quota.callback.',
      'principal.builder.class',
      'security.providers',
      'ssl.engine.factory.class',
      'sasl.client.callback.handler.class',
      'sasl.server.callback.handler.class',
      'sasl.oauthbearer.jwt.',
    ],
  },
  {
    why: 'config providers work only in server.properties, and only those of Apache Kafka for environment variables, files and directories',
    keys: ['config.providers', 'config.providers.'],
  },
  {
    why: 'metrics are served to Prometheus at metrics.listener',
    keys: [
      'kafka.metrics.',
      'metric.reporters',
      'metrics.num.samples',
      'metrics.recording.level',
      'metrics.sample.window.ms',
      'metrics.jmx.',
      'auto.include.jmx.reporter',
      'telemetry.max.bytes',
    ],
  },
  {
    why: 'tiered storage is built in, and needs only bucket.url',
    keys: [
      'remote.log.index.',
      'remote.log.manager.copier.',
      'remote.log.manager.copy.quota.',
      'remote.log.manager.expiration.',
      'remote.log.manager.fetch.quota.',
      'remote.log.manager.follower.',
      'remote.log.manager.task.',
      'remote.log.manager.thread.',
      'remote.log.metadata.',
      'remote.log.reader.',
      'remote.log.storage.',
      'follower.fetch.last.tiered.offset.enable',
    ],
  },
  {
    why: 'OpenSSL provides TLS, and ssl.enabled.protocols chooses the versions',
    keys: [
      'ssl.protocol',
      'ssl.provider',
      'ssl.keymanager.algorithm',
      'ssl.trustmanager.algorithm',
      'ssl.secure.random.implementation',
    ],
  },
  {
    why: 'a new certificate may always have different names from the old one',
    keys: ['ssl.allow.dn.changes', 'ssl.allow.san.changes'],
  },
  { why: 'there is no Kerberos (GSSAPI)', keys: ['sasl.kerberos.'] },
  {
    why: 'the broker checks OAuth tokens, and never requests one',
    keys: [
      'sasl.login.',
      'sasl.oauthbearer.assertion.',
      'sasl.oauthbearer.client.',
      'sasl.oauthbearer.scope',
      'sasl.oauthbearer.token.endpoint.url',
    ],
  },
  {
    why: 'ACLs give permissions, and the scope of a token does not',
    keys: ['sasl.oauthbearer.scope.claim.name'],
  },
  {
    why: 'the broker repeats a failed fetch of the public keys at a fixed interval',
    keys: ['sasl.oauthbearer.jwks.endpoint.retry.'],
  },
  { why: 'delegation.token.secret.key took its place', keys: ['delegation.token.master.key'] },
  {
    why: 'passwords are set in server.properties, and never stored in the metadata',
    keys: ['password.encoder.'],
  },
  {
    why: 'only the settings of TLS and logins in docs/configuration.md can be given for one listener',
    keys: ['listener.name.'],
  },
  {
    why: 'two-phase commit is not supported, and is not finished in Apache Kafka either (KIP-939)',
    keys: ['transaction.two.phase.commit.enable'],
  },
  {
    why: 'classic groups, consumer groups and share groups are always served, as Apache Kafka will from 5.0 on, where these keys are gone',
    keys: ['group.coordinator.rebalance.protocols', 'group.coordinator.new.enable'],
  },
  {
    why: 'share groups keep their state in __consumer_offsets and have one assignor, so only the keys under "Share groups" apply',
    keys: ['group.share.', 'share.'],
  },
  { why: 'there are no Streams groups', keys: ['group.streams.'] },
  {
    why: 'group state is written at once, without lingering',
    keys: [
      'group.coordinator.append.linger.ms',
      'group.coordinator.cached.buffer.max.bytes',
      'offsets.topic.compression.codec',
      'offsets.commit.required.acks',
    ],
  },
  {
    why: 'a broker takes a failed directory offline by itself, and stops when none is left',
    keys: ['log.dir.failure.timeout.ms'],
  },
  { why: 'new partitions go to every log directory', keys: ['cordoned.log.dirs'] },
  {
    why: 'the protocol and the record format do not depend on a configured version',
    keys: [
      'inter.broker.protocol.version',
      'log.message.format.version',
      'log.message.downconversion.enable',
      'unstable.api.versions.enable',
      'unstable.feature.versions.enable',
    ],
  },
  {
    why: 'log.message.timestamp.before.max.ms and log.message.timestamp.after.max.ms took its place',
    keys: ['log.message.timestamp.difference.max.ms'],
  },
  {
    why: 'default quotas are kept in the metadata: kafka-configs --entity-type clients --entity-default sets them',
    keys: ['quota.producer.default', 'quota.consumer.default'],
  },
  {
    why: 'controlled.shutdown.timeout.ms bounds the attempts',
    keys: ['controlled.shutdown.max.retries', 'controlled.shutdown.retry.backoff.ms'],
  },
]

const exact = new Map<string, string>()
const prefixes: (readonly [string, string])[] = []
for (const { why, keys } of TABLE) {
  for (const key of keys) {
    if (key.endsWith('.')) prefixes.push([key, why])
    else exact.set(key, why)
  }
}

/** Why a key of Apache Kafka has no effect here. Returns undefined for all other keys. */
export function whyWithoutEffect(key: string): string | undefined {
  if (splitKey(key) !== undefined || Object.hasOwn(SHARE_GROUP_KEYS, key)) return undefined
  return exact.get(key) ?? prefixes.find(([prefix]) => key.startsWith(prefix))?.[1]
}

/** The table for docs/configuration-page.ts. */
export const KEYS_WITHOUT_EFFECT: readonly KeysWithoutEffect[] = TABLE
