export declare const ShareGroupHeartbeat: import("../schema.js").Api<{
    readonly groupId: import("../schema.js").Field<string, string, false>;
    readonly memberId: import("../schema.js").Field<string, string, false>;
    readonly memberEpoch: import("../schema.js").Field<number, number, false>;
    readonly rackId: import("../schema.js").Field<string | null, string | null, true>;
    readonly subscribedTopicNames: import("../schema.js").Field<string[] | null, readonly string[] | null, true>;
}, {
    readonly throttleTimeMs: import("../schema.js").Field<number, number, false>;
    readonly errorCode: import("../schema.js").Field<number, number, false>;
    readonly errorMessage: import("../schema.js").Field<string | null, string | null, true>;
    readonly memberId: import("../schema.js").Field<string | null, string | null, true>;
    readonly memberEpoch: import("../schema.js").Field<number, number, false>;
    readonly heartbeatIntervalMs: import("../schema.js").Field<number, number, false>;
    readonly assignment: import("../schema.js").Field<import("../schema.js").Decoded<{
        topicPartitions: import("../schema.js").Field<import("../schema.js").Decoded<{
            topicId: import("../schema.js").Field<string, string, false>;
            partitions: import("../schema.js").Field<number[], readonly number[], false>;
        }>[], readonly {
            readonly partitions: readonly number[];
            readonly topicId: string;
        }[], false>;
    }> | null, {
        readonly topicPartitions: readonly {
            readonly partitions: readonly number[];
            readonly topicId: string;
        }[];
    } | null, true>;
}>;
