/** Fills a secure cluster with users, ACLs, encrypted topics and the topic of an extra broker. */
import { ACL_OPERATION_CODES, PERMISSION_CODES, RESOURCE_CODES } from '../../../common/protocol/acl-codes.ts'
import { CreateAcls } from '../../../common/protocol/apis/create-acls.ts'
import { DescribeAcls } from '../../../common/protocol/apis/describe-acls.ts'
import { DescribeUserScramCredentials } from '../../../common/protocol/apis/describe-user-scram-credentials.ts'
import { waitUntil } from '../../support/wait-until.ts'
import type { WireClient } from '../../support/wire-client.ts'
import { append, expectNone } from './fill.ts'
import { topicsOf } from './view.ts'

/** Samples have these users. The second name needs escapes in SCRAM and in the quorum's keys. */
export const WRITER = { mechanism: 'SCRAM-SHA-512', user: 'writer', password: 'sample-of-writer' } as const
export const READER = {
  mechanism: 'SCRAM-SHA-256',
  user: 'app=reader/1',
  password: 'sample-of-reader',
} as const
/** Each encrypted record has this text, so no log file may have it. */
export const SECRET = 'a secret value'

const [ANY, LITERAL, PREFIXED] = [1, 3, 4]
const ACLS = [
  acl(WRITER.user, 'allow', 'all', 'sealed', PREFIXED),
  acl(WRITER.user, 'deny', 'write', 'sealed-extra', LITERAL),
  acl(READER.user, 'allow', 'read', 'sealed', LITERAL),
  acl('*', 'allow', 'read', 'extra', LITERAL),
  { ...acl(WRITER.user, 'allow', 'write', 'extra', LITERAL), host: '127.0.0.1' },
  { ...acl(READER.user, 'allow', 'write', 'extra', LITERAL), host: '203.0.113.7' },
]

export type SecureView = Awaited<ReturnType<typeof secureViewOf>>

/** Each of the `nodes` must run two brokers, and must have the master key "main". */
export async function fillSecure(admin: WireClient, nodes: readonly number[]): Promise<SecureView> {
  for (const { user, password, mechanism } of [WRITER, READER])
    await admin.setPassword(user, password, mechanism)
  const { results } = await admin.sendToAny(CreateAcls, 3, { creations: ACLS })
  for (const { errorCode } of results) expectNone('an ACL', errorCode)

  const extras = nodes.map((id) => id + 1000)
  const sealed = { 'encryption.key': 'main' }
  for (const [topic, replicas, configs, text] of [
    ['sealed', nodes, sealed, SECRET],
    ['sealed-extra', extras, sealed, SECRET],
    ['extra', extras, {}, 'a plain value'],
  ] as const) {
    await admin.createTopic(topic, { assignment: [replicas], configs })
    await admin.waitUntilServed(topic)
    await waitUntil(async () => (await admin.produce(topic, 0, [text])) === 'NONE', `${topic} takes records`)
    const value = Buffer.from(text)
    const record = { timestamp: Date.now(), key: value, value, headers: [{ key: 'trace', value }] }
    for (const codec of ['none', 'zstd'] as const) await append(admin, topic, 0, [record, record], { codec })
  }
  return secureViewOf(admin)
}

/** What an administrator sees of the users, the ACLs and the topics. */
export async function secureViewOf(admin: WireClient) {
  const { results } = await admin.sendToAny(DescribeUserScramCredentials, 0, { users: null })
  const { resources } = await admin.sendToAny(DescribeAcls, 3, {
    resourceTypeFilter: ANY,
    resourceNameFilter: null,
    patternTypeFilter: ANY,
    principalFilter: null,
    hostFilter: null,
    operation: ANY,
    permissionType: ANY,
  })
  const acls = resources.flatMap(({ resourceType, patternType, resourceName, acls: rules }) =>
    rules.map(({ principal, host, operation, permissionType }) =>
      [resourceType, patternType, resourceName, principal, host, operation, permissionType].join(' '),
    ),
  )
  const topics = await topicsOf(admin)
  const replicas: Record<string, string[]> = {}
  for (const name of Object.keys(topics))
    replicas[name] = (await admin.partitions(name)).map((partition) => partition.replicas.join())
  const users = Object.fromEntries(results.map(({ user, credentialInfos }) => [user, credentialInfos]))
  return { users, acls: acls.toSorted(), topics, replicas }
}

function acl(
  user: string,
  permission: keyof typeof PERMISSION_CODES,
  operation: keyof typeof ACL_OPERATION_CODES,
  resourceName: string,
  resourcePatternType: number,
) {
  return {
    resourceType: RESOURCE_CODES.Topic,
    resourceName,
    resourcePatternType,
    principal: `User:${user}`,
    host: '*',
    operation: ACL_OPERATION_CODES[operation],
    permissionType: PERMISSION_CODES[permission],
  }
}
