/** How a captured table writes the numbers in its keys. Keys are compared as bytes, but the database takes 1 and 1.00 for equal. */
/** A decimal with this scale, a JavaScript number, a decimal whose rows each have their own scale, or no number at all. */
export type NumberForm = number | 'number' | 'any scale' | undefined;
export declare class KeyNumbers {
    #private;
    /** Options that serve two topics cannot tell whose key they decode. */
    serve(topics: readonly string[]): void;
    get isKnown(): boolean;
    /** After a migration, a column has keys of two forms. Neither is then preferred. */
    learn(forms: readonly (readonly [column: string, NumberForm])[]): void;
    /** The key under which the table has an equal value. It is the same object if nothing changes. */
    convert(key: unknown): unknown;
}
/** The numbers of the captured table behind each source of rows. */
export declare const keyNumbersAt: WeakMap<object, KeyNumbers>;
