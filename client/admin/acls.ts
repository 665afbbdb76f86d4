/** Lists, creates and deletes ACLs. Every change is safe to repeat. */
import {
  type Acl,
  ACL_OPERATION_CODES,
  type AclFilter,
  aclFromWire,
  creationOf,
  filterOf as wireFilterOf,
  PERMISSION_CODES,
  RESOURCE_CODES,
} from '../../common/protocol/acl-codes.ts'
import { CreateAcls } from '../../common/protocol/apis/create-acls.ts'
import { DeleteAcls } from '../../common/protocol/apis/delete-acls.ts'
import { DescribeAcls } from '../../common/protocol/apis/describe-acls.ts'
import { checked } from '../errors.ts'
import { type AnyBrokerOptions, askAnyBroker, type Brokers } from './any-broker.ts'

/** The values that each field of a filter may have. */
const FILTER_FIELDS = new Map<string, string[] | 'a string'>([
  ['resourceType', Object.keys(RESOURCE_CODES)],
  ['resourceName', 'a string'],
  ['patternType', ['literal', 'prefixed', 'match']],
  ['principal', 'a string'],
  ['host', 'a string'],
  ['operation', Object.keys(ACL_OPERATION_CODES)],
  ['permission', Object.keys(PERMISSION_CODES)],
])

/**
 * Returns the filter that selects the ACLs with these fields. A field that is left out may have any value. An unknown or undefined
 * field throws a RangeError, because `deleteAcls` would delete too much.
 */
export function filterOf(fields: Parameters<typeof wireFilterOf>[0]): AclFilter {
  for (const [name, value] of Object.entries(fields)) {
    const rule = FILTER_FIELDS.get(name)
    if (rule === undefined)
      throw new RangeError(`An ACL has no field ${name}, only ${[...FILTER_FIELDS.keys()].join(', ')}.`)
    if (rule === 'a string' ? typeof value !== 'string' : !rule.includes(value))
      throw new RangeError(
        `The ${name} of the filter is ${value}. It must be ${rule === 'a string' ? rule : `one of ${rule.join(', ')}`}.`,
      )
  }
  return wireFilterOf(fields)
}

export function describeAcls(
  cluster: Brokers,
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
  cluster: Brokers,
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
  cluster: Brokers,
  filters: readonly AclFilter[],
  options: AnyBrokerOptions = {},
): Promise<Acl[]> {
  if (filters.length === 0) return []
  return askAnyBroker(cluster, DeleteAcls, { filters }, options, ({ filterResults }) =>
    filterResults.flatMap((result) => checked(result).matchingAcls.map((acl) => aclFromWire(checked(acl)))),
  )
}
