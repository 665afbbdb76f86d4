import type { AnyApi, DecodedResponse, RequestToSend } from '../../common/protocol/schema.js';
import type { Address } from '../address.js';
import type { Cluster, RetryOptions } from '../cluster.js';
import type { RequestOptions } from '../connection.js';
export interface Asked {
    readonly request: <A extends AnyApi>(api: A, body: RequestToSend<A>, options?: RequestOptions) => Promise<DecodedResponse<A>>;
}
/** The part of a Cluster that chooses the broker for an admin call, and decides whether to try again. */
export interface Brokers {
    readonly settings: Pick<Cluster['settings'], 'requestTimeoutMs' | 'onWarning'>;
    readonly retry: Cluster['retry'];
    readonly requestAny: Asked['request'];
    connection(address: Address): Asked;
    broker(nodeId: number): Promise<Asked>;
    controller(): Promise<Asked>;
}
export interface AnyBrokerOptions extends RetryOptions {
    /** Asks only this broker. A caller can so make sure that each broker knows a change. */
    readonly at?: Address | undefined;
}
/**
 * Returns what `read` makes of the response. If `read` throws a retriable error, the request is sent again. After
 * NOT_CONTROLLER it goes to the controller, because Kafka's brokers with ZooKeeper do not forward requests.
 */
export declare function askAnyBroker<A extends AnyApi, Result>(cluster: Brokers, api: A, body: RequestToSend<A>, options: AnyBrokerOptions & Pick<RequestOptions, 'minVersion'>, read: (response: DecodedResponse<A>) => Result): Promise<Result>;
