/** Adds and removes ACLs. One transaction changes the ACLs of many resources. */
import { setImmediate as nextTurn } from 'node:timers/promises'

import type { Acl, AclResource } from '../../common/protocol/acl-codes.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import { inTurns } from '../../common/runtime/event-loop.ts'
import { alterValues, type ChangingMetadata } from './alter-values.ts'
import { cannotChange } from './readable-values.ts'
import { aclKey, decodeAcls, encodeAcls, storedBytesOf } from './security-keys.ts'
import { type Change, MAX_OPERATIONS } from './store.ts'

/** Each change of a resource writes its whole value, and each broker reads the value in one turn. */
const MAX_RESOURCE_KIB = 256
/** Each broker has all ACLs in memory. */
const MAX_TOTAL_MIB = 32
/** A transaction takes no further resource after this many bytes. */
const BYTES_PER_COMMIT = 64 * 1024
const ACLS_PER_TURN = 2_000

type Action = 'add' | 'remove'

/**
 * Resolves to the errors of the ACLs that have failed: POLICY_VIOLATION, or an error of `alterValues`. It is no error
 * to add an ACL that exists, or to remove an ACL that does not.
 */
export async function alterAcls(
  metadata: ChangingMetadata,
  action: Action,
  acls: readonly Acl[],
): Promise<Map<Acl, unknown>> {
  const waiting = await byResource(acls)
  const errors = new Map<Acl, unknown>()
  while (waiting.length > 0) {
    let batch: Batch = { resources: 0, changes: [], errors: new Map() }
    try {
      await alterValues(metadata, () => (batch = nextBatch(metadata, action, waiting)).changes)
    } catch (error) {
      for (const acl of waiting.flat()) errors.set(acl, error)
      break
    }
    for (const [acl, error] of batch.errors) errors.set(acl, error)
    waiting.splice(0, batch.resources)
    await nextTurn()
  }
  return errors
}

async function byResource(acls: readonly Acl[]): Promise<Acl[][]> {
  const groups = new Map<string, Acl[]>()
  await inTurns(acls, ACLS_PER_TURN, (acl) => {
    const key = aclKey(acl)
    if (groups.has(key)) groups.get(key)!.push(acl)
    else groups.set(key, [acl])
  })
  return [...groups.values()]
}

/** One transaction, for the first resources that are waiting. */
interface Batch {
  resources: number
  readonly changes: Change[]
  readonly errors: Map<Acl, unknown>
}

function nextBatch(metadata: ChangingMetadata, action: Action, waiting: readonly (readonly Acl[])[]): Batch {
  const batch: Batch = { resources: 0, changes: [], errors: new Map() }
  let bytes = 0
  for (const acls of waiting.slice(0, MAX_OPERATIONS)) {
    if (bytes >= BYTES_PER_COMMIT) break
    batch.resources += 1
    bytes += storedBytesOf(acls) + storedBytesOf(metadata.image.acls.get(aclKey(acls[0]!)) ?? [])
    try {
      batch.changes.push(...changeOf(metadata, action, acls))
    } catch (error) {
      for (const acl of acls) batch.errors.set(acl, error)
    }
  }
  return batch
}

function changeOf(metadata: ChangingMetadata, action: Action, acls: readonly Acl[]): Change[] {
  const resource: AclResource = acls[0]!
  const next = new Map(aclsAt(metadata, resource).map((acl) => [idOf(acl), acl]))
  const { size } = next
  for (const acl of acls) {
    if (action === 'add') next.set(idOf(acl), acl)
    else next.delete(idOf(acl))
  }
  if (next.size === size) return []
  const key = aclKey(resource)
  if (next.size === 0) return [{ key, value: null }]
  const value = encodeAcls([...next.values()])
  if (action === 'add' && Buffer.byteLength(value) > MAX_RESOURCE_KIB * 1024)
    throw noRoom(
      `the ACLs of ${resource.resourceType}:${resource.resourceName} would exceed ${MAX_RESOURCE_KIB} KiB`,
    )
  if (action === 'add' && metadata.image.aclBytes >= MAX_TOTAL_MIB * 1024 * 1024)
    throw noRoom(`the cluster has ${MAX_TOTAL_MIB} MiB of ACLs`)
  return [{ key, value }]
}

/** Reads the tree's value, because the image shows an unreadable value as a deny. */
function aclsAt(metadata: ChangingMetadata, resource: AclResource): Acl[] {
  const key = aclKey(resource)
  const entry = metadata.entry(key)
  try {
    return entry === undefined ? [] : decodeAcls(resource, entry.value)
  } catch {
    throw cannotChange(key)
  }
}

/** Tells the ACLs of one resource apart. */
function idOf({ permission, operation, host, principal }: Acl): string {
  return `${permission} ${operation} ${host.length} ${host}${principal}`
}

function noRoom(fact: string): KafkaError {
  return new KafkaError(
    'POLICY_VIOLATION',
    `${fact}; remove ACLs that are not needed, with kafka-acls --remove`,
  )
}
