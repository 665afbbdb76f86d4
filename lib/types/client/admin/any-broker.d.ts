import type { AnyApi, DecodedResponse } from '../../common/protocol/schema.js';
import type { Address } from '../address.js';
import type { Cluster, RetryOptions } from '../cluster.js';
import type { Body, RequestOptions } from '../connection.js';
export interface AnyBrokerOptions extends RetryOptions {
    /** Asks only this broker. A caller can so make sure that each broker knows a change. */
    readonly at?: Address | undefined;
}
/**
 * Returns what `read` makes of the response. If `read` throws a retriable error, the request is sent again. After
 * NOT_CONTROLLER it goes to the controller, because Kafka's brokers with ZooKeeper do not forward requests.
 */
export declare function askAnyBroker<A extends AnyApi, Result>(cluster: Cluster, api: A, body: Body<A>, options: AnyBrokerOptions & Pick<RequestOptions, 'minVersion'>, read: (response: DecodedResponse<A>) => Result): Promise<Result>;
