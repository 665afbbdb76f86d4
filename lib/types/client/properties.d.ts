import type { Environment } from '../common/properties/config-providers.js';
import type { ClusterOptions } from './cluster-options.js';
export declare class ClientProperties {
    #private;
    /** Takes an object, or pairs of key and value. Of two pairs with the same key, the later one counts. */
    constructor(settings: Iterable<readonly [string, string]> | Readonly<Record<string, string | number | boolean | undefined>>);
    /**
     * Replaces references such as `${env:PASSWORD}` and `${file:PATH:KEY}`, if `config.providers` is set (KIP-297). A
     * reference that cannot be resolved throws a ConfigError when its key is read.
     */
    resolve(environment: Environment): Promise<this>;
    keys(): string[];
    text(key: string): string | undefined;
    /** The entries between commas. */
    list(key: string): string[] | undefined;
    /** This method and the following ones throw a ConfigError for a wrong value. */
    integer(key: string, min?: number): number | undefined;
    boolean(key: string): boolean | undefined;
    /** The letter case does not matter. */
    choice<const Choice extends string>(key: string, choices: readonly Choice[]): Choice | undefined;
}
/** Leaves out the fields that are undefined, so that they do not replace defaults. */
export declare function given<T extends object>(fields: T): {
    [Key in keyof T]?: Exclude<T[Key], undefined>;
};
/** The settings that all kinds of clients have: addresses, timeouts, TLS and the login. KAFKA_OPTS may add to them. */
export declare function clusterOptionsOf(properties: ClientProperties, environment?: Environment): Promise<ClusterOptions>;
