import type { KafkaError } from '../../common/protocol/errors.js';
import type { Brokers } from './any-broker.js';
export declare const RESOURCE_TYPES: {
    readonly topic: 2;
    readonly broker: 4;
    readonly 'broker-logger': 8;
    readonly 'client-metrics': 16;
    readonly group: 32;
};
/** Where a value comes from, in the order of the protocol's numbers. */
declare const SOURCES: readonly ['UNKNOWN', 'DYNAMIC_TOPIC_CONFIG', 'DYNAMIC_BROKER_CONFIG', 'DYNAMIC_DEFAULT_BROKER_CONFIG', 'STATIC_BROKER_CONFIG', 'DEFAULT_CONFIG', 'DYNAMIC_BROKER_LOGGER_CONFIG', 'DYNAMIC_CLIENT_METRICS_CONFIG', 'DYNAMIC_GROUP_CONFIG'];
declare const OPERATIONS: {
    readonly set: 0;
    readonly delete: 1;
    readonly append: 2;
    readonly subtract: 3;
};
export interface ConfigResource {
    readonly type: keyof typeof RESOURCE_TYPES;
    /** For a broker: its id, or '' for the defaults of all brokers. */
    readonly name: string;
}
export interface ConfigValue {
    readonly name: string;
    /** null if the setting has no value, or if it is sensitive. */
    readonly value: string | null;
    readonly source: (typeof SOURCES)[number];
}
export interface ConfigEntry extends ConfigValue {
    readonly isSensitive: boolean;
    readonly isReadOnly: boolean;
    /** All values that could apply, the strongest first. */
    readonly synonyms: readonly ConfigValue[];
}
export interface ConfigChange {
    readonly name: string;
    /** `append` and `subtract` are for lists. */
    readonly operation: keyof typeof OPERATIONS;
    readonly value?: string;
}
/** A value of null deletes the setting. */
export declare function changesOf(settings: Iterable<readonly [string, string | null]>): ConfigChange[];
export interface ConfigResult extends ConfigResource {
    readonly error: KafkaError | undefined;
}
/** Returns a result for each resource, in the same order. */
export declare function describeConfigs(cluster: Brokers, resources: readonly ConfigResource[], { includeSynonyms }?: {
    includeSynonyms?: boolean | undefined;
}): Promise<(ConfigResult & {
    readonly entries: ConfigEntry[];
})[]>;
/** Changes single settings, and leaves the others. Returns a result for each resource, in the same order. */
export declare function alterConfigs(cluster: Brokers, resources: readonly (ConfigResource & {
    readonly changes: readonly ConfigChange[];
})[], { validateOnly }?: {
    validateOnly?: boolean | undefined;
}): Promise<ConfigResult[]>;
export {};
