import { type PartitionOffset } from '../../client/api.js';
import { StreamsError } from '../errors.js';
import type { Task } from '../tasks/task.js';
import { CapturedInput } from './captured-input.js';
import type { StreamsContext } from './context.js';
import { TableBacklog } from './table-backlog.js';
export declare class TableInputs {
    #private;
    constructor(context: StreamsContext);
    /** Checks the offsets at which a task starts, and returns its captured inputs. */
    open(all: readonly PartitionOffset[]): Promise<CapturedInput[]>;
    /** By topic. */
    backlogsOf({ inputs }: Task, starts: readonly PartitionOffset[]): Map<string, TableBacklog>;
    check(inputs: readonly CapturedInput[]): Promise<void>;
    /** The failure for a captured topic that no longer has the application's offset. */
    lossIn(topic: string): Promise<StreamsError>;
}
