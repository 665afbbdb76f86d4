/** A migration can turn a column's numbers into strings. JavaScript then concatenates what it has added, and a foreign key finds no row. */
import type { Layout } from '../stores/layouts.js';
import type { NodeContext } from '../topology/plan.js';
export type RowCheck = (context: NodeContext, store: Layout | undefined) => (row: unknown) => void;
/** Warns once for each column of a captured table whose values get another JavaScript type. */
export declare function columnTypeCheck(topic: string): RowCheck;
