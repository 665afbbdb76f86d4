import type { Layout } from '../stores/layouts.js';
import type { NodeContext, StreamRecord } from '../topology/plan.js';
export type RowCheck = (context: NodeContext, store: Layout | undefined) => (record: StreamRecord) => void;
/** Replaces placeholders by stored values, and warns once for each column that is new or gets another JavaScript type. */
export declare function columnTypeCheck(topic: string): RowCheck;
