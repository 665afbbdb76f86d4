/**
 * The error codes of the protocol. Handlers throw KafkaError. Its code goes into the response. Its detail goes into
 * the log, and into the response if that has a field for a message.
 */
declare const table: {
    readonly UNKNOWN_SERVER_ERROR: {
        readonly code: -1;
        readonly retriable: false;
    };
    readonly NONE: {
        readonly code: 0;
        readonly retriable: false;
    };
    readonly OFFSET_OUT_OF_RANGE: {
        readonly code: 1;
        readonly retriable: false;
    };
    readonly CORRUPT_MESSAGE: {
        readonly code: 2;
        readonly retriable: true;
    };
    readonly UNKNOWN_TOPIC_OR_PARTITION: {
        readonly code: 3;
        readonly retriable: true;
    };
    readonly INVALID_FETCH_SIZE: {
        readonly code: 4;
        readonly retriable: false;
    };
    readonly LEADER_NOT_AVAILABLE: {
        readonly code: 5;
        readonly retriable: true;
    };
    readonly NOT_LEADER_OR_FOLLOWER: {
        readonly code: 6;
        readonly retriable: true;
    };
    readonly REQUEST_TIMED_OUT: {
        readonly code: 7;
        readonly retriable: true;
    };
    readonly BROKER_NOT_AVAILABLE: {
        readonly code: 8;
        readonly retriable: false;
    };
    readonly REPLICA_NOT_AVAILABLE: {
        readonly code: 9;
        readonly retriable: true;
    };
    readonly MESSAGE_TOO_LARGE: {
        readonly code: 10;
        readonly retriable: false;
    };
    readonly STALE_CONTROLLER_EPOCH: {
        readonly code: 11;
        readonly retriable: false;
    };
    readonly OFFSET_METADATA_TOO_LARGE: {
        readonly code: 12;
        readonly retriable: false;
    };
    readonly NETWORK_EXCEPTION: {
        readonly code: 13;
        readonly retriable: true;
    };
    readonly COORDINATOR_LOAD_IN_PROGRESS: {
        readonly code: 14;
        readonly retriable: true;
    };
    readonly COORDINATOR_NOT_AVAILABLE: {
        readonly code: 15;
        readonly retriable: true;
    };
    readonly NOT_COORDINATOR: {
        readonly code: 16;
        readonly retriable: true;
    };
    readonly INVALID_TOPIC_EXCEPTION: {
        readonly code: 17;
        readonly retriable: false;
    };
    readonly RECORD_LIST_TOO_LARGE: {
        readonly code: 18;
        readonly retriable: false;
    };
    readonly NOT_ENOUGH_REPLICAS: {
        readonly code: 19;
        readonly retriable: true;
    };
    readonly NOT_ENOUGH_REPLICAS_AFTER_APPEND: {
        readonly code: 20;
        readonly retriable: true;
    };
    readonly INVALID_REQUIRED_ACKS: {
        readonly code: 21;
        readonly retriable: false;
    };
    readonly ILLEGAL_GENERATION: {
        readonly code: 22;
        readonly retriable: false;
    };
    readonly INCONSISTENT_GROUP_PROTOCOL: {
        readonly code: 23;
        readonly retriable: false;
    };
    readonly INVALID_GROUP_ID: {
        readonly code: 24;
        readonly retriable: false;
    };
    readonly UNKNOWN_MEMBER_ID: {
        readonly code: 25;
        readonly retriable: false;
    };
    readonly INVALID_SESSION_TIMEOUT: {
        readonly code: 26;
        readonly retriable: false;
    };
    readonly REBALANCE_IN_PROGRESS: {
        readonly code: 27;
        readonly retriable: false;
    };
    readonly INVALID_COMMIT_OFFSET_SIZE: {
        readonly code: 28;
        readonly retriable: false;
    };
    readonly TOPIC_AUTHORIZATION_FAILED: {
        readonly code: 29;
        readonly retriable: false;
    };
    readonly GROUP_AUTHORIZATION_FAILED: {
        readonly code: 30;
        readonly retriable: false;
    };
    readonly CLUSTER_AUTHORIZATION_FAILED: {
        readonly code: 31;
        readonly retriable: false;
    };
    readonly INVALID_TIMESTAMP: {
        readonly code: 32;
        readonly retriable: false;
    };
    readonly UNSUPPORTED_SASL_MECHANISM: {
        readonly code: 33;
        readonly retriable: false;
    };
    readonly ILLEGAL_SASL_STATE: {
        readonly code: 34;
        readonly retriable: false;
    };
    readonly UNSUPPORTED_VERSION: {
        readonly code: 35;
        readonly retriable: false;
    };
    readonly TOPIC_ALREADY_EXISTS: {
        readonly code: 36;
        readonly retriable: false;
    };
    readonly INVALID_PARTITIONS: {
        readonly code: 37;
        readonly retriable: false;
    };
    readonly INVALID_REPLICATION_FACTOR: {
        readonly code: 38;
        readonly retriable: false;
    };
    readonly INVALID_REPLICA_ASSIGNMENT: {
        readonly code: 39;
        readonly retriable: false;
    };
    readonly INVALID_CONFIG: {
        readonly code: 40;
        readonly retriable: false;
    };
    readonly NOT_CONTROLLER: {
        readonly code: 41;
        readonly retriable: true;
    };
    readonly INVALID_REQUEST: {
        readonly code: 42;
        readonly retriable: false;
    };
    readonly UNSUPPORTED_FOR_MESSAGE_FORMAT: {
        readonly code: 43;
        readonly retriable: false;
    };
    readonly POLICY_VIOLATION: {
        readonly code: 44;
        readonly retriable: false;
    };
    readonly OUT_OF_ORDER_SEQUENCE_NUMBER: {
        readonly code: 45;
        readonly retriable: false;
    };
    readonly DUPLICATE_SEQUENCE_NUMBER: {
        readonly code: 46;
        readonly retriable: false;
    };
    readonly INVALID_PRODUCER_EPOCH: {
        readonly code: 47;
        readonly retriable: false;
    };
    readonly INVALID_TXN_STATE: {
        readonly code: 48;
        readonly retriable: false;
    };
    readonly INVALID_PRODUCER_ID_MAPPING: {
        readonly code: 49;
        readonly retriable: false;
    };
    readonly INVALID_TRANSACTION_TIMEOUT: {
        readonly code: 50;
        readonly retriable: false;
    };
    readonly CONCURRENT_TRANSACTIONS: {
        readonly code: 51;
        readonly retriable: true;
    };
    readonly TRANSACTION_COORDINATOR_FENCED: {
        readonly code: 52;
        readonly retriable: false;
    };
    readonly TRANSACTIONAL_ID_AUTHORIZATION_FAILED: {
        readonly code: 53;
        readonly retriable: false;
    };
    readonly SECURITY_DISABLED: {
        readonly code: 54;
        readonly retriable: false;
    };
    readonly OPERATION_NOT_ATTEMPTED: {
        readonly code: 55;
        readonly retriable: false;
    };
    readonly KAFKA_STORAGE_ERROR: {
        readonly code: 56;
        readonly retriable: true;
    };
    readonly LOG_DIR_NOT_FOUND: {
        readonly code: 57;
        readonly retriable: false;
    };
    readonly SASL_AUTHENTICATION_FAILED: {
        readonly code: 58;
        readonly retriable: false;
    };
    readonly UNKNOWN_PRODUCER_ID: {
        readonly code: 59;
        readonly retriable: false;
    };
    readonly REASSIGNMENT_IN_PROGRESS: {
        readonly code: 60;
        readonly retriable: false;
    };
    readonly DELEGATION_TOKEN_AUTH_DISABLED: {
        readonly code: 61;
        readonly retriable: false;
    };
    readonly DELEGATION_TOKEN_NOT_FOUND: {
        readonly code: 62;
        readonly retriable: false;
    };
    readonly DELEGATION_TOKEN_OWNER_MISMATCH: {
        readonly code: 63;
        readonly retriable: false;
    };
    readonly DELEGATION_TOKEN_REQUEST_NOT_ALLOWED: {
        readonly code: 64;
        readonly retriable: false;
    };
    readonly DELEGATION_TOKEN_AUTHORIZATION_FAILED: {
        readonly code: 65;
        readonly retriable: false;
    };
    readonly DELEGATION_TOKEN_EXPIRED: {
        readonly code: 66;
        readonly retriable: false;
    };
    readonly INVALID_PRINCIPAL_TYPE: {
        readonly code: 67;
        readonly retriable: false;
    };
    readonly NON_EMPTY_GROUP: {
        readonly code: 68;
        readonly retriable: false;
    };
    readonly GROUP_ID_NOT_FOUND: {
        readonly code: 69;
        readonly retriable: false;
    };
    readonly FETCH_SESSION_ID_NOT_FOUND: {
        readonly code: 70;
        readonly retriable: true;
    };
    readonly INVALID_FETCH_SESSION_EPOCH: {
        readonly code: 71;
        readonly retriable: true;
    };
    readonly LISTENER_NOT_FOUND: {
        readonly code: 72;
        readonly retriable: true;
    };
    readonly TOPIC_DELETION_DISABLED: {
        readonly code: 73;
        readonly retriable: false;
    };
    readonly FENCED_LEADER_EPOCH: {
        readonly code: 74;
        readonly retriable: true;
    };
    readonly UNKNOWN_LEADER_EPOCH: {
        readonly code: 75;
        readonly retriable: true;
    };
    readonly UNSUPPORTED_COMPRESSION_TYPE: {
        readonly code: 76;
        readonly retriable: false;
    };
    readonly STALE_BROKER_EPOCH: {
        readonly code: 77;
        readonly retriable: false;
    };
    readonly OFFSET_NOT_AVAILABLE: {
        readonly code: 78;
        readonly retriable: true;
    };
    readonly MEMBER_ID_REQUIRED: {
        readonly code: 79;
        readonly retriable: false;
    };
    readonly PREFERRED_LEADER_NOT_AVAILABLE: {
        readonly code: 80;
        readonly retriable: true;
    };
    readonly GROUP_MAX_SIZE_REACHED: {
        readonly code: 81;
        readonly retriable: false;
    };
    readonly FENCED_INSTANCE_ID: {
        readonly code: 82;
        readonly retriable: false;
    };
    readonly ELIGIBLE_LEADERS_NOT_AVAILABLE: {
        readonly code: 83;
        readonly retriable: true;
    };
    readonly ELECTION_NOT_NEEDED: {
        readonly code: 84;
        readonly retriable: true;
    };
    readonly NO_REASSIGNMENT_IN_PROGRESS: {
        readonly code: 85;
        readonly retriable: false;
    };
    readonly GROUP_SUBSCRIBED_TO_TOPIC: {
        readonly code: 86;
        readonly retriable: false;
    };
    readonly INVALID_RECORD: {
        readonly code: 87;
        readonly retriable: false;
    };
    readonly UNSTABLE_OFFSET_COMMIT: {
        readonly code: 88;
        readonly retriable: true;
    };
    readonly THROTTLING_QUOTA_EXCEEDED: {
        readonly code: 89;
        readonly retriable: true;
    };
    readonly PRODUCER_FENCED: {
        readonly code: 90;
        readonly retriable: false;
    };
    readonly RESOURCE_NOT_FOUND: {
        readonly code: 91;
        readonly retriable: false;
    };
    readonly DUPLICATE_RESOURCE: {
        readonly code: 92;
        readonly retriable: false;
    };
    readonly UNACCEPTABLE_CREDENTIAL: {
        readonly code: 93;
        readonly retriable: false;
    };
    readonly INCONSISTENT_VOTER_SET: {
        readonly code: 94;
        readonly retriable: false;
    };
    readonly INVALID_UPDATE_VERSION: {
        readonly code: 95;
        readonly retriable: false;
    };
    readonly FEATURE_UPDATE_FAILED: {
        readonly code: 96;
        readonly retriable: false;
    };
    readonly PRINCIPAL_DESERIALIZATION_FAILURE: {
        readonly code: 97;
        readonly retriable: false;
    };
    readonly SNAPSHOT_NOT_FOUND: {
        readonly code: 98;
        readonly retriable: false;
    };
    readonly POSITION_OUT_OF_RANGE: {
        readonly code: 99;
        readonly retriable: false;
    };
    readonly UNKNOWN_TOPIC_ID: {
        readonly code: 100;
        readonly retriable: true;
    };
    readonly DUPLICATE_BROKER_REGISTRATION: {
        readonly code: 101;
        readonly retriable: false;
    };
    readonly BROKER_ID_NOT_REGISTERED: {
        readonly code: 102;
        readonly retriable: false;
    };
    readonly INCONSISTENT_TOPIC_ID: {
        readonly code: 103;
        readonly retriable: true;
    };
    readonly INCONSISTENT_CLUSTER_ID: {
        readonly code: 104;
        readonly retriable: false;
    };
    readonly TRANSACTIONAL_ID_NOT_FOUND: {
        readonly code: 105;
        readonly retriable: false;
    };
    readonly FETCH_SESSION_TOPIC_ID_ERROR: {
        readonly code: 106;
        readonly retriable: true;
    };
    readonly INELIGIBLE_REPLICA: {
        readonly code: 107;
        readonly retriable: false;
    };
    readonly NEW_LEADER_ELECTED: {
        readonly code: 108;
        readonly retriable: false;
    };
    readonly OFFSET_MOVED_TO_TIERED_STORAGE: {
        readonly code: 109;
        readonly retriable: false;
    };
    readonly FENCED_MEMBER_EPOCH: {
        readonly code: 110;
        readonly retriable: false;
    };
    readonly UNRELEASED_INSTANCE_ID: {
        readonly code: 111;
        readonly retriable: false;
    };
    readonly UNSUPPORTED_ASSIGNOR: {
        readonly code: 112;
        readonly retriable: false;
    };
    readonly STALE_MEMBER_EPOCH: {
        readonly code: 113;
        readonly retriable: false;
    };
    readonly MISMATCHED_ENDPOINT_TYPE: {
        readonly code: 114;
        readonly retriable: false;
    };
    readonly UNSUPPORTED_ENDPOINT_TYPE: {
        readonly code: 115;
        readonly retriable: false;
    };
    readonly UNKNOWN_CONTROLLER_ID: {
        readonly code: 116;
        readonly retriable: false;
    };
    readonly UNKNOWN_SUBSCRIPTION_ID: {
        readonly code: 117;
        readonly retriable: false;
    };
    readonly TELEMETRY_TOO_LARGE: {
        readonly code: 118;
        readonly retriable: false;
    };
    readonly INVALID_REGISTRATION: {
        readonly code: 119;
        readonly retriable: false;
    };
    readonly TRANSACTION_ABORTABLE: {
        readonly code: 120;
        readonly retriable: false;
    };
    readonly INVALID_RECORD_STATE: {
        readonly code: 121;
        readonly retriable: false;
    };
    readonly SHARE_SESSION_NOT_FOUND: {
        readonly code: 122;
        readonly retriable: true;
    };
    readonly INVALID_SHARE_SESSION_EPOCH: {
        readonly code: 123;
        readonly retriable: true;
    };
    readonly FENCED_STATE_EPOCH: {
        readonly code: 124;
        readonly retriable: false;
    };
    readonly INVALID_VOTER_KEY: {
        readonly code: 125;
        readonly retriable: false;
    };
    readonly DUPLICATE_VOTER: {
        readonly code: 126;
        readonly retriable: false;
    };
    readonly VOTER_NOT_FOUND: {
        readonly code: 127;
        readonly retriable: false;
    };
    readonly INVALID_REGULAR_EXPRESSION: {
        readonly code: 128;
        readonly retriable: false;
    };
    readonly REBOOTSTRAP_REQUIRED: {
        readonly code: 129;
        readonly retriable: false;
    };
    readonly STREAMS_INVALID_TOPOLOGY: {
        readonly code: 130;
        readonly retriable: false;
    };
    readonly STREAMS_INVALID_TOPOLOGY_EPOCH: {
        readonly code: 131;
        readonly retriable: false;
    };
    readonly STREAMS_TOPOLOGY_FENCED: {
        readonly code: 132;
        readonly retriable: false;
    };
    readonly SHARE_SESSION_LIMIT_REACHED: {
        readonly code: 133;
        readonly retriable: true;
    };
};
export type ErrorName = keyof typeof table;
/** Code and retriability by name, as Apache Kafka defines them (org.apache.kafka.common.protocol.Errors). */
export declare const ERRORS: Readonly<Record<ErrorName, {
    readonly code: number;
    readonly retriable: boolean;
}>>;
export declare function errorCode(name: ErrorName): number;
/** Returns the name of a code, and UNKNOWN_SERVER_ERROR for a code that this release does not know. */
export declare function errorName(code: number): ErrorName;
/**
 * An expected failure with an error code of the protocol. `detail` is for people: what is wrong, its value, and what
 * would be right. The error has no stack trace, because it is an answer to a client, and one request about thousands
 * of partitions can cause thousands of errors.
 */
export declare class KafkaError extends Error {
    readonly name = "KafkaError";
    readonly error: ErrorName;
    readonly detail: string | undefined;
    constructor(error: ErrorName, detail?: string);
    get code(): number;
    get retriable(): boolean;
    /** For the field of a response that has a message for people. */
    get text(): string;
}
/** Cuts a client's text for a message. A request has a name once, but its response may have it for each partition. */
export declare function shortened(text: string): string;
export {};
