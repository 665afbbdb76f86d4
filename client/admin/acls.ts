/** Lists, creates and deletes ACLs. Every change is safe to repeat. */
import { type Acl, type AclFilter, aclFromWire, creationOf } from '../../common/protocol/acl-codes.ts'
import { CreateAcls } from '../../common/protocol/apis/create-acls.ts'
import { DeleteAcls } from '../../common/protocol/apis/delete-acls.ts'
import { DescribeAcls } from '../../common/protocol/apis/describe-acls.ts'
import type { Cluster } from '../cluster.ts'
import { checked } from '../errors.ts'
import { type AnyBrokerOptions, askAnyBroker } from './any-broker.ts'

/** `filterOf` in acl-codes.ts makes a filter. */
export function describeAcls(
  cluster: Cluster,
  filter: AclFilter,
  options: AnyBrokerOptions = {},
): Promise<Acl[]> {
  return askAnyBroker(cluster, DescribeAcls, filter, options, (response) =>
    checked(response).resources.flatMap(({ acls, ...resource }) =>
      acls.map((entry) => aclFromWire({ ...resource, ...entry })),
    ),
  )
}

/** Throws the error of the first ACL that the broker refuses. The broker may have created the others. */
export async function createAcls(
  cluster: Cluster,
  acls: readonly Acl[],
  options: AnyBrokerOptions = {},
): Promise<void> {
  if (acls.length === 0) return
  await askAnyBroker(cluster, CreateAcls, { creations: acls.map(creationOf) }, options, ({ results }) =>
    results.map(checked),
  )
}

/** Deletes the ACLs that match one of the filters, and returns them. It fails like `createAcls`. */
export async function deleteAcls(
  cluster: Cluster,
  filters: readonly AclFilter[],
  options: AnyBrokerOptions = {},
): Promise<Acl[]> {
  if (filters.length === 0) return []
  return askAnyBroker(cluster, DeleteAcls, { filters }, options, ({ filterResults }) =>
    filterResults.flatMap((result) => checked(result).matchingAcls.map((acl) => aclFromWire(checked(acl)))),
  )
}
