/**
 * Both brokers have an authorizer and two listeners. Clients of the plain listener are ANONYMOUS, which is a super user.
 * Users log in at the other listener. So one pair of brokers serves the areas with and without users.
 */
import { randomUUID } from 'node:crypto'
import { freePorts } from '../support/free-ports.ts'
import { type BrokerProcess, startBroker } from '../support/start-broker.ts'
import { TestClient } from '../support/test-client.ts'

/** A super user with a login. Delegation tokens need one. */
export const ADMIN = 'admin'
/** The plain listener, the controller of Apache Kafka, and the listener for users. */
export const PORT_COUNT = 3

const HOST = '127.0.0.1'
const PASSWORD = randomUUID()

/** The settings of a broker whose plain listener has this port. */
export function securitySettings(
  port: number,
  users: readonly string[],
  { withController = false } = {},
): Record<string, string> {
  const passwords = [ADMIN, ...users].map((user) => `user_${user}="${PASSWORD}"`).join(' ')
  const controller = withController ? `,CONTROLLER://${HOST}:${port + 1}` : ''
  return {
    listeners: `PLAINTEXT://${HOST}:${port},USERS://${HOST}:${port + 2}${controller}`,
    'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,USERS:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
    'sasl.enabled.mechanisms': 'PLAIN',
    'listener.name.users.plain.sasl.jaas.config': `org.apache.kafka.common.security.plain.PlainLoginModule required ${passwords};`,
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': `User:ANONYMOUS;User:${ADMIN}`,
    'delegation.token.secret.key': randomUUID(),
  }
}

export async function startBrokerWithUsers(
  users: readonly string[],
  settings: Readonly<Record<string, string>>,
): Promise<BrokerProcess> {
  return startBroker({ overrides: { ...settings, ...securitySettings(await freePorts(PORT_COUNT), users) } })
}

/** Connects to the broker whose plain listener has this port. Without a user, the client is ANONYMOUS. */
export function connectAs(user: string | undefined, port: number): Promise<TestClient> {
  if (user === undefined) return TestClient.connect(`${HOST}:${port}`)
  return TestClient.secure(`${HOST}:${port + 2}`, { login: { mechanism: 'PLAIN', user, password: PASSWORD } })
}
