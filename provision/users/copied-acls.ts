/** The ACLs that a mirror has copied are not in cluster.yaml, and must stay. Its notes list them, also after the mirror is gone. */
import type { MetadataImage } from '../../broker/metadata/image.ts'
import { MIRROR_TOPIC } from '../../common/mirror.ts'
import type { Acl } from '../../common/protocol/acl-codes.ts'

export interface CopiedAcls {
  readonly has: (acl: Acl) => boolean
  /** Why the notes cannot be read. Each ACL that a mirror may have copied then counts as copied. */
  readonly failure?: string
}

export const NONE_COPIED: CopiedAcls = { has: () => false }

/** Calls `read` only for a cluster that has had a mirror. */
export async function copiedIn(
  image: Pick<MetadataImage, 'topics' | 'acls'> | undefined,
  read: () => Promise<readonly Acl[]>,
): Promise<CopiedAcls> {
  if (!image?.topics.has(MIRROR_TOPIC) || image.acls.size === 0) return NONE_COPIED
  try {
    const keys = new Set((await read()).map(keyOf))
    return { has: (acl) => keys.has(keyOf(acl)) }
  } catch (error) {
    return {
      has: ({ resourceType }) => ['Topic', 'Group', 'TransactionalId'].includes(resourceType),
      failure: (error as Error).message,
    }
  }
}

function keyOf(acl: Acl): string {
  return JSON.stringify(acl, Object.keys(acl).toSorted())
}
