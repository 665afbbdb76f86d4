export declare const ShareGroupDescribe: import("../schema.js").Api<{
    readonly groupIds: import("../schema.js").Field<string[], readonly string[], false>;
    readonly includeAuthorizedOperations: import("../schema.js").Field<boolean, boolean, false>;
}, {
    readonly throttleTimeMs: import("../schema.js").Field<number, number, false>;
    readonly groups: import("../schema.js").Field<import("../schema.js").Decoded<{
        errorCode: import("../schema.js").Field<number, number, false>;
        errorMessage: import("../schema.js").Field<string | null, string | null, true>;
        groupId: import("../schema.js").Field<string, string, false>;
        groupState: import("../schema.js").Field<string, string, false>;
        groupEpoch: import("../schema.js").Field<number, number, false>;
        assignmentEpoch: import("../schema.js").Field<number, number, false>;
        assignorName: import("../schema.js").Field<string, string, false>;
        members: import("../schema.js").Field<import("../schema.js").Decoded<{
            memberId: import("../schema.js").Field<string, string, false>;
            rackId: import("../schema.js").Field<string | null, string | null, true>;
            memberEpoch: import("../schema.js").Field<number, number, false>;
            clientId: import("../schema.js").Field<string, string, false>;
            clientHost: import("../schema.js").Field<string, string, false>;
            subscribedTopicNames: import("../schema.js").Field<string[], readonly string[], false>;
            assignment: import("../schema.js").Field<import("../schema.js").Decoded<{
                topicPartitions: import("../schema.js").Field<import("../schema.js").Decoded<{
                    topicId: import("../schema.js").Field<string, string, false>;
                    topicName: import("../schema.js").Field<string, string, false>;
                    partitions: import("../schema.js").Field<number[], readonly number[], false>;
                }>[], readonly {
                    readonly partitions: readonly number[];
                    readonly topicId: string;
                    readonly topicName: string;
                }[], false>;
            }>, {
                readonly topicPartitions: readonly {
                    readonly partitions: readonly number[];
                    readonly topicId: string;
                    readonly topicName: string;
                }[];
            }, false>;
        }>[], readonly {
            readonly assignment: {
                readonly topicPartitions: readonly {
                    readonly partitions: readonly number[];
                    readonly topicId: string;
                    readonly topicName: string;
                }[];
            };
            readonly clientHost: string;
            readonly clientId: string;
            readonly memberEpoch: number;
            readonly memberId: string;
            readonly rackId?: string | null | undefined;
            readonly subscribedTopicNames: readonly string[];
        }[], false>;
        authorizedOperations: import("../schema.js").Field<number, number, true>;
    }>[], readonly {
        readonly assignmentEpoch: number;
        readonly assignorName: string;
        readonly authorizedOperations?: number | undefined;
        readonly errorCode: number;
        readonly errorMessage?: string | null | undefined;
        readonly groupEpoch: number;
        readonly groupId: string;
        readonly groupState: string;
        readonly members: readonly {
            readonly assignment: {
                readonly topicPartitions: readonly {
                    readonly partitions: readonly number[];
                    readonly topicId: string;
                    readonly topicName: string;
                }[];
            };
            readonly clientHost: string;
            readonly clientId: string;
            readonly memberEpoch: number;
            readonly memberId: string;
            readonly rackId?: string | null | undefined;
            readonly subscribedTopicNames: readonly string[];
        }[];
    }[], false>;
}>;
