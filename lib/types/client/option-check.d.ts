export type Warn = (message: string) => void;
/** Prints to stderr, unless the application handles Node's warnings in another way. */
export declare const warnByDefault: Warn;
declare const KINDS: {
    text: [string, (value: unknown) => value is string];
    number: [string, (value: unknown) => boolean];
    flag: [string, (value: unknown) => value is boolean];
    function: [string, (value: unknown) => value is Function];
    list: [string, (arg: any) => arg is any[]];
    object: [string, (value: unknown) => boolean];
    signal: [string, (value: unknown) => boolean];
    /** The owner checks the value. */
    own: [string, () => true];
};
type Kind = keyof typeof KINDS;
/** An option of other clients. */
interface Foreign<Options> {
    /** Matches the name in lower case, without dots, dashes and underscores. */
    readonly names: RegExp;
    readonly write: string;
    readonly harms?: (value: unknown, options: Options) => boolean;
}
export interface OptionRules<Options> {
    /** The class or call, for messages. */
    readonly owner: string;
    readonly kinds: Readonly<Record<keyof Options, Kind>>;
    readonly foreign?: readonly Foreign<Options>[];
}
/** Returns the options without the undefined ones. Throws a RangeError for a value of the wrong kind. */
export declare function checkedOptions<Options extends object>(rules: OptionRules<Options>, options: Options, onWarning?: Warn): Options;
/** Names no value, because it may be a secret. */
export declare function kindOf(value: unknown): string;
export {};
