/** One topic may have several Protobuf messages. Values are plain objects, so the name of each value's message is kept beside it. */
export declare function rememberMessageName(value: unknown, name: string): void;
/** The full name of the Protobuf message, for an object that a serde has read. A copy of that object has no name. */
export declare function messageNameOf(value: unknown): string | undefined;
