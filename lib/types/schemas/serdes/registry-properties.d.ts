import type { ClusterOptions } from '../../client/cluster-options.js';
import { ClientProperties } from '../../client/properties.js';
import type { Environment } from '../../common/properties/config-providers.js';
import { type RegistryOptions } from './registry-calls.js';
export declare const REGISTRY_URL = "schema.registry.url";
export interface RegistryContext {
    readonly environment?: Environment | undefined;
    /** The registry gets this client's login and TLS, unless the properties have others for it. */
    readonly cluster?: Pick<ClusterOptions, 'login' | 'tls'> | undefined;
}
/** Resolves with undefined if `schema.registry.url` is not set. Rejects with a ConfigError. */
export declare function registryOptionsOf(properties: ClientProperties, { environment, cluster }?: RegistryContext): Promise<RegistryOptions | undefined>;
/** Whether the registry is on a host of the brokers. A registry elsewhere must not get their password unasked. */
export declare function isBesideBrokers(properties: ClientProperties, { bootstrap }: Pick<ClusterOptions, 'bootstrap'>): boolean;
