export type UserFunction = (...values: unknown[]) => unknown;
export declare function checkFunction(method: string, given: unknown): UserFunction;
export declare function checkResult(method: string, result: unknown): unknown;
/** For a test or an action, which may return undefined. */
export declare function synchronous(method: string, given: unknown, self?: unknown): UserFunction;
/** For a function that must return a key or a value. */
export declare function returning(method: string, given: unknown): UserFunction;
/**
 * Stops an aggregation before it stores a sum such as 10 + '5.00', which is '105.00'. A decimal is such a string, and a migration can turn
 * a column of integers into decimals. It checks the sum, or the sum's fields.
 */
export declare function withoutJoinedDigits(method: string, add: UserFunction): UserFunction;
