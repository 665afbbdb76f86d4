/**
 * Runs on a node. Gives clients without a login all rights, or takes these rights away. It writes to the quorum itself: the ACLs
 * must exist before the first broker has an authorizer, and brokers without one refuse to create ACLs.
 *
 *   node anonymous-rights.ts SERVER.PROPERTIES grant|revoke
 *
 * Prints {} as one line of JSON, or prints the reason and exits with 1.
 */
import { aclKey, decodeAcls, encodeAcls } from '../../broker/metadata/security-keys.ts'
import { ANONYMOUS_ACLS, isAnonymousAcl } from '../plan/security.ts'
import { printOutcome, readConfig, withQuorum } from './open-quorum.ts'

async function change([properties, verb]: readonly string[]): Promise<object> {
  if (properties === undefined || (verb !== 'grant' && verb !== 'revoke'))
    throw new Error('usage: anonymous-rights.ts SERVER.PROPERTIES grant|revoke')
  return withQuorum(readConfig(properties), async ({ store, entries }) => {
    const writes = ANONYMOUS_ACLS.map((acl) => {
      const key = aclKey(acl)
      const entry = entries.find((one) => one.key === key)
      const others =
        entry === undefined ? [] : decodeAcls(acl, entry.value).filter((one) => !isAnonymousAcl(one))
      const acls = verb === 'grant' ? [...others, acl] : others
      return { key, modRevision: entry?.modRevision ?? 0, value: acls.length === 0 ? null : encodeAcls(acls) }
    })
    const { committed } = await store.commit({ conditions: writes, changes: writes })
    if (!committed) throw new Error('another program changed ACLs at the same moment. Run the command again')
    return {}
  })
}

await printOutcome(() => change(process.argv.slice(2)))
