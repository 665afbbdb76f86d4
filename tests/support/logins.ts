/** Settings and users for tests with SASL. */
import type { ConnectionOptions } from 'node:tls'
import type { ClientLogin, PasswordLogin } from '../../common/security/log-in.ts'

export interface ClientSecurity {
  readonly tls?: ConnectionOptions | undefined
  readonly login?: ClientLogin | undefined
}

/** The super user of `saslSettings`. Brokers log in at each other as this user. */
export const ADMIN: PasswordLogin = { mechanism: 'PLAIN', user: 'admin', password: 'secret-of-admin' }

/**
 * Settings for `startBroker` that turn its listener, which is named PLAINTEXT, into one with PLAIN and SCRAM.
 * `passwords` has further users of PLAIN. SASL_SSL also needs `tlsSettings`.
 */
export function saslSettings(
  passwords: Readonly<Record<string, string>> = {},
  protocol: 'SASL_PLAINTEXT' | 'SASL_SSL' = 'SASL_PLAINTEXT',
): Record<string, string> {
  const users = Object.entries({ [ADMIN.user]: ADMIN.password, ...passwords })
  return {
    'listener.security.protocol.map': `PLAINTEXT:${protocol}`,
    'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512',
    'sasl.mechanism.inter.broker.protocol': 'PLAIN',
    'listener.name.plaintext.plain.sasl.jaas.config':
      `org.apache.kafka.common.security.plain.PlainLoginModule required username="${ADMIN.user}" ` +
      `password="${ADMIN.password}" ${users.map(([user, password]) => `user_${user}="${password}"`).join(' ')};`,
    'super.users': `User:${ADMIN.user}`,
  }
}
