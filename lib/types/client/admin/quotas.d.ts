import type { Cluster } from '../cluster.js';
import { type AnyBrokerOptions } from './any-broker.js';
export type QuotaEntityType = 'user' | 'client-id' | 'ip';
/** Who has a quota. The name null stands for the default of its type. `user` and `client-id` may come together. */
export type QuotaEntity = {
    readonly [Type in QuotaEntityType]?: string | null;
};
export declare const ANY_NAME: unique symbol;
export type QuotaFilter = {
    readonly [Type in QuotaEntityType]?: string | null | typeof ANY_NAME;
};
export interface Quota {
    readonly entity: QuotaEntity;
    /** The limits, with keys such as `producer_byte_rate`. */
    readonly values: Readonly<Record<string, number>>;
}
/** Returns the quotas whose entities have exactly the types of the filter. An empty filter selects all quotas. */
export declare function describeQuotas(cluster: Cluster, filter: QuotaFilter, options?: AnyBrokerOptions): Promise<Quota[]>;
/** The value null removes a quota. The broker makes all changes or none. */
export declare function alterQuotas(cluster: Cluster, entity: QuotaEntity, changes: Readonly<Record<string, number | null>>, options?: AnyBrokerOptions & {
    readonly validateOnly?: boolean;
}): Promise<void>;
