/** Apache Kafka's own tools manage passwords, ACLs and delegation tokens. */
import { writeFileSync } from 'node:fs'

import { jest } from '@jest/globals'

import type { PasswordLogin } from '../../common/security/log-in.ts'
import { kafkaTools } from '../setup/kafka-tools.ts'
import { type KafkaTool, runKafkaTool } from '../support/kafka-tools-runner.ts'
import { ADMIN, saslSettings } from '../support/logins.ts'
import { describeWith } from '../support/requires.ts'
import { type BrokerProcess, startBroker } from '../support/start-broker.ts'
import { tempFolder } from '../support/temp-folder.ts'

jest.setTimeout(240_000)

const ALICE: PasswordLogin = { mechanism: 'PLAIN', user: 'alice', password: 'secret-of-alice' }
const folder = tempFolder()

function propertiesOf({ mechanism, user, password, isToken }: PasswordLogin): string {
  const module = mechanism === 'PLAIN' ? 'plain.PlainLoginModule' : 'scram.ScramLoginModule'
  const options = `username="${user}" password="${password}"${isToken ? ' tokenauth="true"' : ''}`
  const file = folder('client.properties')
  const lines = [
    'security.protocol=SASL_PLAINTEXT',
    `sasl.mechanism=${mechanism}`,
    `sasl.jaas.config=org.apache.kafka.common.security.${module} required ${options};`,
  ]
  writeFileSync(file, lines.join('\n'))
  return file
}

await describeWith(kafkaTools, 'a broker with logins and an authorizer', (tools) => {
  let broker: BrokerProcess

  const run = (tool: KafkaTool, line: string, login = ADMIN): Promise<string> =>
    runKafkaTool(tools, tool, [
      '--bootstrap-server',
      broker.address,
      '--command-config',
      propertiesOf(login),
      ...line.split(' '),
    ])
  const topicsSeenBy = (login: PasswordLogin): Promise<string> => run('kafka-topics', '--list', login)

  beforeAll(async () => {
    broker = await startBroker({
      overrides: {
        ...saslSettings({ alice: ALICE.password }),
        'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
        'delegation.token.secret.key': 'secret of the cluster',
      },
    })
    for (const topic of ['pay-in', 'pay-out']) await run('kafka-topics', `--create --topic ${topic}`)
  })

  afterAll(() => broker.stop())

  test('kafka-configs sets, shows and deletes a password beside a quota', async () => {
    const bob: PasswordLogin = { mechanism: 'SCRAM-SHA-512', user: 'bob', password: 'secret-of-bob' }
    const configs = (line: string): Promise<string> => run('kafka-configs', `--entity-type users ${line}`)
    await configs(
      `--entity-name bob --alter --add-config SCRAM-SHA-512=[iterations=8192,password=${bob.password}]`,
    )
    await configs('--entity-name bob --alter --add-config producer_byte_rate=1024')
    expect((await configs('--describe')).split('\n')).toEqual([
      "Quota configs for user-principal 'bob' are producer_byte_rate=1024.0",
      "SCRAM credential configs for user-principal 'bob' are SCRAM-SHA-512=iterations=8192",
    ])
    expect(await topicsSeenBy(bob)).toBe('')
    await configs('--entity-name bob --alter --delete-config SCRAM-SHA-512')
    await expect(topicsSeenBy(bob)).rejects.toThrow('SaslAuthenticationException')
  })

  test('kafka-acls adds, lists and removes ACLs', async () => {
    const consumer =
      '--allow-principal User:alice --consumer --topic pay- --group shop- --resource-pattern-type prefixed'
    await run('kafka-acls', `--add ${consumer}`)
    await run('kafka-acls', '--add --deny-principal User:alice --deny-host 127.0.0.1 --topic pay-out')
    expect(await topicsSeenBy(ALICE)).toBe('pay-in')
    const listed = await run('kafka-acls', '--list --topic pay-out --resource-pattern-type match')
    expect(listed.match(/host=[^)]*/g)?.toSorted()).toEqual([
      'host=*, operation=DESCRIBE, permissionType=ALLOW',
      'host=*, operation=READ, permissionType=ALLOW',
      'host=127.0.0.1, operation=ALL, permissionType=DENY',
    ])
    await expect(run('kafka-acls', '--list', ALICE)).rejects.toThrow('User:alice may not describe Cluster')
    await run('kafka-acls', `--remove --force ${consumer}`)
    await run('kafka-acls', '--remove --force --topic pay-out')
    expect(await run('kafka-acls', '--list')).toBe('')
  })

  test("kafka-delegation-tokens manages a token, which has its owner's rights", async () => {
    const tokens = (line: string): Promise<string> => run('kafka-delegation-tokens', line, ALICE)
    await run(
      'kafka-acls',
      '--add --allow-principal User:alice --operation CreateTokens --user-principal User:job',
    )
    await run('kafka-acls', '--add --allow-principal User:job --producer --topic pay-out')
    const created = await tokens(
      '--create --max-life-time-period -1 --owner-principal User:job --renewer-principal User:alice',
    )
    const [, id = '', hmac = ''] = /^(\S{22}) +(\S{88}) +User:job +User:alice/m.exec(created)!
    const login: PasswordLogin = { mechanism: 'SCRAM-SHA-256', user: id, password: hmac, isToken: true }
    expect(await topicsSeenBy(login)).toBe('pay-out')
    expect(await tokens('--describe --owner-principal User:job')).toContain(hmac)
    expect(await tokens(`--renew --renew-time-period -1 --hmac ${hmac}`)).toContain(
      'Completed renew operation',
    )
    await tokens(`--expire --expiry-time-period -1 --hmac ${hmac}`)
    await expect(topicsSeenBy(login)).rejects.toThrow('SaslAuthenticationException')
    expect(JSON.stringify(broker.logs)).toContain(id)
    expect(JSON.stringify(broker.logs)).not.toContain(hmac)
  })
})
