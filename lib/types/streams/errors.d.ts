/** Where a record is in Kafka. */
export interface Place {
    readonly topic: string;
    readonly partition: number;
    readonly offset: number;
}
/** A failure that needs a person. It ends the application, whatever `onError` says. */
export declare class StreamsError extends Error {
    readonly name = "StreamsError";
    /** The input record that has caused the failure, if one has. */
    readonly place?: Place;
    constructor(message: string, { place, ...options }?: ErrorOptions & {
        place?: Place | undefined;
    });
}
/** A serde of `brokerkit/schemas` has lacked a schema. That is never the fault of a record. */
export declare function lacksSchema(error: unknown): error is Error;
export declare function placeText({ topic, partition, offset }: Place): string;
/** The message of anything that was thrown, as a sentence. */
export declare function reasonOf(error: unknown): string;
/** A wrong timestamp may be beyond the range of a Date. */
export declare function timeText(ms: number): string;
/** The store is restoring or committing a large change, or another process has it. A later try may succeed. */
export declare class StoreUnavailableError extends Error {
    readonly name = "StoreUnavailableError";
}
