/** Lists, creates and deletes ACLs. Every change is safe to repeat. */
import { type Acl, type AclFilter, filterOf as wireFilterOf } from '../../common/protocol/acl-codes.js';
import { type AnyBrokerOptions, type Brokers } from './any-broker.js';
/**
 * Returns the filter that selects the ACLs with these fields. A field that is left out may have any value. An unknown or undefined
 * field throws a RangeError, because `deleteAcls` would delete too much.
 */
export declare function filterOf(fields: Parameters<typeof wireFilterOf>[0]): AclFilter;
export declare function describeAcls(cluster: Brokers, filter: AclFilter, options?: AnyBrokerOptions): Promise<Acl[]>;
/** Throws the error of the first ACL that the broker refuses. The broker may have created the others. */
export declare function createAcls(cluster: Brokers, acls: readonly Acl[], options?: AnyBrokerOptions): Promise<void>;
/** Deletes the ACLs that match one of the filters, and returns them. It fails like `createAcls`. */
export declare function deleteAcls(cluster: Brokers, filters: readonly AclFilter[], options?: AnyBrokerOptions): Promise<Acl[]>;
