/** ACLs, passwords and tokens in a quorum in memory, as one broker sees them. */
import { ClusterMetadata } from '../../broker/metadata/cluster-metadata.ts'
import { encodeConfigs } from '../../broker/metadata/json-values.ts'
import { aclKey, encodeAcls, encodeCredential } from '../../broker/metadata/security-keys.ts'
import type { Acl } from '../../common/protocol/acl-codes.ts'
import { systemClock } from '../../common/runtime/clock.ts'
import { credentialFrom } from '../../common/security/scram.ts'
import { MemoryQuorum } from './memory-quorum.ts'
import { recordingLogger } from './recording-logger.ts'

/** Reads "allow alice read Topic:orders", optionally followed by a host. A name such as `pay-*` is a prefix. */
export function acl(line: string): Acl {
  const [, permission, user, operation, resourceType, resourceName, star, host = '*'] =
    /^(\w+) (\S+) (\w+) (\w+):(\S+?)(\*)?(?: (\S+))?$/.exec(line)!
  const patternType = star === undefined ? 'literal' : 'prefixed'
  return {
    resourceType,
    resourceName,
    patternType,
    principal: `User:${user}`,
    host,
    operation,
    permission,
  } as Acl
}

export const CREDENTIAL = credentialFrom('SCRAM-SHA-256', Buffer.alloc(32, 1), Buffer.from('some salt'), 4096)

/** The value of a user who has CREDENTIAL and these other settings. */
export function userValue(others: Readonly<Record<string, string>> = {}): string {
  return encodeConfigs(new Map([['SCRAM-SHA-256', encodeCredential(CREDENTIAL)], ...Object.entries(others)]))
}

export class SecurityTree {
  readonly log = recordingLogger()
  readonly quorum = new MemoryQuorum()
  readonly store = this.quorum.store()
  readonly metadata = new ClusterMetadata({ store: this.store, clock: systemClock, logger: this.log.logger })

  static async open(): Promise<SecurityTree> {
    const tree = new SecurityTree()
    await tree.metadata.open(1_000)
    return tree
  }

  async put(key: string, value: string | null): Promise<void> {
    await this.metadata.commit([], [{ key, value }])
  }

  /** Replaces the ACLs of the resources that these lines name. */
  async putAcls(lines: readonly string[]): Promise<void> {
    const changes = Array.from(Map.groupBy(lines.map(acl), aclKey), ([key, acls]) => ({
      key,
      value: encodeAcls(acls),
    }))
    await this.metadata.commit([], changes)
  }
}
