/** How a captured table writes the numbers in its keys. Keys are compared as bytes, but the database takes 1 and 1.00 for equal. */
import { KeySample } from './key-sample.js';
/** A decimal with this scale, a JavaScript number, a decimal without trailing zeros, or no number at all. */
export type NumberForm = number | 'number' | 'shortest' | undefined;
export declare class KeyNumbers {
    #private;
    readonly sample: KeySample;
    /** Options that serve two topics cannot tell whose key they decode. */
    serve(topics: readonly string[]): void;
    get isKnown(): boolean;
    /** The decoded keys are of several tables, or have different columns. */
    get isAmbiguous(): boolean;
    learn(key: unknown, forms: readonly (readonly [column: string, NumberForm])[]): void;
    /** After a migration, a column has keys of two forms. Neither is then preferred. */
    hasSeveralForms(column: string): boolean;
    /** The key under which the table has an equal value. It is the same object if nothing changes. */
    convert(key: unknown): unknown;
}
/** The numbers of the captured table behind each source of rows. */
export declare const keyNumbersAt: WeakMap<object, KeyNumbers>;
