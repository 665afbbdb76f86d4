/** Keys for logins, rights, delegation tokens, and the security between brokers. */
import { type KeyRow, KiB } from '../key-row.ts'

/** Each can be given for one listener, or for one mechanism of a listener (listener-keys.ts). */
export const LOGIN_KEYS = {
  // Apache Kafka's default is GSSAPI, which this broker does not have.
  'sasl.enabled.mechanisms': {
    type: 'list',
    default: ['SCRAM-SHA-256', 'SCRAM-SHA-512'],
    doc: 'Mechanisms with which clients can log in on a SASL listener: SCRAM-SHA-256, SCRAM-SHA-512, PLAIN and OAUTHBEARER.',
  },
  'sasl.jaas.config': {
    type: 'password',
    default: null,
    doc: 'Login module of one mechanism, given as listener.name.NAME.MECHANISM.sasl.jaas.config. For PLAIN, each option user_NAME="PASSWORD" defines a user.',
  },
  'sasl.server.max.receive.size': {
    type: 'int',
    default: 512 * KiB,
    doc: 'Maximum size of a request before the client has logged in, in bytes.',
  },
  'connections.max.reauth.ms': {
    type: 'long',
    default: 0,
    doc: 'Time after which a client must log in again on its connection, in milliseconds. 0 means that the broker sets no limit.',
  },
  'connection.failed.authentication.delay.ms': {
    type: 'int',
    default: 100,
    min: 0,
    doc: 'Delay before the broker answers a failed login, in milliseconds.',
  },
  'sasl.oauthbearer.jwks.endpoint.url': {
    type: 'string',
    default: null,
    doc: 'URL of the public keys (JWKS) with which the identity provider signs tokens.',
  },
  'sasl.oauthbearer.jwks.endpoint.refresh.ms': {
    type: 'long',
    default: 3_600_000,
    doc: 'Interval at which the broker fetches the public keys again, in milliseconds.',
  },
  'sasl.oauthbearer.expected.issuer': {
    type: 'string',
    default: null,
    doc: 'Value that the claim iss of a token must have.',
  },
  'sasl.oauthbearer.expected.audience': {
    type: 'list',
    default: [],
    doc: 'Accepted audiences. The claim aud of a token must name one of them.',
  },
  'sasl.oauthbearer.sub.claim.name': {
    type: 'string',
    default: 'sub',
    doc: 'Claim of a token that has the name of the user.',
  },
  'sasl.oauthbearer.issuers': {
    type: 'string',
    default: null,
    doc: 'Several identity providers, as a JSON list of objects with issuer, audiences and prefix, and optionally jwksUrl, userClaim and teamsClaim. It replaces the settings for the keys, the issuer, the audience and the claim of one provider. ACLs name a team as Team:NAME.',
  },
  'sasl.oauthbearer.login.clients': {
    type: 'list',
    default: [],
    doc: "Audiences in sasl.oauthbearer.issuers that are clients with which people log in, each after its issuer's prefix, such as sso:kafka-ui. Such an audience counts only in a token that was issued to one of these clients.",
  },
  'sasl.oauthbearer.proxy.url': {
    type: 'string',
    default: null,
    pattern: { matches: /^https?:\/\/[\w.:[\]-]+\/?$/, form: 'http://HOST:PORT' },
    doc: 'HTTP proxy through which the broker fetches the public keys of identity providers.',
  },
  'sasl.oauthbearer.proxy.except': {
    type: 'list',
    default: [],
    doc: 'Hosts that the broker reaches without that proxy. A name that begins with a dot stands for its domain.',
  },
  'sasl.oauthbearer.clock.skew.seconds': {
    type: 'int',
    default: 30,
    doc: 'Allowed difference between the clocks of the identity provider and the broker, in seconds.',
  },
} as const satisfies Readonly<Record<string, KeyRow>>

export const RIGHTS_KEYS = {
  'authorizer.class.name': {
    type: 'string',
    default: '',
    doc: 'The value org.apache.kafka.metadata.authorizer.StandardAuthorizer turns ACLs on. The older name kafka.security.authorizer.AclAuthorizer means the same. Without this setting, every client may do everything.',
  },
  'sasl.oauthbearer.shared.users': {
    type: 'list',
    default: [],
    doc: 'Users with a password or a certificate who may also log in with an OAuth token, or * for all. With an authorizer, the broker refuses a token that names any other such user.',
  },
  'super.users': {
    type: 'string',
    default: '',
    doc: 'Users who may do everything, as User:NAME, separated by semicolons.',
  },
  'allow.everyone.if.no.acl.found': {
    type: 'boolean',
    default: false,
    doc: 'Whether every user may use a resource that has no ACL.',
  },
  'delegation.token.secret.key': {
    type: 'password',
    default: null,
    doc: 'Secret from which the passwords of delegation tokens are derived. All brokers need the same secret. Without this setting, delegation tokens are off.',
  },
  'delegation.token.expiry.time.ms': {
    type: 'long',
    default: 86_400_000,
    min: 1,
    doc: 'Time after which a delegation token expires unless it is renewed, in milliseconds.',
  },
  'delegation.token.max.lifetime.ms': {
    type: 'long',
    default: 604_800_000,
    min: 1,
    doc: 'Time after which a delegation token can no longer be renewed, in milliseconds.',
  },
  'delegation.token.expiry.check.interval.ms': {
    type: 'long',
    default: 3_600_000,
    min: 1,
    doc: 'Interval at which expired delegation tokens are removed, in milliseconds.',
  },
} as const satisfies Readonly<Record<string, KeyRow>>

export const SECURITY_PROTOCOLS = ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'] as const

export const CLUSTER_SECURITY_KEYS = {
  'security.inter.broker.protocol': {
    type: 'string',
    default: 'PLAINTEXT',
    values: SECURITY_PROTOCOLS,
    doc: 'Protocol that brokers use to connect to each other. This setting applies only without inter.broker.listener.name.',
  },
  // Apache Kafka's default is GSSAPI, which this broker does not have.
  'sasl.mechanism.inter.broker.protocol': {
    type: 'string',
    default: 'SCRAM-SHA-512',
    doc: 'Mechanism with which brokers log in to each other, if their listener uses SASL. The options username and password of sasl.jaas.config name the user.',
  },
  'inter.broker.certificate.name': {
    type: 'string',
    default: null,
    doc: 'Common name (CN) of the certificates of brokers. A * stands for any text. With this setting, the inter-broker listener accepts only such certificates, and their owners may do everything. The listener must use the protocol SSL.',
  },
  'security.optional.listeners': {
    type: 'list',
    default: [],
    dynamic: 'cluster',
    doc: 'Listeners that also accept plain text and clients without a login, as the user ANONYMOUS. Use this setting while clients move to TLS. When a listener leaves the list, the broker closes such connections.',
  },
  'listener.former.names': {
    type: 'list',
    default: [],
    pattern: { matches: /^[\w.-]+:[\w.-]+$/, form: 'NAME:FORMER_NAME' },
    doc: 'Earlier names of listeners, as NAME:FORMER_NAME, for a rolling restart that renames listeners. The broker uses the former name for a broker that lacks the new name. The broker also registers the first listener of this list under its former name.',
  },
} as const satisfies Readonly<Record<string, KeyRow>>
