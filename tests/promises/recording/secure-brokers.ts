/** Records brokers with users, ACLs, topic keys and extra brokers. All keys and passwords are made for the sample. */
import { writeFileSync } from 'node:fs'
import path from 'node:path'

import { CreateDelegationToken } from '../../../common/protocol/apis/create-delegation-token.ts'
import { certificatesIn, keyIn } from '../../../common/runtime/pem.ts'
import { KeptKey } from '../../../provision/certificates/master-keys.ts'
import type { EtcdCluster } from '../../support/etcd.ts'
import { freePorts } from '../../support/free-ports.ts'
import { ADMIN, saslSettings } from '../../support/logins.ts'
import { startBroker } from '../../support/start-broker.ts'
import { WireClient } from '../../support/wire-client.ts'
import { fillSecure, WRITER } from '../stored/fill-secure.ts'
import { expectNone } from '../stored/fill.ts'
import type { Logins } from '../stored/go-on-secure.ts'
import { keep, PLACE } from './output.ts'
import { provision, startQuorum, storeQuorum } from './programs.ts'

const SETTINGS = {
  ...saslSettings(),
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'delegation.token.secret.key': 'sample-of-tokens',
  'broker.processes': '2',
}

/** One node with a metadata file. */
export async function recordSecureBroker(): Promise<void> {
  keep('secure-broker', await useNode())
}

/** One node with etcd: the keys in the quorum, a backup, and the node's folder. */
export async function recordSecureQuorum(): Promise<void> {
  const quorum = await startQuorum()
  try {
    keep('secure-quorum', await useNode(quorum))
  } finally {
    await quorum.stop()
  }
}

async function useNode(quorum?: EtcdCluster): Promise<object> {
  await KeptKey.in(PLACE, 'main').save()
  const port = await freePorts(1, 2)
  const node = await startBroker({
    folder: PLACE,
    port,
    overrides: SETTINGS,
    ...(quorum && { quorum: quorum.connect }),
  })
  const admin = WireClient.secure([node.address], { login: ADMIN })
  try {
    const view = await fillSecure(admin, [1])
    const { errorCode, tokenId, hmac } = await admin.sendToAny(CreateDelegationToken, 3, {
      ownerPrincipalType: 'User',
      ownerPrincipalName: WRITER.user,
      renewers: [],
      maxLifetimeMs: -1,
    })
    expectNone('a token', errorCode)
    storeLogins({
      admin: ADMIN,
      token: { ...WRITER, user: tokenId, password: hmac.toString('base64'), isToken: true },
    })
    if (quorum) await storeQuorum(quorum, PLACE)
    return { view }
  } finally {
    await admin.close()
    await node.stop()
  }
}

/** The cluster of `npm run provision -- --secure`, after `set-brokers`, `add-user`, a rotation of its master key and a stop. */
export async function recordSecureLocalCluster(): Promise<void> {
  const port = await freePorts(203, 2)
  let view
  try {
    const { firstUser } = JSON.parse(provision('--port', String(port), '--secure', '--json')) as {
      firstUser: { password: string; authority: string }
    }
    provision('set-brokers', '2')
    provision('master-key', 'main')
    const settings = provision('add-user', 'sensor', '--login', 'certificate', '--read', 'sealed')
    const own =
      settings
        .match(/^ssl\.keystore\..*/gm)!
        .join('\n')
        .replaceAll(String.raw`\n`, '\n') + '\n'
    writeFileSync(path.join(PLACE, 'sensor.pem'), keyIn(own)! + certificatesIn(own)[0]!)
    const login = { mechanism: 'SCRAM-SHA-512', user: 'admin', password: firstUser.password } as const
    storeLogins({ admin: login })
    const admin = WireClient.secure([`127.0.0.1:${port}`], { tls: { ca: firstUser.authority }, login })
    view = await fillSecure(admin, [1, 2, 3])
    await admin.close()
    provision('master-key', 'main', '--rotate')
  } finally {
    provision('stop')
  }
  keep('secure-local-cluster', { view, port })
}

function storeLogins(logins: Logins): void {
  writeFileSync(path.join(PLACE, 'logins.json'), JSON.stringify(logins))
}
