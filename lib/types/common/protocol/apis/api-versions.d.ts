export declare const ApiVersions: import("../schema.js").Api<{
    readonly clientSoftwareName: import("../schema.js").Field<string, string, true>;
    readonly clientSoftwareVersion: import("../schema.js").Field<string, string, true>;
}, {
    readonly errorCode: import("../schema.js").Field<number, number, false>;
    readonly apiKeys: import("../schema.js").Field<import("../schema.js").Decoded<{
        apiKey: import("../schema.js").Field<number, number, false>;
        minVersion: import("../schema.js").Field<number, number, false>;
        maxVersion: import("../schema.js").Field<number, number, false>;
    }>[], readonly {
        readonly apiKey: number;
        readonly maxVersion: number;
        readonly minVersion: number;
    }[], false>;
    readonly throttleTimeMs: import("../schema.js").Field<number, number, true>;
    readonly supportedFeatures: import("../schema.js").Field<import("../schema.js").Decoded<{
        name: import("../schema.js").Field<string, string, false>;
        minVersion: import("../schema.js").Field<number, number, false>;
        maxVersion: import("../schema.js").Field<number, number, false>;
    }>[], readonly {
        readonly maxVersion: number;
        readonly minVersion: number;
        readonly name: string;
    }[], true>;
    readonly finalizedFeaturesEpoch: import("../schema.js").Field<number, number, true>;
    readonly finalizedFeatures: import("../schema.js").Field<import("../schema.js").Decoded<{
        name: import("../schema.js").Field<string, string, false>;
        maxVersionLevel: import("../schema.js").Field<number, number, false>;
        minVersionLevel: import("../schema.js").Field<number, number, false>;
    }>[], readonly {
        readonly maxVersionLevel: number;
        readonly minVersionLevel: number;
        readonly name: string;
    }[], true>;
    readonly zkMigrationReady: import("../schema.js").Field<boolean, boolean, true>;
    /** Our own, and only to our client: the broker checks `expectedOffset` in Produce. */
    readonly checksLogEnd: import("../schema.js").Field<boolean, boolean, true>;
    /** Our own, and only to our client: the broker knows `mirrorState` in Produce and in OffsetCommit. */
    readonly takesCopies: import("../schema.js").Field<boolean, boolean, true>;
    /** Our own, and only to our client: the APIs that Apache Kafka does not have. */
    readonly ownApiKeys: import("../schema.js").Field<import("../schema.js").Decoded<{
        apiKey: import("../schema.js").Field<number, number, false>;
        minVersion: import("../schema.js").Field<number, number, false>;
        maxVersion: import("../schema.js").Field<number, number, false>;
    }>[], readonly {
        readonly apiKey: number;
        readonly maxVersion: number;
        readonly minVersion: number;
    }[], true>;
}>;
