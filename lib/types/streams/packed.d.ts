/**
 * Stores keep bytes in strings, one character for each byte. Unlike a Buffer, such a string is a key of a Map, sorts as its bytes do,
 * cannot be changed, and keeps no larger block of memory alive.
 */
import { Buffer } from 'node:buffer';
export type Packed = string;
/** A string counts as UTF-8. */
export declare function pack(bytes: Uint8Array | string): Packed;
export declare function unpack(packed: Packed): Buffer;
/** Returns undefined for other bytes. Most keys are short, and a loop reads them faster than a call into Node. */
export declare function shortAsciiOf(bytes: Uint8Array): string | undefined;
/** Such a text is its own packed form. */
export declare function isShortAscii(text: string): boolean;
