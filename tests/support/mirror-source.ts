/** A source for the tests of the verb `mirror`: one broker with TLS and logins, two topics, and an ACL for each of two users. */
import { writeFileSync } from 'node:fs'
import path from 'node:path'

import { creationOf } from '../../common/protocol/acl-codes.ts'
import { CreateAcls } from '../../common/protocol/apis/create-acls.ts'
import { wantedAcls } from '../../provision/users/rights.ts'
import { testAuthority, tlsSettings } from './certificates.ts'
import { ADMIN, saslSettings } from './logins.ts'
import { LOOPBACK } from './place.ts'
import { startBroker } from './start-broker.ts'
import { WireClient } from './wire-client.ts'

export interface MirrorSource {
  readonly client: WireClient
  /** Writes old.properties and its truststore into the folder. Returns the path of the former. */
  writeSettings(folder: string, password: string): string
  setPassword(password: string): Promise<void>
  letWrite(user: string, topic: string): Promise<unknown>
  stop(): Promise<void>
}

export async function startSource(host = LOOPBACK.host): Promise<MirrorSource> {
  const leaf = await (await testAuthority()).issue('source', { addresses: [host] })
  const broker = await startBroker({
    place: { ...LOOPBACK, host },
    overrides: {
      ...saslSettings({}, 'SASL_SSL'),
      ...tlsSettings(leaf),
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:admin;User:mover',
    },
  })
  const client = WireClient.secure([broker.address], { tls: { ca: leaf.ca }, login: ADMIN })
  for (const topic of ['orders', 'clicks']) {
    await client.createTopic(topic, { replicationFactor: 1 })
    await client.write(topic, 0, ['one', 'two'])
  }
  const letWrite = (user: string, topic: string) =>
    client.send(broker.address, CreateAcls, 3, {
      creations: wantedAcls(user, { write: [topic] }).map(creationOf),
    })
  for (const user of ['shop', 'mirror']) await letWrite(user, 'orders')
  return {
    client,
    letWrite,
    writeSettings(folder, password) {
      const file = path.join(folder, 'old.properties')
      writeFileSync(path.join(folder, 'old-ca.pem'), leaf.ca)
      writeFileSync(
        file,
        `bootstrap.servers=${broker.address}
security.protocol=SASL_SSL
ssl.truststore.type=PEM
ssl.truststore.location=old-ca.pem
sasl.mechanism=SCRAM-SHA-512
sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="mover" password="${password}";`,
      )
      return file
    },
    setPassword: (password) => client.setPassword('mover', password),
    async stop() {
      await client.close()
      await broker.stop()
    },
  }
}
