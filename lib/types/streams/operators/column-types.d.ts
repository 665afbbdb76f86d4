import type { Layout } from '../stores/layouts.js';
import type { NodeContext, StreamRecord } from '../topology/plan.js';
/** Follows the names of a column and its topic. */
export declare const IS_NEW = ", which is undefined in earlier rows. If no function uses it, nothing is wrong. Otherwise let the functions take undefined for the value that those rows have in the database, as with == null or ??.";
export type RowCheck = (context: NodeContext, store: Layout | undefined) => (record: StreamRecord) => void;
/** Replaces placeholders by stored values, and warns once for each column that is new or gets another JavaScript type. */
export declare function columnTypeCheck(topic: string): RowCheck;
